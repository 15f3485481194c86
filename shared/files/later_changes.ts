// Recognizes what people did to a file while a job was working on its folder.

import { isFromWrongClock } from "../cluster/consensus/clock.ts";
import type { FileEntry } from "./file_entry.ts";
import type { NameState } from "./timeline.ts";
import { lastStateTime, timelineOf } from "./timeline_changes.ts";

/** When a name got its present state. A time far in the future is from a wrong clock: 0. */
export function changedAtOf(entry: FileEntry, now: number): number {
  const at = lastStateTime(entry);
  return isFromWrongClock(at, now) ? 0 : at;
}

/** Whether a name was written, deleted or renamed after a time. */
export function isChangedAfter(
  entry: FileEntry,
  { at, now }: { readonly at: number; readonly now: number },
): boolean {
  return changedAtOf(entry, now) > at;
}

/** The states that a name got after a time, the newest first. */
export function statesAfter(
  entry: FileEntry,
  { at, now }: { readonly at: number; readonly now: number },
): NameState[] {
  return timelineOf(entry).filter(({ from }) => from > at && !isFromWrongClock(from, now));
}
