// Recognizes what people did to a file while a job was working on its folder.

import { isFromWrongClock } from "../cluster/consensus/clock.ts";
import type { FileEntry } from "./file_entry.ts";
import type { NameState } from "./timeline.ts";
import { lastStateTime, timelineOf } from "./timeline_changes.ts";

/** Whether a name was written, deleted or renamed after a time. A wrong clock's date is ignored. */
export function isChangedAfter(
  entry: FileEntry,
  { at, now }: { readonly at: number; readonly now: number },
): boolean {
  const changedAt = lastStateTime(entry);
  return changedAt > at && !isFromWrongClock(changedAt, now);
}

/** The states that a name got after a time, the newest first. */
export function statesAfter(
  entry: FileEntry,
  { at, now }: { readonly at: number; readonly now: number },
): NameState[] {
  return timelineOf(entry).filter(({ from }) => from > at && !isFromWrongClock(from, now));
}
