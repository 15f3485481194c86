// The job that reads all blocks back, with several nodes in virtual time.

import assert from "node:assert/strict";
import type { Cid } from "../../../../../../shared/base/ids.ts";
import { collectPageBlocks, MiB } from "../../../../../../shared/base/limits.ts";
import { sha256 } from "../../../../../../shared/base/hash.ts";
import { cidOfDigest } from "../../../../../../shared/blocks/cid.ts";
import { isIntact } from "../../../../../../server/engine/blocks/store/verified_store.ts";
import { inVirtualTime, testBytes } from "../../blocks/test_pool.ts";
import { createUpkeepPool, type UpkeepNode, type UpkeepPool, whileRunning } from "./upkeep_pool.ts";
import type { JobReport } from "../../../../../../shared/upkeep/admin/job.ts";

const dayMs = 86_400_000;

/** Runs the job on the first node. @returns its last progress */
async function checkAll(upkeep: UpkeepPool, mark = ""): Promise<JobReport> {
  let last: JobReport = {};
  const job = upkeep.at(0).service.checkAll({
    signal: new AbortController().signal,
    mark,
    report: (report) => last = { ...last, ...report },
    setMark: () => Promise.resolve(),
  });
  await whileRunning(upkeep, job);
  return last;
}

async function rot({ node }: UpkeepNode, cid: Cid): Promise<void> {
  await node.store.remove(cid);
  await node.store.put(cid, testBytes(1_000, 9), "leaf");
}

async function pushedLeaf(upkeep: UpkeepPool, names: readonly string[]): Promise<Cid> {
  const bytes = testBytes(1_000, 1);
  for (const name of names) await upkeep.push(name, bytes);
  await upkeep.push("other", testBytes(2 * MiB));
  await upkeep.runAll("references");
  return cidOfDigest(sha256(bytes), "raw");
}

Deno.test("checkAll() finds a block that is damaged on two nodes, and replaces both copies", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock, 3);
    const cid = await pushedLeaf(upkeep, ["a"]);
    for (const at of [0, 2]) await rot(upkeep.at(at), cid);
    const { note, blocks } = await checkAll(upkeep);
    assert.match(note ?? "", /on 3 nodes, 2 damaged; nothing is lost$/);
    const held = upkeep.nodes.reduce((sum, { store }) => sum + store.use().blocks, 0);
    assert.deepEqual(blocks, { done: held, total: held });
    for (const { store } of upkeep.nodes) {
      assert.ok(await isIntact({ store }, cid));
    }
    const { badBlocks } = upkeep.at(2).service.report();
    const scrub = upkeep.at(2).service.scrubReport();
    assert.deepEqual([badBlocks?.found, badBlocks?.unrepaired], [1, 0]);
    assert.equal(typeof scrub?.lastAt, "number");
    assert.equal(upkeep.at(1).service.report().badBlocks, undefined);
  }));

Deno.test("checkAll() fails and names all files of a block that is damaged everywhere", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock, 3);
    const cid = await pushedLeaf(upkeep, ["a", "copy of a"]);
    for (const node of upkeep.nodes) await rot(node, cid);
    await assert.rejects(checkAll(upkeep), {
      code: "corrupt",
      message: /^Cannot repair 1 block of 2 files \(a, copy of a\): .* 3 damaged$/,
    });
    assert.equal(upkeep.at(1).service.report().badBlocks?.unrepaired, 1);
  }));

Deno.test("checkAll() fails and names a member that did not read its blocks", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock, 3);
    await pushedLeaf(upkeep, ["a"]);
    const { node } = upkeep.at(2);
    node.manner = "unreachable";
    await assert.rejects(checkAll(upkeep), {
      code: "unavailable",
      message: new RegExp(`^Cannot read the blocks of ${node.id}: .* on 2 nodes`),
    });
  }));

Deno.test("checkAll() reads whole pages of blocks, and goes on at its mark after a restart", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock, 1);
    const { store, node } = upkeep.at(0);
    for (let at = 0; at < 2 * collectPageBlocks; at++) {
      const bytes = testBytes(64, at + 1);
      await store.put(cidOfDigest(sha256(bytes), "raw"), bytes, "leaf");
    }
    assert.equal((await checkAll(upkeep)).blocks?.done, 2 * collectPageBlocks);
    const none = { blocks: 0, bytes: 0 };
    const after = store.list(undefined, 10).at(-1)?.cid;
    const mark = { [node.id]: { after, isDone: false, read: none, held: none, bad: 0 } };
    const { blocks } = await checkAll(upkeep, JSON.stringify(mark));
    assert.equal(blocks?.done, 2 * collectPageBlocks - 10);
  }));

Deno.test("checkAll() reads a large member in disk order, and waits for it overnight", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock, 2);
    const { store, node } = upkeep.at(1);
    const cids = [];
    for (let at = 0; at < 1_200; at++) {
      const bytes = testBytes(64, at + 1);
      cids.push(cidOfDigest(sha256(bytes), "raw"));
      await store.put(cids[at], bytes, "leaf");
    }
    const read = [];
    store.verifyInPlace = ({ cid }) => {
      if (read.push(cid) === 700) {
        node.manner = "unreachable";
        clock.sleep(3_000).then(() => upkeep.jump(dayMs / 2));
        clock.sleep(20_000).then(() => node.manner = "well");
      }
      return 64;
    };
    assert.equal((await checkAll(upkeep)).blocks?.done, cids.length);
    assert.deepEqual([...new Set(read)], cids);
  }));

Deno.test("Scrub reports its last check, and reads blocks that a wrong clock has dated ahead", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock, 1);
    const node = upkeep.at(0);
    const cid = await pushedLeaf(upkeep, ["a"]);
    await node.run("scrubber");
    assert.deepEqual(node.service.scrubReport(), { lastAt: null, periodDays: 7 });
    upkeep.jump(365 * dayMs);
    await node.run("scrubber");
    const { lastAt } = node.service.scrubReport();
    assert.ok(upkeep.now() - (lastAt ?? 0) < 1_000);
    await rot(node, cid);
    upkeep.jump(-300 * dayMs);
    await node.run("scrubber");
    assert.equal(node.store.has(cid), false);
  }));
