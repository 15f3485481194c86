// Recognizes the two writes of a rename, so that activity lists show one rename instead of a save
// and a deletion.

import type { Arrival } from "../names/recent_changes.ts";
import type { FileEntry } from "./file_entry.ts";
import { staysInFolder } from "./renames.ts";
import { isDeletion, noFile } from "./timeline.ts";

/**
 * Returns how the file got the path `name`: "renamed" within its folder, or "moved" from another
 * folder. Returns undefined if the file was saved or copied to that path.
 */
export function arrivalOf(
  name: string,
  { current, timeline = [] }: FileEntry,
): Arrival | undefined {
  const [state, ...earlier] = timeline;
  if (current === undefined || state?.other === undefined || state.isCopy) return undefined;
  if (!staysInFolder(name, state.other)) return "moved";
  // Editors save a document by renaming a temporary file over it. So treat the rename as a save if
  // this path previously had the same file ID with different content.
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
