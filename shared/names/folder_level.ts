// One level of the tree of names: the folders and files directly below a folder. Folders exist only
// as parts of names, so this adds up all names below them.

import { sortKeyOf } from "./sort_key.ts";

/** What a level needs to know of a file. `changedAt` in ms since the epoch. */
export interface NamedFile {
  readonly name: string;
  readonly size: number;
  readonly changedAt: number;
  readonly by?: string | undefined;
}

/** A folder with everything below it. */
export interface FolderRow {
  /** The whole name, with its last slash. */
  readonly prefix: string;
  readonly files: number;
  readonly bytes: number;
  /** When its last file changed. */
  readonly changedAt: number;
  /** Who stored that file. */
  readonly by?: string | undefined;
  /** True if the folder's totals may be too low, because the file index is still being built. */
  readonly isPartial?: true;
}

export interface FolderLevel {
  readonly folders: readonly FolderRow[];
  readonly files: readonly NamedFile[];
  /** Whether the listing is complete. If false, rows may be missing or their totals too low. */
  readonly isWhole: boolean;
}

/** Selects one page of a folder's direct children. Subfolders come before files. */
export interface LevelQuery {
  /** The sort order. Default: "name". */
  readonly order?: LevelOrder;
  /** The number of rows to skip. */
  readonly from?: number;
  readonly limit: number;
}

/** One page of a folder listing, with totals for the whole folder. */
export interface LevelPage extends FolderLevel {
  readonly folderCount: number;
  readonly fileCount: number;
  /** The folder's file count and size, including all subfolders. */
  readonly total: { readonly files: number; readonly bytes: number };
}

export const levelOrders = ["name", "size", "changed"] as const;
export type LevelOrder = typeof levelOrders[number];

/** Adds up names one by one. No method throws. */
export class LevelCount {
  readonly #prefix: string;
  readonly #folders = new Map<string, FolderRow>();
  readonly #files: NamedFile[] = [];

  /** `prefix` is a folder with its slash, or "". */
  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  /** `file` is somewhere below the prefix. */
  add(file: NamedFile): void {
    if (file.name === this.#prefix) return; // the mark of this folder
    const slash = file.name.indexOf("/", this.#prefix.length);
    if (slash === -1) {
      this.#files.push(file);
      return;
    }
    const prefix = file.name.slice(0, slash + 1);
    const sum = this.#folders.get(prefix) ?? { prefix, files: 0, bytes: 0, changedAt: 0 };
    const files = file.name.endsWith("/") ? 0 : 1; // a folder marker is not a file
    this.#folders.set(prefix, addToFolder(sum, { ...file, files, bytes: file.size }));
  }

  result(isWhole: boolean): FolderLevel {
    return { folders: [...this.#folders.values()], files: this.#files, isWhole };
  }
}

/** Adds a file or subfolder to the totals of a folder. */
export function addToFolder(sum: FolderRow, part: Omit<FolderRow, "prefix">): FolderRow {
  // Take a folder's change time from its files if it has any. The time of the record that
  // represents the folder itself is only a fallback, because sharing the folder also updates that
  // record.
  const isNewest = (part.files > 0) === (sum.files > 0)
    ? part.changedAt >= sum.changedAt
    : part.files > 0;
  const { changedAt, by } = isNewest ? part : sum;
  return {
    prefix: sum.prefix,
    files: sum.files + part.files,
    bytes: sum.bytes + part.bytes,
    changedAt,
    ...by !== undefined && { by },
    ...(sum.isPartial ?? part.isPartial) && { isPartial: true },
  };
}

/** Adds up file counts and sizes. */
export function totalOf(parts: readonly LevelPage["total"][]): LevelPage["total"] {
  const sum = (of: "files" | "bytes") => parts.reduce((all, part) => all + part[of], 0);
  return { files: sum("files"), bytes: sum("bytes") };
}

/** The natural order of names, in which the file index also sorts. */
export function compareNames(one: string, other: string): number {
  const [first, second] = [keyOf(one), keyOf(other)];
  return first < second ? -1 : Number(first > second);
}

/** The level in an order; the largest and the latest come first. @throws never */
export function sortLevel(level: FolderLevel, order: LevelOrder): FolderLevel {
  const sorted = <Row>(rows: readonly Row[], fieldsOf: (row: Row) => NamedFile): Row[] =>
    rows.map((row) => {
      const { name, size, changedAt } = fieldsOf(row);
      return { row, key: keyOf(name), rank: { name: 0, size, changed: changedAt }[order] };
    }).sort((one, other) => other.rank - one.rank || (one.key < other.key ? -1 : 1))
      .map(({ row }) => row);
  return {
    ...level,
    folders: sorted(level.folders, (row) => ({ ...row, name: row.prefix, size: row.bytes })),
    files: sorted(level.files, (file) => file),
  };
}

/** Builds a path's sort key segment by segment, so that paths compare one segment at a time. */
function keyOf(path: string): string {
  return path.split("/").map(sortKeyOf).join("\0");
}
