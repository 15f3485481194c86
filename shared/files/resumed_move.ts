// While a folder is being moved, a file has both names for a time. If somebody deletes or renames
// it under the new name, a move that resumes must not bring it back from the old one.

import type { Cid } from "../base/ids.ts";
import type { FileEntry } from "./file_entry.ts";
import { shortCid } from "./renames.ts";
import { noFile } from "./timeline.ts";
import { timelineOf } from "./timeline_changes.ts";

/** A file under its old name, and when the move of its folder began. Times in ms. */
export interface MovedFile {
  readonly name: string;
  readonly cid: Cid;
  readonly modifiedAt: number;
  readonly begunAt: number;
}

/** Whether the move has already brought `file` to `target`, and somebody has removed it there. */
export function wasRemovedAfterMove(target: FileEntry, file: MovedFile): boolean {
  if (target.current !== undefined || target.changedAt < file.begunAt) return false;
  const [removal, ...earlier] = timelineOf(target);
  // A file that was moved back has no other name than the old one, so it must not be deleted there.
  if (removal?.other === file.name) return false;
  // An arrival before an earlier removal belongs to an earlier move.
  const gap = earlier.findIndex(({ content }) => content === noFile);
  const arrival = earlier.slice(0, gap === -1 ? undefined : gap).find((
    { other, isCopy, content },
  ) => other === file.name && !isCopy && content === shortCid(file.cid));
  return arrival !== undefined && file.modifiedAt <= Math.max(arrival.from, file.begunAt);
}
