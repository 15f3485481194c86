// Up to 0.7.0, a folder rename first gave every file its new name, and then deleted the old names.
// An interrupted one therefore left files under both names, where either may have been edited.

import type { FileEntry } from "../../files/file_entry.ts";
import { isArrival } from "../../files/move_leftovers.ts";
import { hasFile, type NameState, noFile } from "../../files/timeline.ts";
import { timelineOf } from "../../files/timeline_changes.ts";

/**
 * Returns which of a file's two names has its latest content. Returns undefined if the entries are
 * different files, or if both names were edited. `from` is the name of `source`.
 */
export function latestTwin(
  source: FileEntry,
  target: FileEntry,
  { from, startedAt }: { readonly from: string; readonly startedAt: number },
): "source" | "target" | undefined {
  const [own, states] = [timelineOf(source), timelineOf(target)];
  const arrival = states.find((state) =>
    state.content === noFile || isArrival(state) && state.other === from
  );
  if (arrival === undefined || arrival.content === noFile || arrival.from < startedAt) return;
  if (own.some((state) => state.content === noFile && state.from >= arrival.from)) return;
  if (own[0]?.content === arrival.content) return "target";
  return arrival === states[0] ? "source" : undefined;
}

/** Whether a move gave a file the name `to` at a time, but has not deleted its old name since. */
export function hasKeptOldName(
  origin: readonly NameState[],
  { to, at }: { readonly to: string; readonly at: number },
): boolean {
  return !origin.some((state) => !hasFile(state) && state.other === to && state.from >= at);
}
