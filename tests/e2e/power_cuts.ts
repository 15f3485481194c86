// Power cuts of a whole pool, whose nodes share one emulated drive. Power fails during writes.
// After the reboot, every change that was acknowledged must be there.

import assert from "node:assert/strict";
import { createPrng } from "../../shared/base/prng.ts";
import { Drive } from "../lab/drive.ts";
import { bytesOf, digestOfBody, digestOfSeed } from "./content.ts";
import type { NodeChild } from "./node_child.ts";
import { NodePool, type PoolOptions } from "./node_pool.ts";
import { until } from "./until.ts";

/** The content under a path of the API; null after a delete. */
type Content = { readonly seed: number; readonly size: number } | null;

/** Each client writes one kind of thing. Every third small file is deleted again. */
const clients = [
  { path: "/api/kv/key", size: 100, deletes: false },
  { path: "/api/files/small", size: 3_000, deletes: true },
  { path: "/api/files/large", size: 1_500_000, deletes: false },
];

/** Cuts the power `cuts` times, at moments that follow from `seed`. @returns paths checked */
export async function cutPower(
  { cuts, seed, ...options }: PoolOptions & { readonly cuts: number; readonly seed: number },
): Promise<number> {
  const prng = createPrng(seed);
  const promised = new Map<string, Content>();
  // Postpone ext4's periodic journal commits, so that a power cut loses data that was not fsynced.
  await using drive = await Drive.create({ seed, mountOptions: ["commit=600"] });
  const place = () => ({ wrapper: drive.bootWrapper });
  await NodePool.with({ ...options, folder: drive.path, place }, async (pool) => {
    for (let round = 0; round < cuts; round++) {
      await writeAndCut(pool, { round, writes: prng.between(30, 90), promised, drive });
      await check(pool, promised);
    }
  });
  return promised.size;
}

async function writeAndCut(
  pool: NodePool,
  { round, writes, promised, drive }: {
    readonly round: number;
    readonly writes: number;
    readonly promised: Map<string, Content>;
    readonly drive: Drive;
  },
): Promise<void> {
  const state = { answered: 0, isOver: false };
  const change = async (node: NodeChild, path: string, content: Content) => {
    // Until its answer, a change may or may not have happened.
    promised.delete(path);
    const init = content === null
      ? { method: "DELETE" }
      : { method: "PUT", body: bytesOf(content.seed, content.size) };
    try {
      const response = await node.request(path, init);
      await response.body?.cancel();
      if (!response.ok) return;
    } catch (error) {
      if (state.isOver) return;
      throw error;
    }
    promised.set(path, content);
    state.answered++;
  };
  const writing = clients.map(async ({ path, size, deletes }) => {
    for (let index = 0; !state.isOver; index++) {
      const node = pool.node(index % pool.nodes.length);
      const name = `${path}-${round}-${index}`;
      await change(node, name, { seed: 10_000 * round + index, size });
      if (deletes && index % 3 === 0) await change(node, name, null);
    }
  });
  try {
    await until(`${writes} writes`, () => state.answered >= writes, { everyMs: 5 });
  } finally {
    state.isOver = true;
    await drive.cutPower(() => pool.end());
    await Promise.all(writing);
  }
}

async function check(pool: NodePool, promised: ReadonlyMap<string, Content>): Promise<void> {
  await Promise.all(pool.nodes.map((node) => node.start()));
  await pool.settled({ membersOnly: true });
  const node = pool.node(pool.nodes.length - 1);
  for (const [path, content] of promised) {
    const response = await node.request(path);
    const { digest } = await digestOfBody(response.body);
    assert.equal(response.status, content === null ? 404 : 200, path);
    if (content !== null) assert.equal(digest, digestOfSeed(content.seed, content.size), path);
  }
}
