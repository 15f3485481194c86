// Finds data folders that a start has left out. `--data` replaces the default folder, so a user who
// passes only a new disk gets an empty pool, and may think that the files are lost.

import { join } from "node:path";
import { statIfThere } from "./durable_file.ts";
import { foldersElsewhere, foldersIn } from "./folder_lock.ts";
import { holdsDatabase } from "./renewal.ts";

/** This user's data folders, other than `own`, whose nodes have not left their pools. */
export async function otherUsedFolders(
  dataRoot: string,
  own: readonly string[],
): Promise<string[]> {
  const noted = await foldersElsewhere(dataRoot);
  // A service may have no home folder that it can read.
  const atHome = await foldersIn(dataRoot).catch(() => []);
  const used: string[] = [];
  for (const folder of new Set([...atHome, ...noted])) {
    // A node has no permission to look into other folders, and then relies on the note.
    if (!own.includes(folder) && await holdsMember(folder).catch(() => noted.includes(folder))) {
      used.push(folder);
    }
  }
  return used;
}

async function holdsMember(folder: string): Promise<boolean> {
  return await holdsDatabase(folder) && await statIfThere(join(folder, "left")) === undefined;
}
