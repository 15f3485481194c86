// A link to a fixed version keeps that version from expiring. The link's expiry is stored on the
// version itself, so it follows renames, and garbage collection needs only the file's record.

import type { Cid } from "../base/ids.ts";
import type { FileEntry } from "./file_entry.ts";
import type { ExpiringVersion } from "./file_record.ts";

/** How much of a file's ID is in the key of a version. */
const idLength = 12;

/** The latest expiry of the links to a version of a file; 0 if it has none. */
export type LinkedUntil = (
  version: { readonly name: string; readonly fileId: string; readonly cid: Cid },
) => number;

/**
 * The start of a version's retention period: the time when the version was replaced, or the expiry
 * of its last share link, whichever is later.
 */
export function retainedFrom(
  { replacedAt, linkedUntil = 0 }: Pick<ExpiringVersion, "replacedAt" | "linkedUntil">,
): number {
  return Math.max(replacedAt, linkedUntil);
}

/**
 * Stores on each earlier version the expiry of its share links, so that the version is kept while a
 * link works. Links follow their file, so they keep no trace.
 */
export function withLinkedVersions(
  entry: FileEntry,
  { name, lookUp }: { readonly name: string; readonly lookUp: LinkedUntil | undefined },
): FileEntry {
  const { fileId: ownId } = entry.current ?? entry.gone ?? {};
  const expiring = entry.expiring.map((version) => {
    if (version.fate === "moved" || version.scope !== undefined) {
      return { ...version, linkedUntil: undefined };
    }
    const fileId = version.displacedId ?? ownId;
    const linkedUntil = fileId && lookUp?.({ name, fileId, cid: version.cid }) || 0;
    return linkedUntil > retainedFrom(version) ? { ...version, linkedUntil } : version;
  });
  return { ...entry, expiring };
}

/** Builds a file version's index key. Without `cid`, returns the prefix common to all versions. */
export function versionKey(fileId: string, cid = ""): string {
  return fileId.slice(0, idLength) + cid.slice(-6);
}

/** The first characters of the IDs of the files whose version `cid` is among a link's keys. */
export function linkedFileIds(keys: readonly string[], cid: Cid): string[] {
  return keys.filter((key) => key === versionKey(key, cid)).map((key) => key.slice(0, idLength));
}
