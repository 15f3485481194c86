// Files with a code: push, pull and link on good and bad days.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { asCid } from "../../../../../../shared/base/ids.ts";
import { chunkBytesDefault, MiB } from "../../../../../../shared/base/limits.ts";
import { isShardId, needOf, wholeCidOf } from "../../../../../../shared/blocks/shard_id.ts";
import { sourcesOf, weakest } from "../../../../../../server/engine/blocks/holders.ts";
import { joinContent } from "../../../../../../server/engine/blocks/join.ts";
import { linkContent } from "../../../../../../server/engine/blocks/link.ts";
import { fetchBlock, openDag } from "../../../../../../server/engine/blocks/pull.ts";
import { sendBlock } from "../../../../../../server/engine/blocks/shards/shard_transfer.ts";
import { createTestPool, gathered, inVirtualTime, type Manner, testBytes } from "../test_pool.ts";
import { type CodedPool, content, falsify, fourTwo, withCodedPool } from "./coded_pool.ts";

const isContent = (bytes: Uint8Array) => assert.equal(Buffer.compare(bytes, content), 0);
const total = (pool: CodedPool, what: "puts" | "served") =>
  pool.nodes.reduce((sum, node) => sum + node[what], 0);

Deno.test("a push with 4+2 stores 1.5 times the bytes under the CID of the copied file", () =>
  withCodedPool(7, async (pool) => {
    const { root, need, least } = await pool.push();
    assert.deepEqual({ need, least }, { need: 4, least: 3 });
    assert.ok(Math.abs(pool.leafBytes() / content.length - 1.5) < 0.005);
    assert.deepEqual(pool.shardIds().map((id) => pool.holdersOf(id).length), [6, 6, 6]);
    const [stored, puts] = [pool.leafBytes(), total(pool, "puts")];
    await pool.push();
    assert.equal(pool.leafBytes(), stored);
    assert.ok(total(pool, "puts") - puts <= 6 + 3, "only the short leaf and the root go again");
    assert.equal((await pool.push({ replicas: 3 })).root, root);
  }));

Deno.test("a pull asks for k shards, its own first, and a range only for its leaves", () =>
  withCodedPool(6, async (pool) => {
    const { root } = await pool.push();
    const at = pool.nodes.findIndex(({ store }) => store.has(root));
    isContent(await pool.pull(at, root, fourTwo));
    assert.equal(total(pool, "served"), 3 * 3);
    const dag = await openDag(pool.ports(at), root, fourTwo);
    const part = await gathered(dag.read({ start: MiB + 5, end: MiB + 300_000 }));
    assert.deepEqual(part, content.subarray(MiB + 5, MiB + 300_000));
    assert.equal(total(pool, "served"), 3 * 3 + 3);
  }));

Deno.test("a coded file is read with any two holders out, by its record and by its CID", () =>
  withCodedPool(8, async (pool) => {
    const { root } = await pool.push();
    const manners: Manner[] = ["dead", "unreachable", "stalled", "deaf", "lying", "slow", "busy"];
    for (const [turn, manner] of manners.entries()) {
      const out = [pool.node(turn), pool.node(turn + 1)];
      for (const node of out) node.manner = manner;
      isContent(await pool.pull((turn + 2) % 8, root, fourTwo));
      isContent(await pool.pull((turn + 3) % 8, root));
      for (const node of out) node.manner = "well";
    }
  }));

Deno.test("a pull goes on when its own shard is damaged, which goes to quarantine", () =>
  withCodedPool(6, async (pool) => {
    const { root } = await pool.push();
    const { store } = pool.node(0);
    for (const id of pool.shardIds()) {
      await store.put(id, (await store.get(id) ?? content).fill(0, 50, 90), "leaf");
    }
    isContent(await pool.pull(0, root, fourTwo));
    assert.deepEqual([store.use().blockBytes, pool.reported], [0, []]);
  }));

Deno.test("a damaged shard of one leaf does not keep its holder from giving the next ones", () =>
  withCodedPool(6, async (pool) => {
    const { root } = await pool.push(fourTwo, testBytes(12 * MiB));
    // Each leaf has exactly four sound shards, and each other node has some damaged ones.
    for (const [at, id] of pool.shardIds().entries()) {
      for (const { store } of [pool.node(1 + at % 5), pool.node(1 + (at + 1) % 5)]) {
        await store.put(id, (await store.get(id) ?? content).fill(0, 50, 90), "leaf");
      }
    }
    assert.equal(Buffer.compare(await pool.pull(0, root, fourTwo), testBytes(12 * MiB)), 0);
  }));

