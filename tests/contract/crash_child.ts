// The child of the crash tests: stores blocks in a folder, prints a line when each is
// acknowledged, and goes on until it is killed, its disk fails, or all are stored.
//
//   deno run crash_child.ts FOLDER START COUNT LANES    prints "ready", "ok SEED", "full SEED", ...
//
// Every third block is small; two in five are removed once acknowledged ("gone SEED"), and their
// room is given back: segments are short, so that there are many ends of them.

import { openBlockFiles } from "../../server/engine/blocks/store/block_files.ts";
import { blockMigrations } from "../../server/engine/blocks/store/block_index.ts";
import { openDatabase } from "../../server/platform/disk/database.ts";
import { getVerified } from "../../server/engine/blocks/store/verified_store.ts";
import { reserveRetryMs } from "../../shared/base/disk_limits.ts";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { testBlock } from "./block_fixture.ts";

/** Exit codes by which the test tells a stop on failure from a crash of the program. */
export const diskFailedExit = 74;

/** Some blocks fill a segment. */
export const segmentBytes = 300 * KiB;

/** From this seed on, blocks are those of one large upload: of 1 MiB, and in long segments. */
export const largeSeed = 1e9;

/** The size of the block that a seed stands for. */
export function sizeOfSeed(seed: number): number {
  if (seed >= largeSeed) return 1 * MiB;
  return seed % 3 === 0 ? 4 * KiB : 64 * KiB;
}

/** Whether the child removes the block of this seed again. */
export function isRemoved(seed: number): boolean {
  return seed < largeSeed && seed % 5 < 2;
}

if (import.meta.main) await main();

async function main(): Promise<void> {
  const [folder, start, count, lanes] = Deno.args;
  if (folder === undefined) throw new Error("Cannot run: FOLDER START COUNT LANES expected");
  const say = (line: string) => Deno.stdout.writeSync(new TextEncoder().encode(`${line}\n`));
  const onFailed = () => Deno.exit(diskFailedExit);
  const database = await openDatabase({
    path: `${folder}/skyring.db`,
    migrations: [blockMigrations],
    onFailed,
  });
  // After a full disk the clock jumps, so that the next put asks the disk again.
  let aheadMs = 0;
  const store = await openBlockFiles({
    database,
    root: `${folder}/blocks`,
    capacityBytes: 1024 * 1024 * KiB,
    segmentBytes: Number(start) < largeSeed ? segmentBytes : 1024 * MiB,
    now: () => Date.now() + aheadMs,
    onFailed,
  });
  say("ready");
  let next = Number(start);
  const end = next + Number(count);
  let compacted: Promise<unknown> = Promise.resolve();
  const lane = async () => {
    while (next < end) {
      const seed = next++;
      const { cid, bytes, kind } = testBlock(seed, sizeOfSeed(seed));
      const outcome = await store.put(cid, bytes, kind);
      say(outcome.ok ? `ok ${seed}` : `full ${seed}`);
      if (!outcome.ok) aheadMs += reserveRetryMs;
      if (!outcome.ok || !isRemoved(seed)) continue;
      say(`going ${seed}`);
      await store.remove(cid);
      say(`gone ${seed}`);
      compacted = compacted.then(() => store.compact((each) => getVerified(store, each)));
      await compacted;
    }
  };
  await Promise.all(Array.from({ length: Number(lanes) }, lane));
  await store.stop();
  await database.stop();
  say("done");
}
