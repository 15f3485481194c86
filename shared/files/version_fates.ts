// Each earlier version records what became of its file, and when that file left the name. Several
// files and folders can use one name in turn, and this time decides whose version it is
// (moved_trash.ts).
//
// Invariant: an end time is written once, and changes only if the version moves to another record.

import { assert } from "../base/assert.ts";
import type { FileEntry } from "./file_entry.ts";
import { endHeader, labelsOfContent } from "./file_labels.ts";
import type { ExpiringVersion, Fate } from "./file_record.ts";

/** How and when a file left its name. `at` is a logical timestamp (history_time.ts). */
export interface FileEnd {
  readonly fate: Exclude<Fate, "replaced">;
  readonly at: number;
}

/** When a version's file left the name; undefined for a version of the current file. */
export function endTimeOf({ fate, headers }: ExpiringVersion): number | undefined {
  assert(fate !== undefined, "a version's fate is known before its visibility is checked");
  return fate === "replaced" ? undefined : Number(headers?.[endHeader] ?? 0);
}

/** Sets the end of a version's file. Without one, the version belongs to the current file. */
export function withEnd(version: ExpiringVersion, end: FileEnd | undefined): ExpiringVersion {
  const { headers } = labelsOfContent(version);
  if (end === undefined) return { ...version, headers, fate: "replaced" };
  return { ...version, fate: end.fate, headers: { ...headers, [endHeader]: String(end.at) } };
}

/**
 * Records the fates of the versions that a change adds or orphans. `end` is given if the name has
 * no file after the change.
 */
export function recordFates(
  versions: readonly ExpiringVersion[],
  { end, hadFile }: { readonly end: FileEnd | undefined; readonly hadFile: boolean },
): readonly ExpiringVersion[] {
  const endsFile = hadFile && end !== undefined;
  return versions.map((version) =>
    version.fate === undefined || (endsFile && version.fate === "replaced")
      ? withEnd(version, end)
      : version
  );
}

/** Prepares versions from another name for the record `target`, giving them a new end or none. */
export function arrivingVersions(
  target: FileEntry,
  versions: readonly ExpiringVersion[],
  end?: FileEnd,
): readonly ExpiringVersion[] {
  return versions.map((version) => {
    // A record keeps only the latest entry for each content. The arriving one must win, because
    // the listed one may belong to an earlier folder and be hidden from this file's readers.
    const listed = target.expiring.find(({ cid }) => cid === version.cid) ?? version;
    const { writtenAt, replacedAt } = listed.replacedAt > version.replacedAt ? listed : version;
    const linkedUntil = Math.max(version.linkedUntil ?? 0, listed.linkedUntil ?? 0) || undefined;
    return withEnd({ ...version, writtenAt, replacedAt, linkedUntil }, end);
  });
}
