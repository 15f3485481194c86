// The collector over the test pool: what it removes, what it spares, and whom it waits for.

import assert from "node:assert/strict";
import type { Cid } from "../../../../../../shared/base/ids.ts";
import { sha256 } from "../../../../../../shared/base/hash.ts";
import { pageOf, type SetMember } from "../../../../../../shared/files/sets/member_page.ts";
import { listBlocks } from "../../../../../../shared/files/sets/set_list.ts";
import {
  encodeSetRecord,
  pageKey,
  setKey,
} from "../../../../../../shared/files/sets/set_record.ts";
import {
  smallMember,
  storeBlocks,
} from "../../../../../../server/engine/files/sets/member_store.ts";
import { importSilenceMsMax } from "../../../../../../server/engine/files/imports.ts";
import type { GivenBlock } from "../../../../../../server/engine/blocks/store_blocks.ts";
import { inVirtualTime, testBytes } from "../../blocks/test_pool.ts";
import { createUpkeepPool, type UpkeepNode, type UpkeepPool, whileRunning } from "./upkeep_pool.ts";

const MiB = 1024 * 1024;
const hour = 3_600_000;

/** Pushes a file and deletes it. @returns how many of its blocks the node holds, all garbage now */
async function leaveUnreferenced(upkeep: UpkeepPool, node: UpkeepNode): Promise<number> {
  await upkeep.push("a", testBytes(2 * MiB));
  const held = node.store.use().blocks;
  assert.ok(held > 0);
  upkeep.remove("a");
  return held;
}

Deno.test("Collector removes what nothing references, spares leases and running pushes", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock);
    await upkeep.push("a", testBytes(3 * MiB, 1));
    await upkeep.push("b", testBytes(3 * MiB, 2));
    upkeep.jump(120_000);
    upkeep.remove("a");
    const node = upkeep.at(1);
    const collect = () => whileRunning(upkeep, node.service.collect());
    const end = upkeep.at(2).activity.pushBegan();
    upkeep.jump(90_000);
    const spared = node.store.list(undefined, 1)[0]?.cid as Cid;
    await node.store.touch([spared]);
    const before = node.store.use();
    const { freedBytes, blocks } = await collect();
    assert.ok(blocks > 0 && freedBytes > 0);
    assert.ok(node.store.has(spared), "its lease is newer than the oldest push");
    const after = node.store.use();
    const bytes = (use: typeof after) => use.blockBytes + use.metadataBytes;
    assert.equal(bytes(before) - bytes(after), freedBytes);
    end();
    await upkeep.runAll("references", "repair");
    assert.equal(upkeep.members().every(({ service }) => service.view.missing === 0), true);
    assert.equal((await collect()).blocks <= 1, true, "nothing of what is referenced");
  }));

Deno.test("Collector spares the members of a set while it fills, and all of a complete one", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock);
    const ports = upkeep.pool.ports(0);
    const node = upkeep.at(1);
    const removed = async () => {
      upkeep.jump(2 * hour);
      await upkeep.runAll("references", "repair");
      return (await whileRunning(upkeep, node.service.collect())).blocks;
    };
    const record = { count: 3, replicas: 3, life: "k3v9x0a2" };
    const members = [5, 6, 7].map((size, index) => smallMember(index, testBytes(size)));
    await storeBlocks(ports, members, record);
    upkeep.enter(setKey("s"), encodeSetRecord(record));
    upkeep.enter(pageKey("s", record.life, 0), pageOf(members, 3));
    assert.equal(await removed(), 0);
    const [blocks, list] = listOf(members);
    await storeBlocks(ports, blocks, record);
    upkeep.enter(setKey("s"), encodeSetRecord({ ...record, list }));
    upkeep.enter(pageKey("s", record.life, 0));
    assert.equal(await removed(), 0);
    const held = node.store.use().blocks;
    assert.ok(held > 0);
    upkeep.enter(setKey("s"));
    assert.equal(await removed(), held);
  }));

/** The blocks of a complete set's list, and what its record says of them. */
function listOf(members: readonly SetMember[]) {
  const blocks: GivenBlock[] = [];
  const steps = listBlocks(members, { count: members.length, hash: sha256 });
  let step = steps.next();
  for (; !step.done; step = steps.next()) blocks.push(step.value);
  return [blocks, step.value] as const;
}

Deno.test("Collector spares what was touched since a push began that runs on its own node", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock);
    const node = upkeep.at(0);
    const end = node.activity.pushBegan();
    const held = await leaveUnreferenced(upkeep, node);
    upkeep.jump(90_000);
    const collect = () => whileRunning(upkeep, node.service.collect());
    assert.equal((await collect()).blocks, 0);
    end();
    assert.equal((await collect()).blocks, held);
  }));

