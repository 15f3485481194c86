// Each earlier version records its "fate": whether its file was overwritten, deleted or moved. A
// deletion or move also records an "end time", which the versions of one file share.

import { assert } from "../base/assert.ts";
import type { FileEntry } from "./file_entry.ts";
import { endHeader, labelsOfContent } from "./file_labels.ts";
import type { ExpiringVersion, Fate } from "./file_record.ts";

/** Whether a file was deleted or moved away, and when. */
export interface FileEnd {
  readonly fate: Exclude<Fate, "replaced">;
  readonly at: number;
}

/** When a version's file was deleted or moved away; undefined for a version of the current file. */
export function endTimeOf({ fate, headers }: ExpiringVersion): number | undefined {
  assert(fate !== undefined, "a version's fate is known before its end time is read");
  return fate === "replaced" ? undefined : Number(headers?.[endHeader] ?? 0);
}

/**
 * Records on a version how and when its file was deleted or moved. If `end` is undefined, the
 * version is marked as an overwritten version of the current file.
 */
export function withEnd(version: ExpiringVersion, end: FileEnd | undefined): ExpiringVersion {
  const { headers } = labelsOfContent(version);
  if (end === undefined) return { ...version, headers, fate: "replaced" };
  return { ...version, fate: end.fate, headers: { ...headers, [endHeader]: String(end.at) } };
}

/**
 * Records on earlier versions whether their file was overwritten, deleted or moved. It marks the
 * versions that a change has just added. If the change deleted or moved the file, as described by
 * `end`, it also marks that file's older versions. `end` is undefined if the path still has a file.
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

/**
 * Prepares versions that a rename moves into the record `target`. They are marked as deleted or
 * moved according to `end`; without `end`, they become versions of the current file.
 */
export function arrivingVersions(
  target: FileEntry,
  versions: readonly ExpiringVersion[],
  end?: FileEnd,
): readonly ExpiringVersion[] {
  return versions.map((version) => {
    // `target` may already have a version with this CID, left by an earlier folder of the same name
    // and hidden from this file's readers. A record keeps only the newest version per CID. Give the
    // incoming version the newer dates of the two, so that it is the one that is kept.
    const listed = target.expiring.find(({ cid }) => cid === version.cid) ?? version;
    const { writtenAt, replacedAt } = listed.replacedAt > version.replacedAt ? listed : version;
    const linkedUntil = Math.max(version.linkedUntil ?? 0, listed.linkedUntil ?? 0) || undefined;
    return withEnd({ ...version, writtenAt, replacedAt, linkedUntil, scope: undefined }, end);
  });
}
