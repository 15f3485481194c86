// The rules for access that is paused because its folder was deleted. A paused item stays in its
// record but grants nothing, so a new folder with the same name starts private.

import { type Caller, may, owns, whyNotShare } from "../../access/people/rights.ts";
import { emptyCid, hasFile, type NameState, noFile } from "../../files/timeline.ts";
import { parentOf, topOf } from "../../base/paths.ts";
import { type Attachment, isKey, isRight, mayEnd, opensFolder } from "./attachment.ts";
import type { Pause } from "../../access/people/pause_records.ts";

/** A link, a permission, a key's grants in one folder, or public access, which is paused. */
export interface PausedAttachment extends Attachment {
  readonly pause: Pause;
}

/** Whether an attachment is in effect, rather than paused. */
export function isActive(item: Attachment): boolean {
  return !("pause" in item);
}

/** Whether an attachment was already paused at a time in ms. */
export function wasPausedAt(item: Attachment & { readonly pause?: Pause }, time: number): boolean {
  return item.pause !== undefined && item.pause.at < time;
}

/**
 * The items that the caller pauses by deleting their folders: all access, except ownership and the
 * key in use. Whoever has access only to a folder itself just empties it, which pauses nothing.
 * @param user the caller without the limits of their key
 */
export function pausedByDeletion(
  items: readonly Attachment[],
  { caller, user }: { readonly caller: Caller; readonly user: Caller },
): Attachment[] {
  // Nobody but an admin has access above a home folder or a bucket.
  const mayDelete = (folder: string): boolean =>
    may(caller, "delete", folder) && (may(user, "delete", parentOf(folder)) ||
      owns(user, folder) || caller.kind === "access-key" && parentOf(folder) === "");
  return items.filter((item) =>
    opensFolder(item) && item.kind !== "own-folder" && !item.isInherited &&
    !(isKey(item) && item.id === caller.keyId) && mayDelete(item.folder)
  );
}

/** Whether the caller may apply a paused item to a new folder, which amounts to sharing it. */
export function mayShareAgain(
  caller: Caller,
  { item, membersShare }: { readonly item: Attachment; readonly membersShare: boolean },
): boolean {
  const { folder, access = "read" } = item;
  if (!isRight(item)) return mayEnd(caller, item) && may(caller, "read", folder);
  return whyNotShare(caller, { folder, access, membersShare, present: item }) === undefined;
}

/** Whether a paused item follows a renamed folder. Otherwise it stays paused on the old name. */
export function followsRename(
  item: PausedAttachment,
  { caller, from, to }: { readonly caller: Caller; readonly from: string; readonly to: string },
): boolean {
  // A folder that has only reused the deleted one's name must not take its access along.
  if (from.startsWith(deletedFolderOf(item))) return false;
  return parentOf(from) === parentOf(to) || topOf(from) === topOf(to) && mayEnd(caller, item);
}

/** The current name of the folder whose deletion paused an item. */
export function deletedFolderOf({ folder, pause }: PausedAttachment): string {
  let deleted = folder;
  for (let level = 0; level < pause.depth; level++) deleted = parentOf(deleted) || deleted;
  return deleted;
}

/** Whether a file was restored after a pause, and its name has had no new content since then. */
export function isRestoredSince(timeline: readonly NameState[], { at }: Pause): boolean {
  const earlier = timeline.filter((state) => state.from <= at && hasFile(state));
  const later = timeline.filter((state) => state.from > at && state.content !== noFile);
  return later.length > 0 &&
    later.every((state) => earlier.some((old) => isSameVersion(old, state)));
}

/** A restore to an earlier time recreates an empty file, which then has a new ID. */
function isSameVersion(old: NameState, { content, fileId }: NameState): boolean {
  return old.content === content &&
    ((old.fileId ?? fileId) === fileId || emptyCid.endsWith(content));
}
