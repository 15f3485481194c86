// What people have stored or deleted lately. Related files form one change, so that a thousand
// photos do not hide everything else.

import { folderOf } from "../base/paths.ts";

/** How a file got a new name: "renamed" within its folder, or "moved" from another one. */
export type Arrival = "renamed" | "moved";

/** One file that was stored or deleted. `at` in ms since the epoch. */
export interface FileChange {
  readonly name: string;
  readonly at: number;
  readonly by?: string | undefined;
}

/** Selects a page of changes. */
export interface RecentQuery {
  /** Only the changes of this author; "" selects those that have no author. */
  readonly by?: string | undefined;
  /** The `next` of the previous page. */
  readonly before?: number | undefined;
  /** Lists each subfolder of an upload separately. */
  readonly isDetailed?: boolean | undefined;
  /** With `by`: lists each file directly in the folder separately, and ignores subfolders. */
  readonly listsFiles?: boolean | undefined;
}

interface Paged {
  /** The time by which the list of recent changes is split into pages. */
  readonly pageAt: number;
}

/** All items from `next` up to the query's `before`. On the last page, `next` is undefined. */
export interface RecentPage<Item extends Paged> {
  readonly items: readonly Item[];
  readonly next: number | undefined;
}

/** Changes that belong together. */
export interface RecentChange extends Paged {
  /** The deepest folder that contains all the files. */
  readonly folder: string;
  /** The folder that identifies a long upload in each of its hours: `folder`, or an ancestor. */
  readonly scope: string;
  /** Whether some of the files are in subfolders of `folder`. */
  readonly hasSubfolders?: boolean;
  readonly by: string | undefined;
  /** Whether this change renamed or moved its files. Absent for any other kind of change. */
  readonly arrival?: Arrival;
  readonly files: number;
  /** The last few of them, the newest first. */
  readonly latest: readonly FileChange[];
  /** The time of the newest. */
  readonly at: number;
}

/** The rename of a folder. */
export interface RecentRename extends Paged {
  /** The folder's old name; undefined if the viewer may not read the old location. */
  readonly from: string | undefined;
  readonly to: string;
  /** The folder's current name, after any later renames. */
  readonly current: string;
  readonly by: string | undefined;
  readonly at: number;
}

/** Files are grouped by the clock hour in which they changed. */
export const hourMs = 3_600_000;
/** A page ends after about this many uploads, deletions or renames. */
export const changesMax = 50;
/** The maximum number of file names shown in one entry. */
export const namedMax = 3;

/** Groups files by folder, author and hour. They can be added in any order. */
export class RecentChanges {
  readonly #changes = new Map<string, RecentChange>();

  add(file: FileChange): void {
    const { name, at, by } = file;
    const folder = folderOf(name);
    const key = changeKey({ folder, by, at });
    const { files = 0, latest = [], at: last = at } = this.#changes.get(key) ?? {};
    const named = newestFirst([...latest, file]).slice(0, namedMax);
    const times = { at: Math.max(at, last), pageAt: Math.max(at, last) };
    this.#changes.set(key, {
      folder,
      scope: folder,
      by,
      files: files + 1,
      latest: named,
      ...times,
    });
  }

  result(query: RecentQuery = {}): RecentChange[] {
    return newestFirst([...this.#changes.values()].filter((change) => isSelected(change, query)));
  }
}

/** Whether a change has the query's author, and is older than its cursor. */
export function isSelected(
  { by = "", at }: Pick<FileChange, "by" | "at">,
  query: RecentQuery,
): boolean {
  return by === (query.by ?? by) && at < (query.before ?? Infinity);
}

/** Merges pages with the same cursor. The result covers the period that all of them cover. */
export function joinPages<Item extends Paged>(
  pages: readonly RecentPage<Item>[],
): RecentPage<Item> {
  const next = Math.max(0, ...pages.map((page) => page.next ?? 0));
  const items = pages.flatMap((page) => page.items).filter(({ pageAt }) => pageAt >= next);
  return { items, next: next || undefined };
}

/** Merges the changes of an upload or deletion that continued through consecutive hours. */
export function joinHours<Change extends RecentChange & { readonly isDeletion: boolean }>(
  changes: readonly Change[],
): Change[] {
  const joined = new Map<string, Change>();
  for (const change of newestFirst(changes).reverse()) {
    const { scope, by, arrival, isDeletion, at } = change;
    const keyAt = (time: number): string =>
      `${isDeletion}/${arrival}/${changeKey({ folder: scope, by, at: time })}`;
    const earlier = joined.get(keyAt(at - hourMs));
    joined.delete(keyAt(at - hourMs));
    joined.set(keyAt(at), earlier ? joinChanges(change, earlier) : change);
  }
  return [...joined.values()].reverse();
}

function joinChanges<Change extends RecentChange>(later: Change, earlier: RecentChange): Change {
  let { folder } = later;
  while (!earlier.folder.startsWith(folder)) folder = folderOf(folder.slice(0, -1));
  return {
    ...later,
    folder,
    hasSubfolders: [later, earlier].some((one) => one.hasSubfolders || one.folder !== folder),
    files: later.files + earlier.files,
    latest: [...later.latest, ...earlier.latest].slice(0, namedMax),
  };
}

/** Identifies a change, even while more files are added to it. */
export function changeKey({ folder, by, at }: Pick<RecentChange, "folder" | "by" | "at">): string {
  return `${Math.floor(at / hourMs)}/${by ?? ""}/${folder}`;
}

/** Sorts changes by time. */
export function newestFirst<Change extends { readonly at: number }>(
  changes: readonly Change[],
): Change[] {
  return changes.toSorted((one, other) => other.at - one.at);
}
