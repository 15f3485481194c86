// The file that has a node's references: a SQLite database beside the node's own. Everything in it
// follows from the catalog and the blocks. So damage does not stop the node: the file is removed,
// and filled again.
//
// A small table moves into memory when the disk has no room for it, until the next start.

import { dirname } from "node:path";
import { MiB } from "../../../../../shared/base/limits.ts";
import { freeBytes } from "../../../../platform/disk/disk_space.ts";
import { type Migrations, openDatabase } from "../../../../platform/disk/database.ts";
import { removeIfThere, statIfThere } from "../../../../platform/disk/durable_file.ts";
import {
  inMemoryBytesMax,
  type Tables,
  tablesInMemory,
} from "../../../../platform/disk/memory_tables.ts";

/** Where the references of one node lie. */
export interface ReferenceFile {
  /** Opens the tables, or creates empty ones. @throws {SkyringError} as openDatabase() */
  open(migrations: Migrations): Promise<Tables>;
  /**
   * Gives up tables that have failed. Those that are open must have been stopped.
   * @returns false if they stay, because a full disk is their only fault and memory is too small
   */
  discard(why: "damaged" | "full"): Promise<boolean>;
  /** Whether the disk has free space for writes that can wait. */
  hasRoom?(): boolean;
}

/** Leaves space for the longest write-ahead logs of this database and of the node's own. */
const spareBytesMin = 128 * MiB;

/** The name of the file in a data folder. */
export const referenceFileName = "references.db";

/** The file at a path. It is not opened yet. */
export function referenceFileAt(path: string): ReferenceFile {
  let [isInMemory, isNew] = [false, false];
  return {
    async open(migrations) {
      if (isInMemory) return tablesInMemory(migrations);
      const opening = openFile(path, migrations);
      // A full disk refuses a new file in more ways than SQLite calls "full".
      const tables = await (isNew ? opening.catch(() => tablesInMemory(migrations)) : opening);
      isNew = false;
      return tables;
    },
    hasRoom: () => freeBytes(dirname(path)) >= spareBytesMin,
    async discard(why) {
      if (why === "full") {
        const bytes = (await statIfThere(path))?.size ?? 0;
        if (bytes > inMemoryBytesMax / 2) return false;
        // When memory is too small as well, the disk gets another try.
        isInMemory = !isInMemory;
      }
      // The log goes first: a crash in between must not leave it beside a new file.
      for (const ending of ["-wal", "-shm", ""]) await removeIfThere(path + ending);
      return isNew = true;
    },
  };
}

/** Only this user may read it, since a CID opens its block. SQLite gives its log the same mode. */
async function openFile(path: string, migrations: Migrations): Promise<Tables> {
  (await Deno.open(path, { write: true, create: true, mode: 0o600 })).close();
  return await openDatabase({ path, migrations: [migrations], isDerived: true });
}
