// The slow first scan of the version limit. It can take hours, so it resumes after a restart. Its
// result only decides whether an exact scan is needed: nothing is purged on these figures.

import * as v from "valibot";
import { ContentTally, type VersionMeasure } from "../../../shared/files/content_tally.ts";
import { decodeEntry } from "../../../shared/files/file_entry.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import type { TaskState } from "../../platform/work/workers.ts";
import { type Scan, scanCatalog, type ScanPorts } from "../names/catalog_scan.ts";

/** Summing a large tally takes as long as reading a page, so the position is saved less often. */
const checkpointMs = 10_000;

/** The last name that was scanned, and the bytes of the versions up to it. */
const positionShape = v.object({ after: v.string(), bytes: v.number() });

interface Estimate {
  readonly bytes: number;
  /** If set, the estimate lacks later changes to the names that were scanned before the restart. */
  readonly isResumed: boolean;
}

/** Estimates the space of earlier versions and deleted files. @throws as scanCatalog() */
export async function estimateVersions(
  ports: ScanPorts,
  { measure, task, ...scan }: Pick<Scan, "pace" | "signal"> & {
    readonly measure: VersionMeasure;
    readonly task: TaskState | undefined;
  },
): Promise<Estimate> {
  const position = task?.position;
  const saved = v.is(positionShape, position) ? position : undefined;
  const tally = new ContentTally(measure);
  const sumBytes = (): number =>
    tally.totals().spareBytes.values().reduce((sum, bytes) => sum + bytes, saved?.bytes ?? 0);
  let savedAt = ports.clock.now();
  const after = saved && fileKey(saved.after);
  for await (const page of scanCatalog(ports, { ...scan, kind: "file", after })) {
    for (const { key, value } of page) tally.add(key.name, decodeEntry(value));
    if (Math.abs(ports.clock.now() - savedAt) < checkpointMs) continue;
    savedAt = ports.clock.now();
    task?.savePosition({ after: page.at(-1)?.key.name, bytes: sumBytes() });
  }
  task?.savePosition(undefined);
  return { bytes: sumBytes(), isResumed: saved !== undefined };
}
