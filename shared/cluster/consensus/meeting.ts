// How a node finds a roster, and how two pools become one (CONSENSUS.md F1, F2). A node without
// stored data asks all peers for their roster. It founds one only if nobody has any, the lowest id
// first. Of two pools the younger joins the elder, once a majority of its council has met a
// majority of the elder's. A pool that never had a second node or a record joins any other at once.
// A pool with a feature that the elder one lacks must meet all its members. It admits only nodes
// that know the feature, so it never joins one that would serve or damage its records.

import type { Lineage, NodeId } from "../../base/ids.ts";
import { poolsMetMax } from "../../base/limits.ts";
import { foundingRoster, has, isElder, lineageOf, majority } from "./roster_change.ts";
import type { Roster } from "../ring/roster.ts";
import type { RosterBody } from "./roster_message.ts";
import { type Core, hasCouncil, isMember, rosterOf } from "./consensus_core.ts";
import type { ConsensusInput } from "./consensus_port.ts";
import { isOf, sendRosters } from "./chain.ts";

/** Another pool, from its members' messages. */
interface Pool {
  roster: Roster;
  bare: boolean;
  /** The time of the last message about it. */
  shownAt: number;
  /** The first and the last message of each of its members. */
  readonly heard: Map<NodeId, { readonly first: number; readonly last: number }>;
}

export interface Meeting {
  begin(input: Extract<ConsensusInput, { kind: "begin" }>): void;
  /** Greets peers that were not alive before, to learn their pool. */
  appeared(peers: readonly NodeId[]): void;
  /** Answers the hello of a peer without a chain, or from another one. */
  greet(from: NodeId, body: Extract<RosterBody, { kind: "hello" }>): void;
  met(from: NodeId, body: Extract<RosterBody, { kind: "meet" }>): void;
  /** The pool that this node's pool should join. */
  better(): Lineage | undefined;
  /** Members of such a pool that this node has not met. It needs connections to them. */
  toMeet(): readonly NodeId[];
  /** Whether a node has recently said that it is a member of another pool. */
  isElsewhere(id: NodeId): boolean;
  /** Whether it has no roster, and founds one unless it finds one. */
  founds(): boolean;
  adopted(): void;
  tick(): void;
}

export interface MeetingOptions {
  /** Begins a new chain. */
  readonly found: (roster: Roster) => void;
  /** Ends the chain here. `last` also ends it for the other members, who are told. */
  readonly end: (last: Roster | undefined) => void;
  /** Whether no member needs this node's registers. */
  readonly owesNothing: () => boolean;
}

/** A message counts as recent for this many hello intervals. */
const recentHellos = 10;
/** A node that lost its pool, or is not taken into one, waits this many times longer. */
const lostPatience = 15;
/**
 * Nodes send periodic hello messages to compare rosters. In a stable pool, only one in this many is
 * sent to members outside the LAN, since consensus votes also reveal an outdated roster.
 */
const distantPicksPerHello = 12;

