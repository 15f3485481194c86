// A change on another computer may take away the pattern that kept a local file out of the pool. So
// before an ignore file is changed, each folder below it gets a list of its ignored names. What
// is in such a list is not sent. The list is no part of the state of `sync`: it must outlast
// --reset, move with its folder, count for `upload -r`, and be easy to edit.

import { join } from "node:path";
import { decodeLines, readStart } from "../../platform/disk/text_file.ts";
import { infoAt, removeFiles } from "./local_entry.ts";
import { replaceText } from "./local_files.ts";

/** No push and no sync sends this file (local_name.ts). */
export const unsentListName = ".skyring-unsent";

const heading = "# These were ignored until another computer changed the patterns, and are not " +
  "sent.\n# Delete a line to send that file or folder.\n";

/** The list of one folder. */
export interface UnsentList {
  /** The folder's path, and its name below the folder that was read: "" or "a/b/". */
  readonly folder: string;
  readonly above: string;
  /** Below this folder, in NFC, without a slash at the end. */
  readonly names: readonly string[];
}

/** The names in the list of the folder at a path. @throws the system's error */
export function readUnsent(folder: string): string[] {
  const path = join(folder, unsentListName);
  if (infoAt(path)?.isFile !== true) return [];
  return decodeLines(readStart(path, Infinity)).flatMap((line) =>
    line.startsWith("/") ? [line.slice(1).normalize("NFC")] : []
  );
}

/** Replaces the list of a folder, or without names removes it. @throws the system's error */
export function writeUnsent(folder: string, names: readonly string[]): void {
  const path = join(folder, unsentListName);
  // The pool takes no name with a line end.
  const lines = names.filter((name) => !/[\r\n]/.test(name)).map((name) => `/${name}\n`);
  if (lines.length > 0) replaceText(path, heading + [...new Set(lines)].join(""));
  else removeFiles(path);
}

/** Why the names of a list stay here, and how to send them. */
export function whyUnsent({ folder }: UnsentList): string {
  return "ignored until another computer changed the patterns or renamed its folder; add a " +
    `pattern for it, or to send it, delete its line in ${join(folder, unsentListName)}`;
}
