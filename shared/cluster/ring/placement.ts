// Finds the owners of each slot. They follow from the roster alone, so all nodes of one epoch get
// the same result. Whether a node answers does not matter here: callers choose stand-ins from
// `walk`.
//
// The rule is in spread.ts. The first question deals the copies of all slots at once, and the
// result is kept as long as the roster object.

import { assert } from "../../base/assert.ts";
import { asSlot, type NodeId, type Slot } from "../../base/ids.ts";
import { decidersUsual, ownersMax, replicasMax, slotCount } from "../../base/limits.ts";
import { RecentMap } from "../../base/recent_map.ts";
import type { Member, PlacementRule, Roster, VoterCount } from "./roster.ts";
import type { Spread } from "./dealing.ts";
import { createSpread, deepen, separatedCopies } from "./spread.ts";
import { createTokenTable } from "./token_table.ts";
import { tokenCount } from "./token.ts";
import { voterChooser, voterCount } from "./voters.ts";

/** Owners under one roster. Callers must not change the arrays, since they are shared. */
export interface Placement {
  readonly rule: PlacementRule;
  /** All members, in order of id. */
  readonly members: readonly Member[];
  /**
   * Owners of a slot, first owner first. The owners of fewer replicas are a prefix.
   * @param replicas 1 to ownersMax: the copies of a block, or the k + m shards of a leaf
   * @returns NodeId[min(replicas, members)], distinct. @throws {AssertionError} on other replicas
   */
  ownersOf(slot: Slot, replicas: number): readonly NodeId[];
  /** Whether a member is among the slot's owners. It allocates nothing. */
  isOwner(id: NodeId, place: { readonly slot: Slot; readonly replicas: number }): boolean;
  /** All members, each once: the owners first, then the stand-ins, nearest first. */
  walk(slot: Slot): Iterable<NodeId>;
  /** The first of the walk, spread over the zones: three if the members cannot have five. */
  votersOf(slot: Slot, count: VoterCount): readonly NodeId[];
  /** Each member's share of all copies. The shares sum to 1. */
  shares(replicas: number): ReadonlyMap<NodeId, number>;
  /** The most owners of one slot that share a zone. */
  mostInOneZone(replicas: number): number;
  /** Number of a member's tokens. */
  tokenCountOf(id: NodeId): number;
}

/** The rule to which every pool switches as soon as it makes a difference (CONSENSUS.md R12). */
export const usualRule = 2;

/** Members and the rule that places them. A planned pool that names no rule gets the usual one. */
export type Placed = Pick<Roster, "members" | "voters"> & Partial<Pick<Roster, "placement">>;

const placements = new WeakMap<readonly Member[], Partial<Record<PlacementRule, Placement>>>();
const soleDeciders = new WeakMap<readonly Member[], readonly NodeId[]>();
/** A roster that changes only its council, features or points has the owners of the one before. */
const recentSpreads = new RecentMap<string, Spread>(4);
let slots: readonly Slot[] | undefined;

/** Placement under a roster, made once for each members list. @throws {AssertionError} on none */
export function placement({ members, placement: rule = usualRule }: Placed): Placement {
  let known = placements.get(members);
  if (known === undefined) placements.set(members, known = {});
  return known[rule] ??= createPlacement(members, rule);
}

/** Whether a roster has rule 1, and some capacities would put three copies into one zone. */
export function needsSecondZone({ members, placement: rule }: Placed): boolean {
  return rule === 1 && mayRulesDiffer(members);
}

/** Rules 1 and 2 differ only if one of several zones has enough members for all three copies. */
function mayRulesDiffer(members: readonly Member[]): boolean {
  const zones = Map.groupBy(members, ({ zone }) => zone);
  return zones.size > 1 && zones.values().some(({ length }) => length >= separatedCopies);
}

/**
 * Deciders of a slot's registers. In a roster of one or two members, the one that joined first
 * decides alone. @returns 1, 3 or 5 ids. Source: CONSENSUS.md R11
 */
export function decidersOf(roster: Placed, slot: Slot): readonly NodeId[] {
  if (roster.members.length >= decidersUsual) {
    const placed = placement(roster);
    const { voters } = roster;
    return voters === undefined
      ? placed.ownersOf(slot, decidersUsual)
      : placed.votersOf(slot, voters.count);
  }
  assert(roster.members.length > 0, "a roster has at least one member");
  let eldest = soleDeciders.get(roster.members);
  if (eldest === undefined) {
    eldest = roster.members.toSorted(byStanding).slice(0, 1).map(({ id }) => id);
    soleDeciders.set(roster.members, eldest);
  }
  return eldest;
}

function byStanding(one: Member, other: Member): number {
  if (one.since !== other.since) return one.since - other.since;
  return one.id < other.id ? -1 : 1;
}

function spreadOf(members: readonly Member[], rule: PlacementRule): Spread {
  const sizes = members.map(({ id, zone, capacity }) => [id, zone, capacity]);
  const key = JSON.stringify([(rule === 3 || mayRulesDiffer(members)) && rule, sizes]);
  const spread = recentSpreads.get(key) ?? createSpread(createTokenTable(members), rule);
  recentSpreads.set(key, spread);
  return spread;
}

