// The folder in which SQLite stores temporary tables that outgrow its cache. A container with a
// read-only root has none, which shows only once a table is large, and only as "disk I/O error".
// Source: https://sqlite.org/tempfiles.html, section 5

import { DatabaseSync } from "node:sqlite";

/**
 * Makes SQLite use `fallback` if it cannot write to the system's temporary folder. SQLite itself is
 * asked, because a node may not look outside its own folders.
 * @returns whether `fallback` is used @throws if SQLite cannot write there either
 */
export function ensureTemporaryFolder(fallback: string): boolean {
  if (canSpill()) return false;
  replaceFolder(fallback);
  return true;
}

/** Uses another folder until the result is disposed of. @throws if SQLite cannot write there */
export function useTemporaryFolder(folder: string): Disposable {
  const previous = replaceFolder(folder);
  return {
    [Symbol.dispose]() {
      try {
        replaceFolder(previous);
      } catch {
        replaceFolder(""); // the previous folder has been deleted since
      }
    },
  };
}

/** Sets the folder of all threads; "" selects the system's. @returns the previous one */
function replaceFolder(folder: string): string {
  using database = new DatabaseSync(":memory:");
  const row = database.prepare("PRAGMA temp_store_directory").get();
  database.exec(`PRAGMA temp_store_directory = '${folder.replaceAll("'", "''")}'`);
  return String(row?.["temp_store_directory"] ?? "");
}

function canSpill(): boolean {
  using database = new DatabaseSync(":memory:");
  try {
    database.exec(`PRAGMA temp_store = FILE; PRAGMA temp.cache_size = 1;
      CREATE TEMP TABLE probe AS SELECT zeroblob(65536)`);
    return true;
  } catch {
    return false; // the folder is missing, read-only or full
  }
}
