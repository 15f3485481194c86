// Counts files for the messages of commands. The pool stores an empty or private folder as an entry
// of its own, which is transferred and deleted like a file, but which no user would count as one.

import { counted } from "../../shared/base/words.ts";
import { type FileAttributes, kindOf } from "../../shared/files/file_attributes.ts";

type Entry = FileAttributes & { readonly name: string };

/** Whether an entry is a file or a symbolic link, and not the marker of a folder. */
export function isFile(entry: Entry): boolean {
  return !entry.name.endsWith("/") && kindOf(entry) !== "folder";
}

/** `3 files`, or `2 folders` if the entries are all folders. */
export function countedFiles(entries: readonly Entry[]): string {
  const files = entries.filter(isFile).length;
  return files === 0 && entries.length > 0
    ? counted(entries.length, "folder")
    : counted(files, "file");
}
