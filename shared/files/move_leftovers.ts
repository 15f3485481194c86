// Which trash entries may be purged without asking when a move is undone.

import type { FileEntry } from "./file_entry.ts";
import { shortCid } from "./renames.ts";
import { timelineOf } from "./timeline_changes.ts";

/**
 * Whether the trash at `source` has nothing but a file that `user` put there and has moved to
 * `target`. A file that had the name before, or an edit in between, makes it false.
 */
export function isLeftoverOf(
  source: FileEntry,
  { target, user }: { readonly target: FileEntry; readonly user: string | undefined },
): boolean {
  const cid = target.current?.cid;
  if (cid === undefined || source.gone?.cid !== cid || source.expiring.length === 0) return false;
  const kept = new Set([cid, ...target.expiring.map((version) => version.cid)]);
  const inTrash = new Set(source.expiring.map((version) => shortCid(version.cid)));
  return source.expiring.every((version) => kept.has(version.cid)) &&
    timelineOf(source).filter(({ content }) => inTrash.has(content))
      .every(({ content, by }) => content === shortCid(cid) && by === user);
}