/** The meetings of one node. @throws never */
export function createMeeting(core: Core, options: MeetingOptions): Meeting {
  const { settings } = core;
  const pools = new Map<Lineage, Pool>();
  /** Peers without a roster that would found one, with the time of their last message. */
  const founders = new Map<NodeId, number>();
  let beginning: Parameters<Meeting["begin"]>[0] | undefined;
  let begunAt = 0;
  /** Since when this node is in no roster. */
  let outsideSince: number | undefined;
  let followed: Lineage | undefined;
  let helloAt = 0;
  let distantPicks = 0;

  const isRecent = (at: number) => core.now - at <= recentHellos * settings.helloMs;
  /** Whether a member of a pool sent at least two messages: a single one proves little. */
  const knows = ({ heard }: Pool, id: NodeId) => {
    const word = heard.get(id);
    return word !== undefined && isRecent(word.last) && word.last - word.first >= settings.helloMs;
  };
  const wasMember = () => core.ended.some((roster) => has(roster, core.self));
  /** A pool that had other members is not bare, or two pools could each end into the other. */
  const isBare = () =>
    core.history[0]?.epoch === 1 && core.rows.empty() &&
    core.history.every((roster) => roster.members.length === 1 && has(roster, core.self));

  function founds(): boolean {
    if (beginning === undefined || core.leaving || core.stopped) return false;
    if (rosterOf(core) !== undefined) return false;
    return beginning.founds !== "never" || wasMember();
  }

  function sayHello(to: NodeId): void {
    core.send(to, founds() ? { kind: "hello", founds: true } : { kind: "hello" });
  }

  /**
   * Picks a random peer for the periodic hello message. If that peer is outside the LAN and the
   * pool is stable, it usually returns undefined, so that no message is sent.
   */
  function pickRoutinePeer(peers: ReadonlySet<NodeId>): NodeId | undefined {
    const chosen = core.prng.pick([...peers]);
    const isStable = isMember(core) && core.settledEpoch === rosterOf(core)?.epoch &&
      peers.values().every((id) => core.settled.has(id) && core.alive.has(id));
    if (chosen === undefined || !isStable || core.paths.distanceMs(chosen) === 0) return chosen;
    return ++distantPicks % distantPicksPerHello === 0 ? chosen : undefined;
  }

  function hello(): void {
    helloAt = core.now + settings.helloMs;
    const ours = rosterOf(core);
    const members = ours?.members.map(({ id }) => id) ?? [];
    const peers = new Set([...members, ...core.alive]);
    peers.delete(core.self);
    const chosen = pickRoutinePeer(peers);
    const asked = ours === undefined ? [...peers] : chosen === undefined ? [] : [chosen];
    const better = ours === undefined ? [] : betterPools(ours);
    // An outsider asks its council, whose members may be in another pool by now.
    const theirs = isMember(core)
      ? better.flatMap(({ roster }) => peersToMeet(roster, ours))
      : ours?.council ?? [];
    for (const to of new Set([...asked, ...theirs])) sayHello(to);
    if (ours !== undefined) introduce(ours, better);
  }

  /** Tells the council about better pools, since its members must meet those themselves. */
  function introduce(ours: Roster, better: readonly Pool[]): void {
    for (const pool of better) {
      const { roster, bare } = pool;
      if (!roster.members.some(({ id }) => knows(pool, id))) continue;
      for (const to of ours.council) {
        if (to !== core.self) core.send(to, { kind: "meet", roster, bare });
      }
    }
  }

  /** Pools that ours would join. Only a revocation or a bare pool overrides the order by age. */
  function betterPools(ours: Roster): Pool[] {
    if (pools.size === 0 || !isMember(core)) return [];
    const weAreBare = isBare();
    return [...pools.values()].filter(({ roster, bare, shownAt }) =>
      isRecent(shownAt) && (bare === weAreBare ? isElder(roster, ours) : weAreBare)
    );
  }

  function better(): Lineage | undefined {
    const ours = rosterOf(core);
    if (ours === undefined) return undefined;
    const [eldest] = betterPools(ours)
      .filter((pool) => {
        const { council } = pool.roster;
        const known = council.filter((id) => knows(pool, id)).length;
        return known >= majority(council.length) &&
          (!lacksFeature(pool.roster, ours) ||
            pool.roster.members.every(({ id }) => knows(pool, id)));
      })
      .map(({ roster }) => roster)
      .sort((left, right) => isElder(left, right) ? -1 : 1);
    return eldest?.lineage;
  }

  /**
   * Whether two forces block each other (F3). Two operators forced at once, or one forced by
   * mistake and the others went on. This node is in both rosters, and without it our council has no
   * majority. Since nobody returns from the elder roster, ours must end.
   */
  function isBlockedBy({ parent, council }: Roster, pool: Pool): boolean {
    const { lineage, parent: left } = pool.roster;
    const isKin = parent !== undefined && [lineage, left?.lineage].includes(parent.lineage);
    if (!isKin || !has(pool.roster, core.self)) return false;
    const rest = council.filter((id) => id !== core.self && !knows(pool, id));
    return rest.length < majority(council.length);
  }

  /** Whether our whole council is in another pool, or was declared lost by its operator (F3). */
  function isGivenUp({ council }: Roster): boolean {
    return [...pools.values()].some((pool) =>
      isRecent(pool.shownAt) &&
      council.every((id) => pool.roster.lost.includes(id) || knows(pool, id))
    );
  }

  function toMeet(): NodeId[] {
    const ours = rosterOf(core);
    if (ours === undefined) return [];
    return betterPools(ours).flatMap((pool) =>
      peersToMeet(pool.roster, ours).filter((id) => !knows(pool, id))
    );
  }

  /** Founds a roster if nobody has shown one for a while. Peers with a lower id go first. */
  function look(): void {
    if (beginning === undefined || !founds()) return;
    const before = [...founders].filter(([id, at]) => id < core.self && isRecent(at)).length;
    const patience = wasMember() ? lostPatience : beginning.founds === "at once" ? 0 : 1;
    if (core.now - (outsideSince ?? core.now) < (patience + before / 2) * settings.lookMs) return;
    const { capacity, zone, salt, wallMs } = beginning;
    const foundedAt = Math.round(wallMs + core.now - begunAt);
    const offers = core.rows.offers() ? { offers: true } as const : {};
    const founding = { founder: core.self, capacity, zone, foundedAt, salt, ...offers };
    const features = beginning.features?.map((name) => ({ name, since: 1 }));
    options.found(foundingRoster({ ...founding, ...features && { features } }));
    for (const to of core.alive) if (to !== core.self) sendRosters(core, { to, after: 0 });
  }

  return {
    begin(input) {
      beginning = input;
      begunAt = core.now;
      if (!isMember(core)) outsideSince = core.now;
    },
    appeared(peers) {
      const ours = rosterOf(core);
      for (const id of peers) if (ours === undefined || !has(ours, id)) sayHello(id);
    },
    greet(from, body) {
      if (body.founds === true) founders.set(from, core.now);
      const roster = rosterOf(core);
      if (roster === undefined || !isMember(core)) return;
      core.send(from, { kind: "meet", roster, bare: isBare() });
    },
    met(from, { roster, bare }) {
      const ours = rosterOf(core);
      if (ours === undefined) return sayHello(from);
      // The peer is of our own chain, or of one that ours left by force. It only has to catch up.
      if (isOf(ours, roster)) return sendRosters(core, { to: from, after: roster.epoch });
      if (isOf(roster, ours)) return sayHello(from);
      const { lineage } = roster;
      if (lineageOf(roster) !== lineage) return;
      const pool = pools.get(lineage) ?? { roster, bare, shownAt: 0, heard: new Map() };
      // Only the pool's own members count. Our members' messages only say whom to ask.
      const before = pool.heard.get(from);
      const first = before !== undefined && isRecent(before.last) ? before.first : core.now;
      if (has(roster, from)) pool.heard.set(from, { first, last: core.now });
      else if (!has(ours, from)) return;
      if (roster.epoch >= pool.roster.epoch) Object.assign(pool, { roster, bare });
      pool.shownAt = core.now;
      pools.delete(lineage);
      pools.set(lineage, pool);
      const [oldest] = pools.keys();
      if (pools.size > poolsMetMax && oldest !== undefined) pools.delete(oldest);
    },
    better,
    toMeet,
    isElsewhere: (id) => pools.size > 0 && pools.values().some((pool) => knows(pool, id)),
    founds,
    adopted() {
      // After a change of chain, the wait starts again.
      const { lineage } = rosterOf(core) ?? {};
      // Members of other pools may have followed this node into the new chain.
      if (lineage !== followed) pools.clear();
      if (isMember(core)) outsideSince = undefined;
      else if (lineage !== followed || outsideSince === undefined) outsideSince = core.now;
      followed = lineage;
      helloAt = core.now + core.prng.between(0, settings.helloMs / 4);
    },
    tick() {
      if (core.now >= helloAt) hello();
      const ours = rosterOf(core);
      if (ours === undefined) return look();
      const into = better();
      if (into !== undefined && isBare()) {
        return options.end({ ...ours, epoch: ours.epoch + 1, into });
      }
      const elder = betterPools(ours).find((pool) => isBlockedBy(ours, pool));
      if (elder !== undefined) {
        const into = elder.roster.lineage;
        return options.end({ ...ours, epoch: ours.epoch + 1, into });
      }
      // If the council of the pool lives, it will admit this node, however busy it is.
      if (outsideSince === undefined) return;
      const isGone = isGivenUp(ours);
      if (hasCouncil(core) && !isGone) outsideSince = core.now;
      else if (core.now - outsideSince <= lostPatience * settings.lookMs) return;
      // Its registers become offers. So it may go once nobody is left who could read them.
      else if (isGone || (options.owesNothing() && !core.leaving)) options.end(undefined);
    },
  };
}

/** Whether our pool has a feature that the other one has not switched on. */
function lacksFeature({ features = [] }: Roster, ours: Roster | undefined): boolean {
  return ours?.features?.some(({ name }) => !features.some((one) => one.name === name)) ?? false;
}

function peersToMeet(theirs: Roster, ours: Roster | undefined): readonly NodeId[] {
  return lacksFeature(theirs, ours) ? theirs.members.map(({ id }) => id) : theirs.council;
}
