// Runs one transaction that sorts more rows than fit in memory. The database's writer keeps its
// temporary data in memory, and changing that would drop its temporary triggers.
//
// This connection runs no checkpoint, and leaves the sync of its commit to that writer.

import { dirname } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { threadMain, type ThreadScope } from "../work/thread.ts";
import type { Failure } from "./database_messages.ts";
import { failureOf } from "./sqlite_failure.ts";
import { useTemporaryFolder } from "./temporary_folder.ts";

export interface SortRequest {
  readonly path: string;
  readonly statements: readonly string[];
}

/** Answers each request with a Failure, or with null after its commit. */
export function serve(scope: ThreadScope): void {
  scope.onmessage = ({ data }: MessageEvent<SortRequest>) => scope.postMessage(commit(data));
}
threadMain(serve);

function commit({ path, statements }: SortRequest): Failure | null {
  let database: DatabaseSync | undefined;
  try {
    database = new DatabaseSync(path);
    // The system's temporary folder may be in memory, or on a small SD card.
    using _folder = useTemporaryFolder(dirname(path));
    database.exec(`PRAGMA temp_store = FILE; PRAGMA cache_size = -32768; PRAGMA busy_timeout = 5000;
      PRAGMA synchronous = NORMAL; PRAGMA wal_autocheckpoint = 0`);
    for (const sql of ["BEGIN IMMEDIATE", ...statements, "COMMIT"]) database.prepare(sql).run();
    return null;
  } catch (thrown) {
    return failureOf(thrown);
  } finally {
    database?.close();
  }
}
