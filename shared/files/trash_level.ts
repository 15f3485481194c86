// The trash by folder, and the selection of some of its files.

import { createMatcher, type SearchWord } from "../names/search_words.ts";
import { foldersOf } from "../base/paths.ts";

/** What this file needs to know of a deleted file. A name with a last slash marks a folder. */
interface Deleted {
  readonly name: string;
  readonly size: number;
  readonly deletedAt: number;
  readonly deletedBy?: string | undefined;
  readonly operation?: string | undefined;
  readonly cid?: string;
}

/** A file, or a folder with all deleted files below it. */
export interface TrashRow<File> {
  /** The whole name. That of a folder ends with a slash. */
  readonly name: string;
  readonly files: number;
  readonly bytes: number;
  /** Of its last deletion. */
  readonly deletedAt: number;
  readonly deletedBy: ReadonlySet<string>;
  /** Undefined for a folder. */
  readonly file: File | undefined;
}

/** What a trash page lists: a folder's deleted files, optionally filtered by search words. */
export interface TrashPlace {
  readonly folder: string;
  readonly words: readonly SearchWord[];
  /** The visitor's own folder. Its contents are listed, or it would seem to be deleted itself. */
  readonly home?: string | undefined;
}

/**
 * Returns the row that represents the deleted file `name` on a trash page: either the file itself,
 * or the subfolder that contains it.
 */
function trashRowName(name: string, { folder, words, home = "" }: TrashPlace): string {
  const start = Math.max(folder.length, name.startsWith(home) ? home.length : 0);
  const slash = words.length > 0 ? -1 : name.indexOf("/", start);
  return slash < 0 ? name : name.slice(0, slash + 1);
}

/** Equal for the deleted files that share a row. Files of one name each have their own. */
export function trashRowKey(
  { name, deletedAt }: Pick<Deleted, "name" | "deletedAt">,
  place: TrashPlace,
): string {
  const row = trashRowName(name, place);
  return row.endsWith("/") ? row : `${row} ${deletedAt}`;
}

/**
 * Merges trash rows that have one key into a row of totals. A folder with a single deleted file is
 * shown as that file.
 */
export function joinTrashRows<File extends Deleted>(
  rows: readonly TrashRow<File>[],
  place: TrashPlace,
): readonly TrashRow<File>[] {
  const name = trashRowName(rows[0]?.name ?? "", place);
  if (!name.endsWith("/")) return rows;
  const file = rows.length === 1 ? rows[0]?.file : undefined;
  return [{
    name: file?.name ?? name,
    files: rows.reduce((sum, { files }) => sum + files, 0),
    bytes: rows.reduce((sum, { bytes }) => sum + bytes, 0),
    deletedAt: rows.reduce((last, { deletedAt }) => Math.max(last, deletedAt), 0),
    deletedBy: new Set(rows.flatMap(({ deletedBy }) => [...deletedBy])),
    file,
  }];
}

/** The rows directly below a folder, or all files that match a search; last deleted first. */
export function trashRows<File extends Deleted>(
  files: readonly File[],
  place: TrashPlace,
): TrashRow<File>[] {
  const matches = createMatcher(place.words);
  const isListed = ({ name }: File) =>
    place.words.length === 0
      ? name !== place.folder && name !== place.home
      : !name.endsWith("/") && matches(name);
  const rows = files.filter(isListed).map((file): TrashRow<File> => ({
    name: file.name,
    bytes: file.size,
    deletedAt: file.deletedAt,
    deletedBy: new Set(file.deletedBy === undefined ? [] : [file.deletedBy]),
    ...file.name.endsWith("/") ? { files: 0, file: undefined } : { files: 1, file },
  }));
  return [...Map.groupBy(rows, (row) => trashRowKey(row, place)).values()]
    .flatMap((parts) => joinTrashRows(parts, place))
    .sort((one, other) => other.deletedAt - one.deletedAt || (one.name < other.name ? -1 : 1));
}

/** Some of the deleted files below a prefix. By default it is all of them. */
export interface TrashSelection {
  /** Only these files, and the files in these folders. Each is a name, or a result of pickOf(). */
  readonly picks?: readonly string[] | undefined;
  /** For each pick, a time in ms. Its files that were deleted earlier are left out. */
  readonly pickedSince?: readonly number[] | undefined;
  /** Only files that were deleted at this time or later, in ms since the epoch. */
  readonly since?: number | undefined;
  /** Only files that were deleted at this time or earlier, in ms since the epoch. */
  readonly until?: number | undefined;
  /** Only files that this author deleted. "" stands for the admin token, which has no name. */
  readonly by?: string | undefined;
  /** Selects only files deleted by the operation with this ID, ignoring `since` and `by`. */
  readonly operation?: string | undefined;
}

/** What to count in the trash. */
export interface TrashSizeQuery extends Pick<TrashSelection, "by" | "since"> {
  /** Leaves out the markers of folders, as every figure for people does. */
  readonly skipsMarkers?: boolean;
}

/** Selects one of several deleted files that have the same name. */
export function pickOf({ name, cid }: Pick<Deleted, "name" | "cid">): string {
  return `${name}\t${cid}`;
}

/** The file or folder that a pick refers to. */
export function pickedName(pick: string): string {
  return pick.replace(/\tbaf\w+$/, "");
}

/** Returns the test whether a deleted file is selected. */
export function trashFilter(
  { picks, pickedSince = [], since = 0, until = Infinity, by, operation }: TrashSelection,
): (file: Deleted) => boolean {
  const picked = picks &&
    new Map(picks.map((pick, at) => [pick.normalize("NFC"), pickedSince[at] ?? 0]));
  const isPicked = (file: Deleted) => {
    if (picked === undefined) return true;
    const name = file.name.normalize("NFC");
    return [name, pickOf({ ...file, name }), ...foldersOf(name)]
      .some((pick) => file.deletedAt >= (picked.get(pick) ?? Infinity));
  };
  const isOfDeletion = ({ deletedAt, deletedBy = "", ...file }: Deleted) =>
    operation === undefined
      ? deletedAt >= since && (by === undefined || deletedBy === by)
      : file.operation === operation;
  return (file) => file.deletedAt <= until && isOfDeletion(file) && isPicked(file);
}

/** Programs that delete file by file send no operation ID, and pause for less than this. */
const deletionGapMs = 60_000;

/** When the last deletion among some files began: that of one operation, or one unbroken series. */
export function lastDeletionStart(files: readonly Deleted[]): number {
  const sorted = files.toSorted((one, other) => other.deletedAt - one.deletedAt);
  const last = sorted.find(({ name }) => !name.endsWith("/"));
  if (last === undefined) return 0;
  let start = last.deletedAt;
  for (const { operation, deletedBy, deletedAt } of sorted) {
    const isNear = deletedBy === last.deletedBy && start - deletedAt <= deletionGapMs;
    const isPart = operation === last.operation && (operation !== undefined || isNear);
    if (isPart) start = Math.min(start, deletedAt);
  }
  return start;
}
