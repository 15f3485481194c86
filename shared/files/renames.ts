// Compares the records of a renamed file's old and new names.
//
// Editors save by renaming a document, giving its name to the new content, and deleting the renamed
// file. So a tombstone remembers for a while which contents left, and a new file gets those back as
// its earlier versions. It never gets a content that its name did not have.

import type { Cid } from "../base/ids.ts";
import { folderOf } from "../base/paths.ts";
import type { FileEntry } from "./file_entry.ts";
import { movedHeader, movedVersionsHeader } from "./file_labels.ts";
import type { ExpiringVersion, FileLabels } from "./file_record.ts";
import { type ChangeTime, expiringAfter } from "./file_versions.ts";
import { retainedFrom } from "./linked_versions.ts";
import { kindOf } from "./file_attributes.ts";
import { markerLabelOf } from "./frozen.ts";

/** The longest time between the steps of one save, in which a large document may be uploaded. */
export const saveMsMax = 600_000;
/** A tombstone names a content by the end of its CID: 58 bits, which nobody meets by chance. */
const shortCidLength = 12;

/** Whether `target` has the present file of `source`, or had it until a moment ago. */
export function hasFileOf(target: FileEntry, source: FileEntry, now: number): boolean {
  const cid = source.current?.cid;
  return cid !== undefined && (target.current?.cid === cid ||
    target.expiring.some((one) => one.cid === cid && now - one.replacedAt <= saveMsMax));
}

/** Whether an entry is a folder marker that has never had content, so that it needs no trash. */
export function isEmptyMarker(name: string, { current: file, expiring }: FileEntry): boolean {
  // Its content is directory blocks, which the new name has too.
  if (markerLabelOf(file) !== undefined) return true;
  const isFolder = file?.size === 0 && (name.endsWith("/") || kindOf(file) === "folder");
  return isFolder && expiring.every(({ size }) => size === 0);
}

/** The unexpired earlier versions of `source` that `target` lacks, or that are another file's. */
export function missingVersions(
  target: FileEntry,
  source: FileEntry,
  { since }: ChangeTime,
): readonly ExpiringVersion[] {
  const kept = new Set([target.current?.cid, ...target.expiring.map(({ cid }) => cid)]);
  return source.expiring.filter((version) =>
    retainedFrom(version) > since && (version.displacedId !== undefined || !kept.has(version.cid))
  );
}

/** The headers for the tombstone of a renamed file; none if the file has left its folder. */
export function headersOfRenamed(
  { expiring }: FileEntry,
  { from, to }: { readonly from: string; readonly to: string },
): FileLabels["headers"] {
  if (!staysInFolder(from, to)) return undefined;
  const versions = expiring.map(({ cid }) => shortCid(cid)).join(" ");
  return { [movedHeader]: to, ...(versions !== "" && { [movedVersionsHeader]: versions }) };
}

/** The new name of a file that has just been renamed within its folder; undefined without one. */
export function recentNewName(
  { gone, changedAt }: FileEntry,
  { name, now }: { readonly name: string; readonly now: number },
): string | undefined {
  const to = gone?.headers?.[movedHeader];
  return to !== undefined && now - changedAt <= saveMsMax && staysInFolder(name, to)
    ? to
    : undefined;
}

/** The contents that left a tombstone's name, as far as the entry of the new name keeps them. */
export function versionsThatLeft(
  { gone }: FileEntry,
  target: FileEntry,
  time: ChangeTime,
): readonly ExpiringVersion[] {
  const left = gone?.headers?.[movedVersionsHeader]?.split(" ") ?? [];
  return expiringAfter(target, time)
    .filter(({ cid }) => cid === gone?.cid || left.includes(shortCid(cid)));
}

/** Whether the new name is in the same folder, or below it: editors use temporary subfolders. */
export function staysInFolder(from: string, to: string): boolean {
  return to.startsWith(folderOf(from));
}

/** The end of a CID, by which a record names a content that it does not keep itself. */
export function shortCid(cid: Cid): string {
  return cid.slice(-shortCidLength);
}
