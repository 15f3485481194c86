// What people have stored or deleted lately. All that one person did in one folder within an hour
// is one change, so that a thousand photos do not hide everything else.

/** How a file got a new name: "renamed" within its folder, or "moved" from another one. */
export type Arrival = "renamed" | "moved";

/** One file that was stored or deleted. `at` in ms since the epoch. */
export interface FileChange {
  readonly name: string;
  readonly at: number;
  readonly by?: string | undefined;
}

/** Changes that belong together. */
export interface RecentChange {
  readonly folder: string;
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
export interface RecentRename {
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
/** The maximum number of entries on the "Recent" page. */
export const changesMax = 100;
/** The maximum number of file names shown in one entry. */
export const namedMax = 3;

/** Collects files in any order. */
export class RecentChanges {
  readonly #changes = new Map<string, RecentChange>();

  add(file: FileChange): void {
    const { name, at, by } = file;
    const folder = name.slice(0, name.lastIndexOf("/") + 1);
    const key = changeKey({ folder, by, at });
    const { files = 0, latest = [], at: last = at } = this.#changes.get(key) ?? {};
    const named = newestFirst([...latest, file]).slice(0, namedMax);
    this.#changes.set(key, { folder, by, files: files + 1, latest: named, at: Math.max(at, last) });
  }

  result(): RecentChange[] {
    return newestFirst([...this.#changes.values()]);
  }
}

/** Identifies a change, even while more files are added to it. */
export function changeKey({ folder, by, at }: Pick<RecentChange, "folder" | "by" | "at">): string {
  return `${Math.floor(at / hourMs)}/${by ?? ""}/${folder}`;
}

/** The newest of some changes, as many as a page shows. */
export function newestFirst<Change extends { readonly at: number }>(
  changes: readonly Change[],
): Change[] {
  return changes.toSorted((one, other) => other.at - one.at).slice(0, changesMax);
}
