// Which of the versions in a record belong to a folder that has been renamed (lineage.ts).
//
//   deleted files   follow the folder, into the record of their new name
//   traces          stay. They are what a move leaves in the trash during a hold, or for readers
//                   who lose access. A later folder of that name must not show them.

import { isFromWrongClock } from "../../cluster/consensus/clock.ts";
import { assert } from "../../base/assert.ts";
import { type FileEntry, pinDates } from "../file_entry.ts";
import type { ExpiringVersion } from "../file_record.ts";
import { mergeVersions } from "../file_versions.ts";
import { type Place, withLegacyFates } from "../../formats/v0_6/version_fates.ts";
import { type FolderMove, type MayRead, movedName } from "../lineage.ts";
import { noFile } from "../timeline.ts";
import { timelineOf } from "../timeline_changes.ts";
import { arrivingVersions, endTimeOf, withEnd } from "../version_fates.ts";

/** Returns the earlier versions at the path `name` that the caller is allowed to see. */
export function visibleVersions(
  entry: FileEntry,
  { name, lineage, mayRead }: Place & { readonly mayRead: MayRead },
): readonly ExpiringVersion[] {
  if (lineage.nextMove(name, 0) === undefined) return entry.expiring;
  const { expiring } = withLegacyFates(entry, { name, lineage });
  return expiring.filter((version) => {
    const endedAt = endTimeOf(version);
    if (endedAt === undefined) return true;
    // If `a/` was renamed to `b/`, permission to read `b/` must not reveal the versions that stayed
    // under `a/`. So exclude the file's current path from the permission check.
    const current = lineage.currentName(name, endedAt);
    return lineage.reveals((one) => one !== current && mayRead(one), name, endedAt);
  });
}

/**
 * Whether the caller may see every earlier version below `prefix`. This is true if the caller may
 * read an enclosing folder, and no folder at that path was ever renamed away.
 */
export function seesAllVersions(
  prefix: string,
  { lineage, mayRead }: Pick<Place, "lineage"> & { readonly mayRead: MayRead },
): boolean {
  const folders = [...prefix.matchAll(/\//g)].map(({ index }) => prefix.slice(0, index + 1));
  const outermost = ["", ...folders].find((folder) => mayRead(folder));
  return outermost !== undefined && lineage.nextMove(outermost, 0) === undefined;
}

/** The rename that moved a version's folder away; undefined if the folder has its name again. */
export function moveAfter(
  entry: FileEntry,
  { name, lineage, trace }: Place & { readonly trace: ExpiringVersion },
): FolderMove | undefined {
  const version = withLegacyFates(entry, { name, lineage }).expiring.find(({ cid }) =>
    cid === trace.cid
  );
  const endedAt = version && endTimeOf(version);
  const isAway = endedAt !== undefined && lineage.currentName(name, endedAt) !== name;
  return isAway ? lineage.nextMove(name, endedAt) : undefined;
}

/**
 * Returns the trashed versions that a folder rename must process. Most are moved to the new path.
 * The result also includes copies that earlier moves left behind, if a wrong clock dated them in
 * the future. The rename only corrects their dates. With a future date, they would appear to belong
 * to the next folder that is created at the old path.
 */
export function versionsToMove(
  entry: FileEntry,
  { name, lineage, move, now }: Place & { readonly move: FolderMove; readonly now: number },
): readonly ExpiringVersion[] {
  return withLegacyFates(entry, { name, lineage }).expiring.filter((version) => {
    const endedAt = endTimeOf(version);
    // Move a deleted file's versions even if they have no deletion time. Release 0.6.0 stored none
    // for trash that an earlier rename had moved.
    if (endedAt === undefined) return entry.current === undefined;
    if (isFromWrongClock(endedAt, now)) return true;
    return version.fate === "deleted" && endedAt <= move.movedAt &&
      lineage.currentName(name, endedAt, move.movedAt) === name;
  });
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
  const moved = arrivingVersions(target, versions, { fate: "deleted", at: move.movedAt + 1 });
  const expiring = mergeVersions([...moved, ...target.expiring], now)
    .filter(({ cid }) => cid !== target.current?.cid);
  const isLast = moved.some((one) => one === expiring[0] && one.cid === source.gone?.cid);
  return pinDates({ ...target, expiring, gone: isLast ? source.gone : target.gone });
}

/** Removes the versions that followed a renamed folder, and records their new name. */
export function withoutMovedVersions(
  entry: FileEntry,
  { name, move, versions, leavesTrace }: {
    readonly name: string;
    readonly move: FolderMove;
    readonly versions: readonly ExpiringVersion[];
    readonly leavesTrace: boolean;
  },
): FileEntry {
  const states = timelineOf(entry);
  const ends = states.filter(({ content }) => content === noFile);
  const end = ends.find(({ from, other }) => from <= move.movedAt && other === undefined) ??
    ends.at(-1);
  const timeline = states.map((state) =>
    state === end && state.other === undefined ? { ...state, keptAt: movedName(name, move) } : state
  );
  const expiring = entry.expiring.flatMap((one) => {
    const hasLeft = versions.some(({ cid, replacedAt }) =>
      cid === one.cid && replacedAt === one.replacedAt
    );
    if (!hasLeft) return [one];

    const at = Math.min(endTimeOf(one) ?? Infinity, move.movedAt);
    if (one.fate === "moved") return [withEnd(one, { fate: "moved", at })];
    return leavesTrace ? [withEnd(one, { fate: "deleted", at })] : [];
  });
  const hasMovedId = versions.some(({ cid }) => cid === entry.gone?.cid);
  const gone = entry.gone && hasMovedId ? { ...entry.gone, fileId: undefined } : entry.gone;
  return { ...entry, gone, expiring, timeline };
}
