// How often lists ask who holds the blocks of their files, and how soon they notice changes.

import assert from "node:assert/strict";
import type { Cid } from "../../../../../shared/base/ids.ts";
import type { FileRecord } from "../../../../../shared/files/file_record.ts";
import type { Clock } from "../../../../../server/platform/work/clock.ts";
import { pushBytes } from "../../../../../server/engine/blocks/push.ts";
import { createCopyCounts } from "../../../../../server/engine/files/copy_counts.ts";
import { createTestPool, inVirtualTime, pieces, testBytes } from "../blocks/test_pool.ts";
import { countExactly } from "../../../../../server/engine/files/file_copies.ts";
import { blockRows } from "../../../../../server/engine/files/block_rows.ts";

/** A pool of four with one file, the counts of its first node, and the questions that it asked. */
function counting(clock: Clock) {
  const pool = createTestPool({ nodes: 4, clock });
  const ports = pool.ports(0);
  const asked: Cid[] = [];
  const exchange: typeof ports.exchange = {
    ...ports.exchange,
    have: (peer, cids, options) => {
      asked.push(...cids);
      return ports.exchange.have(peer, cids, options);
    },
  };
  const push = async (seed: number): Promise<FileRecord> => {
    const stored = await pushBytes(ports, pieces(testBytes(1_000, seed)), { replicas: 3 });
    const { root: cid, size, blocks } = stored;
    return { cid, size, blocks, chunkBytes: 262_144, replicas: 3, writer: "a" };
  };
  const counts = createCopyCounts({ ...ports, exchange });
  const least = async (...files: FileRecord[]) => (await counts(files)).map((one) => one?.least);
  return { pool, asked, push, least };
}

Deno.test("createCopyCounts() asks only for files that it has not counted", () =>
  inVirtualTime(async (clock) => {
    const { asked, push, least } = counting(clock);
    const [one, other] = [await push(1), await push(2)];
    assert.deepEqual(await least(one), [3]);
    asked.length = 0;
    assert.deepEqual(await least(one), [3]);
    assert.deepEqual(asked, []);
    assert.deepEqual(await least(one, other), [3, 3]);
    assert.deepEqual([...new Set(asked)], [other.cid]);
  }));

Deno.test("createCopyCounts() counts again at once when a member died, and soon after its repair", () =>
  inVirtualTime(async (clock) => {
    const { pool, push, least } = counting(clock);
    const file = await push(1);
    assert.deepEqual(await least(file), [3]);
    const [lost] = pool.holdersOf(file.cid).filter(({ id }) => id !== pool.node(0).id);
    const spare = pool.nodes.find(({ store }) => !store.has(file.cid));
    assert.ok(lost !== undefined && spare !== undefined);
    lost.manner = "dead";
    assert.deepEqual(await least(file), [2]);
    await spare.store.put(file.cid, testBytes(1_000, 1), "leaf");
    await clock.sleep(1_000);
    assert.deepEqual(await least(file), [3]);
  }));

Deno.test("createCopyCounts() notices a copy that went while all members answer", () =>
  inVirtualTime(async (clock) => {
    const { pool, push, least } = counting(clock);
    const file = await push(1);
    assert.deepEqual(await least(file), [3]);
    await pool.holdersOf(file.cid).at(-1)?.store.remove(file.cid);
    assert.deepEqual(await least(file), [3], "remembered");
    await clock.sleep(10_000);
    await least(file); // counted again behind this answer
    await clock.sleep(100);
    assert.deepEqual(await least(file), [2]);
  }));

/** A file of 1,500 blocks on three nodes. Those in `repairing` report that they lack blocks. */
async function largeFile(clock: Clock) {
  const pool = createTestPool({ nodes: 3, clock });
  const plain = pool.ports(0);
  const stored = await pushBytes(plain, pieces(testBytes(1_500 * 32, 1)), { chunkBytes: 32 });
  const state = { repairing: [], asked: [], onAsk: () => undefined };
  const have = async (peer, ...query) => {
    state.asked.push(peer);
    await state.onAsk();
    return await plain.exchange.have(peer, ...query);
  };
  const ring = { ...plain.ring, lacksNothing: (id) => !state.repairing.includes(id) };
  const ports = { ...plain, ring, exchange: { ...plain.exchange, have } };
  const file = { cid: stored.root, size: stored.size, blocks: stored.blocks, replicas: 3 };
  const counts = createCopyCounts(ports);
  const count = async () => {
    const [{ least, estimated, uncertain }] = await counts([file]);
    assert.ok(estimated);
    return `${uncertain ? "perhaps" : "about"} ${least}`;
  };
  return { pool, ports, file, state, count };
}

Deno.test("a large file is looked up only on the nodes that report missing blocks", () =>
  inVirtualTime(async (clock) => {
    const { pool, ports, file, state, count } = await largeFile(clock);
    const { id, store } = pool.node(1);
    await store.remove(store.list(undefined, 1)[0].cid);
    assert.deepEqual([await count(), state.asked], ["about 3", []]);
    assert.equal((await countExactly(ports, file, {})).least, 2, "it trusts no report");
    Object.assign(state, { repairing: [id], asked: [] });
    assert.deepEqual(
      await Promise.all([count(), count()]),
      ["about 2", "perhaps 2"],
      "one at a time",
    );
    assert.deepEqual(state.asked, [id, id]);
  }));

Deno.test("counts of a large file stop when nobody waits for them", () =>
  inVirtualTime(async (clock) => {
    const { pool, ports, file, state, count } = await largeFile(clock);
    const client = new AbortController();
    state.onAsk = () => client.abort();
    await assert.rejects(countExactly(ports, file, client), { name: "AbortError" });
    assert.equal(state.asked.length, 2, "one of two batches, on both other nodes");
    const { id } = pool.node(1);
    Object.assign(state, { repairing: [id], asked: [], onAsk: () => clock.sleep(20_000) });
    assert.equal(await count(), "perhaps 2");
    await clock.sleep(60_000);
    assert.deepEqual([await count(), state.asked], ["perhaps 2", [id]], "and it rests afterwards");
  }));

Deno.test("large nodes look up no block for a listing, and few for a block map", () =>
  inVirtualTime(async (clock) => {
    const { pool, ports, file, state, count } = await largeFile(clock);
    state.repairing = [pool.node(1).id];
    const page = { file, after: -1, limit: 1_000, mayEstimate: true, loadInner: ports.store.get };
    assert.equal((await blockRows(ports, page)).items.length, 1_000);
    ports.store.use = () => ({ blocks: 1e6 });
    state.asked = [];
    assert.deepEqual([await count(), state.asked], ["perhaps 2", []]);
    assert.equal((await blockRows(ports, page)).next, 127);
  }));
