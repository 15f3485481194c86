// The room of a pool, against filling it slot by slot as a push does.

import assert from "node:assert/strict";
import { asNodeId, asSlot } from "../../../../../shared/base/ids.ts";
import { slotCount } from "../../../../../shared/base/limits.ts";
import type { PoolFacts } from "../../../../../shared/upkeep/health/facts.ts";
import { diskCapacityOf, freeRoomAfter, roomOf } from "../../../../../shared/upkeep/health/room.ts";
import { placement } from "../../../../../shared/cluster/ring/placement.ts";
import { MiB, poolOf } from "./sample_pool.ts";

function sized(sizes: readonly number[], used: readonly number[] = []): PoolFacts {
  const names = sizes.map((_, index) => `n${index}`);
  const of = Object.fromEntries(names.map((name, index) => {
    return [name, { capacity: (sizes[index] ?? 0) * MiB, used: (used[index] ?? 0) * MiB }];
  }));
  return poolOf(names.join(" "), { of });
}

/** Bytes until a block finds no three nodes with space among its owners and stand-ins. */
function filled({ members }: PoolFacts): number {
  const placed = placement({
    members: members.map(({ id, zone, capacity }) => ({
      id: asNodeId(id),
      zone,
      capacity,
      since: 1,
    })),
  });
  const free = new Map(members.map(({ id, capacity, used }) => [id, capacity * 0.9 - used]));
  const block = MiB / 16;
  for (let count = 0;; count++) {
    const targets = [...placed.walk(asSlot(count * 6_151 % slotCount))]
      .filter((id) => (free.get(id) ?? 0) >= block).slice(0, 3);
    if (targets.length < 3) return count * block;
    for (const id of targets) free.set(id, (free.get(id) ?? 0) - block);
  }
}

Deno.test("roomOf() names the small node that limits a pool of three", () => {
  const room = roomOf(sized([300, 300, 30]));
  assert.deepEqual(room, { used: 0, free: 27 * MiB, copies: 3, limitedBy: "n2" });
  assert.equal(roomOf(sized([300, 300, 300])).limitedBy, null);
  assert.equal(roomOf(sized([300, 300, 30], [29, 29, 29])).limitedBy, "n2");
});

Deno.test("roomOf() is what really fits, within 5 %", () => {
  for (
    const pool of [
      sized([300, 300, 30, 30]),
      sized([900, 100, 100, 50, 20]),
      sized([200, 200, 200, 200, 200], [180, 20, 20, 100, 0]),
    ]
  ) {
    const [told, real] = [roomOf(pool).free, filled(pool)];
    assert.ok(Math.abs(told - real) < real * 0.05, `${told} told, ${real} fit`);
  }
});

Deno.test("roomOf() counts a full disk as no room, and says when files get fewer copies", () => {
  const full = roomOf(poolOf("a b c", { of: { c: { report: { diskFull: true } } } }));
  assert.deepEqual([full.free, full.limitedBy], [0, "c"]);
  const away = roomOf(poolOf("a b c", { of: { c: { state: "dead" } } }));
  assert.deepEqual([away.free, away.copies], [270 * MiB, 2]);
});

Deno.test("a disk that other files have filled limits the room like a small node", () => {
  const diskCapacity = diskCapacityOf(300 * MiB, 30.4 * MiB);
  assert.equal(diskCapacity, 30 * MiB);
  const pool = sized([300, 300, 300]);
  const members = pool.members.map((node) =>
    node.name === "n2" ? { ...node, report: { diskCapacity } } : node
  );
  const { free, limitedBy } = roomOf({ ...pool, members });
  assert.deepEqual([free, limitedBy], [27 * MiB, "n2"]);
  assert.equal(diskCapacityOf(300 * MiB, 280 * MiB), undefined);
  assert.equal(diskCapacityOf(300 * MiB, 0), 0);
});

Deno.test("nodes on one disk count its free space once", () => {
  const pool = sized([300, 300, 300]);
  const roomOn = (marks: string, free: number) => {
    const members = pool.members.map((node, at) => (
      { ...node, report: { disk: { mark: marks[at], freeBytes: free * MiB } } }
    ));
    const room = roomOf({ ...pool, members });
    assert.equal(freeRoomAfter(room, { ...pool, members }), room.free);
    return Math.round(room.free / MiB);
  };
  assert.equal(roomOn("abc", 300), 270);
  assert.equal(roomOn("aab", 300), 135);
  assert.equal(roomOn("aaa", 300), 90);
  assert.equal(roomOn("aaa", 900), 270);
});
