// Placement for fixed seeds: balance, zones, movement, and the same result on every node.

import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import { createHash } from "node:crypto";
import { asNodeId, asSlot, type NodeId, type Slot } from "../../../../../shared/base/ids.ts";
import { GiB, placementSlack, slotCount } from "../../../../../shared/base/limits.ts";
import { createPrng } from "../../../../../shared/base/prng.ts";
import { balanceOf } from "../../../../../shared/cluster/ring/balance.ts";
import {
  allSlots,
  decidersOf,
  needsSecondZone,
  placement,
} from "../../../../../shared/cluster/ring/placement.ts";
import type { Member } from "../../../../../shared/cluster/ring/roster.ts";
import { fairCopies } from "../../../../../shared/cluster/ring/fair_shares.ts";
import { placerFor } from "../../../../../server/engine/upkeep/replication/held_blocks.ts";
import { sampleOf } from "../../../../repetitions.ts";

const allSeeds = Array.from({ length: 20 }, (_, index) => index + 1);
const seeds = sampleOf(allSeeds, 4);
const fewSeeds = sampleOf(allSeeds.slice(0, 5), 2);
const replicas = 3;

interface Shape {
  readonly count: number;
  readonly seed: number;
  readonly capacity?: (index: number) => number;
  readonly zone?: (index: number) => string;
}

function membersOf(shape: Shape): Member[] {
  const prng = createPrng(shape.seed);
  return Array.from({ length: shape.count }, (_, index) => ({
    id: asNodeId(`12D3KooW${prng.int(2 ** 40).toString(36)}${index}`),
    since: index + 1,
    capacity: shape.capacity?.(index) ?? 10 * GiB,
    zone: shape.zone?.(index) ?? "here",
  }));
}

/** "10+60 10" is one machine with disks of 10 and 60 GiB, and another with one of 10 GiB. */
function machinesOf(text: string, seed: number): Member[] {
  const disks = text.split(" ").flatMap((sizes, machine) =>
    sizes.split("+").map((size) => ({ zone: `machine ${machine}`, capacity: Number(size) * GiB }))
  );
  return membersOf({ count: disks.length, seed }).map((member, at) => ({
    ...member,
    ...disks[at],
  }));
}

function ownersOfAll(members: readonly Member[], rule = 2): (readonly NodeId[])[] {
  const placed = placement({ members, placement: rule });
  return allSlots().map((slot) => placed.ownersOf(slot, replicas));
}

/** Copies that nodes have afterwards and did not have before. */
function copiesMoved(before: (readonly NodeId[])[], after: (readonly NodeId[])[]): number {
  let moved = 0;
  for (const [slot, owners] of after.entries()) {
    moved += owners.filter((id) => !before[slot]?.includes(id)).length;
  }
  return moved;
}

/** The worst factor of one join and the same leave, compared with the copies of the node itself. */
function movement(members: readonly Member[]): number {
  const joiner = members[members.length - 1] as Member;
  const before = ownersOfAll(members.slice(0, -1));
  const after = ownersOfAll(members);
  const least = after.flat().filter((id) => id === joiner.id).length;
  return Math.max(copiesMoved(before, after), copiesMoved(after, before)) / least;
}

Deno.test("placement() keeps equal nodes within 15 % of the mean, 5 to 50 nodes", () => {
  let worst = 0;
  for (const seed of seeds) {
    for (const count of [5, 7, 12, 24, 50]) {
      for (const share of placement({ members: membersOf({ count, seed }) }).shares(3).values()) {
        worst = Math.max(worst, Math.abs(share * count - 1));
      }
    }
  }
  console.log(`worst share off the mean: ${(worst * 100).toFixed(1)} %`);
  ok(worst <= 0.15);
});

Deno.test("placement() gives shares by capacity when zones are equal", () => {
  const capacities = [5, 10, 15, 10, 20];
  for (const seed of seeds) {
    const members = membersOf({
      count: 15,
      seed,
      capacity: (index) => (capacities[index % 5] as number) * GiB,
      zone: (index) => `zone ${Math.floor(index / 5)}`,
    });
    const balance = balanceOf(placement({ members }), replicas);
    strictEqual(balance.slotsBelow, 0);
    for (const { share, fair } of balance.nodes.values()) ok(Math.abs(share / fair - 1) < 0.2);
    for (const zone of balance.zones.values()) {
      ok(Math.abs(zone.share - 1 / 3) < 1e-9);
      strictEqual(zone.tooSmall, false);
    }
  }
});

