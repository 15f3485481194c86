// The file `sweep.json`: the register rows that the record sweep had not judged when its node
// stopped in order. The catalog had all others, so the next start needs no pass over all rows. A
// file of any but the last run is not used.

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
  /** @throws {SkyringError} disk_failed */
  write(rows: readonly RegisterHead[]): Promise<void>;
}

/** Reads the file of a data folder. @throws {SkyringError} disk_failed */
export async function openSweepFile(
  { folder, run, last }: Pick<SummaryFileOptions, "folder" | "run" | "last">,
): Promise<SweepFile> {
  const path = join(folder, "sweep.json");
  const saved = parseJsonAs(fileSchema, await readIfThere(path));
  return {
    rows: saved && saved.run === last?.run ? saved.rows : undefined,
    write: (rows) => writeDurably(path, JSON.stringify({ run, rows })),
  };
}
