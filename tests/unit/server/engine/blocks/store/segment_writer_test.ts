import assert from "node:assert/strict";
import { createBlockPaths } from "../../../../../../server/engine/blocks/store/block_paths.ts";
import { SegmentWriter } from "../../../../../../server/engine/blocks/store/segment_writer.ts";
import { SyncTimes } from "../../../../../../server/platform/disk/sync_times.ts";
import { MiB } from "../../../../../../shared/base/limits.ts";
import { waitFor } from "../../../../../../shared/peer/wait.ts";
import { testBlock } from "../../../../../contract/block_fixture.ts";
import { simulatedTest } from "../../../../../sim/world/simulate.ts";
import { currentProcess, type Process } from "../../../../../sim/world/world.ts";
import { inFolder } from "../../../../../temp_folder.ts";

simulatedTest(
  "SegmentWriter adapts its groups on a hard disk to the sender",
  (_, world) =>
    inFolder(async (folder) => {
      world.prng = { ...world.prng, between: (low, high) => (low + high) / 2 };
      (currentProcess() as Process).machine.disk.fsyncMs = 40;
      const paths = createBlockPaths(folder);
      await Deno.mkdir(paths.segments);
      const groups: number[] = [];
      const writer = new SegmentWriter({
        paths,
        segment: 1,
        end: 0,
        segmentBytes: 128 * MiB,
        index: { add: (rows) => void groups.push(rows.length) },
        syncs: new SyncTimes(() => world.now),
        onCached: () => {},
        onFailed: assert.ifError,
      });
      const block = { ...testBlock(1, MiB), kind: "leaf", at: 0 } as const;
      for (let count = 0; count < 40; count++) {
        void writer.write(block);
        await waitFor(80);
      }
      // A sync takes two flushes, so this is under 200 flushes per GiB.
      assert.ok(Number(groups.at(-1)) >= 15, `blocks per sync: ${groups}`);
      for (let count = 0; count < 14; count++) await writer.write(block);
      const startedAt = world.now;
      await writer.write(block);
      assert.ok(world.now - startedAt < 120, "a sender that awaits each block is not slowed down");
      writer.close();
    }),
);
