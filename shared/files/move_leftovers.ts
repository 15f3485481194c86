// Decides which versions are purged automatically when a move is undone. This purge overrides
// holds and folder ownership, so it covers only content that is back at its original location.

import type { Cid } from "../base/ids.ts";
import type { FileEntry } from "./file_entry.ts";
import type { KeptFile } from "./kept_list.ts";
import type { Lineage } from "./lineage.ts";
import { shortCid } from "./renames.ts";
import { hasFile, type NameState, statesMax, unknownFile } from "./timeline.ts";
import { timelineOf } from "./timeline_changes.ts";

/** How long after moving files a user can still undo the move. */
export const undoKeptMs = 7 * 86_400_000;

/** What an undo may purge at the destination of a move. */
export interface Leftovers {
  /** The CIDs to purge from the trash, after the kept version has been moved there. */
  readonly cids: readonly Cid[];
  /** The kept version that the move created in a versioned bucket. */
  readonly kept?: KeptFile | undefined;
}

/**
 * After a move from `origin` to `name` is undone, returns the versions left at `name` that are
 * safe to purge: those that `user` moved, and that are stored under `origin` again. Returns
 * undefined if the record must stay untouched.
 */
export function leftoversOf(
  name: string,
  { origin, user, since, now, lineage, entryOf }: {
    readonly origin: string;
    readonly user: string | undefined;
    /** When the undone move began, in ms since the epoch. */
    readonly since: number;
    readonly now: number;
    readonly lineage: Lineage;
    readonly entryOf: (name: string) => FileEntry;
  },
): Leftovers | undefined {
  const [entry, source] = [entryOf(name), entryOf(origin)];
  const states = timelineOf(entry);
  // Purge nothing if the history of `name` is at its size limit. Old entries may have been dropped,
  // including one that shows that another user wrote a version that is now in the trash.
  if (entry.current !== undefined || states.length >= statesMax) return undefined;
  const isOwnArrival = (state: NameState) =>
    isArrival(state) && state.other === origin && state.by === user &&
    now - state.from < undoKeptMs;
  const hasTrashMoved = timelineOf(source).some(({ keptAt }) => keptAt === name);
  if (!states.some(isOwnArrival) && !hasTrashMoved) return undefined;
  // Only versions that `user` moved from `origin` to `name` may be purged. If another file or
  // folder rename also moved versions to `name`, the file's history does not show which versions
  // came from which rename. In that case, purge nothing.
  const others = states.filter((state) => !isOwnArrival(state));
  if (others.some((state) => isArrival(state) || state.content === unknownFile)) return undefined;
  const formerNames = lineage.touching(name).filter(({ to }) => name.startsWith(to))
    .map(({ from, to }) => from + name.slice(to.length));
  if (formerNames.some((former) => former !== origin && entryOf(former).changedAt > 0)) {
    return undefined;
  }
  const foreign = new Set(others.map(({ content }) => content));
  const returned = new Set([source.current, ...source.expiring].map((one) => one?.cid));
  const isSpare = (cid: Cid) => returned.has(cid) && !foreign.has(shortCid(cid));
  // Preserve kept versions from earlier moves: they may be the only permanent copy.
  const arrival = states.find((state) => isOwnArrival(state) && state.from >= since);
  const kept = entry.objectVersions.filter((item) => item.kind === "file").find((one) =>
    shortCid(one.cid) === arrival?.content && one.writtenAt >= since && isSpare(one.cid)
  );
  const cids = entry.expiring.map(({ cid }) => cid).filter(isSpare);
  return { cids: kept ? [...cids, kept.cid] : cids, kept };
}

/**
 * Whether `user` could purge the trash of `target` by undoing an earlier move. For example, the
 * user moved `a` to `target`, and now moves `from` onto `target`. Undoing the first move could
 * purge the content of `from` too, so the second move must leave a copy in the trash of `from`.
 */
export function isPurgeableByUndo(
  target: FileEntry,
  { from, user }: { readonly from: string; readonly user: string | undefined },
): boolean {
  const arrivals = timelineOf(target).filter(isArrival);
  return arrivals.length > 0 && arrivals.every(({ other, by }) => other !== from && by === user);
}

/** Whether this history entry records that a file was renamed or moved to the path. */
export function isArrival(state: NameState): boolean {
  return hasFile(state) && state.other !== undefined && !state.isCopy;
}
