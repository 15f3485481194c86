// What the renames of folders mean for a view of one folder's past, and for its restore:
//
//   the folder itself, or one above it   followed: the past appears under the current name
//   a folder in it                       shown under its old name, and a restore renames it back
//   ... by another author than `author`  followed, so it keeps its new name
//   ... that has its old name again      followed

import { decodeEntry } from "../../../../shared/files/file_entry.ts";
import { type FolderMove, Lineage, movedName } from "../../../../shared/files/lineage.ts";
import { FormerNames, type Subfolders } from "../../../../shared/files/past/former_names.ts";
import {
  hasFile,
  type NameState,
  placeAt,
  unknownFile,
} from "../../../../shared/files/timeline.ts";
import { timelineOf } from "../../../../shared/files/timeline_changes.ts";
import { isMadeBy } from "../../../../shared/jobs/undo/authors.ts";
import { readSubfolders, type SubfolderCatalog } from "../../files/recorded_subfolders.ts";
import type { Pair } from "../bulk/work.ts";
import { scanCatalog, type ScanPorts } from "../../names/catalog_scan.ts";

/** A folder at a time, and the renames that have affected it since. */
interface View {
  readonly folder: string;
  readonly at: number;
  readonly author?: string | undefined;
  readonly lineage: Lineage;
  readonly subfolders: Subfolders;
}

/** The record of a job has room for names of this total length. Further folders go file by file. */
const renamedCharactersMax = 12_000;

/** Selects from all renames those that a view needs. */
export async function readRecentMoves(
  { catalog }: { readonly catalog: SubfolderCatalog },
  view: Omit<View, "subfolders">,
): Promise<View> {
  const lineage = view.lineage.concerning(view.folder, view.at);
  return { ...view, lineage, subfolders: await readSubfolders(catalog, lineage) };
}

/** The renames that a view hides. */
export async function followedMoves(ports: ScanPorts, view: View): Promise<Lineage> {
  const { folder, at, author, lineage: recent } = view;
  const outer = await outerMoves(ports, view);
  const followed = new Set(outer.moves);
  /** Whether these renames as well would show another folder of that time under a new name. */
  const displaces = async (path: readonly FolderMove[]): Promise<boolean> => {
    const added = new Set(path);
    const all = recent.filter((move) => followed.has(move) || added.has(move));
    const accepted = recent.filter((move) => followed.has(move));
    for (const from of foldersAffectedBy(path, { ...view, lineage: all })) {
      const name = all.currentName(from, at);
      const isDisplaced = [outer, accepted].every((one) => one.currentName(from, at) !== name);
      if (isDisplaced && await hadFiles(ports, from, { at, orGaps: true })) return true;
    }
    return false;
  };
  for (const move of recent.moves) {
    const current = recent.currentName(move.from, move.movedAt);
    if (followed.has(move) || !current.startsWith(folder)) continue;
    const hasReturned = current === outer.currentName(move.from, move.movedAt);
    const path = hasReturned ? recent.pathOf(move.from, move.movedAt) : [];
    if (hasReturned && !await displaces(path)) {
      for (const step of path) followed.add(step);
    } else if (author !== undefined && !await isMovedBy(ports, move, { at, author })) {
      followed.add(move);
    }
  }
  return new Lineage(followed);
}

/**
 * Yields the old names of folders that a restore may have to rename back. These are the sources of
 * `moves`, and the former names in any chain of renames that involves the same folders. The chains
 * matter because a folder can be back under its original name while one of its subfolders is not.
 */
function* foldersAffectedBy(
  moves: readonly FolderMove[],
  { lineage, subfolders }: View,
): Generator<string> {
  yield* new Set(moves.map(({ from }) => from));
  const names = new Set(moves.flatMap(({ from, to }) => [from, to]));
  const sources = new Set<string>();
  for (const move of names.values().flatMap((name) => lineage.touching(name))) {
    sources.add(move.from);
    names.add(move.from).add(move.to);
  }
  for (const source of sources) {
    yield source;
    for (const child of subfolders.get(source) ?? []) sources.add(child);
  }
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
    if (merged.length > 0 || !isInside(to) || overlap(from, to)) continue;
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
  const names = new FormerNames(sideways, subfolders).of(folder);
  const outer = new Lineage(names.length === 1 ? [] : sideways.above(names));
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
  const found = await findState(ports, folder, (_, timeline) => {
    const state = timeline[placeAt(timeline, at)];
    // Records from early releases have a gap from time 0, which is no evidence of a purged file.
    const isGap = state?.content === unknownFile && state.from > 0;
    return state && (hasFile(state) || orGaps && isGap) ? state : undefined;
  });
  return found !== undefined;
}

/** The record of a rename names no author, but the files that it has moved do. */
async function isMovedBy(
  ports: ScanPorts,
  move: FolderMove,
  { at, author }: { readonly at: number; readonly author: string },
): Promise<boolean> {
  const departure = await findState(
    ports,
    move.from,
    (name, timeline) =>
      timeline.find((state) =>
        !hasFile(state) && state.other === movedName(name, move) && state.from > at &&
        state.from <= move.movedAt
      ),
  );
  return departure !== undefined && isMadeBy(departure, author);
}

async function findState(
  ports: ScanPorts,
  prefix: string,
  pick: (name: string, timeline: readonly NameState[]) => NameState | undefined,
): Promise<NameState | undefined> {
  for await (const page of scanCatalog(ports, { kind: "file", prefix })) {
    for (const { key, value } of page) {
      const state = pick(key.name, timelineOf(decodeEntry(value)));
      if (state !== undefined) return state;
    }
  }
  return undefined;
}

/**
 * A folder goes before the one around it, and before one that needs its name. Folders that have
 * swapped their names are skipped.
 */
function inOrder(pairs: readonly Pair[]): RenamesToUndo {
  const waiting = pairs.map(({ from, to }) => {
    const around = pairs.filter((other) =>
      other.from !== from && from.startsWith(other.from) && to.startsWith(other.to)
    ).sort((one, other) =>
      other.from.length - one.from.length
    )[0];
    return { from, to: around === undefined ? to : around.from + to.slice(around.to.length) };
  }).filter(({ from, to }) => from !== to);
  const waitsFor = (pair: Pair, other: Pair) =>
    other !== pair && !pair.from.startsWith(other.from) &&
    (other.from.startsWith(pair.from) || overlap(other.from, pair.to));
  const ordered: Pair[] = [];
  for (;;) {
    const next = waiting.findIndex((pair) => !waiting.some((other) => waitsFor(pair, other)));
    if (next === -1) return { renames: ordered, skipped: waiting };
    ordered.push(...waiting.splice(next, 1));
  }
}

function overlap(one: string, other: string): boolean {
  return one.startsWith(other) || other.startsWith(one);
}