function createPlacement(members: readonly Member[], rule: PlacementRule): Placement {
  const spread = spreadOf(members, rule);
  const { table } = spread;
  const indexOf = new Map(table.members.map((member, index) => [member.id, index]));
  const shares = new Map<number, ReadonlyMap<NodeId, number>>();
  const mostInOneZone: number[] = [];
  // A pool without points may have nodes that know nine owners. All must walk in the same order.
  const walkOwners = members.some(({ point }) => point !== undefined) ? ownersMax : replicasMax;
  const copiesOf = (replicas: number) => {
    assert(Number.isInteger(replicas) && replicas >= 1 && replicas <= ownersMax, "1 to 12 owners");
    deepen(spread, replicas);
    return Math.min(replicas, table.members.length);
  };
  const ownersOf: Placement["ownersOf"] = (slot, replicas) => {
    const copies = copiesOf(replicas);
    return (spread.owners[copies] ??= listOwners(spread, copies))[slot] as readonly NodeId[];
  };
  const walk = (slot: Slot) =>
    walkIds(spread, { slot, owners: Math.min(walkOwners, table.members.length) });
  const voters: Partial<Record<VoterCount, (slot: Slot) => readonly NodeId[]>> = {};
  return {
    rule,
    members: members.toSorted((one, other) => one.id < other.id ? -1 : 1),
    ownersOf,
    isOwner: (id, { slot, replicas }) => {
      const index = indexOf.get(id);
      if (index === undefined) return false;
      for (let copy = copiesOf(replicas) - 1; copy >= 0; copy--) {
        if (spread.chosen[slot * ownersMax + copy] === index) return true;
      }
      return false;
    },
    walk,
    votersOf: (slot, count) => {
      // Zones do not affect the voters if there is only one, or if every member votes.
      const isPlain = count === 3 && (table.zones.length === 1 || members.length === 3);
      if (isPlain && members.length >= 3) return ownersOf(slot, 3);
      return (voters[count] ??= keptVoters(members, { count, walk }))(slot);
    },
    shares: (replicas) => {
      const copies = copiesOf(replicas);
      const made = shares.get(copies) ?? sharesOf(spread, copies);
      shares.set(copies, made);
      return made;
    },
    mostInOneZone: (replicas) => {
      const copies = copiesOf(replicas);
      return mostInOneZone[copies] ??= countMostInOneZone(spread, copies);
    },
    tokenCountOf: (id) => {
      const index = indexOf.get(id);
      return index === undefined ? 0 : tokenCount((table.members[index] as Member).capacity);
    },
  };
}

/** Finds the voters of a slot once, and keeps them. */
function keptVoters(
  members: readonly Member[],
  { count, walk }: Pick<Placement, "walk"> & { readonly count: VoterCount },
): (slot: Slot) => readonly NodeId[] {
  const choose = voterChooser(members, voterCount({ members, voters: { count, since: 0 } }));
  const kept = new Array<readonly NodeId[] | undefined>(slotCount);
  return (slot) => kept[slot] ??= choose(walk(slot));
}

/** Every slot, ascending. @throws never */
export function allSlots(): readonly Slot[] {
  return slots ??= Array.from({ length: slotCount }, (_, index) => asSlot(index));
}

/** The owners of every slot. Equal lists are one array: three members have six, not thousands. */
function listOwners({ chosen, table }: Spread, copies: number): (readonly NodeId[])[] {
  const lists = new Map<string, readonly NodeId[]>();
  const idOf = (letter: string) => (table.members[letter.charCodeAt(0)] as Member).id;
  return allSlots().map((slot) => {
    let key = "";
    for (let copy = 0; copy < copies; copy++) {
      key += String.fromCharCode(chosen[slot * ownersMax + copy] as number);
    }
    let list = lists.get(key);
    if (list === undefined) lists.set(key, list = key.split("").map(idOf));
    return list;
  });
}

function sharesOf(spread: Spread, copies: number): ReadonlyMap<NodeId, number> {
  const counts = new Uint32Array(spread.table.members.length);
  for (let slot = 0; slot < slotCount; slot++) {
    for (let copy = 0; copy < copies; copy++) {
      const member = spread.chosen[slot * ownersMax + copy] as number;
      counts[member] = (counts[member] as number) + 1;
    }
  }
  const total = slotCount * copies;
  return new Map(
    spread.table.members.map((member, index) => [member.id, (counts[index] as number) / total]),
  );
}

function countMostInOneZone({ chosen, table }: Spread, copies: number): number {
  const counts = new Uint8Array(table.zones.length);
  let most = 0;
  for (let first = 0; first < chosen.length; first += ownersMax) {
    counts.fill(0);
    for (let copy = 0; copy < copies; copy++) {
      const zone = table.zoneOf[chosen[first + copy] as number] as number;
      most = Math.max(most, counts[zone] = (counts[zone] as number) + 1);
    }
  }
  return most;
}

/** The owners, then all others clockwise. Most callers stop early, and spare the later rounds. */
function* walkIds(
  spread: Spread,
  place: { readonly slot: Slot; readonly owners: number },
): Generator<NodeId> {
  const { table } = spread;
  const seen = new Uint8Array(table.members.length);
  let left = table.members.length;
  for (let copy = 0; copy < place.owners; copy++) {
    deepen(spread, copy + 1);
    const index = spread.chosen[place.slot * ownersMax + copy] as number;
    seen[index] = 1;
    left -= 1;
    yield (table.members[index] as Member).id;
  }
  let at = table.slotStart[place.slot] as number;
  while (left > 0) {
    const index = table.all.owners[at] as number;
    if (seen[index] === 0) {
      seen[index] = 1;
      left -= 1;
      yield (table.members[index] as Member).id;
    }
    at = at + 1 === table.all.owners.length ? 0 : at + 1;
  }
}