Deno.test("Collector spares the blocks of an import on another node between its requests", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock);
    const node = upkeep.at(0);
    const held = await upkeep.at(2).activity.imports.store(() => leaveUnreferenced(upkeep, node));
    const collect = () => whileRunning(upkeep, node.service.collect());
    upkeep.jump(importSilenceMsMax / 2);
    assert.equal((await collect()).blocks, 0);
    upkeep.jump(importSilenceMsMax);
    assert.equal((await collect()).blocks, held);
  }));

Deno.test("Collector refuses while a member does not answer: it may be pushing", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock);
    await upkeep.push("a", testBytes(MiB));
    upkeep.at(3).node.manner = "unreachable";
    await assert.rejects(whileRunning(upkeep, upkeep.at(0).service.collect()), /not responding/);
  }));

Deno.test("Collector spares what a write of unknown outcome may still need", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock);
    const [node, other] = [upkeep.at(0), upkeep.at(2)];
    const held = await leaveUnreferenced(upkeep, node);
    upkeep.jump(120_000);
    const collect = () => whileRunning(upkeep, node.service.collect());
    for (const one of [node, other]) {
      one.quietMs = undefined;
      await assert.rejects(collect(), { code: "unavailable" }, "not through its registers yet");
      one.quietMs = 100_000;
      assert.equal(
        (await collect()).blocks,
        0,
        "a pass that began before the push sees no row of it",
      );
      one.quietMs = 0;
    }
    other.compares = false;
    await assert.rejects(collect(), { code: "unavailable" }, "what it found has not come here");
    assert.equal(node.store.use().blocks, held);
    other.compares = true;
    assert.equal((await collect()).blocks, held);
  }));

Deno.test("Collector waits in its time, too, until every member is through its registers", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock);
    const [node, other] = [upkeep.at(0), upkeep.at(2)];
    const held = await leaveUnreferenced(upkeep, node);
    const passTime = async () => {
      upkeep.jump(2 * hour);
      for (let turn = 0; turn < 4; turn++) {
        await node.run("references");
        await node.run("collector");
      }
    };
    other.quietMs = undefined;
    await passTime();
    await passTime();
    other.quietMs = 0;
    other.node.manner = "unreachable";
    await passTime();
    other.node.manner = "well";
    other.quietMs = 9 * hour;
    await passTime();
    assert.equal(node.store.use().blocks, held);
    other.quietMs = 0;
    await passTime();
    assert.equal(node.store.use().blocks, 0);
  }));

Deno.test("Collector removes nothing while the catalog is rebuilt from the registers", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock);
    await upkeep.push("a", testBytes(2 * MiB));
    const node = upkeep.at(0);
    const held = node.store.use().blocks;
    upkeep.remove("a");
    upkeep.setRebuilding(true);
    for (let turn = 0; turn < 6; turn++) {
      upkeep.jump(2 * hour);
      await node.run("references");
      await node.run("collector");
    }
    await assert.rejects(node.service.collect(), { code: "unavailable" });
    assert.equal(node.store.use().blocks, held);
    upkeep.setRebuilding(false);
    assert.ok((await whileRunning(upkeep, node.service.collect())).blocks > 0);
  }));

Deno.test("Collector keeps replaced and deleted files until their time is over", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock);
    const node = upkeep.at(0);
    const collect = async (days: number) => {
      upkeep.jump(days * 24 * hour);
      await upkeep.runAll("references", "repair");
      await whileRunning(upkeep, node.service.collect());
      return node.store.use().blocks;
    };
    await upkeep.push("a", testBytes(2 * MiB, 1));
    const one = await collect(1);
    assert.ok(one > 0);
    await upkeep.push("a", testBytes(2 * MiB, 2));
    const both = await collect(20);
    assert.ok(both > one, "the replaced version and the new one");
    upkeep.remove("a", { toTrash: true });
    assert.equal(await collect(5), both, "both are in the trash");
    const last = await collect(10);
    assert.ok(last > 0 && last < both, "the replaced version is gone");
    assert.equal(await collect(20), 0);
  }));

Deno.test("Collector keeps a version below a delete marker for ever", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock);
    const node = upkeep.at(0);
    await upkeep.push("a", testBytes(2 * MiB));
    const held = node.store.use().blocks;
    upkeep.mark("a");
    for (const days of [1, 400]) {
      upkeep.jump(days * 24 * hour);
      await upkeep.runAll("references", "repair");
      await whileRunning(upkeep, node.service.collect());
      assert.ok(held > 0 && node.store.use().blocks >= held);
    }
  }));

