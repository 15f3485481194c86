// What a large node costs a hard disk, counted on scale models:
//
//   deno task bench --only terabytes [--gib 256,1024] [--as-tib 4] [--rows a,b] [--keep FOLDER]
//
// Each model's page cache is as much smaller than 512 MB as the model is smaller than --as-tib, so
// a lookup misses as often as on a node of that size. Work that visits every segment or block must
// still be multiplied. SQLite's own caches do not shrink, which flatters models below 256 GiB.
//
// A model needs 0.4 GB of disk space per TiB. Delete kept models after a change to the tables, and
// within a week, when the scrubber would find that their leaves are holes.

import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { statIfThere } from "../../../server/platform/disk/durable_file.ts";
import { MiB } from "../../../shared/base/limits.ts";
import { command } from "../../e2e/loop_disk.ts";
import type { Bench } from "../scenarios.ts";
import { backupRows } from "./backup_rows.ts";
import { createCountedDisk } from "./counted_disk.ts";
import { fillFolder, modelFiles } from "./model_folder.ts";
import { ModelNode } from "./model_node.ts";
import type { Model, ModelRows } from "./model_row.ts";
import { moveRows } from "./move_rows.ts";
import { referenceTableRows } from "./reference_table_rows.ts";
import { segmentRows } from "./segment_rows.ts";
import { storeRows } from "./store_rows.ts";
import { fileRows } from "./file_rows.ts";
import { hugeFileRows } from "./huge_file_rows.ts";

const allRows: ModelRows = {
  ...fileRows,
  ...storeRows,
  ...moveRows,
  ...backupRows,
  ...segmentRows,
  ...hugeFileRows,
  ...referenceTableRows,
};

const cacheBytes = 512e6;
/** A larger model is an outline (model_folder.ts), on which only these rows are valid. */
const wholeGibMax = 4_096;
const outlineRows = ["reboot", "power-cut", "memory"];

export interface TerabyteOptions {
  readonly sizesGib: readonly number[];
  readonly asTib: number;
  readonly rows: readonly string[] | undefined;
  /** A folder that keeps the models between runs. */
  readonly kept: string | undefined;
}

export async function terabyteCosts(bench: Bench, options: TerabyteOptions): Promise<void> {
  const names = Object.keys(allRows);
  const rows = (options.rows ?? names).map((name) =>
    allRows[name] ?? assert.fail(`Unknown row ${name}: choose from ${names.join(", ")}`)
  );
  for (const gib of options.sizesGib) {
    bench.report.heading(`A model of ${gib} GiB, cached like ${options.asTib} TiB`);
    const folder = await Deno.makeTempDir({ dir: bench.folder });
    const modelCacheBytes = cacheBytes * gib / (1_024 * options.asTib);
    const disk = await createCountedDisk(folder, modelCacheBytes);
    const node = new ModelNode(folder, disk);
    let building: Promise<void> | undefined;
    const model: Model = {
      gib,
      cacheBytes: modelCacheBytes,
      folder,
      add: (name, ...figure) => bench.report.add(`${gib} GiB: ${name}`, ...figure),
      async node() {
        assert.ok(
          gib <= wholeGibMax || options.rows?.every((name) => outlineRows.includes(name)),
          `A node of over ${wholeGibMax} GiB supports only --rows ${outlineRows}`,
        );
        await (building ??= build(node, { gib, kept: options.kept }));
        await node.start();
        await node.settle();
        node.warm();
        return node;
      },
      async measure(name, work, per = 1) {
        const cost = await node.costOf(work);
        const each = (total: number) => Number((total / per).toFixed(2));
        const note = `${each(cost.pagesRead)} pages read, ${each(cost.pagesWritten)} written; ` +
          `${each(cost.segmentBytes / MiB)} MiB of blocks read; ${each(cost.cpuSeconds)} s CPU; ` +
          `peak ${Math.round(cost.peakBytes / MiB)} MiB`;
        bench.report.add(`${gib} GiB: ${name}`, cost.seeks / per, "seeks", note);
      },
    };
    try {
      for (const row of rows) await row(model);
    } finally {
      await node.stop("kill");
    }
  }
}

/** Creates the node's data folder, or copies a kept one. */
async function build(
  node: ModelNode,
  { gib, kept }: { readonly gib: number; readonly kept: string | undefined },
): Promise<void> {
  const saved = kept && join(kept, `${gib}-gib`);
  if (saved && await statIfThere(saved)) return await copyFolder({ from: saved, to: node.data });
  await node.start();
  await node.untilWritable();
  await node.settle();
  await node.stop();
  fillFolder(node.data, modelFiles(gib), { isOutline: gib > wholeGibMax });
  // This start indexes the new files, and the stop empties the write-ahead logs.
  await node.start();
  await node.settle();
  await node.stop();
  if (saved) await copyFolder({ from: node.data, to: saved });
}

async function copyFolder({ from, to }: Readonly<Record<"from" | "to", string>>): Promise<void> {
  await Deno.mkdir(dirname(to), { recursive: true });
  await command("cp", ["--archive", "--no-target-directory", from, `${to}.partial`]);
  await Deno.rename(`${to}.partial`, to);
}
