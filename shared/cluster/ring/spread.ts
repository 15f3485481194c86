// Decides who owns each slot. A plain walk to the next nodes in other zones would put a third of
// all copies into the smallest of three zones. So copies are dealt in rounds, as in consistent
// hashing with bounded loads: copy 1 of every slot, then copy 2, and so on.
//
// In a round, a node takes at most its fair share by capacity, and `placementSlack` more. A slot
// takes the clockwise nearest node with room, in a zone that it uses least. Slots that span the
// fewest zones choose first, then in bit-reversed order, which spreads a small zone's copies.
//
// Under rule 2, a third copy that would join the first two in one zone goes to the other zones,
// beyond their fair shares. Under rule 3, every copy goes to a zone that its slot uses least, even
// if no member there has room: capacity decides only among those zones, and within each.
//
// The owners of R copies are the first R owners of R + 1 copies. A join or leave moves little.
// Source: Mirrokni, Thorup, Zadimoghaddam, Consistent Hashing with Bounded Loads, SODA 2018; zones
// first: Dynamo, SOSP 2007, 6.2, and Ceph's failure domains.

import { assert } from "../../base/assert.ts";
import { ownersMax, placementSlack, slotCount } from "../../base/limits.ts";
import { asSlot, type Slot } from "../../base/ids.ts";
import type { Round, Spread } from "./dealing.ts";
import { evenSpreadOf, fairCopies, fairCopiesByZone } from "./fair_shares.ts";
import {
  copiesBeside,
  nearestMember,
  nearestWithRoom,
  zoneOfAll,
  zonesSpanned,
} from "./nearest.ts";
import type { PlacementRule } from "./roster.ts";
import type { TokenTable } from "./token_table.ts";

/** Rule 2 keeps so many copies from sharing a zone. */
export const separatedCopies = 3;

/** An empty spread over a table. @throws never */
export function createSpread(table: TokenTable, rule: PlacementRule): Spread {
  return {
    table,
    rule,
    chosen: new Uint8Array(slotCount * ownersMax),
    owners: [],
    loads: new Uint32Array(table.members.length),
    depth: 0,
  };
}

/** Deals copies until each slot has `depth` of them, or one on every member. @throws never */
export function deepen(spread: Spread, depth: number): void {
  const target = Math.min(depth, ownersMax, spread.table.members.length);
  while (spread.depth < target) {
    if (spread.depth === spread.table.members.length - 1) dealLastRound(spread);
    else if (spread.rule === 3) dealZonesFirst(spread);
    else dealCapacityFirst(spread);
  }
}

function dealZonesFirst(spread: Spread): void {
  const { table, depth } = spread;
  const fair = fairCopiesByZone(table.members, depth + 1);
  const round = createRound(spread, fair.map((copies) => roomFor(copies * slotCount)));
  const unbounded = createRound(spread, fair.map(() => Infinity));
  // Every slot is spread evenly so far, so the zones that it uses least have this many copies.
  const least = evenSpreadOf(table.members, depth + 1).each;
  for (const slot of dealingOrder(spread)) {
    let member = nearestWithRoom(round, slot);
    if (member === undefined || copiesBeside(spread, { slot, member }) > least) {
      member = nearestWithRoom(unbounded, slot);
    }
    assert(member !== undefined, "copies are never more than members");
    give(round, { slot, member });
  }
  spread.depth = depth + 1;
}

function dealCapacityFirst(spread: Spread): void {
  const { table, depth, rule } = spread;
  const fair = fairCopies(table.members.map((member) => member.capacity), depth + 1);
  const round = createRound(spread, fair.map((copies) => roomFor(copies * slotCount)));
  const separates = rule === 2 && depth === separatedCopies - 1 && table.zones.length > 1;
  const confined: Slot[] = [];
  for (const slot of dealingOrder(spread)) {
    const member = nearestWithRoom(round, slot) ?? nearestMember(spread, slot);
    if (separates && zoneOfAll(spread, slot) === table.zoneOf[member]) confined.push(slot);
    else give(round, { slot, member });
  }
  for (const [zone, slots] of Map.groupBy(confined, (slot) => zoneOfAll(spread, slot))) {
    dealOutside(spread, { zone, slots });
  }
  spread.depth = depth + 1;
}

/** Deals the next copy of `slots`, which only `zone` has so far, to the other zones. */
function dealOutside(
  spread: Spread,
  { zone, slots }: { readonly zone: number | undefined; readonly slots: readonly Slot[] },
): void {
  const { table, loads } = spread;
  const outside = [...table.members.keys()].filter((member) => table.zoneOf[member] !== zone);
  const copies = outside.reduce((sum, member) => sum + (loads[member] as number), slots.length);
  const shares = fairCopies(outside.map((member) => table.members[member]?.capacity ?? 0), 1);
  const rooms = new Float64Array(table.members.length);
  outside.forEach((member, at) => rooms[member] = roomFor(copies * (shares[at] as number)));
  const round = createRound(spread, rooms);
  for (const slot of slots) {
    const member = nearestWithRoom(round, slot);
    assert(member !== undefined, "the other zones have room for every confined slot");
    give(round, { slot, member });
  }
}

function give(
  round: Round,
  { slot, member }: { readonly slot: Slot; readonly member: number },
): void {
  const { table, chosen, loads, depth } = round.spread;
  chosen[slot * ownersMax + depth] = member;
  loads[member] = (loads[member] as number) + 1;
  if (loads[member] === round.rooms[member]) {
    const zone = table.zoneOf[member] as number;
    round.open[zone] = (round.open[zone] as number) - 1;
    if (round.open[zone] === 0) round.zonesOpen -= 1;
  }
}

/** The most copies that a member may have, if its fair share is `copies`. */
function roomFor(copies: number): number {
  return Math.min(slotCount, Math.ceil(copies * (1 + placementSlack)));
}

/** Each slot lacks exactly one member, whose index is what the others leave of the sum of all. */
function dealLastRound(spread: Spread): void {
  const { chosen, depth } = spread;
  for (let first = 0; first < chosen.length; first += ownersMax) {
    let member = depth * (depth + 1) / 2;
    for (let copy = 0; copy < depth; copy++) member -= chosen[first + copy] as number;
    chosen[first + depth] = member;
  }
  spread.loads.fill(slotCount);
  spread.depth = depth + 1;
}

function createRound(spread: Spread, rooms: Float64Array): Round {
  const { table, loads } = spread;
  const open = new Uint16Array(table.zones.length);
  for (const [member, zone] of table.zoneOf.entries()) {
    if ((loads[member] as number) < (rooms[member] as number)) {
      open[zone] = (open[zone] as number) + 1;
    }
  }
  return { spread, rooms, open, zonesOpen: open.filter((members) => members > 0).length };
}

/** The order in which slots choose: those that span the fewest zones first, then bit-reversed. */
function dealingOrder(spread: Spread): Slot[] {
  const groups: Slot[][] = Array.from({ length: spread.depth + 1 }, () => []);
  let slot = 0;
  for (let rank = 0; rank < slotCount; rank++) {
    groups[zonesSpanned(spread, asSlot(slot))]?.push(asSlot(slot));
    slot = nextReversed(slot);
  }
  return ([] as Slot[]).concat(...groups); // much faster than flat()
}

/** Adds one to a slot number whose highest bit counts as the lowest. */
function nextReversed(slot: number): number {
  let bit = slotCount / 2;
  let next = slot;
  for (; (next & bit) !== 0; bit >>= 1) next -= bit;
  return next + bit;
}
