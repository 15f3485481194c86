// The file `sweep.json`: the register rows that the record sweep had not judged when its node
// stopped in order. The catalog had all others, so the next start needs no pass over all rows. A
// file of any but the last run is not used.
//
// Nor is one of a catalog that may have dropped tombstones too early: their files belong in the
// trash, and only a whole pass finds them in the registers. That applies if the time of the last
// drop is in the future, and to a file that does not record that time.

import { join } from "node:path";
import * as v from "valibot";
import { asNodeId } from "../../../shared/base/ids.ts";
import { readIfThere, writeDurably } from "../../platform/disk/durable_file.ts";
import { parseJsonAs } from "../../platform/work/json.ts";
import type { RegisterHead } from "../cluster/consensus/written_rows.ts";
import type { SummaryFileOptions } from "./summary_file.ts";

const ballot = v.tuple([
  v.number(),
  v.number(),
  v.pipe(v.string(), v.transform(asNodeId)),
  v.number(),
]);
const fileSchema = v.object({
  run: v.string(),
  expiredAt: v.number(),
  rows: v.array(v.object({
    key: v.string(),
    version: v.nullable(ballot),
    stampMs: v.number(),
    deleted: v.boolean(),
  })),
});

export interface SweepFile {
  /** What the last run left to judge; undefined if that is not known. */
  readonly rows: readonly RegisterHead[] | undefined;
  /** @param expiredAt as Catalog.expiredAt @throws {SkyringError} disk_failed */
  write(rows: readonly RegisterHead[], expiredAt: number): Promise<void>;
}

/** Reads the file of a data folder. @throws {SkyringError} disk_failed */
export async function openSweepFile(
  { folder, run, last }: Pick<SummaryFileOptions, "folder" | "run" | "last">,
): Promise<SweepFile> {
  const path = join(folder, "sweep.json");
  const saved = parseJsonAs(fileSchema, await readIfThere(path));
  const isUsable = saved !== undefined && saved.run === last?.run && saved.expiredAt <= Date.now();
  const usable = isUsable ? saved : undefined;
  return {
    rows: usable?.rows,
    write(rows, ofThisRun) {
      const expiredAt = Math.max(ofThisRun, usable?.expiredAt ?? 0);
      return writeDurably(path, JSON.stringify({ run, expiredAt, rows }));
    },
  };
}