Deno.test("a late holder of a shard costs a pull a moment, not its time-out", () =>
  withCodedPool(6, async (pool) => {
    const { root } = await pool.push();
    for (const at of [1, 2]) pool.node(at).manner = "stalled";
    const before = pool.clock.now();
    isContent(await pool.pull(0, root, fourTwo));
    assert.ok(pool.clock.now() - before < 3_000, `${pool.clock.now() - before} ms`);
  }));

Deno.test("a leaf with three shards of 4+2 is unavailable, and has no sources", () =>
  withCodedPool(6, async (pool) => {
    const { root } = await pool.push();
    const [id] = pool.shardIds();
    assert.ok(id !== undefined);
    const sources = async () => (await sourcesOf(pool.ports(0), [wholeCidOf(id)]))[0]?.length;
    for (const at of [1, 2]) await pool.node(at).store.remove(id);
    assert.equal(await sources(), 4);
    await pool.node(3).store.remove(id);
    assert.equal(await sources(), 0);
    for (const options of [fourTwo, {}]) {
      await assert.rejects(pool.pull(0, root, options), (error: { data: { cid: string } }) => {
        return error.data.cid === wholeCidOf(id) && /fewer than 4 nodes/.test(String(error));
      });
    }
  }));

Deno.test("wrong shards with a right CRC reach no client, and their holders are reported", () =>
  withCodedPool(6, async (pool) => {
    const { root } = await pool.push();
    const [id] = pool.shardIds();
    assert.ok(id !== undefined);
    for (const at of [0, 1]) await falsify(pool.node(at), id);
    isContent(await pool.pull(0, root, fourTwo));
    assert.deepEqual(pool.reported, [[pool.node(0).id, id], [pool.node(1).id, id]]);
    const leaf = await fetchBlock(pool.ports(2), id);
    await falsify(pool.node(2), id);
    await assert.rejects(pool.pull(0, root, fourTwo), { code: "unavailable" });
    const sent = { to: pool.node(0).id, timeoutMs: 1_000 };
    assert.deepEqual(await sendBlock(pool.ports(3), { id, leaf }, sent), { ok: true });
    isContent(await pool.pull(0, root, fourTwo));
  }));

Deno.test("a shard at a foreign point is read but not counted, and a link replaces it", () =>
  withCodedPool(6, async (pool) => {
    const { root: cid } = await pool.push();
    const [one, other] = [pool.node(0), pool.node(1)];
    const free = [0, 1, 2, 3, 4, 5, 6].find((at) => pool.nodes.every(({ point }) => point !== at));
    [other.point, one.point] = [one.point, free];
    assert.deepEqual(pool.shardIds().map((id) => pool.holdersOf(id).length), [4, 4, 4]);
    for (const at of [4, 5]) pool.node(at).manner = "dead";
    isContent(await pool.pull(2, cid));
    for (const at of [4, 5]) pool.node(at).manner = "well";
    assert.equal((await linkContent(pool.ports(2), { cid, ...fourTwo })).least, 3);
    assert.deepEqual(pool.shardIds().map((id) => one.store.pointOf(id)), [free, free, free]);
  }));

Deno.test("a push uses stand-ins, answers with k+1 shards, and fails with k", () =>
  withCodedPool(7, async (pool) => {
    pool.node(1).manner = "unreachable";
    assert.equal((await pool.push()).least, 3);
    pool.node(2).manner = "forgetful";
    const { need, least } = await pool.push(fourTwo, content.subarray(1));
    assert.deepEqual({ need, least }, { need: 4, least: 2 });
    pool.node(3).manner = "unreachable";
    const thin = pool.push(fourTwo, content.subarray(2));
    await assert.rejects(thin, { code: "too_few_copies", message: /at least 5 shards, but got 4/ });
  }));

