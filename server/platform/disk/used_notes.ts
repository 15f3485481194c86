// Where the notes about used data folders lie: one file for each folder outside of `root`, whose
// first line is the folder's path. Node.js loads this file, too.

import { join } from "node:path";
import { sha256Text, toHex } from "../../../shared/base/hash.ts";

/** The folder of all notes. */
export function usedNotesFolder(root: string): string {
  return join(root, ".used");
}

/** The note of one data folder. */
export function usedNotePath({ dataRoot }: { readonly dataRoot: string }, folder: string): string {
  return join(usedNotesFolder(dataRoot), toHex(sha256Text(folder)).slice(0, 16));
}
