// What the renames of folders mean for a view of one folder's past, and for its restore:
//
//   the folder itself, or one above it   followed: the past appears under the current name
//   a folder in it                       shown under its old name, and a restore renames it back
//   ... by another author than `author`  followed, so it keeps its new name
//   ... that has its old name again      followed

import { movedName, overlaps } from "../../../../shared/base/paths.ts";
import { decodeEntry } from "../../../../shared/files/file_entry.ts";
import { firstMatch, type FolderMove, Lineage } from "../../../../shared/files/lineage.ts";
import { FormerNames, type Subfolders } from "../../../../shared/files/past/former_names.ts";
import { hasFile, unknownFile } from "../../../../shared/files/timeline.ts";
import { timelineOf } from "../../../../shared/files/timeline_changes.ts";
import { isMadeBy } from "../../../../shared/jobs/undo/authors.ts";
import type { Pair } from "../bulk/work.ts";
import { scanCatalog, type ScanPorts } from "../../names/catalog_scan.ts";

/** A folder at a time, and the renames that have affected it since. */
export interface View {
  readonly folder: string;
  readonly at: number;
  readonly author?: string | undefined;
  readonly lineage: Lineage;
  readonly subfolders: Subfolders;
}

/** The record of a job has room for names of this total length. Further folders go file by file. */
const renamedCharactersMax = 12_000;
/** Rejecting a round trip can invalidate others. After this many checks, a view follows none. */
const tripChecksMax = 4;

/** The renames that a view hides. The cost is linear in the number of renames. */
export async function followedMoves(ports: ScanPorts, view: View): Promise<Lineage> {
  const { folder, at, lineage: recent, subfolders } = view;
  const outer = await outerMoves(ports, view);
  const [outerSet, walked] = [new Set(outer.moves), new Set<string>()];
  const inner = recent.moves.filter((move) =>
    !outerSet.has(move) && recent.currentName(move.from, move.movedAt).startsWith(folder)
  );
  const required = new Lineage([...outerSet, ...await movesByOthers(ports, inner, view)]);
  // A round trip is a sequence of renames that brings a folder back to its name.
  let trips = inner.filter(({ from, movedAt }) =>
    recent.currentName(from, movedAt) === outer.currentName(from, movedAt)
  ).map(({ from, movedAt }) =>
    Array.from(recent.stepsOf(from, movedAt, walked), ({ move }) => move)
  );
  // Following a trip through a name must not move the folder that had this name at the viewed time.
  for (let check = 0; check < tripChecksMax && trips.length > 0; check++) {
    const followed = new Lineage(new Set([...required.moves, ...trips.flat()]));
    const [displacing, visited] = [new Set<FolderMove>(), new Set<string>()];
    for (const name of subfolders.keys()) {
      const shown = followed.currentName(name, at);
      const isDisplaced = [outer, required].every((one) => one.currentName(name, at) !== shown);
      if (!isDisplaced || !await hadFiles(ports, name, { at, orGaps: true })) continue;
      for (const { move } of followed.stepsOf(name, at, visited)) displacing.add(move);
    }
    if (displacing.size === 0) return followed;
    for (const move of required.moves) displacing.delete(move);
    trips = trips.filter((trip) => !trip.some((move) => displacing.has(move)));
  }
  return required;
}

/** How a restore gives folders their old names. */
export interface RenamesToUndo {
  /** In the order to run them. */
  readonly renames: readonly Pair[];
  /** The folders whose files go back one by one. */
  readonly skipped: readonly Pair[];
}

/** Finds the folders that were renamed within a view. */
export async function renamesToUndo(
  ports: ScanPorts,
  view: View & { readonly followed: Lineage },
): Promise<RenamesToUndo> {
  const { folder, at, followed, lineage: recent, subfolders } = view;
  const [formerNames, hidden] = [new FormerNames(recent, subfolders), new Set(followed.moves)];
  const isInside = (name: string) => name !== folder && name.startsWith(folder);
  const names = recent.moves.filter((move) => !hidden.has(move))
    .map(({ from, movedAt }) => recent.currentName(from, movedAt)).filter(isInside);
  const [pairs, beyond] = [new Array<Pair>(), new Array<Pair>()];
  let length = 0;
  for (const from of new Set(names)) {
    const [origin, ...merged] = await foldersWithFiles(ports, formerNames.at(from, at), at);
    const to = followed.currentName(origin ?? "", at);
    if (merged.length > 0 || !isInside(to) || overlaps(from, to)) continue;
    length += from.length + to.length;
    (length > renamedCharactersMax ? beyond : pairs).push({ from, to });
  }
  const { renames, skipped } = inOrder(pairs);
  return { renames, skipped: [...skipped, ...beyond] };
}