Deno.test("placement() fills a small zone to its share, and balanceOf() says so", () => {
  for (const seed of seeds) {
    const members = membersOf({
      count: 9,
      seed,
      capacity: (index) => index === 0 ? 2 * GiB : 10 * GiB,
      zone: (index) => index === 0 ? "tiny" : `large ${index % 2}`,
    });
    const balance = balanceOf(placement({ members }), replicas);
    const tiny = balance.zones.get("tiny");
    ok(tiny !== undefined && tiny.tooSmall);
    ok(tiny.share <= tiny.fair * (1 + placementSlack) + 0.001, "not beyond its share");
    ok(tiny.share >= tiny.fair, "up to its share");
    ok(balance.slotsBelow > 0.8 && balance.slotsBelow < 1);
    for (const [zone, part] of balance.zones) strictEqual(part.tooSmall, zone === "tiny");
  }
});

Deno.test("placement() never puts all copies in one zone when another holds its part", () => {
  for (const seed of fewSeeds) {
    const members = membersOf({
      count: 8,
      seed,
      zone: (index) => index < 4 ? "large" : index < 6 ? "left" : "right",
    });
    const zoneOf = new Map(members.map((member) => [member.id, member.zone]));
    for (const owners of ownersOfAll(members)) {
      strictEqual(new Set(owners).size, replicas);
      ok(new Set(owners.map((id) => zoneOf.get(id))).size >= 2);
    }
  }
});

Deno.test("rule 2 gives every slot a second zone, and moves one copy of each slot that had none", () => {
  const uneven = ["10+10+10 10", "10+10+10+10 10", "4096+4096+4096 10", "90+90+90+90 9+9 1"];
  for (const [seed, text] of uneven.entries()) {
    const members = machinesOf(text, seed);
    const zoneOf = new Map(members.map(({ id, zone }) => [id, zone]));
    const confined = (all: (readonly NodeId[])[]) =>
      all.filter((owners) => new Set(owners.map((id) => zoneOf.get(id))).size === 1).length;
    const [before, after] = [ownersOfAll(members, 1), ownersOfAll(members, 2)];
    ok(confined(before) > 0, text);
    strictEqual(confined(after), 0, text);
    ok(after.every((owners) => new Set(owners).size === replicas), text);
    ok(copiesMoved(before, after) <= 1.25 * confined(before), text);
    strictEqual(needsSecondZone({ members, placement: 1 }), true, text);
    strictEqual(needsSecondZone({ members, placement: 2 }), false, text);
  }
});

Deno.test("rule 2 moves nothing in a pool that rule 1 served well", () => {
  const even = ["9+9+9+9", "9+9 9+9", "9+9+9 9+9+9", "9+9 9 9", "9+9+9 20", "9+9+9 9 9 9"];
  for (const [seed, text] of even.entries()) {
    const members = machinesOf(text, seed);
    deepStrictEqual(ownersOfAll(members, 2), ownersOfAll(members, 1), text);
  }
  strictEqual(needsSecondZone({ members: machinesOf("9+9 9+9 9", 1), placement: 1 }), false);
});

Deno.test("a leave or resize is planned by the rule that the pool has", () => {
  const members = machinesOf("4096+4096+4096 10", 1);
  for (const rule of [1, 2, 3]) {
    const ring = { placement: () => placement({ members, placement: rule }), isUsable: () => true };
    const place = placerFor({ ...ring, self: "a node that leaves" } as never, { members });
    const form = { need: 1, replicas };
    const planned = allSlots().map((slot) => place({ form, slot, holders: [] }).owners);
    deepStrictEqual(planned, ownersOfAll(members, rule));
  }
});

Deno.test("rule 2 shares the third copies among the other machines by capacity", () => {
  const members = machinesOf("4096+4096+4096+4096 1000 10", 1);
  const shares = placement({ members }).shares(replicas);
  const [large = 0, small = 0] = members.slice(4).map(({ id }) => shares.get(id));
  ok(large / small > 85 && large / small < 115, `${large} and ${small}`);
});

Deno.test("placement() by rule 2 gives the owners that it must always give", () => {
  const placed = placement({ members: machinesOf("90+80+70+60 9+5 3", 1), placement: 2 });
  const text = allSlots().map((slot) => [...placed.walk(slot)]).join(";");
  strictEqual(createHash("sha256").update(text).digest("hex"), golden.secondRuleDigest);
});

