// A link to a fixed version keeps that version from expiring. The link's expiry is stored on the
// version itself, so it follows renames, and garbage collection needs only the file's record.

import type { Cid } from "../base/ids.ts";
import type { FileEntry } from "./file_entry.ts";
import type { ExpiringVersion } from "./file_record.ts";

/** The latest expiry of the links to a version of a file; 0 if it has none. */
export type LinkedUntil = (
  version: { readonly name: string; readonly fileId: string; readonly cid: Cid },
) => number;

/** When a version's retention starts: when it was replaced, or when its last link expires. */
export function retainedFrom(
  { replacedAt, linkedUntil = 0 }: Pick<ExpiringVersion, "replacedAt" | "linkedUntil">,
): number {
  return Math.max(replacedAt, linkedUntil);
}

/**
 * Stores on each earlier version the expiry of its share links, which delays its deletion. This
 * applies only to `own`, the versions that belong to the folder that now has this path.
 *
 * Copies that a rename left under the old name get no extension. They are hidden only while the
 * pool remembers the rename, so they would become visible if they were kept longer.
 */
export function withLinkedVersions(
  entry: FileEntry,
  { name, own, lookUp }: {
    readonly name: string;
    readonly own: readonly ExpiringVersion[];
    readonly lookUp: LinkedUntil | undefined;
  },
): FileEntry {
  const { fileId } = entry.current ?? entry.gone ?? {};
  const expiring = entry.expiring.map((version) => {
    if (version.fate === "moved" || !own.includes(version)) {
      return { ...version, linkedUntil: undefined };
    }
    const linkedUntil = fileId && lookUp?.({ name, fileId, cid: version.cid }) || 0;
    return linkedUntil > retainedFrom(version) ? { ...version, linkedUntil } : version;
  });
  return { ...entry, expiring };
}