/**
 * The renames that have brought a folder to its name. If it has replaced another folder and did not
 * exist at that time, people mean the other one, so there are none.
 */
async function outerMoves(
  ports: ScanPorts,
  { folder, at, lineage, subfolders }: View,
): Promise<Lineage> {
  // A folder that was merged into one above it has not replaced that one.
  const sideways = lineage.filter(({ from, to }) =>
    !(from.startsWith(to) && from.startsWith(folder))
  );
  const formerNames = new FormerNames(sideways, subfolders);
  const names = formerNames.of(folder);
  const outer = names.length === 1 ? new Lineage([]) : formerNames.renamesDeciding(folder);
  if (outer.currentName(folder, at) === folder) return outer;
  const origins = names.filter((former) => outer.currentName(former, at) === folder);
  return (await foldersWithFiles(ports, origins, at)).length > 0 ? outer : new Lineage([]);
}

async function foldersWithFiles(
  ports: ScanPorts,
  folders: readonly string[],
  at: number,
): Promise<string[]> {
  const found: string[] = [];
  for (const folder of folders) if (await hadFiles(ports, folder, { at })) found.push(folder);
  return found;
}

/** Whether a folder had files at a time. With `orGaps`, files that were purged since count too. */
async function hadFiles(
  ports: ScanPorts,
  folder: string,
  { at, orGaps = false }: { readonly at: number; readonly orGaps?: boolean },
): Promise<boolean> {
  for await (const page of scanCatalog(ports, { kind: "file", prefix: folder })) {
    for (const { value } of page) {
      const state = timelineOf(decodeEntry(value)).find(({ from }) => from <= at);
      // Records from early releases have a gap from time 0, which is no evidence of a purged file.
      const isGap = state?.content === unknownFile && state.from > 0;
      if (state && hasFile(state) || orGaps && isGap) return true;
    }
  }
  return false;
}

/**
 * Selects the renames that the view's author did not make. A rename record names no key or
 * operation, so this reads them from the moved files, with one scan for each old name.
 */
async function movesByOthers(
  ports: ScanPorts,
  moves: readonly FolderMove[],
  { at, author }: View,
): Promise<FolderMove[]> {
  if (author === undefined) return [];
  const isByAuthor = new Map<FolderMove, boolean>();
  for (const [prefix, group] of Map.groupBy(moves, ({ from }) => from)) {
    const unresolved = new Set(group);
    for await (const page of scanCatalog(ports, { kind: "file", prefix })) {
      for (const { key: { name }, value } of page) {
        if (unresolved.size === 0) break;
        for (const state of timelineOf(decodeEntry(value))) {
          const move = state.from > at && firstMatch(group, ({ movedAt }) => movedAt >= state.from);
          if (!move || hasFile(state) || state.other !== movedName(name, move)) continue;
          if (unresolved.delete(move)) isByAuthor.set(move, isMadeBy(state, author));
        }
      }
      if (unresolved.size === 0) break;
    }
  }
  return moves.filter((move) => !isByAuthor.get(move));
}

/**
 * A folder goes before the one around it, and before one that needs its name. Folders that have
 * swapped their names are skipped.
 */
function inOrder(pairs: readonly Pair[]): RenamesToUndo {
  const waiting = pairs.map(({ from, to }) => {
    const around =
      pairs.filter((other) =>
        other.from !== from && from.startsWith(other.from) && to.startsWith(other.to)
      ).sort((one, other) => other.from.length - one.from.length)[0];
    return { from, to: around === undefined ? to : around.from + to.slice(around.to.length) };
  }).filter(({ from, to }) => from !== to);
  const waitsFor = (pair: Pair, other: Pair) =>
    other !== pair && !pair.from.startsWith(other.from) &&
    (other.from.startsWith(pair.from) || overlaps(other.from, pair.to));
  const ordered: Pair[] = [];
  for (;;) {
    const next = waiting.findIndex((pair) => !waiting.some((other) => waitsFor(pair, other)));
    if (next === -1) return { renames: ordered, skipped: waiting };
    ordered.push(...waiting.splice(next, 1));
  }
}