Deno.test("Collector waits the keep time after a block was last referenced", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock);
    await upkeep.push("a", testBytes(2 * MiB));
    const node = upkeep.at(0);
    const held = node.store.use().blocks;
    assert.ok(held > 0);
    const passTime = async (ms: number) => {
      upkeep.jump(ms);
      for (let turn = 0; turn < 3; turn++) {
        await node.run("references");
        await node.run("collector");
      }
    };
    await passTime(2 * hour);
    assert.equal(node.store.use().blocks, held, "referenced");
    upkeep.remove("a");
    await passTime(hour / 2);
    assert.equal(node.store.use().blocks, held, "not yet");
    await passTime(hour / 4);
    assert.equal(node.store.use().blocks, held, "not yet");
    await passTime(hour);
    assert.equal(node.store.use().blocks, 0);
  }));

Deno.test("Collector removes nothing while its brake holds, and judges only with all names", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock);
    await upkeep.push("a", testBytes(2 * MiB));
    const node = upkeep.at(0);
    const held = node.store.use().blocks;
    const judged: number[] = [];
    let holds = true;
    let doubts = true;
    node.brake.doubts = () => doubts;
    node.brake.judge = ({ unreferenced }) => {
      judged.push(unreferenced.blocks);
      return doubts = holds;
    };
    const passTime = async () => {
      for (let turn = 0; turn < 8; turn++) {
        upkeep.jump(2 * hour);
        await node.run("references");
        await node.run("collector");
      }
    };
    upkeep.forget("a");
    node.quietMs = undefined;
    await passTime();
    assert.deepEqual(judged, []);
    node.quietMs = 0;
    await passTime();
    assert.deepEqual(new Set(judged), new Set([held]));
    await assert.rejects(whileRunning(upkeep, node.service.collect()), /collect --force/);
    assert.equal(node.store.use().blocks, held);
    holds = false;
    assert.equal((await whileRunning(upkeep, node.service.collect())).blocks, held);
  }));

Deno.test("Collector removes nothing before a count of names has ended", () =>
  inVirtualTime(async (clock) => {
    for (const count of ["countNames", "counted"] as const) {
      const upkeep = createUpkeepPool(clock);
      const node = upkeep.at(0);
      const held = await leaveUnreferenced(upkeep, node);
      let doubts = false;
      node.brake.doubts = () => doubts;
      node.brake.judge = () => true;
      const findsLoss = () => clock.sleep(5_000).then(() => void (doubts = true));
      Object.assign(node.brake, { [count]: findsLoss });
      for (let turn = 0; turn < 4; turn++) {
        upkeep.jump(2 * hour);
        await node.run("references");
        await node.run("collector");
      }
      assert.deepEqual([doubts, node.store.use().blocks], [true, held], count);
    }
  }));

Deno.test("Collector fails an order whose walk a doubt has ended", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock);
    const node = upkeep.at(0);
    const held = await leaveUnreferenced(upkeep, node);
    let doubts = false;
    node.brake.doubts = () => doubts;
    node.brake.counted = () => Promise.resolve(void (doubts = true));
    await assert.rejects(
      whileRunning(upkeep, node.service.collect()),
      /must verify its list of files/,
    );
    assert.equal(node.store.use().blocks, held);
  }));

Deno.test("Collector tells what an order has to keep, and removes that soon by itself", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock);
    const node = upkeep.at(1);
    await leaveUnreferenced(upkeep, node);
    upkeep.jump(1_000);
    const { blockBytes } = node.store.use();
    const { freedBytes, keptBytes } = await whileRunning(upkeep, node.service.collect());
    assert.ok(freedBytes === 0 && keptBytes >= blockBytes);
    upkeep.jump(1_000);
    await upkeep.push("later", testBytes(2 * MiB, 9));
    upkeep.remove("later");
    await upkeep.runAll("references");
    const later = node.store.use().blockBytes - blockBytes;
    upkeep.jump(120_000);
    await node.run("collector");
    assert.ok(later > 0);
    assert.equal(node.store.use().blockBytes, later, "what became unused after the order stays");
  }));

Deno.test("Collector does not trust a member whose catalog is being rebuilt", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock);
    const node = upkeep.at(0);
    await leaveUnreferenced(upkeep, node);
    // The nodes share one catalog, so its rebuild begins just before the others are asked.
    Object.defineProperty(node, "quietMs", { get: () => (upkeep.setRebuilding(true), 0) });
    await assert.rejects(
      whileRunning(upkeep, node.service.collect()),
      /has not checked all its metadata/,
    );
  }));

Deno.test("Collector spares a file that is being renamed, on every node", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock);
    const renaming = upkeep.at(0);
    await upkeep.push("a", testBytes(2 * MiB));
    upkeep.jump(120_000);
    const { cid } = renaming.store.list(undefined, 100).find(({ kind }) => kind === "inner");
    assert.ok(await renaming.service.leaseContent({ cid, size: 2 * MiB, replicas: 3 }));
    upkeep.remove("a");
    for (const { service } of [renaming, upkeep.at(1)]) {
      const { blocks, keptBytes } = await whileRunning(upkeep, service.collect());
      assert.deepEqual([blocks, keptBytes > 0], [0, true]);
    }
  }));