Deno.test("rule 3 keeps machines apart, at the expected cost in space", () => {
  const table = [
    { machines: "4+4 4 4", need: 2, width: 3, most: [2, 1], usable: [9.7, 8] },
    { machines: "4+4+4 4+4 4+4", need: 4, width: 6, most: [3, 2], usable: [17, 16] },
    { machines: "4+4 4", need: 1, width: 2, most: [2, 1], usable: [5.5, 4] },
    { machines: "4+4 4 4", need: 1, width: 3, most: [2, 1], usable: [4.8, 4] },
    { machines: "4+4+4+4 1 1", need: 1, width: 3, most: [2, 1], usable: [2, 1] },
  ];
  for (const { machines, need, width, most, usable } of table) {
    const members = machinesOf(machines, 1);
    for (const [at, rule] of [2, 3].entries()) {
      const placed = placement({ members, placement: rule });
      const shares = placed.shares(width);
      const raw = Math.min(...members.map(({ id, capacity }) => capacity / GiB / shares.get(id)));
      // Under rule 2, the space depends a little on the IDs.
      const slack = rule === 2 ? 0.1 : 0.02;
      ok(Math.abs(raw * need / width / usable[at] - 1) < slack, `${machines}: ${raw}`);
      strictEqual(placed.mostInOneZone(width), most[at], machines);
    }
  }
});

Deno.test("rule 3 gives each copy to a zone that its slot uses least", () => {
  for (const seed of seeds) {
    const prng = createPrng(seed);
    const machine = () => Array.from({ length: 1 + prng.int(3) }, () => 4 ** prng.int(6)).join("+");
    const text = Array.from({ length: 2 + prng.int(3) }, machine).join(" ");
    const members = machinesOf(text, seed);
    const placed = placement({ members, placement: 3 });
    for (const owners of new Set(allSlots().map((slot) => placed.ownersOf(slot, 6)))) {
      const taken = [];
      const useOf = ({ zone }) => taken.filter((one) => one.zone === zone).length;
      for (const id of owners) {
        const free = members.filter((member) => !taken.includes(member));
        const owner = free.find((member) => member.id === id);
        strictEqual(useOf(owner), Math.min(...free.map(useOf)), text);
        taken.push(owner);
      }
    }
  }
});

Deno.test("rule 3 moves at most 1.25 times the minimum when a disk or a machine joins", () => {
  for (const text of ["4+4 4 4+4", "4+4 4 4 4", "8+8 2+1 4 4 1", "4+4 4+4 4+4 4+2"]) {
    const members = machinesOf(text, 2);
    const after = ownersOfAll(members, 3);
    const minimum = after.filter((owners) => owners.includes(members.at(-1).id)).length;
    ok(copiesMoved(ownersOfAll(members.slice(0, -1), 3), after) <= 1.25 * minimum, text);
  }
});

Deno.test("placement() by rule 3 gives the owners that it must always give", () => {
  const placed = placement({ members: machinesOf("90+80+7 9+5 30 3", 1), placement: 3 });
  const text = allSlots().map((slot) => [...placed.walk(slot)]).join(";");
  strictEqual(createHash("sha256").update(text).digest("hex"), golden.thirdRuleDigest);
});

Deno.test("placement() moves at most 1.25 times the minimum when one node joins or leaves", () => {
  let worst = 0;
  for (const seed of fewSeeds) {
    for (const count of [4, 6, 13, 31, 51]) {
      worst = Math.max(worst, movement(membersOf({ count, seed })));
      if (count < 20) {
        worst = Math.max(worst, movement(membersOf({ count, seed, zone: (at) => `host ${at}` })));
      }
    }
  }
  console.log(`copies moved on a join or leave, against the minimum: ${worst.toFixed(3)}`);
  ok(worst <= 1.25);
});

Deno.test("placement() moves little when zones are uneven", () => {
  const factors = seeds.flatMap((seed) =>
    [6, 7, 9, 13].map((count) => movement(membersOf({ count, seed, zone: (at) => `z${at % 3}` })))
  );
  factors.sort((one, other) => one - other);
  const median = factors[factors.length >> 1] as number;
  const worst = factors[factors.length - 1] as number;
  console.log(`three uneven zones: median ${median.toFixed(3)}, worst ${worst.toFixed(3)}`);
  ok(median <= 1.25 && worst <= 1.5);
});

Deno.test("placement() depends on the members alone, not on their order", () => {
  const members = membersOf({ count: 12, seed: 3, zone: (index) => `z${index % 5}` });
  deepStrictEqual(ownersOfAll(createPrng(9).shuffle(members)), ownersOfAll(members));
});

Deno.test("placement() by rule 1 gives the owners that it must always give", () => {
  const members = Array.from({ length: 7 }, (_, index): Member => ({
    id: asNodeId(`12D3KooWGoldenMember${index}`),
    since: 1 + index,
    capacity: (index + 1) * 2 * GiB,
    zone: `zone ${index % 3}`,
  }));
  const text = ownersOfAll(members, 1).map((owners) => owners.map((id) => id.slice(-1)).join(""));
  deepStrictEqual(text.filter((_, slot) => slot % 2_731 === 0), golden.some);
  strictEqual(createHash("sha256").update(text.join(",")).digest("hex"), golden.digest);
});

