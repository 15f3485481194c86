// The trash by folder, and the selection of some of its files.

import { createMatcher, type SearchWord } from "../names/search_words.ts";

/** What this file needs to know of a deleted file. A name with a last slash marks a folder. */
interface Deleted {
  readonly name: string;
  readonly size: number;
  readonly deletedAt: number;
  readonly deletedBy?: string | undefined;
  readonly operation?: string | undefined;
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
export function trashRowName(name: string, { folder, words, home = "" }: TrashPlace): string {
  const start = Math.max(folder.length, name.startsWith(home) ? home.length : 0);
  const slash = words.length > 0 ? -1 : name.indexOf("/", start);
  return slash < 0 ? name : name.slice(0, slash + 1);
}

/**
 * Merges trash rows into one row of totals, or none if `rows` is empty. A folder with a single
 * deleted file is shown as that file.
 */
export function joinTrashRows<File extends Deleted>(
  name: string,
  rows: readonly TrashRow<File>[],
): TrashRow<File>[] {
  const file = rows.length === 1 ? rows[0]?.file : undefined;
  return rows.length === 0 ? [] : [{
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
  return [...Map.groupBy(rows, ({ name }) => trashRowName(name, place))]
    .flatMap(([name, parts]) => joinTrashRows(name, parts))
    .sort((one, other) => other.deletedAt - one.deletedAt || (one.name < other.name ? -1 : 1));
}

/** Some of the deleted files below a prefix. By default it is all of them. */
export interface TrashSelection {
  /** Only these files, and the files in these folders. */
  readonly picks?: readonly string[] | undefined;
  /** Only files that were deleted at this time or later, in ms since the epoch. */
  readonly since?: number | undefined;
  /** Only files that this author deleted. "" stands for the admin token, which has no name. */
  readonly by?: string | undefined;
  /** Selects only files deleted by the operation with this ID, ignoring `since` and `by`. */
  readonly operation?: string | undefined;
}

/** Returns the test whether a deleted file is selected. */
export function trashFilter(
  { picks, since = 0, by, operation }: TrashSelection,
): (file: Deleted) => boolean {
  const picked = picks && new Set(picks.map((pick) => pick.normalize("NFC")));
  const isPicked = (name: string) =>
    picked === undefined || picked.has(name) ||
    [...name.matchAll(/\//g)].some(({ index }) => picked.has(name.slice(0, index + 1)));
  const isOfDeletion = ({ deletedAt, deletedBy = "", ...file }: Deleted) =>
    operation === undefined
      ? deletedAt >= since && (by === undefined || deletedBy === by)
      : file.operation === operation;
  return (file) => isOfDeletion(file) && isPicked(file.name.normalize("NFC"));
}
