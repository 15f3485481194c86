// Keys for indexes that have an entry for each ancestor of a name. With whole paths as keys, one
// name would cost the square of its depth.

import { sha256Text, toHex } from "../base/hash.ts";

/** Shorter paths are their own keys, so that neighbouring folders have neighbouring keys. */
const plainCharactersMax = 64;

/** A short text that identifies a folder. The file index stores it, so it must not change. */
export function folderKey(folder: string): string {
  return folder.length <= plainCharactersMax ? folder : toHex(sha256Text(folder).subarray(0, 16));
}
