// Recognizes what people did to a file while a job was working on its folder. During a move, a file
// has both names for a time, and a deletion or rename under either one must hold for both.

import { isFromWrongClock } from "../cluster/consensus/clock.ts";
import type { Cid } from "../base/ids.ts";
import type { FileEntry } from "./file_entry.ts";
import { shortCid } from "./renames.ts";
import { type NameState, noFile, unknownFile } from "./timeline.ts";
import { lastStateTime, timelineOf } from "./timeline_changes.ts";

/** When the move of a folder began, in ms since the epoch. */
export interface MoveTimes {
  /** By the clock of the node that took the request. */
  readonly startedAt: number;
  /** The same, or the last change before it if that came from a clock that is ahead. */
  readonly begunAt: number;
  /** The stamp of the folder's marker. Stamps keep their order, but may be ahead of the clock. */
  readonly markedAt: number;
}

/** A file under its old name. */
export interface MovedFile extends MoveTimes {
  readonly name: string;
  readonly cid: Cid;
  readonly modifiedAt: number;
  /** The logical timestamp at which the file was written or moved to its source path, `name`. */
  readonly namedAt: number;
}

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

/** Whether the file at `target` came from the name `from` in this move, and has not changed. */
export function hasArrived(target: FileEntry, from: string, { startedAt }: MoveTimes): boolean {
  const [state] = timelineOf(target);
  return target.current !== undefined && state?.other === from && !state.isCopy &&
    state.from >= startedAt;
}

/**
 * Whether the file was already moved from `source` to `target` before the current folder move
 * began, at `begunAt`. `to` is the path of `target`.
 */
export function wasMovedEarlier(
  source: FileEntry,
  target: FileEntry,
  { to, begunAt }: Pick<MoveTimes, "begunAt"> & { readonly to: string },
): boolean {
  const arrivedAt = lastStateTime(target);
  return timelineOf(source).some(({ content, other, from }) =>
    content === noFile && other === to && from >= arrivedAt && from <= begunAt
  );
}

/** Whether the move has already brought `file` to `target`, and somebody has removed it there. */
export function wasRemovedAfterMove(target: FileEntry, file: MovedFile): boolean {
  if (target.current !== undefined || target.changedAt < file.markedAt) return false;
  const [removal, ...earlier] = timelineOf(target);
  // A file that was moved back has no other name than the old one, so it must not be deleted there.
  if (removal === undefined || removal.from <= file.begunAt || removal.other === file.name) {
    return false;
  }
  // An arrival before an earlier removal belongs to an earlier move.
  const gap = earlier.findIndex(({ content }) => content === noFile);
  const arrival = earlier.slice(0, gap === -1 ? undefined : gap).find((state) =>
    state.content === unknownFile
      ? state.from >= file.begunAt // It was purged from the trash, with its origin.
      : state.other === file.name && !state.isCopy && state.content === shortCid(file.cid)
  );
  // `arrival` is the history entry for the file's move to `target`. Ignore that entry if the file
  // later returned to its source path (at `namedAt`), since it then describes an earlier move.
  return arrival !== undefined && arrival.from >= file.namedAt &&
    file.modifiedAt <= Math.max(arrival.from, file.markedAt);
}

/** Whether somebody has deleted an old name during the move, or has renamed it to another place. */
export function wasRemovedByOthers(
  source: FileEntry,
  { to, begunAt }: Pick<MoveTimes, "begunAt"> & { readonly to: string },
): boolean {
  const since = timelineOf(source).filter(({ from }) => from >= begunAt);
  // Whatever took the name after the move had freed it is another file.
  const wasMoved = since.some(({ content, other }) => content === noFile && other === to);
  return source.current === undefined && since.some(({ from }) => from > begunAt) && !wasMoved;
}