Deno.test("twelve owners begin with the nine of version 0.3.0, and only points change walk()", () => {
  const members = Array.from({ length: 14 }, (_, index): Member => ({
    id: asNodeId(`12D3KooWGoldenMember${index}`),
    since: 1 + index,
    capacity: (index + 1) * 2 * GiB,
    zone: `zone ${index % 3}`,
  }));
  const digestOf = (owners: (slot: Slot) => readonly NodeId[]) =>
    createHash("sha256").update(allSlots().map(owners).join(";")).digest("hex");
  const placed = placement({ members, placement: 1 });
  strictEqual(
    digestOf((slot) => placed.ownersOf(slot, 12).slice(0, 9)),
    "3a0dd22a593c4a6e4aaffac6837714597c01c2c5a0561d5748bdd15525decd2b",
  );
  strictEqual(
    digestOf((slot) => [...placed.walk(slot)]),
    "249a51e3f18ec94cad4c4d89cc83e16900a13ce23e8c4bbd232b6b8832aee1f2",
  );
  const coded = placement({
    members: members.map((member, point) => ({ ...member, point })),
    placement: 1,
  });
  strictEqual(
    digestOf((slot) => [...new Set(coded.walk(slot))].slice(0, 12)),
    digestOf((slot) => placed.ownersOf(slot, 12)),
  );
});

Deno.test("ownersOf() of fewer replicas is a prefix, walk() begins with them and names all", () => {
  const members = membersOf({ count: 11, seed: 5, zone: (index) => `z${index % 4}` });
  const placed = placement({ members });
  for (const slot of [0, 77, 8191, slotCount - 1].map(asSlot)) {
    const walked = [...placed.walk(slot)];
    strictEqual(new Set(walked).size, 11);
    for (let copies = 1; copies <= 9; copies++) {
      deepStrictEqual(placed.ownersOf(slot, copies), walked.slice(0, copies));
    }
    for (const [place, id] of walked.entries()) {
      strictEqual(placed.isOwner(id, { slot, replicas: 3 }), place < 3);
    }
  }
});

Deno.test("decidersOf() is the eldest alone below three members, else three owners", () => {
  const members = membersOf({ count: 4, seed: 8 });
  const slot = asSlot(4242);
  deepStrictEqual(decidersOf({ members: members.slice(0, 1) }, slot), [members[0]?.id]);
  const two = [members[1], members[0]] as Member[];
  deepStrictEqual(decidersOf({ members: two }, slot), [members[0]?.id]);
  for (const count of [3, 4]) {
    const roster = { members: members.slice(0, count) };
    deepStrictEqual(decidersOf(roster, slot), placement(roster).ownersOf(slot, 3));
  }
});

Deno.test("fairCopies() sums to the copies, never over one a node", () => {
  deepStrictEqual([...fairCopies([60, 20, 20], 2)], [1, 0.5, 0.5]);
  deepStrictEqual([...fairCopies([10, 10], 3)], [1, 1]);
  deepStrictEqual([...fairCopies([0, 0], 1)], [0.5, 0.5]);
});

Deno.test("placement() of the largest roster holds 2 million tokens and is balanced", () => {
  const members = membersOf({ count: 256, seed: 1, capacity: () => 200 * GiB });
  const placed = placement({ members });
  const shares = placed.shares(3);
  strictEqual(placed.tokenCountOf((members[0] as Member).id), 8_192);
  for (const share of shares.values()) ok(Math.abs(share * 256 - 1) < 0.4);
});

/** A change here moves every block of every pool. It needs a new placement rule. */
const golden = {
  some: ["045", "546", "345", "654", "516", "126"],
  digest: "f09c2298f6ccf439954891f2fcb883c5f4dfd31f62e0db7a3178cf8533f35adf",
  thirdRuleDigest: "b4962c88bcff5512edee7051e960ea42d663286afb9e0010470e4ce7240756e5",
  secondRuleDigest: "d2d6204551a6db2c567a127f234815cdd138581869e930585aa39c74c6cb5f3a",
};

Deno.test("placement() shares owners between equal rosters, but not their members", () => {
  const members = [..."abc"].map((id) => ({ id: asNodeId(id), zone: id, capacity: 1, since: 1 }));
  const later = members.map((member) => ({ ...member, since: 2 }));
  const lists = [members, later].flatMap((members) =>
    allSlots().map((slot) => placement({ members }).ownersOf(slot, 3))
  );
  strictEqual(new Set(lists).size, 6);
  deepStrictEqual(placement({ members: later }).members, later);
});
