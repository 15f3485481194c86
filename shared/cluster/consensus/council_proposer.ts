// The proposer's part in the roster chain (CONSENSUS.md R2-R4). It collects requested changes, and
// sends its own to the first live council member. That member proposes the next roster; others do
// so only if it is too slow. A whole pool joins another when the promises of a majority say so
// (F2). There is one attempt at a time, and nothing here is on disk.

import { backoffMs } from "../../base/backoff.ts";
import type { Lineage, NodeId } from "../../base/ids.ts";
import { largePoolMembers, rosterChangesMax } from "../../base/limits.ts";
import type { Prng } from "../../base/prng.ts";
import type { ConsensusSettings } from "./consensus_port.ts";
import { compareCouncilBallots, highestAccepted } from "./council_acceptor.ts";
import { has, isVoid, majority, nextRoster } from "./roster_change.ts";
import { type Roster, rosterName } from "../ring/roster.ts";
import type { CouncilBallot, RosterBody, RosterChange } from "./roster_message.ts";

/** What the proposer needs from its node. */
export interface CouncilHost {
  /** The round-trip time to a member outside the LAN; 0 for other members. */
  readonly distanceMs: (id: NodeId) => number;
  readonly self: NodeId;
  readonly boot: number;
  readonly prng: Prng;
  readonly settings: Pick<
    ConsensusSettings,
    "rosterAttemptMs" | "rosterBackoffMs" | "batchMs" | "helloMs"
  >;
  /** The chain, which ends with the present roster. Empty without one. */
  history(): readonly Roster[];
  alive(): ReadonlySet<NodeId>;
  /** Members that sent a message under a roster that lists them. */
  followers(): ReadonlySet<NodeId>;
  /** Whether no member is still taking over slots, so that a new roster disturbs nobody. */
  isCalm(): boolean;
  send(to: NodeId, body: RosterBody): void;
  /** The pool that this one should join. This node must have met it itself. */
  better(): Lineage | undefined;
  /** A successor was decided: the host adopts it and tells the members. */
  decided(roster: Roster): void;
}

interface Pending {
  readonly change: RosterChange;
  readonly own: boolean;
  readonly firstAt: number;
  /** Another node's change is dropped at this time, unless that node repeats it. */
  expiresAt: number;
}

type Promised = Extract<RosterBody, { kind: "r-promise" }>;

interface Attempt {
  readonly ballot: CouncilBallot;
  readonly until: number;
  readonly promises: Map<NodeId, Promised>;
  readonly accepted: Set<NodeId>;
  proposed: Roster | undefined;
}

export interface CouncilProposer {
  /** Requests a change. `own` ones are kept until they took effect or are void. */
  want(change: RosterChange, options: { readonly own: boolean; readonly now: number }): void;
  /** Cancels own requests that match. */
  withdraw(match: (change: RosterChange) => boolean): void;
  reply(from: NodeId, body: RosterBody, now: number): void;
  tick(now: number): void;
  /** Ends the present attempt, since the roster changed. */
  adopted(now: number): void;
}

/** Whether a majority may have accepted `end`, the last roster of a chain. Then it must stay. */
function mayBeDecided(
  end: Roster,
  { promises, silent }: {
    readonly promises: readonly Promised[];
    readonly silent: readonly NodeId[];
  },
): boolean {
  const name = rosterName(end);
  const votes = promises.filter(({ accepted }) =>
    accepted !== null && rosterName(accepted.roster) === name
  );
  return votes.length + silent.length >= majority(promises.length + silent.length);
}

/** How long another node's change is kept without a repetition. */
const otherChangeMs = 10_000;

/**
 * After a roster change, a large pool collects joins for this long. Each roster restarts every
 * member's handover, so nodes that start together should share one.
 */
const joinBatchMs = 8_000;

/** An attempt lasts at most four times as long as the first. */
const attemptDoublingsMax = 2;

