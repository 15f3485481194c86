// Recognizes the two writes of a rename, so that activity lists show one rename instead of a save
// and a deletion.

import type { Arrival } from "../names/recent_changes.ts";
import type { FileEntry } from "./file_entry.ts";
import { staysInFolder } from "./renames.ts";
import { isDeletion, noFile } from "./timeline.ts";

/** Whether the current file was renamed or moved to `name`; undefined if saved or copied. */
export function arrivalOf(
  name: string,
  { current, timeline = [] }: FileEntry,
): Arrival | undefined {
  const [state, ...earlier] = timeline;
  if (current === undefined || state?.other === undefined || state.isCopy) return undefined;
  if (!staysInFolder(name, state.other)) return "moved";
  // Report no rename if the same file already had this name with other content: an editor has saved
  // it by renaming a temporary file.
  const previous = earlier.find(({ fileId }) => fileId !== undefined && fileId === current.fileId);
  if (previous !== undefined && previous.content !== state.content) return undefined;
  return staysInFolder(state.other, name) ? "renamed" : "moved";
}

/**
 * Whether the latest change at this path moved its file to another path, as opposed to deleting it.
 * This is true even if the move left a copy in the trash.
 */
export function wasMovedAway({ timeline: [state] = [] }: FileEntry): boolean {
  return state?.content === noFile && !isDeletion(state);
}
