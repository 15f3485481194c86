// Recognizes the two writes of a rename, so that activity lists show one rename instead of a save
// and a deletion.

import type { Arrival } from "../names/recent_changes.ts";
import type { FileEntry } from "./file_entry.ts";
import { staysInFolder } from "./renames.ts";
import { isDeletion, noFile } from "./timeline.ts";

/** How the current file got its name; undefined if it was saved or copied there. */
export function arrivalOf(
  name: string,
  { current, timeline = [] }: FileEntry,
): Arrival | undefined {
  const [state, ...earlier] = timeline;
  if (current === undefined || state?.other === undefined || state.isCopy) return undefined;
  if (!staysInFolder(name, state.other)) return "moved";
  // An editor's save by rename gives new content to a file that already had this name.
  const previous = earlier.find(({ fileId }) => fileId !== undefined && fileId === current.fileId);
  if (previous !== undefined && previous.content !== state.content) return undefined;
  return staysInFolder(state.other, name) ? "renamed" : "moved";
}

/** Whether a name lost its file by a rename. Its trash may still contain a trace. */
export function wasMovedAway({ timeline: [state] = [] }: FileEntry): boolean {
  return state?.content === noFile && !isDeletion(state);
}
