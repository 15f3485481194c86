// Reunites the roster chain after a rollback (CONSENSUS.md B4 to B6). R5 rightly keeps a council
// that has forgotten rosters from believing the nodes that still have them. So such a node proposes
// the next one again, in the council's own epoch, and the council decides it as usual.
//
// Without a rollback this changes nothing, because it proposes only what was decided before. It
// needs no message of its own: a peer answers a hello of an older epoch with its rosters (M1).

import type { NodeId } from "../../base/ids.ts";
import { generationOf, type Roster, rosterName } from "../ring/roster.ts";
import { type Core, rosterOf } from "./consensus_core.ts";
import type { ConsensusMessage } from "./consensus_port.ts";
import { compareCouncilBallots, highestAccepted } from "./council_acceptor.ts";
import type { CouncilProposer } from "./council_proposer.ts";
import { majority } from "./roster_change.ts";
import type { CouncilBallot, RosterBody } from "./roster_message.ts";

export interface RosterRecovery {
  /** Checks the rosters of peers that have come online, since they may have decided other ones. */
  appeared(peers: readonly NodeId[]): void;
  /** Observes a message of any epoch, before its ordinary handling. */
  heard(from: NodeId, message: ConsensusMessage): void;
  tick(): void;
}

/** An attempt to have the council of `base` decide `next`. */
interface Attempt {
  readonly base: Roster;
  readonly next: Roster;
  readonly ballot: CouncilBallot;
  readonly until: number;
  readonly promises: Map<NodeId, Extract<RosterBody, { kind: "r-promise" }>>;
}

/** The interval between two requests for a peer's roster, in times of `helloMs`. */
const askHellos = 3;
/** How long an intact node has to supply an epoch that the catalog shows, in the same unit. */
const supplyHellos = 10;

/** Finds peers with older or other rosters, and reconciles them. */
export function createRosterRecovery(
  core: Core,
  proposer: Pick<CouncilProposer, "want">,
): RosterRecovery {
  const askMs = askHellos * core.settings.helloMs;
  /** Peers whose last message had an older epoch. */
  const behind = new Map<NodeId, { readonly askAt: number; readonly isAsked: boolean }>();
  /** Peers that may have another roster in this node's epoch, and when to ask them. */
  const unchecked = new Map<NodeId, number>();
  const reproposal = createReproposal(core);

  const askForRoster = (to: NodeId, epoch: number) =>
    core.send(to, { kind: "hello" }, { epoch: epoch - 1 });
  const renewOwn = ({ epoch }: Roster) =>
    proposer.want({ kind: "renew", at: epoch }, { own: true, now: core.now });

  function noteOlderEpoch(from: NodeId, epoch: number): void {
    const lag = behind.get(from);
    if (lag === undefined) behind.set(from, { askAt: core.now + askMs, isAsked: false });
    else if (core.now >= lag.askAt) {
      behind.set(from, { askAt: core.now + askMs, isAsked: true });
      askForRoster(from, epoch);
    }
  }

  /** The chain that is further ahead wins, unless that would undo a revocation. */
  function compare(from: NodeId, { theirs, ours }: { theirs: Roster; ours: Roster }): void {
    const own = core.history.find(({ epoch }) => epoch === theirs.epoch);
    const isFork = own !== undefined && rosterName(own) !== rosterName(theirs);
    if (isFork) reportRollback(core);
    if (theirs.epoch === ours.epoch) {
      if (!isFork) return void unchecked.delete(from);
      unchecked.set(from, core.now + askMs);
      if (generationOf(ours) > generationOf(theirs)) renewOwn(ours);
      else askToRenew(core, from, theirs);
    } else if (behind.get(from)?.isAsked) {
      if (generationOf(theirs) <= generationOf(ours)) reproposal.begin(theirs);
      // Renewals could never close a gap that was forged.
      else if (own !== undefined) askToRenew(core, from, theirs);
    }
  }

  return {
    appeared(peers) {
      const council = rosterOf(core)?.council ?? [];
      for (const id of peers) {
        if (id !== core.self && council.includes(id)) unchecked.set(id, core.now);
      }
    },
    heard(from, { lineage, epoch, body }) {
      const ours = rosterOf(core);
      if (from === core.self || ours?.lineage !== lineage) return;
      if (epoch < ours.epoch && epoch > 0) noteOlderEpoch(from, epoch);
      else behind.delete(from);
      if (body.kind === "r-promise" || body.kind === "r-no") return reproposal.reply(from, body);
      const theirs = body.kind === "rosters" ? body.rosters.at(-1) : undefined;
      if (theirs?.epoch !== epoch || theirs.lineage !== lineage || theirs.into) return;
      compare(from, { theirs, ours });
    },
    tick() {
      const ours = rosterOf(core);
      for (const id of behind.keys()) if (!core.alive.has(id)) behind.delete(id);
      for (const [id, askAt] of unchecked) {
        if (ours === undefined || ours.epoch === 1 || !core.alive.has(id)) unchecked.delete(id);
        else if (core.now >= askAt) {
          unchecked.set(id, core.now + askMs);
          askForRoster(id, ours.epoch);
        }
      }
      const waitedMs = core.now - (core.catalogAheadSince ?? core.now);
      if (ours !== undefined && waitedMs >= supplyHellos * core.settings.helloMs) renewOwn(ours);
    },
  };
}

