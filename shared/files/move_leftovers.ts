// Which trash entries may be purged without asking when a move is undone. This purge overrides
// holds and ownership, so it covers only content that came from the place to which it has returned.

import type { Cid } from "../base/ids.ts";
import type { FileEntry } from "./file_entry.ts";
import { shortCid } from "./renames.ts";
import { hasFile, type NameState, statesMax } from "./timeline.ts";
import { timelineOf } from "./timeline_changes.ts";

interface Named {
  readonly name: string;
  readonly entry: FileEntry;
}

/** The contents in a deleted name's trash that `user` moved there, and that `origin` has again. */
export function leftoversOf(
  { name, entry }: Named,
  { origin, user }: { readonly origin: Named; readonly user: string | undefined },
): Cid[] {
  const states = timelineOf(entry);
  // A full timeline may have dropped the state that shows whose file this was.
  if (entry.current !== undefined || states.length >= statesMax) return [];
  const isArrival = ({ other, isCopy, by }: NameState) =>
    other === origin.name && !isCopy && by === user;
  const files = states.filter(hasFile);
  const hasTrashMoved = timelineOf(origin.entry).some(({ keptAt }) => keptAt === name);
  if (!files.some(isArrival) && !hasTrashMoved) return [];
  const foreign = new Set(files.filter((state) => !isArrival(state)).map(({ content }) => content));
  const returned = new Set([origin.entry.current, ...origin.entry.expiring].map((one) => one?.cid));
  return entry.expiring.map(({ cid }) => cid).filter((cid) =>
    returned.has(cid) && !foreign.has(shortCid(cid))
  );
}
