// Path arithmetic on names in the pool. Segments are separated by `/`, a folder's name ends in a
// slash, and "" is the top level. Nothing here validates or normalizes its input (see name.ts), and
// nothing throws. Paths on a local disk use node:path instead.

/** The old and new names of a folder. */
interface Move {
  readonly from: string;
  readonly to: string;
}

/** Stands for the files outside any folder, where a folder is expected. No name begins with it. */
export const topLevel = "/";

/** Whether a name is that of a folder. */
export function isFolder(name: string): boolean {
  return name.endsWith("/");
}

/** A name without its trailing slash. */
export function bare(name: string): string {
  return isFolder(name) ? name.slice(0, -1) : name;
}

/** The part of a name up to and including its last slash. A folder's name is returned unchanged. */
export function folderOf(name: string): string {
  return name.slice(0, name.lastIndexOf("/") + 1);
}

/** The part of a name after its last slash; "" for a folder. */
export function lastSegment(name: string): string {
  return name.slice(name.lastIndexOf("/") + 1);
}

/** The folder that contains a file or folder: `a/` for both `a/b` and `a/b/`. */
export function parentOf(name: string): string {
  return folderOf(bare(name));
}

/** The name of a file or folder within its parent: `b` for both `a/b` and `a/b/`. */
export function baseOf(name: string): string {
  return lastSegment(bare(name));
}

/** The top folder of a name, without its slash; undefined for a name outside any folder. */
export function topFolderOf(name: string): string | undefined {
  const end = name.indexOf("/");
  return end > 0 ? name.slice(0, end) : undefined;
}

/** Like topFolderOf(), but returns "" for a name outside any folder. */
export function topOf(name: string): string {
  return topFolderOf(name) ?? "";
}

/** The folders that contain a name, the outermost first. A folder contains itself. */
export function foldersOf(name: string): string[] {
  const folders: string[] = [];
  for (let end = name.indexOf("/"); end !== -1; end = name.indexOf("/", end + 1)) {
    folders.push(name.slice(0, end + 1));
  }
  return folders;
}

/** The ancestors of a file or folder, the outermost first: `a/` and `a/b/` for `a/b/c/`. */
export function foldersAbove(name: string): string[] {
  return foldersOf(bare(name));
}

/** The union of foldersAbove() for these names. */
export function foldersAboveAll(names: Iterable<string>): Set<string> {
  const folders = new Set<string>();
  for (const name of names) foldersAbove(name).forEach((folder) => folders.add(folder));
  return folders;
}

/** The folders that contain these names or are among them. */
export function foldersOfAll(names: Iterable<string>): Set<string> {
  const all = [...names];
  return foldersAboveAll(all).union(new Set(all.filter(isFolder)));
}

/** The outermost of `tops`, which have no trailing slash, that is `name` or contains it. */
export function outermostIn(
  name: string,
  tops: { readonly size: number; has(name: string): boolean },
): string | undefined {
  if (tops.size === 0) return undefined;
  return [...foldersAbove(name), name].map(bare).find((top) => tops.has(top));
}

/** Whether a name is in a folder or its subfolders, or for `topLevel`, in no folder. */
export function isWithin(name: string, folder: string): boolean {
  return folder === topLevel ? !name.includes("/") : name.startsWith(folder);
}

/** Whether a file or folder is one of `folders`, or is inside one. */
export function isInAny(name: string, folders: readonly string[]): boolean {
  return folders.some((folder) => name.startsWith(folder));
}

/** Whether one of two folders or prefixes contains the other. */
export function overlaps(one: string, other: string): boolean {
  return one.startsWith(other) || other.startsWith(one);
}

/** What a name becomes when the folder `from` becomes `to`. Names outside `from` are unchanged. */
export function movedName(name: string, { from, to }: Move): string {
  return name.startsWith(from) ? to + name.slice(from.length) : name;
}

/** Splits a name before its extension's dot. A folder or a name such as `.profile` has none. */
export function splitExtension(name: string): readonly [stem: string, extension: string] {
  const dot = name.lastIndexOf(".");
  const cut = dot > name.lastIndexOf("/") + 1 ? dot : name.length;
  return [name.slice(0, cut), name.slice(cut)];
}

/** A name such as "a (2).jpg", for a file whose own name is taken. */
export function numberedName(name: string, number: number | string): string {
  const [stem, extension] = splitExtension(name);
  return `${stem} (${number})${extension}`;
}
