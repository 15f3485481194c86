// One level of the tree of names: the folders and files directly below a folder. Folders exist only
// as parts of names, so this adds up all names below them.

import { type RecentChange, RecentChanges } from "./recent_changes.ts";

/** What a level needs to know of a file. `changedAt` in ms since the epoch. */
export interface NamedFile {
  readonly name: string;
  readonly size: number;
  readonly changedAt: number;
  /** Who stored it, and when. `changedAt` may be older: an upload keeps the date of its file. */
  readonly by?: string | undefined;
  readonly storedAt?: number | undefined;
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
  /** Set when it has too many names to count: then the figures are those of its first ones. */
  readonly isPartial?: true;
}

export interface FolderLevel {
  readonly folders: readonly FolderRow[];
  readonly files: readonly NamedFile[];
  /** False when there were too many names: then rows may be missing, or counted in part. */
  readonly isWhole: boolean;
  /** What was stored last, anywhere below. */
  readonly recent: readonly RecentChange[];
}

export const levelOrders = ["name", "size", "changed"] as const;
export type LevelOrder = typeof levelOrders[number];

/** Adds up names one by one. No method throws. */
export class LevelCount {
  readonly #prefix: string;
  readonly #folders = new Map<
    string,
    { files: number; bytes: number; changedAt: number; by?: string | undefined }
  >();
  readonly #recent = new RecentChanges();
  readonly #files: NamedFile[] = [];
  readonly #partial = new Set<string>();

  /** `prefix` is a folder with its slash, or "". */
  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  /** `file` is somewhere below the prefix. */
  add(file: NamedFile): void {
    if (file.name === this.#prefix) return; // the mark of this folder
    const { name, storedAt: at, by } = file;
    if (at !== undefined && !name.endsWith("/")) this.#recent.add({ name, at, by });
    const slash = file.name.indexOf("/", this.#prefix.length);
    if (slash === -1) {
      this.#files.push(file);
      return;
    }
    const folder = file.name.slice(0, slash + 1);
    const sum = this.#folders.get(folder) ?? { files: 0, bytes: 0, changedAt: 0 };
    const files = name.endsWith("/") ? 0 : 1; // else it marks a folder
    if (isLastChange({ files, changedAt: file.changedAt }, sum)) {
      sum.changedAt = file.changedAt;
      if ((by ?? sum.by) !== undefined) sum.by = by;
    }
    sum.files += files;
    sum.bytes += file.size;
    this.#folders.set(folder, sum);
  }

  /** Notes that the folder of this name has further names, which are not counted. */
  leaveOpen(name: string): void {
    this.#partial.add(name.slice(0, name.indexOf("/", this.#prefix.length) + 1));
  }

  result(isWhole: boolean): FolderLevel {
    const folders = [...this.#folders].map(([prefix, sum]): FolderRow =>
      this.#partial.has(prefix) ? { prefix, ...sum, isPartial: true } : { prefix, ...sum }
    );
    return { folders, files: this.#files, isWhole, recent: this.#recent.result() };
  }
}

/** A name whose file was stored, replaced or deleted. */
export interface LevelChange {
  readonly name: string;
  readonly before: NamedFile | undefined;
  readonly after: NamedFile | undefined;
}

/**
 * A level after some changes below its prefix. A folder keeps the date of a file that has left it.
 * `hasNames` tells whether a folder still exists, since its count omits markers and may be partial.
 */
export function applyChanges(level: FolderLevel, { prefix, changes, hasNames }: {
  readonly prefix: string;
  readonly changes: readonly LevelChange[];
  readonly hasNames: (folder: string) => boolean;
}): FolderLevel {
  const files = new Map(level.files.map((file) => [file.name, file]));
  const folders = new Map(level.folders.map((row) => [row.prefix, row]));
  const recent = new RecentChanges(level.recent);
  const changedFolders = new Set<string>();
  for (const { name, before, after } of changes) {
    if (name === prefix) continue; // the marker of this folder
    const isFile = !name.endsWith("/");
    if (isFile && before?.storedAt) recent.remove({ name, at: before.storedAt, by: before.by });
    if (isFile && after?.storedAt) recent.add({ name, at: after.storedAt, by: after.by });
    const folder = name.slice(0, name.indexOf("/", prefix.length) + 1);
    if (folder === "") {
      if (after === undefined) files.delete(name);
      else files.set(name, after);
      continue;
    }
    const row = folders.get(folder) ?? { prefix: folder, files: 0, bytes: 0, changedAt: 0 };
    const added = isFile ? Number(after !== undefined) - Number(before !== undefined) : 0;
    folders.set(folder, {
      ...row,
      files: Math.max(0, row.files + added),
      bytes: Math.max(0, row.bytes + (after?.size ?? 0) - (before?.size ?? 0)),
      ...after && isLastChange({ files: Number(isFile), changedAt: after.changedAt }, row) &&
        { changedAt: after.changedAt, by: after.by },
    });
    changedFolders.add(folder);
  }
  for (const folder of changedFolders) if (!hasNames(folder)) folders.delete(folder);
  return {
    folders: [...folders.values()].sort((one, other) => one.prefix < other.prefix ? -1 : 1),
    files: [...files.values()].sort((one, other) => one.name < other.name ? -1 : 1),
    isWhole: level.isWhole,
    recent: recent.result(),
  };
}

/** Adds all of a level to the row of a folder. */
export function sumOfLevel({ folders, files }: FolderLevel, start: FolderRow): FolderRow {
  const own = files.map(({ size, changedAt, by }) => ({ files: 1, bytes: size, changedAt, by }));
  return [...folders, ...own].reduce<FolderRow>((sum, part) => ({
    prefix: sum.prefix,
    files: sum.files + part.files,
    bytes: sum.bytes + part.bytes,
    changedAt: (isLastChange(part, sum) ? part : sum).changedAt,
    by: (isLastChange(part, sum) ? part : sum).by,
  }), start);
}

/** Sharing a folder writes its marker, so markers date only a folder that has no files. */
function isLastChange(part: Pick<FolderRow, "files" | "changedAt">, sum: typeof part): boolean {
  return (part.files > 0) === (sum.files > 0) ? part.changedAt >= sum.changedAt : part.files > 0;
}

// "10.jpg" comes after "9.jpg", and capitals do not matter.
const byName = new Intl.Collator("en", { numeric: true });

/** The order of names that people expect. */
export function compareNames(one: string, other: string): number {
  return byName.compare(one, other);
}

/** Sorting 5,000 names takes 20 ms, and open pages ask every few seconds. */
const sorted = new WeakMap<FolderLevel, Map<LevelOrder, FolderLevel>>();

/** The level in an order; the largest and the latest come first. @throws never */
export function sortLevel(level: FolderLevel, order: LevelOrder): FolderLevel {
  const known = sorted.get(level) ?? new Map<LevelOrder, FolderLevel>();
  sorted.set(level, known);
  const made = known.get(order) ?? {
    ...level,
    folders: level.folders.toSorted((one, other) =>
      (order === "size" ? other.bytes - one.bytes : 0) ||
      (order === "changed" ? other.changedAt - one.changedAt : 0) ||
      compareNames(one.prefix, other.prefix)
    ),
    files: level.files.toSorted((one, other) =>
      (order === "size" ? other.size - one.size : 0) ||
      (order === "changed" ? other.changedAt - one.changedAt : 0) ||
      compareNames(one.name, other.name)
    ),
  };
  known.set(order, made);
  return made;
}
