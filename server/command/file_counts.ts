// Counts files for the messages of commands. The pool stores an empty or private folder as an entry
// of its own, which is transferred and deleted like a file, but which no user would count as one.

import { counted } from "../../shared/base/words.ts";
import { type FileAttributes, kindOf } from "../../shared/files/file_attributes.ts";

type Entry = FileAttributes & { readonly name: string };

/** Whether users would call a stored entry a file. A symbolic link is one; a folder is not. */
export function isFile(entry: Entry): boolean {
  return !entry.name.endsWith("/") && kindOf(entry) !== "folder";
}

/** Words such as "3 files" for a message. Folders are counted only if there is no file. */
export function countedFiles(entries: readonly Entry[]): string {
  const files = entries.filter(isFile).length;
  return files === 0 && entries.length > 0
    ? counted(entries.length, "folder")
    : counted(files, "file");
}
