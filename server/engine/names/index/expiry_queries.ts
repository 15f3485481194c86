// Estimates from the file index what a shorter retention would delete.

import { decodeEntry } from "../../../../shared/files/file_entry.ts";
import { spareVersions } from "../../../../shared/files/file_versions.ts";
import { retainedFrom } from "../../../../shared/files/linked_versions.ts";
import type { IndexTables } from "./index_tables.ts";
import type { IndexedRecord } from "./record_facts.ts";

/** `bytes` is the size of the files, without their copies. */
export interface ExpiryEstimate {
  versions: number;
  deletedFiles: number;
  bytes: number;
}

/** If more records are affected, about this many are read as a sample. */
const sampledRecords = 2_000;

/** Totals the versions whose retention began after `after`, and no later than `until`. */
export function estimateExpiry(
  tables: IndexTables,
  { after, until }: { readonly after: number; readonly until: number },
): ExpiryEstimate {
  const affected = "names INDEXED BY names_expiring WHERE deleted IN (0, 1) AND next_expiring <= ?";
  const { count = 0 } =
    tables.get<{ count: number }>(`SELECT count(*) AS count FROM ${affected}`, until) ?? {};
  // Hashing the ID keeps the sample fair if, say, every second file was deleted.
  const sample = tables.all<Pick<IndexedRecord, "deleted" | "body">>(
    `SELECT deleted, body FROM ${affected} AND id * 2654435761 % 4294967296 < ?
      AND revised IS NOT NULL`,
    until,
    2 ** 32 * sampledRecords / Math.max(count, sampledRecords),
  );
  const weight = Math.max(1, count / sampledRecords);
  const estimate = { versions: 0, deletedFiles: 0, bytes: 0 };
  for (const { deleted, body } of sample) {
    const kept = spareVersions(decodeEntry({ body })).filter((one) => retainedFrom(one) > after);
    const lost = kept.filter((version) => retainedFrom(version) <= until);
    const deletedFiles = lost.length > 0 && lost.length === kept.length ? deleted : 0;
    estimate.deletedFiles += weight * deletedFiles;
    estimate.versions += weight * (lost.length - deletedFiles);
    estimate.bytes += weight * lost.reduce((sum, { size }) => sum + size, 0);
  }
  return estimate;
}
