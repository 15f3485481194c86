// Some renames give a file another ID (file_ids.ts): one onto an existing file, one to a backup
// name, and one that an undo reverses. Nobody has deleted such a file, so its links must find it.

import { hasFile, type NameState } from "./timeline.ts";

/** The history of each name that a file may have had. */
type Timelines = ReadonlyMap<string, readonly NameState[]>;

/**
 * Extends the IDs of some files by those that renames have given them.
 * @param ids whole IDs, or their first characters
 */
export function withSuccessors(ids: readonly string[], timelines: Timelines): string[] {
  const found = new Set(ids);
  // The loop also visits the IDs that it adds.
  for (const id of found) {
    for (const from of timelines.keys()) {
      const next = idAfterLeaving(id, { from, timelines });
      if (next !== undefined && !next.startsWith(id)) found.add(next);
    }
  }
  return [...found];
}

/** Only the file's last state at a name counts, so an editor's backup is no successor. */
function idAfterLeaving(
  id: string,
  { from, timelines }: { readonly from: string; readonly timelines: Timelines },
): string | undefined {
  const states = timelines.get(from) ?? [];
  const last = states.findIndex((state) => hasFile(state) && state.fileId?.startsWith(id));
  const [move, left] = [states[last - 1], states[last]];
  if (move?.other === undefined || left === undefined || hasFile(move)) return undefined;
  return timelines.get(move.other)?.find((state) =>
    hasFile(state) && state.other === from && !state.isCopy &&
    (move.isRoutine ? state.isRoutine : state.content === left.content)
  )?.fileId;
}
