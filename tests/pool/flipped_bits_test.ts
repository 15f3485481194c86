// Bits flip on the disks of running nodes: in copies, in their checksums, and in shards. No client
// gets a wrong byte, and the read that meets the damage has it repaired.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { crc32 } from "node:zlib";
import { hashBlock } from "../../server/engine/blocks/block_hash.ts";
import { shardHeaderBytes } from "../../server/engine/blocks/shards/shard_format.ts";
import { pieceBytes, stepOfSums } from "../../server/engine/blocks/store/block_sums.ts";
import {
  offsetOf,
  recordHeaderBytes,
  segmentOf,
} from "../../server/engine/blocks/store/segment_format.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { MiB } from "../../shared/base/limits.ts";
import { cidOfDigest } from "../../shared/blocks/cid.ts";
import { storedIdOf } from "../../shared/blocks/shard_id.ts";
import { assertSameBytes, bytesOf } from "../e2e/content.ts";
import { until } from "../e2e/until.ts";
import { inProcess, type LocalNode, LocalPool } from "./local_pool.ts";

/** More than a node keeps of fetched leaves. */
const leaves = 12;

Deno.test({
  ...inProcess,
  name: "a flipped bit reaches no client, and is repaired",
  async fn(test) {
    await using pool = await LocalPool.start({ nodes: 4 });
    const step = (name: string, run: (pool: LocalPool) => Promise<void>) =>
      test.step({ ...inProcess, name, fn: () => run(pool) });
    await step("in a copy on the node that is asked", inOwnCopy);
    await step("in a file of one block, and in the root of a larger one", inRoots);
    await step("in the checksums", inSums);
    await step("in a copy whose checksums match it, for /ipfs and heal --read", withForgedSums);
    await step("in a copy on another node", (pool) => onOtherNodes(pool, 1));
    await step("in a shard", (pool) => onOtherNodes(pool, 2));
  },
});

async function store(pool: LocalPool, seed: number, query: string, size = leaves * MiB) {
  const [path, bytes] = [`/api/files/${seed}`, bytesOf(seed, size)];
  const { cid: root } = await pool.node(0).json(`${path}?${query}`, { method: "PUT", body: bytes });
  const cidAt = (leaf: number) =>
    cidOfDigest(hashBlock(bytes.subarray(leaf * MiB, (leaf + 1) * MiB)), "raw");
  const read = async (node: LocalNode, [from, to] = [0, bytes.length], at = path) => {
    const answer = await node.fetch(at, { headers: { range: `bytes=${from}-${to - 1}` } });
    assertSameBytes(new Uint8Array(await answer.arrayBuffer()), bytes.subarray(from, to));
  };
  return { root, cidAt, read };
}

function query(node: LocalNode, sql: string, ...params: (string | Uint8Array)[]) {
  using database = new DatabaseSync(join(node.folder, "skyring.db"));
  database.exec("PRAGMA busy_timeout = 60000");
  return database.prepare(sql).get(...params);
}

function placeOf(node: LocalNode, cid: Cid): bigint | undefined {
  const row = query(node, "SELECT CAST(place AS TEXT) AS text FROM blocks WHERE cid = ?", cid);
  return row && BigInt(row["text"] as string);
}

function sumsOf(node: LocalNode, cid: Cid): Buffer | undefined {
  const row = query(
    node,
    "SELECT sums FROM leaf_sums JOIN blocks USING (place) WHERE cid = ?",
    cid,
  );
  return row && Buffer.from(row["sums"] as Uint8Array);
}

function setSums(node: LocalNode, cid: Cid, sums: Uint8Array): void {
  const sql =
    "UPDATE leaf_sums SET sums = ? WHERE place = (SELECT place FROM blocks WHERE cid = ?)";
  query(node, sql, sums, cid);
}

/** @returns the damaged bytes, and a wait for a new copy in their place */
async function flip(node: LocalNode, cid: Cid, at: number) {
  const place = await until("the block's row", () => placeOf(node, cid));
  const path = join(node.folder, "blocks/segments", `${segmentOf(place)}`);
  const start = offsetOf(place) + recordHeaderBytes;
  const bytes = Deno.readFileSync(path).subarray(start, start + MiB);
  bytes[at] = (bytes[at] ?? 0) ^ 16;
  using file = Deno.openSync(path, { write: true });
  file.seekSync(start + at, Deno.SeekMode.Start);
  file.writeSync(bytes.subarray(at, at + 1));
  file.syncDataSync();
  return {
    bytes,
    repaired: () => until("a repair", () => (placeOf(node, cid) ?? place) !== place),
  };
}

