// Counts of copies: exact after deaths, losses and changes of the roster, and never a guess.

import assert from "node:assert/strict";
import { ReferenceRows } from "../../../../../../server/engine/upkeep/replication/references/reference_rows.ts";
import { copyBasis, poolCopies } from "../../../../../../shared/upkeep/replication/copy_count.ts";
import { inVirtualTime } from "../../blocks/test_pool.ts";
import { createUpkeepPool, type UpkeepPool } from "./upkeep_pool.ts";

const lineage = "a".repeat(64);

/** Content without equal blocks. */
function content(bytes: number): Uint8Array {
  let last = 1;
  return new Uint8Array(bytes).map(() => {
    last = (Math.imul(last, 1_664_525) + 1_013_904_223) >>> 0;
    return last >>> 24;
  });
}

/** What the members that answer have counted together. */
function countsOf(upkeep: UpkeepPool, epoch: number) {
  const isDead = ({ node }: UpkeepPool["nodes"][number]) => node.manner === "dead";
  const gone = upkeep.members().filter(isDead).map(({ node }) => node.id);
  const counts = upkeep.members().filter((one) => !isDead(one))
    .map(({ service }) => service.copies());
  return poolCopies(counts, copyBasis({ lineage, epoch, gone }));
}

/** The copies of each block, found by looking into every store. */
function truth(upkeep: UpkeepPool): readonly number[] {
  const held = upkeep.members().filter(({ node }) => node.manner !== "dead")
    .flatMap(({ store }) => store.list(undefined, 100_000).map(({ cid }) => cid));
  const copies = new Map<string, number>();
  for (const cid of held) copies.set(cid, (copies.get(cid) ?? 0) + 1);
  const rows = [0, 0, 0, 0];
  for (const each of copies.values()) {
    const row = Math.min(3, each);
    rows[row] = (rows[row] ?? 0) + 1;
  }
  return rows;
}

Deno.test("CopyCounter counts each block once, with the copies that exist", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock, 5);
    await upkeep.push("a", content(8 << 20));
    await upkeep.runAll("references", "repair", "copies");
    const calm = countsOf(upkeep, 1);
    assert.deepEqual(calm?.blocks, truth(upkeep));
    assert.equal(calm?.short, 0);
    assert.ok((calm?.blocks[3] ?? 0) > 30);

    upkeep.at(2).node.manner = "dead";
    assert.equal(countsOf(upkeep, 1), undefined, "the old counts include the dead node");
    upkeep.jump(2_000);
    await upkeep.runAll("copies");
    const hurt = countsOf(upkeep, 1);
    assert.deepEqual(hurt?.blocks, truth(upkeep));
    assert.ok((hurt?.blocks[2] ?? 0) > 0 && hurt?.short === hurt?.blocks[2]);
    assert.deepEqual(new Set(hurt?.ticks), new Set([2, 3]));

    upkeep.setMembers([0, 1, 3, 4]);
    await upkeep.runAll("references", "repair");
    upkeep.jump(60_000);
    await upkeep.runAll("copies");
    const healed = countsOf(upkeep, 2);
    assert.deepEqual(healed?.blocks, truth(upkeep));
    assert.equal(healed?.short, 0);
  }));

Deno.test("CopyCounter waits until no more blocks come", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock, 4);
    await upkeep.push("a", content(4 << 20));
    await upkeep.runAll("references", "repair", "copies");
    const before = countsOf(upkeep, 1)?.blocks;
    await upkeep.push("b", content(9 << 20).subarray(5 << 20));
    await upkeep.runAll("references");
    upkeep.jump(1_000);
    await upkeep.runAll("copies");
    assert.deepEqual(countsOf(upkeep, 1)?.blocks, before);
    upkeep.jump(1_000);
    await upkeep.runAll("copies");
    assert.deepEqual(countsOf(upkeep, 1)?.blocks, truth(upkeep));
    assert.notDeepEqual(truth(upkeep), before);
  }));

Deno.test("CopyCounter counts a block that its first owner lacks", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock, 4);
    await upkeep.push("a", content(4 << 20));
    await upkeep.runAll("references", "copies");
    const before = countsOf(upkeep, 1)?.blocks;
    const bad = upkeep.at(1).store.list(undefined, 1)[0];
    assert.ok(bad !== undefined);
    await upkeep.at(1).store.remove(bad.cid);
    upkeep.at(1).service.lost(bad.cid);
    upkeep.jump(1_000);
    await upkeep.runAll("copies");
    upkeep.jump(1_000);
    await upkeep.runAll("copies");
    const after = countsOf(upkeep, 1)?.blocks;
    assert.notDeepEqual(after, before);
    assert.deepEqual(after, truth(upkeep));
    const sum = (rows: readonly number[] = []) => rows.reduce((all, count) => all + count, 0);
    assert.equal(sum(after), sum(before));
  }));

Deno.test("CopyCounter publishes nothing when a member does not answer the question", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock, 4);
    await upkeep.push("a", content(4 << 20));
    // The last one does not say that it lacks nothing, so it is asked.
    for (const at of [0, 1, 2]) await upkeep.at(at).run("references");
    upkeep.at(3).node.manner = "unreachable";
    await upkeep.runAll("copies");
    const counts = [0, 1, 2].map((at) => upkeep.at(at).service.copies());
    assert.ok(counts.includes(undefined), "those that share blocks with it have no count");
  }));