Deno.test("small files and pushes to too few members are stored as copies", () =>
  withCodedPool(6, async (pool) => {
    const needs: number[] = [];
    for (const chunkBytes of [undefined, chunkBytesDefault]) {
      needs.push((await pool.push({ ...fourTwo, chunkBytes }, content.subarray(0, MiB - 1))).need);
    }
    for (const at of [1, 2]) pool.node(at).manner = "dead";
    needs.push((await pool.push()).need);
    assert.deepEqual([needs, pool.shardIds()], [[1, 1, 1], []]);
    pool.node(1).manner = "well";
    const { root, need } = await pool.push(fourTwo, content.subarray(1, MiB + 1));
    assert.deepEqual([need, pool.shardIds().map(wholeCidOf)], [4, [root]]);
    assert.equal((await pool.pull(5, root)).length, MiB);
  }));

Deno.test("a link converts between copies and codes, and the new form alone gives the file", () =>
  withCodedPool(7, async (pool) => {
    const { root: cid } = await pool.push({ replicas: 3 });
    const forms = [fourTwo, { need: 2, replicas: 2 }, { need: 1, replicas: 3 }];
    for (const [at, form] of forms.entries()) {
      const { need, least } = await linkContent(pool.ports(at), { cid, ...form });
      assert.deepEqual({ need, replicas: least }, form);
      for (const { store } of pool.nodes) {
        for (const held of store.list(undefined, 1_000)) {
          if (held.kind === "leaf" && needOf(held.cid) !== need) await store.remove(held.cid);
        }
      }
      const times = (need + least - 1) / need;
      assert.ok(Math.abs(pool.leafBytes() / content.length - times) < 0.005);
      // A reader may still have the record from before.
      isContent(await pool.pull(6, cid, forms[at - 1] ?? { need: 1 }));
    }
  }));

Deno.test("a link keeps a code that full members hold, and otherwise makes copies", () =>
  withCodedPool(6, async (pool) => {
    const [coded, copied] = [await pool.push(), await pool.push({}, content.subarray(1))];
    const ports = pool.ports(0);
    const full = new Set([pool.node(1).id, pool.node(2).id]);
    const crowded = { ...ports, ring: { ...ports.ring, fullMembers: () => full } };
    const stored = pool.leafBytes();
    assert.equal((await linkContent(crowded, { cid: coded.root, ...fourTwo })).need, 4);
    assert.equal((await linkContent(crowded, { cid: copied.root, ...fourTwo })).need, 1);
    assert.equal(pool.leafBytes(), stored);
  }));

Deno.test("parts in several forms are joined into one coded file", () =>
  withCodedPool(6, async (pool) => {
    const part = async (need: number, bytes: Uint8Array) => {
      const { root: cid, size } = await pool.push({ need, replicas: 3 }, bytes);
      return { cid, size };
    };
    const parts = [
      await part(4, content.subarray(0, MiB)),
      await part(2, content.subarray(MiB, 2 * MiB)),
      await part(4, content.subarray(2 * MiB)),
    ] as const;
    const cid = await joinContent(pool.ports(1), { parts, replicas: 3 });
    isContent(await pool.pull(2, cid));
    assert.equal((await linkContent(pool.ports(1), { cid, ...fourTwo })).least, 3);
    assert.equal(pool.shardIds().filter((id) => needOf(id) === 4).length, 3);
  }));

Deno.test("a pool without points is never asked for a shard", () =>
  inVirtualTime(async (clock) => {
    const ports = createTestPool({ nodes: 6, clock }).ports(0);
    const asked: boolean[] = [];
    const have: typeof ports.exchange.have = (peer, cids, options) => {
      asked.push(...cids.map(isShardId));
      return ports.exchange.have(peer, cids, options);
    };
    const watched = { ...ports, exchange: { ...ports.exchange, have } };
    const cid = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku";
    await assert.rejects(fetchBlock(watched, asCid(cid)), { code: "unavailable" });
    assert.deepEqual(asked, [false, false, false, false, false]);
  }));

Deno.test("weakest() counts shards as copies, and the zones whose loss leaves fewer than k", () =>
  inVirtualTime((clock) => {
    const pool = createTestPool({ nodes: 6, zones: 3, clock });
    const ids = pool.nodes.map(({ id }) => id);
    assert.deepEqual(weakest(pool.ports(0), [ids], [4]), { least: 3, zones: 2 });
    assert.deepEqual(weakest(pool.ports(0), [ids.slice(1)], [4]), { least: 2, zones: 1 });
    assert.deepEqual(weakest(pool.ports(0), [ids, ids.slice(3)], [1, 4]), { least: 0, zones: 0 });
    return Promise.resolve();
  }));
