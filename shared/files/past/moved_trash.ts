// The edits by which the deleted files of a renamed folder follow it to its new name.

import { assert } from "../../base/assert.ts";
import { type FileEntry, pinDates } from "../file_entry.ts";
import type { ExpiringVersion } from "../file_record.ts";
import { mergeVersions } from "../file_versions.ts";
import { movedName } from "../../base/paths.ts";
import type { FolderMove } from "../lineage.ts";
import { noFile } from "../timeline.ts";
import { timelineOf } from "../timeline_changes.ts";
import { arrivingVersions, endTimeOf } from "../version_fates.ts";
import { scopeAbove, withScope } from "../scopes.ts";
import { shortCid } from "../renames.ts";
import { idOfTrace, ownVersions } from "../displaced_files.ts";

/** The versions in a record that the rename of `folder` must still move, or give a scope. */
export function departingVersions(
  { current, expiring }: FileEntry,
  folder: string,
): readonly ExpiringVersion[] {
  return expiring.filter(({ fate, scope = Infinity }) =>
    (current === undefined || fate !== "replaced") && scope > scopeAbove(folder)
  );
}

/** The deleted versions that a merge has brought from `source` to `name` since a time. */
export function mergedVersions(
  entry: FileEntry,
  { name, source, since }: {
    readonly name: string;
    readonly source: FileEntry;
    readonly since: number;
  },
): readonly ExpiringVersion[] {
  if (!timelineOf(source).some(({ keptAt }) => keptAt === name)) return [];
  const own = new Set(timelineOf(entry).map(({ content }) => content));
  return entry.expiring.filter((one) =>
    one.fate === "deleted" && (endTimeOf(one) ?? 0) > since && !own.has(shortCid(one.cid))
  );
}

/** Adds trashed versions from a renamed folder to `target`, the record at their new path. */
export function withMovedVersions(
  target: FileEntry,
  { source, versions, move, now }: {
    readonly source: FileEntry;
    readonly versions: readonly ExpiringVersion[];
    readonly move: FolderMove;
    readonly now: number;
  },
): FileEntry {
  assert(
    versions.every(({ cid }) => source.expiring.some((one) => one.cid === cid)),
    "a version reaches its new name before it leaves the old one",
  );
  const isTaken = target.current !== undefined || ownVersions(target.expiring).length > 0;
  const marked = versions.map((version) => {
    // A repeated step finds the versions that its first attempt has brought.
    const listed = target.expiring.find(({ cid }) => cid === version.cid);
    const fileId = listed ? listed.displacedId : isTaken && source.gone?.fileId;
    return { ...version, displacedId: version.displacedId ?? (fileId || undefined) };
  });
  const moved = arrivingVersions(target, marked, { fate: "deleted", at: move.movedAt + 1 });
  const expiring = mergeVersions([...moved, ...target.expiring], now)
    .filter(({ cid }) => cid !== target.current?.cid);
  const isLast = moved.some((one) =>
    one === ownVersions(expiring)[0] && one.cid === source.gone?.cid
  );
  return pinDates({ ...target, expiring, gone: isLast ? source.gone : target.gone });
}

/** Removes the versions that have moved, and gives a scope to the departing ones that stay. */
export function withoutMovedVersions(
  entry: FileEntry,
  { name, move, departing, moved, leavesTrace }: {
    readonly name: string;
    readonly move: FolderMove;
    readonly departing: readonly ExpiringVersion[];
    readonly moved: readonly ExpiringVersion[];
    readonly leavesTrace: (version: ExpiringVersion) => boolean;
  },
): FileEntry {
  const expiring = entry.expiring.flatMap((one) => {
    const isSame = ({ cid, replacedAt }: ExpiringVersion) =>
      cid === one.cid && replacedAt === one.replacedAt;
    if (moved.some(isSame) && !leavesTrace(one)) return [];
    if (!departing.some(isSame)) return [one];
    const last = moved.find(({ displacedId }) => displacedId && displacedId === one.displacedId);
    const trace = last ? { ...one, displacedId: idOfTrace(name, last) } : one;
    return [withScope(trace, scopeAbove(move.from))];
  });
  if (moved.length === 0) return { ...entry, expiring };
  const states = timelineOf(entry);
  const ends = states.filter(({ content }) => content === noFile);
  const end = ends.find(({ from, other }) => from <= move.movedAt && other === undefined) ??
    ends.at(-1);
  const timeline = states.map((state) =>
    state === end && state.other === undefined ? { ...state, keptAt: movedName(name, move) } : state
  );
  const hasMovedId = moved.some(({ cid }) => cid === entry.gone?.cid);
  const gone = entry.gone && hasMovedId ? { ...entry.gone, fileId: undefined } : entry.gone;
  return { ...entry, gone, expiring, timeline };
}
