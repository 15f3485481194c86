// Which of the versions in a record belong to a folder that has been renamed (lineage.ts).
//
//   deleted files   follow the folder, into the record of their new name
//   traces          stay. They are what a move leaves in the trash during a hold, or for readers
//                   who lose access. A later folder of that name must not show them.

import { type FileEntry, pinDates } from "./file_entry.ts";
import { labelsOfContent, traceHeader } from "./file_labels.ts";
import type { ExpiringVersion } from "./file_record.ts";
import { mergeVersions } from "./file_versions.ts";
import { type FolderMove, type Lineage, type MayRead, movedName } from "./lineage.ts";
import { isDeletion, type NameState, noFile } from "./timeline.ts";
import { timelineOf } from "./timeline_changes.ts";
import { placeIn } from "./version_places.ts";

/** A name, and the renames of folders. */
interface Place {
  readonly name: string;
  readonly lineage: Lineage;
}

/** The earlier versions of a name that somebody who may read it sees. */
export function visibleVersions(
  entry: FileEntry,
  { name, lineage, mayRead }: Place & { readonly mayRead: MayRead },
): readonly ExpiringVersion[] {
  if (lineage.pathOf(name, 0).length === 0) return entry.expiring;
  return entry.expiring.filter((version) => {
    const end = endOf(entry, version, { name, lineage });
    if (end === undefined) return true;
    // A trace is for the readers of the place that the folder has left, not for its current ones.
    const current = lineage.currentName(name, end.from);
    return lineage.reveals((one) => one !== current && mayRead(one), name, end.from);
  });
}

/**
 * Whether visibleVersions() hides nothing below a prefix. That is so if the caller may read an
 * enclosing folder whose name was never vacated by a rename.
 */
export function seesAllVersions(
  prefix: string,
  { lineage, mayRead }: Pick<Place, "lineage"> & { readonly mayRead: MayRead },
): boolean {
  const folders = [...prefix.matchAll(/\//g)].map(({ index }) => prefix.slice(0, index + 1));
  const outermost = ["", ...folders].find((folder) => mayRead(folder));
  return outermost !== undefined && lineage.pathOf(outermost, 0).length === 0;
}

/** The rename that moved a version's folder away; undefined if the folder has its name again. */
export function moveAfter(
  entry: FileEntry,
  { name, lineage, trace }: Place & { readonly trace: ExpiringVersion },
): FolderMove | undefined {
  const end = endOf(entry, trace, { name, lineage });
  const isAway = end !== undefined && lineage.currentName(name, end.from) !== name;
  return isAway ? lineage.pathOf(name, end.from)[0] : undefined;
}

/** The deleted versions that a rename takes along. */
export function versionsToMove(
  entry: FileEntry,
  { name, lineage, move }: Place & { readonly move: FolderMove },
): readonly ExpiringVersion[] {
  // A file that has stayed behind keeps its versions.
  const timeline = timelineOf(entry);
  const wasFreed = entry.current === undefined ||
    timeline.some(({ content, from }) => content === noFile && from <= move.movedAt);
  return entry.expiring.filter((version) => {
    const end = endOf(entry, version, { name, lineage });
    if (end === undefined) return wasFreed && placeOf(entry, version) === -1;
    return isDeletion(end) && end.from <= move.movedAt &&
      lineage.currentName(name, end.from, move.movedAt) === name;
  });
}

/** The entry of the new name with those versions. If it has a file, they are its earlier ones. */
export function withMovedVersions(
  target: FileEntry,
  { source, versions, now }: {
    readonly source: FileEntry;
    readonly versions: readonly ExpiringVersion[];
    readonly now: number;
  },
): FileEntry {
  const moved = versions.map((version) => ({ ...version, ...labelsOfContent(version) }));
  const expiring = mergeVersions([...moved, ...target.expiring], now)
    .filter(({ cid }) => cid !== target.current?.cid);
  const isLast = source.gone !== undefined && moved.some((one) => one === expiring[0]);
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
    // The timeline does not date a version that came with the trash of an earlier rename.
    const headers = { ...one.headers, [traceHeader]: String(move.movedAt) };
    return leavesTrace ? [placeOf(entry, one) === -1 ? { ...one, headers } : one] : [];
  });
  return { ...entry, expiring, timeline };
}

/** The deletion or rename that ended the file which had this version, if one has. */
function endOf(
  entry: FileEntry,
  version: ExpiringVersion,
  { name, lineage }: Place,
): NameState | undefined {
  const leftAt = version.headers?.[traceHeader];
  if (leftAt !== undefined) return { from: Number(leftAt), content: noFile };
  let end: NameState | undefined;
  for (const state of timelineOf(entry).slice(0, Math.max(0, placeOf(entry, version))).reverse()) {
    if (state.content === noFile) end ??= state;
    // A file that is moved back out of its renamed folder brings its versions along.
    else if (end !== undefined && !state.isCopy && state.other !== undefined) {
      if (state.other === lineage.currentName(name, end.from, state.from)) end = undefined;
    }
  }
  return end;
}

function placeOf(entry: FileEntry, version: ExpiringVersion): number {
  return placeIn(timelineOf(entry), { entry, version });
}
