// Power cuts of a whole pool. Its nodes share an ext4 file system, whose image lies on btrfs. A
// reflink copies the image in one instant, while clients write. The copy has what the file system
// had given to its device by then, and nothing of what was only in memory. The nodes then start
// from the copy, and everything that was acknowledged before that instant must be there.

import assert from "node:assert/strict";
import { createPrng } from "../../shared/base/prng.ts";
import { inFolder } from "../temp_folder.ts";
import { bytesOf, digestOfBody, digestOfSeed } from "./content.ts";
import { command, makeImage, whileMounted } from "./loop_disk.ts";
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
  await inFolder(async (top) => {
    await makeImage(`${top}/outer`, "btrfs");
    await whileMounted({ image: `${top}/outer`, folder: `${top}/images` }, async () => {
      const imageOf = (round: number) => `${top}/images/${round}`;
      const folder = `${top}/disk`;
      await makeImage(imageOf(0), "ext4");
      let started: NodePool | undefined;
      for (let round = 0; round <= cuts; round++) {
        // Without its own commits, ext4 keeps only what a program has synced.
        await whileMounted({ image: imageOf(round), folder, options: ["commit=600"] }, async () => {
          const pool = started ??= await NodePool.start({ ...options, folder });
          try {
            if (round > 0) await check(pool, promised);
            if (round === cuts) return;
            const copy = () =>
              command("cp", ["--reflink=always", imageOf(round), imageOf(round + 1)]);
            await writeAndCut(pool, { round, writes: prng.between(30, 90), promised, copy });
          } finally {
            await pool.end();
          }
        });
        await Deno.remove(imageOf(round));
      }
    });
  });
  return promised.size;
}

async function writeAndCut(
  { nodes }: NodePool,
  { round, writes, promised, copy }: {
    readonly round: number;
    readonly writes: number;
    readonly promised: Map<string, Content>;
    readonly copy: () => Promise<void>;
  },
): Promise<void> {
  const state = { answered: 0, isCut: false, isOver: false };
  const change = async (node: NodeChild, path: string, content: Content) => {
    // Until its answer, a change may or may not have happened.
    promised.delete(path);
    const init = content === null
      ? { method: "DELETE" }
      : { method: "PUT", body: bytesOf(content.seed, content.size) };
    const response = await node.request(path, init);
    await response.body?.cancel();
    if (!response.ok || state.isCut) return;
    promised.set(path, content);
    state.answered++;
  };
  const writing = clients.map(async ({ path, size, deletes }) => {
    for (let index = 0; !state.isOver; index++) {
      const node = nodes[index % nodes.length] ?? assert.fail();
      const name = `${path}-${round}-${index}`;
      await change(node, name, { seed: 10_000 * round + index, size });
      if (deletes && index % 3 === 0) await change(node, name, null);
    }
  });
  try {
    await until(`${writes} writes`, () => state.answered >= writes, { everyMs: 5 });
    state.isCut = true;
    await copy();
  } finally {
    state.isOver = true;
    await Promise.all(writing);
  }
}

async function check(pool: NodePool, promised: ReadonlyMap<string, Content>): Promise<void> {
  await Promise.all(pool.nodes.map((node) => node.start()));
  await pool.formed();
  const node = pool.node(pool.nodes.length - 1);
  for (const [path, content] of promised) {
    const response = await node.request(path);
    const { digest } = await digestOfBody(response.body);
    assert.equal(response.status, content === null ? 404 : 200, path);
    if (content !== null) assert.equal(digest, digestOfSeed(content.seed, content.size), path);
  }
}
