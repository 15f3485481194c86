// Crashes an upgrade after each of its disk writes. Release 0.7.0 fills one small pool, and each
// attempt upgrades a copy of it in the simulator, where the same seed repeats the same writes.
// Kills and power failures alternate, and the seed decides which comes first.
//
//   SKYRING_SEED=2 deno task soak tests/soak/upgrade_crashes_test.ts

import assert from "node:assert/strict";
import { waitFor } from "../../shared/peer/wait.ts";
import type { NodeChildOptions } from "../e2e/node_child.ts";
import { needing } from "../gate/needs.ts";
import { type LocalNode, LocalPool } from "../pool/local_pool.ts";
import { type People, renameDuringHold } from "../release/history_steps.ts";
import { withOldPool } from "../release/upgraded_story.ts";
import { testSeed } from "../seed.ts";
import { readFolder, type SavedFolder, writeFolder } from "../sim/world/saved_folder.ts";
import { simulate } from "../sim/world/simulate.ts";
import { Killed } from "../sim/world/world.ts";

const seed = testSeed();
/** Covers the start, the resumed renames, and the background work that follows them. */
const upgradeMs = 130_000;

interface OldNode extends NodeChildOptions {
  readonly data: SavedFolder;
  readonly killedAt: number;
}

Deno.test({
  ...needing(["git"], "an upgrade survives a crash after each of its writes"),
  fn: (test) =>
    withOldPool(fillHeldFolder, async (source, check) => {
      const { options, data } = source.node(0);
      const old = { ...options, data: readFolder(data), killedAt: Date.now() };
      const writes = await withCopy(old, async (pool) => {
        const all = await upgrade(pool.node(0));
        const { items } = await pool.node(0).json("/api/jobs");
        assert.deepEqual(items.filter(({ state }) => state !== "done"), []);
        await check();
        return all;
      });
      assert.ok(writes.length > 0);
      for (const [index, write] of writes.entries()) {
        await test.step(`write ${index + 1}: ${write}`, () =>
          withCopy(old, async (pool) => {
            assert.deepEqual(await upgrade(pool.node(0), index + 1), writes.slice(0, index + 1));
            await pool.node(0).start();
            await pool.settled({ membersOnly: true });
            await check();
          }));
      }
    }),
});

async function fillHeldFolder(people: People) {
  const at = await renameDuringHold(people);
  const paths = ["held/old/", "held/new/"].flatMap((folder) => [
    `/api/files?prefix=${folder}&at=${at}`,
    `/api/files/${folder}edited?view=versions`,
  ]);
  return { paths: [...paths, "/api/holds"], links: [] };
}

/** Simulates a pool of one stopped node, which has the old node's data and port. */
function withCopy<Result>(old: OldNode, use: (pool: LocalPool) => Promise<Result>) {
  return simulate(seed, async (world) => {
    world.epochMs = old.killedAt;
    const flags = old.flags.filter((flag) => /^--(group|zone)=/.test(flag));
    const pool = new LocalPool(await Deno.makeTempDir(), flags);
    const node = pool.define(["--capacity=100MiB"]);
    node.overrides = { port: old.port };
    Object.assign(node, { url: `http://127.0.0.1:${old.port}` });
    writeFolder(node.folder, old.data);
    return await use(pool);
  });
}

/** Starts the node, and crashes it after `writesMax` writes. @returns the writes that it made */
async function upgrade(node: LocalNode, writesMax = Infinity): Promise<string[]> {
  const writes: string[] = [];
  node.machine.disk.onWrite = ({ what, phase }) => {
    if (phase === "before" || writes.push(what) < writesMax) return;
    if ((seed + writesMax) % 2 === 0) node.kill();
    else node.machine.cutPower();
  };
  await node.start().catch((error) => {
    if (!(error instanceof Killed)) throw error;
  });
  for (let ms = 0; ms < upgradeMs && writes.length < writesMax; ms += 100) await waitFor(100);
  node.machine.disk.onWrite = undefined;
  return writes;
}
