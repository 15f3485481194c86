// Decides which trash entries are purged automatically when a move is undone. This purge overrides
// holds and folder ownership, so it covers only content that is back at its original location.

import type { Cid } from "../base/ids.ts";
import type { FileEntry } from "./file_entry.ts";
import type { Lineage } from "./lineage.ts";
import { shortCid } from "./renames.ts";
import { hasFile, type NameState, statesMax, unknownFile } from "./timeline.ts";
import { timelineOf } from "./timeline_changes.ts";

/** How long a move can be undone. After that, its files belong to the destination folder. */
export const undoKeptMs = 7 * 86_400_000;

/**
 * After a move from `origin` to `name` is undone, returns the CIDs in the trash of `name` that are
 * safe to purge: those that `user` moved, and that are stored under `origin` again.
 */
export function leftoversOf(
  name: string,
  { origin, user, now, lineage, entryOf }: {
    readonly origin: string;
    readonly user: string | undefined;
    readonly now: number;
    readonly lineage: Lineage;
    readonly entryOf: (name: string) => FileEntry;
  },
): Cid[] {
  const [entry, source] = [entryOf(name), entryOf(origin)];
  const states = timelineOf(entry);
  // Purge nothing if the timeline is at its size limit: it may have dropped another user's write.
  if (entry.current !== undefined || states.length >= statesMax) return [];
  const isOwnArrival = (state: NameState) =>
    isArrival(state) && state.other === origin && state.by === user &&
    now - state.from < undoKeptMs;
  const hasTrashMoved = timelineOf(source).some(({ keptAt }) => keptAt === name);
  if (!states.some(isOwnArrival) && !hasTrashMoved) return [];
  // Purge nothing if another file or folder was also renamed to this name. The timeline does not
  // list the versions that a rename brings, so they could be mistaken for those of the undone move.
  const others = states.filter((state) => !isOwnArrival(state));
  if (others.some((state) => isArrival(state) || state.content === unknownFile)) return [];
  const formerNames = lineage.touching(name).filter(({ to }) => name.startsWith(to))
    .map(({ from, to }) => from + name.slice(to.length));
  if (formerNames.some((former) => former !== origin && entryOf(former).changedAt > 0)) return [];
  const foreign = new Set(others.map(({ content }) => content));
  const returned = new Set([source.current, ...source.expiring].map((one) => one?.cid));
  return entry.expiring.map(({ cid }) => cid).filter((cid) =>
    returned.has(cid) && !foreign.has(shortCid(cid))
  );
}

/**
 * Whether `user` could purge `target` by undoing a move from a name other than `from`. A file that
 * is merged into such a target must also stay in the trash under its old name.
 */
export function isPurgeableByUndo(
  target: FileEntry,
  { from, user }: { readonly from: string; readonly user: string | undefined },
): boolean {
  const arrivals = timelineOf(target).filter(isArrival);
  return arrivals.length > 0 && arrivals.every(({ other, by }) => other !== from && by === user);
}

function isArrival(state: NameState): boolean {
  return hasFile(state) && state.other !== undefined && !state.isCopy;
}
