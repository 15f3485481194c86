// What may fail while a pool still takes every write. A write needs most voters of its name, and
// most of the council. Reading needs only the bytes: see plan.ts.

import type { NodeId, Slot } from "../../base/ids.ts";
import { listed } from "../../base/words.ts";
import { majority } from "../../cluster/consensus/roster_change.ts";
import { allSlots, decidersOf, type Placed } from "../../cluster/ring/placement.ts";
import type { Roster, VoterCount } from "../../cluster/ring/roster.ts";
import { voterCount, whyNotFive } from "../../cluster/ring/voters.ts";

/** The parts of a roster that decide who votes. Without a council, only names are judged. */
export type Voting = Placed & Partial<Pick<Roster, "council">>;

/** What may fail without a write being refused. */
export interface Writing {
  /** How many nodes vote on each name: 1, 3 or 5. */
  readonly voters: number;
  /** How many nodes may be off at once, whichever they are. */
  readonly nodesMayFail: number;
  /** The zones that may fail, one at a time. */
  readonly zonesMayFail: readonly string[];
  /** The other zones: while one of them is off, some writes fail. */
  readonly zonesNeeded: readonly string[];
  /** The zones of which any two may fail together. */
  readonly zonesMayFailTogether: readonly string[];
}

/** The voters of a pool as they are. */
export interface VotersState {
  /** The number that the roster asks for. `writing` has the number that the pool can have. */
  readonly count: number;
  readonly whyNotFive: string | null;
  readonly writing: Writing;
  /** Members that have not yet read all names that they vote on. */
  readonly pending: readonly string[];
  /** The nodes without which they cannot: offline ones, and those whose disk is full. */
  readonly waitsFor: readonly string[];
  /** Members that have failed already. */
  readonly offline: readonly string[];
}

/** A change of the voters, before it is made. */
export interface VotersPlan {
  readonly before: Writing;
  readonly after: Writing;
  readonly notes: readonly string[];
}

/** By members, rule and count: it takes a pass over all slots, and health asks often. */
const known = new WeakMap<Roster["members"], Map<string, ReadonlyMap<string, number>>>();

/** What a pool with at least one member bears. @throws never */
export function writingOf(roster: Voting): Writing {
  const { members, council = [] } = roster;
  const voters = voterCount(roster);
  const votes = mostVotes(roster);
  const spareOf = (count: number) => count === 0 ? Infinity : count - majority(count);
  const zones = [...Map.groupBy(members, ({ zone }) => zone)]
    .sort(([one], [other]) => one < other ? -1 : 1);
  /** The zones of which any `times` may be off at once. */
  const spared = (times: number) =>
    zones.filter(([zone, nodes]) =>
      (votes.get(zone) ?? 0) * times <= spareOf(voters) &&
      nodes.filter(({ id }) => council.includes(id)).length * times <= spareOf(council.length)
    ).map(([zone]) => zone);
  const [alone, together] = [spared(1), spared(2)];
  return {
    voters,
    nodesMayFail: Math.min(spareOf(voters), spareOf(council.length)),
    zonesMayFail: alone,
    zonesNeeded: zones.map(([zone]) => zone).filter((zone) => !alone.includes(zone)),
    zonesMayFailTogether: together.length < 2 ? [] : together,
  };
}

/** For each zone, the most votes that it has on one name. */
function mostVotes(roster: Voting): ReadonlyMap<string, number> {
  const byCount = known.get(roster.members) ?? new Map<string, ReadonlyMap<string, number>>();
  known.set(roster.members, byCount);
  const key = `${roster.placement} ${roster.voters?.count}`;
  const counted = byCount.get(key);
  if (counted !== undefined) return counted;
  const zoneOf = new Map(roster.members.map(({ id, zone }) => [id, zone]));
  const most = new Map<string, number>();
  for (const deciders of new Set(allSlots().map((slot) => decidersOf(roster, slot)))) {
    const zones = deciders.map((id) => zoneOf.get(id) ?? "");
    for (const zone of zones) {
      most.set(zone, Math.max(most.get(zone) ?? 0, zones.filter((one) => one === zone).length));
    }
  }
  byCount.set(key, most);
  return most;
}

/** The same pool after `skyring voters COUNT`. */
function withVoters(roster: Voting, count: VoterCount): Voting {
  return { ...roster, voters: { count, since: 0 } };
}

/** Why a pool cannot change to so many voters now; undefined if it can. @throws never */
export function whyNotVoters(
  roster: Voting,
  { count, isOffline, nameOf }: {
    readonly count: VoterCount;
    readonly isOffline: (id: NodeId) => boolean;
    readonly nameOf: (id: NodeId) => string;
  },
): string | undefined {
  const { members } = roster;
  const why = count === 5 ? whyNotFive(members) : undefined;
  if (why !== undefined) return why;
  if (members.length < 3) {
    return `three voters need three nodes, and the pool has ${members.length}`;
  }
  // Such names could not even be taken back to their former voters, who must ask the new ones.
  const decides = (pool: Voting, slot: Slot) => {
    const ids = decidersOf(pool, slot);
    return ids.filter((id) => !isOffline(id)).length >= majority(ids.length);
  };
  const next = withVoters(roster, count);
  if (allSlots().every((slot) => decides(next, slot) || !decides(roster, slot))) return undefined;
  const offline = members.map(({ id }) => id).filter(isOffline).map((id) => nameOf(id));
  return `some files could then not be saved until ${listed(offline, "or")} is back`;
}

/** The plan of a change. @throws never */
export function votersPlanOf(roster: Voting, count: VoterCount): VotersPlan {
  const [before, after] = [writingOf(roster), writingOf(withVoters(roster, count))];
  const notes = after.voters > before.voters
    ? ["Each write is sent to five voters, and waits for three of them"]
    : [];
  return { before, after, notes };
}

/** The zones that writes would no longer need if the voters followed zones. @throws never */
export function zonesFreedByVoters(roster: Voting): readonly string[] {
  if (roster.voters !== undefined || roster.members.length < 3) return [];
  // The council is left out, since it spreads over the zones by itself.
  const { council: _, ...names } = roster;
  const { zonesMayFail } = writingOf(withVoters(names, 3));
  return writingOf(names).zonesNeeded.filter((zone) => zonesMayFail.includes(zone));
}

/** How other voters would help a pool whose files can be read while so many nodes are off. */
export function votersAdvice(roster: Voting, nodesMayFail: number): string | undefined {
  const helpsFive = nodesMayFail >= 2 && voterCount(roster) < 5 &&
    whyNotFive(roster.members) === undefined;
  if (helpsFive) {
    return "If two nodes are offline, some files cannot be saved. Run `skyring voters 5` to " +
      "prevent that";
  }
  const freed = zonesFreedByVoters(roster);
  if (freed.length === 0) return undefined;
  return `While zone ${
    listed(freed, "or")
  } is offline, some files cannot be saved. Run \`skyring ` +
    "voters 3` to prevent that";
}