Deno.test("CopyCounter misses no copy when two members cannot reach each other", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock, 4);
    await upkeep.push("a", content(4 << 20));
    await upkeep.runAll("references", "repair");
    upkeep.at(2).cutFrom.add(upkeep.at(3).node.id);
    upkeep.at(3).cutFrom.add(upkeep.at(2).node.id);
    await upkeep.runAll("copies");
    const counted = countsOf(upkeep, 1);
    assert.deepEqual([counted?.blocks, counted?.short], [truth(upkeep), 0]);
  }));

Deno.test("CopyCounter rests longer while the same copies stay missing, until a change", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock, 4);
    await upkeep.push("a", content(4 << 20));
    await upkeep.runAll("references", "repair");
    upkeep.at(3).node.manner = "dead";
    const { store, service, run } = upkeep.at(0);
    const { list } = store;
    let counts = 0;
    const { tallies } = ReferenceRows.prototype;
    using _ = { [Symbol.dispose]: () => void (ReferenceRows.prototype.tallies = tallies) };
    ReferenceRows.prototype.tallies = function (after, limit) {
      if (after === undefined) {
        counts++;
        upkeep.jump(1_000);
      }
      return tallies.call(this, after, limit);
    };
    for (let second = 0; second < 600; second += 5) {
      upkeep.jump(5_000);
      await run("copies");
    }
    const before = service.copies();
    assert.ok((before?.short ?? 0) > 0 && counts > 5 && counts < 30, `${counts} counts`);
    for (const { cid } of list(undefined, 1_000)) {
      await store.remove(cid);
      service.lost(cid);
    }
    upkeep.jump(5_000);
    await run("copies");
    assert.notDeepEqual(service.copies()?.blocks, before?.blocks);
  }));

Deno.test("CopyCounter counts the blocks of which every owner is away, and names their files", () =>
  inVirtualTime(async (clock) => {
    for (const replicas of [1, 2]) {
      const upkeep = createUpkeepPool(clock, 5);
      await upkeep.push("usual", content(1 << 20));
      await upkeep.push("thin", content(12 << 20).subarray(2 << 20), { replicas });
      await upkeep.runAll("references", "repair", "copies");
      const sum = (rows: readonly number[] = []) => rows.reduce((all, count) => all + count, 0);
      const all = sum(truth(upkeep));
      for (let at = 1; at <= replicas; at++) upkeep.at(at).node.manner = "dead";
      await upkeep.runAll("copies");
      const [, ...readable] = truth(upkeep);
      assert.ok(sum(readable) < all);
      const counted = countsOf(upkeep, 1)?.blocks;
      assert.deepEqual([counted?.[0], sum(counted)], [all - sum(readable), all]);
      const named = upkeep.members().flatMap(({ service }) => service.lostFiles(10));
      assert.deepEqual([...new Set(named)], ["thin"]);
    }
  }));

Deno.test("CopyCounter recounts as soon as a repair ends, however slow the last count was", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock, 4);
    await upkeep.push("a", content(4 << 20));
    upkeep.setMembers([0, 1, 2]);
    await upkeep.runAll("references");
    const { service, run } = upkeep.at(0);
    const counting = run("copies");
    upkeep.jump(50_000);
    await counting;
    assert.ok((service.copies()?.short ?? 0) > 0);
    await upkeep.runAll("repair", "copies");
    assert.equal(service.copies()?.short, 0);
  }));

Deno.test("CopyCounter recounts as soon as a repair ends, even if a member is offline", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock, 5);
    await upkeep.push("a", content(8 << 20));
    upkeep.setMembers([0, 1, 2, 3]);
    await upkeep.runAll("references");
    upkeep.at(3).node.manner = "dead";
    const counting = Promise.all([0, 1, 2].map((at) => upkeep.at(at).run("copies")));
    upkeep.jump(50_000);
    await counting;
    const before = countsOf(upkeep, 2)?.blocks;
    assert.deepEqual(before, truth(upkeep));
    await upkeep.runAll("repair", "copies");
    assert.notDeepEqual(truth(upkeep), before);
    assert.deepEqual(countsOf(upkeep, 2)?.blocks, truth(upkeep));
  }));

Deno.test("CopyCounter counts rarely while a repair is running", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock, 4);
    await upkeep.push("a", content(4 << 20));
    upkeep.setMembers([0, 1, 2]);
    await upkeep.runAll("references");
    let counts = 0;
    const { tallies } = ReferenceRows.prototype;
    using _ = { [Symbol.dispose]: () => void (ReferenceRows.prototype.tallies = tallies) };
    ReferenceRows.prototype.tallies = function (after, limit) {
      if (after === undefined) counts++;
      return tallies.call(this, after, limit);
    };
    for (let second = 0; second < 15; second++) {
      const counting = upkeep.at(0).run("copies");
      upkeep.jump(500);
      await counting;
      upkeep.jump(500);
    }
    assert.equal(counts, 2);
  }));