async function inOwnCopy(pool: LocalPool): Promise<void> {
  const [{ cidAt, read }, node] = [await store(pool, 1, "replicas=4"), pool.node(1)];
  const places = [0, pieceBytes - 1, pieceBytes, MiB - 1];
  const flips = [];
  for (const [leaf, at] of [...places, ...places].entries()) {
    flips.push(await flip(node, cidAt(leaf), at));
  }
  for (const [leaf, at] of places.entries()) {
    await read(node, [leaf * MiB + at, leaf * MiB + at + 1]);
  }
  for (const { repaired } of flips.slice(0, places.length)) await repaired();
  await read(node);
  for (const { repaired } of flips) await repaired();
}

/** A block below the size of a piece, and one that lists other blocks, have no checksums. */
async function inRoots(pool: LocalPool): Promise<void> {
  for (const size of [100, pieceBytes - 1, pieceBytes, 5 * pieceBytes + 1]) {
    const { root, read } = await store(pool, size, "replicas=4", size);
    for (const [index, at] of [0, size - 1].entries()) {
      const { repaired } = await flip(pool.node(index), root, at);
      await read(pool.node(index));
      await repaired();
    }
  }
  // Nodes of one process share the roots that they have decoded, and decode each only once.
  const { root, read } = await store(pool, 6, "replicas=4", 2 * MiB);
  const { repaired } = await flip(pool.node(3), root, 9);
  await read(pool.node(3));
  await pool.node(3).json("/api/heal/read", { method: "POST" });
  await repaired();
}

async function inSums(pool: LocalPool): Promise<void> {
  const [{ cidAt, read }, node] = [await store(pool, 2, "replicas=4"), pool.node(0)];
  for (const [leaf, piece] of [0, 7, 15].entries()) {
    const cid = cidAt(leaf);
    const right = await until("the sums", () => sumsOf(node, cid));
    const place = placeOf(node, cid);
    setSums(node, cid, right.with(4 * piece, (right[4 * piece] ?? 0) ^ 1));
    const from = leaf * MiB + piece * stepOfSums(right, MiB);
    // Just after their commit, the node still has the intact checksums in memory, so read again.
    await until("the right sums", async () => {
      await (piece === 15 ? read(node) : read(node, [from, from + 9]));
      return sumsOf(node, cid)?.equals(right);
    });
    assert.equal(placeOf(node, cid), place, "the good copy stays");
  }
}

async function withForgedSums(pool: LocalPool): Promise<void> {
  const [{ root, cidAt, read }, node] = [await store(pool, 3, "replicas=4"), pool.node(2)];
  const forge = async (leaf: number) => {
    const { bytes, repaired } = await flip(node, cidAt(leaf), MiB - 1);
    const sums = sumsOf(node, cidAt(leaf)) ?? assert.fail("a new leaf has sums");
    sums.writeUInt32BE(crc32(bytes), sums.length - 4);
    setSums(node, cidAt(leaf), sums);
    return repaired;
  };
  const [ranged, whole] = [await forge(0), await forge(1)];
  await read(node, [MiB - 9, MiB], `/ipfs/${root}`);
  await ranged();
  await read(node, undefined, `/ipfs/${root}`);
  await whole();
  const unread = await forge(2);
  await node.json("/api/heal/read", { method: "POST" });
  await unread();
}

/** After two rounds, a node fetches only pieces. A wrong piece has its holder checked. */
async function onOtherNodes(pool: LocalPool, need: number): Promise<void> {
  const { cidAt, read } = await store(pool, 3 + need, `need=${need}&replicas=2`);
  const all = Array.from({ length: leaves }, (_, leaf) => leaf);
  const round = async (from: number, to: number) => {
    for (const node of pool.nodes) {
      for (const leaf of all) await read(node, [leaf * MiB + from, leaf * MiB + to]);
    }
  };
  for (const from of [0, 5, MiB / 2 - 5, MiB - 10]) await round(from, from + 10);
  const flips = [];
  for (const leaf of [0, 1]) {
    const id = storedIdOf(cidAt(leaf), need);
    const holders = pool.nodes.filter((node) => placeOf(node, id) !== undefined);
    const at = need === 1 ? 0 : shardHeaderBytes;
    flips.push(await flip(holders[leaf] ?? assert.fail("a holder"), id, at));
  }
  await round(0, 10);
  await round(MiB / 2, MiB / 2 + 10);
  for (const node of pool.nodes) await read(node);
  for (const { repaired } of flips) await repaired();
}
