// Counts the files of a backup run.

import { decodeCurrent } from "../../../../shared/files/file_entry.ts";
import type { SavedRecord } from "./saved_record.ts";

/** The sums of the files that are not deleted. */
export interface FileTotals {
  /**
   * Includes folder markers, as in the runs of earlier releases. Otherwise a prune could mistake an
   * upgrade for a loss of files.
   */
  files: number;
  /** How many of `files` are folder markers. Earlier releases do not record it. */
  folders?: number | undefined;
  /** Of those files, without their earlier versions. */
  bytes: number;
}

/** Adds a record to the sums if it is a file or folder marker. */
export function addToTotals(totals: FileTotals, { key, value }: SavedRecord): void {
  if (key.kind !== "file" || value.deleted) return;
  totals.files++;
  if (isFolderMarker(key)) totals.folders = (totals.folders ?? 0) + 1;
  totals.bytes += decodeCurrent(value.body)?.size ?? 0;
}

/** The number of files to show to a user. */
export function fileCountOf({ files, folders = 0 }: FileTotals): number {
  return files - folders;
}

/** Whether a record only holds a folder's attributes. Users do not count it as a file. */
export function isFolderMarker({ kind, name }: SavedRecord["key"]): boolean {
  return kind === "file" && name.endsWith("/");
}