/** A proposer for one node. @throws never */
export function createCouncilProposer(host: CouncilHost): CouncilProposer {
  const wanted = new Map<string, Pending>();
  const { settings, prng, self } = host;
  let attempt: Attempt | undefined;
  let round = 0;
  let failures = 0;
  let waitUntil = 0;
  /** When the own changes were last sent under the present roster. */
  let forwardedAt = -Infinity;
  let adoptedAt = -Infinity;
  /** Since when there is a better pool, or the council could be better. */
  let dueSince = Infinity;

  const context = () => ({
    history: host.history(),
    alive: host.alive(),
    followers: host.followers(),
  });
  const present = () => host.history()[host.history().length - 1];
  const needed = (roster: Roster) => majority(roster.council.length);
  const firstLive = (roster: Roster) =>
    roster.council.find((id) => id === self || host.alive().has(id));

  function backOff(now: number): void {
    attempt = undefined;
    const { least, first, most } = settings.rosterBackoffMs;
    const bound = backoffMs(failures, { firstMs: first, maxMs: most });
    waitUntil = now + prng.between(Math.min(least, bound), Math.max(least, bound));
    failures += 1;
  }

  function prune(now: number): void {
    for (const [name, { change, own, expiresAt }] of wanted) {
      if (isVoid(change, host.history()) || (!own && now >= expiresAt)) wanted.delete(name);
    }
  }

  function forward(now: number): void {
    const roster = present();
    if (roster === undefined || now - forwardedAt < settings.helloMs) return;
    const isRepeat = forwardedAt > -Infinity;
    forwardedAt = now;
    const first = firstLive(roster);
    for (const { change, own } of wanted.values()) {
      if (!own) continue;
      const others = roster.members.map((member) => member.id).filter((id) => id !== self);
      // A repeat sometimes goes to another member, since the first one may not really be alive.
      const to = first === undefined || isRepeat && prng.chance(0.3) ? prng.pick(others) : first;
      if (to !== undefined && to !== self) host.send(to, { kind: "want", change });
    }
  }

  function mayPropose(roster: Roster, now: number): boolean {
    if (attempt !== undefined || now < waitUntil || !has(roster, self)) return false;
    const joinsFrom = roster.members.length >= largePoolMembers
      ? adoptedAt + joinBatchMs
      : -Infinity;
    // A node that brings records does not wait, because they may not be found until it has joined.
    const since = [...wanted.values()].map(({ change, firstAt }) =>
      change.kind === "join" && !change.offers ? Math.max(firstAt, joinsFrom) : firstAt
    );
    const oldest = Math.min(dueSince, ...since);
    if (now - oldest < settings.batchMs) return false;
    return firstLive(roster) === self || now - oldest >= 2 * attemptMs(host, roster);
  }

  function begin(roster: Roster, now: number): void {
    round += 1;
    // Longer after each failure: on a busy machine, short attempts end before the answers.
    const patience = 2 ** Math.min(failures, attemptDoublingsMax);
    attempt = {
      ballot: [round, self, host.boot],
      until: now + attemptMs(host, roster) * patience,
      promises: new Map(),
      accepted: new Set(),
      proposed: undefined,
    };
    for (const to of roster.council) {
      host.send(to, { kind: "r-prepare", ballot: attempt.ballot });
    }
  }

  function offer(
    roster: Roster,
    { current, now }: { readonly current: Attempt; readonly now: number },
  ): void {
    const promises = [...current.promises.values()];
    let highest = highestAccepted(promises);
    const changes = [...wanted.values()].map((pending) => pending.change);
    const into = promises[0]?.better ?? null;
    const agreed = into !== null && promises.every(({ better }) => better === into);
    if (highest?.roster.into !== undefined && !(agreed && highest.roster.into === into)) {
      const silent = roster.council.filter((id) => !current.promises.has(id));
      if (silent.some((id) => host.alive().has(id))) return;
      if (!mayBeDecided(highest.roster, { promises, silent })) highest = null;
    }
    const next = highest?.roster ??
      (agreed ? { ...roster, epoch: roster.epoch + 1, into } : nextRoster(changes, context()));
    if (next === undefined) return backOff(now);
    current.proposed = next;
    for (const to of roster.council) {
      host.send(to, { kind: "r-accept", ballot: current.ballot, roster: next });
    }
  }

  function reply(from: NodeId, body: RosterBody, now: number): void {
    const roster = present();
    if (attempt === undefined || roster === undefined || !roster.council.includes(from)) return;
    if (body.kind === "r-no" || body.kind === "r-promise" || body.kind === "r-accepted") {
      if (compareCouncilBallots(body.ballot, attempt.ballot) !== 0) return;
    }
    if (body.kind === "r-no") {
      round = Math.max(round, body.promised[0]);
      backOff(now);
    } else if (body.kind === "r-promise" && attempt.proposed === undefined) {
      attempt.promises.set(from, body);
      if (attempt.promises.size >= needed(roster)) offer(roster, { current: attempt, now });
    } else if (body.kind === "r-accepted" && attempt.proposed !== undefined) {
      attempt.accepted.add(from);
      if (attempt.accepted.size >= needed(roster)) host.decided(attempt.proposed);
    }
  }

  return {
    want(change, { own, now }) {
      const name = JSON.stringify(change);
      const known = wanted.get(name);
      const expiresAt = now + otherChangeMs;
      if (known !== undefined) known.expiresAt = expiresAt;
      else if (
        (own || wanted.size < rosterChangesMax) && (own || !isVoid(change, host.history()))
      ) {
        wanted.set(name, { change, own, firstAt: now, expiresAt });
      }
    },
    withdraw(match) {
      for (const [name, { change, own }] of wanted) if (own && match(change)) wanted.delete(name);
    },
    reply,
    tick(now) {
      prune(now);
      if (attempt !== undefined && now >= attempt.until) backOff(now);
      const roster = present();
      if (roster === undefined) return;
      forward(now);
      const isDue = host.better() !== undefined ||
        (host.isCalm() && nextRoster([], context()) !== undefined);
      dueSince = isDue ? Math.min(dueSince, now) : Infinity;
      if (mayPropose(roster, now)) begin(roster, now);
    },
    adopted(now) {
      attempt = undefined;
      round = 0;
      failures = 0;
      waitUntil = now;
      adoptedAt = now;
      // The council ignores a request that was sent under the previous roster and arrives late.
      forwardedAt = -Infinity;
      prune(now);
    },
  };
}

/**
 * The timeout of one attempt to change the roster. It adds three round trips to the LAN timeout:
 * two to get a majority's votes, and one as a margin for jitter.
 */
function attemptMs({ settings, distanceMs }: CouncilHost, { council }: Roster): number {
  const distances = council.map(distanceMs).sort((one, other) => one - other);
  return settings.rosterAttemptMs + 3 * (distances[majority(council.length) - 1] ?? 0);
}
