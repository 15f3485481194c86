// The rules for links and permissions that are paused because their folder was deleted. A paused
// item stays in its record but grants nothing, so a new folder with the same name starts private.

import * as v from "valibot";
import { type Caller, may, whyNotShare } from "../../access/people/rights.ts";
import { emptyCid, hasFile, type NameState, noFile } from "../../files/timeline.ts";
import { type Attachment, isRight, mayEnd, parentOf, topOf } from "./attachment.ts";

/** The mark that a deletion leaves on a link or permission. */
export const pauseShape = v.object({
  /** A logical time after the deletion of the folder's last file, in ms. */
  at: v.number(),
  /** The levels from the deleted folder down to the item's. Unlike a name, this survives moves. */
  depth: v.number(),
  /** The ID of the deletion, by which Undo recognizes a folder that had no files. */
  operation: v.optional(v.string()),
  /** Whether a rename has brought in another folder's files, which a restore must not expose. */
  hasForeignFiles: v.optional(v.boolean()),
});

export type Pause = v.InferOutput<typeof pauseShape>;

/** A link or permission that is paused. */
export interface PausedAttachment extends Attachment {
  readonly pause: Pause;
}

/** Whether an attachment is in effect, rather than paused. */
export function isActive(item: Attachment): boolean {
  return !("pause" in item);
}

/**
 * Whether the caller's deletion of an item's folder pauses the item. It needs write access to the
 * parent folder, so that nobody loses the permission that they need to undo their deletion.
 */
export function mayPause(caller: Caller, item: Attachment): boolean {
  const parent = parentOf(item.folder);
  const isPausable = item.kind === "link" || isRight(item) && !item.isInherited;
  return isPausable && parent !== "" && may(caller, "write", parent);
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