/** Proposes one roster of this node's history to a council that is behind. */
function createReproposal(core: Core) {
  let attempt: Attempt | undefined;
  let round = 0;

  function toCouncil({ council, epoch }: Roster, body: RosterBody): void {
    for (const to of council) if (to !== core.self) core.send(to, body, { epoch });
  }

  return {
    begin(base: Roster): void {
      const next = core.history.find(({ epoch }) => epoch > base.epoch);
      if (next?.lineage !== base.lineage || core.now < (attempt?.until ?? 0)) return;
      // A revoked node can feed an isolated survivor a forged chain, with a secret of its own.
      if (base.revocation && base.revocation.publicKey !== next.revocation?.publicKey) return;
      // A late reply to one of this node's ordinary ballots in that epoch must not count.
      round = Math.max(core.ask(), round + 1);
      const until = core.now + core.settings.rosterBackoffMs.most;
      attempt = { base, next, ballot: [round, core.self, core.boot], until, promises: new Map() };
      toCouncil(base, { kind: "r-prepare", ballot: attempt.ballot });
    },
    reply(from: NodeId, body: Extract<RosterBody, { kind: "r-promise" | "r-no" }>): void {
      if (attempt === undefined || compareCouncilBallots(body.ballot, attempt.ballot) !== 0) return;
      const { base, next, ballot, promises } = attempt;
      if (body.kind === "r-no") round = Math.max(round, body.promised[0]);
      else if (base.council.includes(from)) promises.set(from, body);
      if (promises.size < majority(base.council.length)) return;
      attempt = undefined;
      const accepted = highestAccepted(promises.values())?.roster;
      if (accepted === undefined) reportRollback(core);
      // R2: another successor may be decided there. The council must first finish that one.
      else if (rosterName(accepted) !== rosterName(next)) return askToRenew(core, from, base);
      // Each reply has an older epoch, and so is answered with the roster (M1).
      toCouncil(base, { kind: "r-accept", ballot, roster: next });
    },
  };
}

function askToRenew(core: Core, to: NodeId, { epoch }: Roster): void {
  core.send(to, { kind: "want", change: { kind: "renew", at: epoch } }, { epoch });
}

/** No lost disk explains a forgotten roster, so the version is of the present epoch (H5). */
function reportRollback(core: Core): void {
  core.emit({ kind: "forgotten", version: [rosterOf(core)?.epoch ?? 0, 0, core.self, core.boot] });
}
