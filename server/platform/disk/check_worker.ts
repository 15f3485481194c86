// Checks a database that is in use, on a thread and a read-only connection of its own. It gets the
// path, and answers once: with a Failure, or with null for a sound file.

import { DatabaseSync } from "node:sqlite";
import type { Failure } from "./database_messages.ts";
import { findDamage } from "./page_check.ts";
import { failureOf } from "./sqlite_failure.ts";
import { threadMain, type ThreadScope } from "../work/thread.ts";

/** Answers the parent thread's messages. */
export function serve(scope: ThreadScope): void {
  scope.onmessage = ({ data: path }: MessageEvent<string>) => scope.postMessage(check(path));
}
threadMain(serve);

function check(path: string): Failure | null {
  let database: DatabaseSync | undefined;
  try {
    database = new DatabaseSync(path, { readOnly: true });
    database.exec("PRAGMA busy_timeout = 5000; PRAGMA cell_size_check = ON");
    const message = findDamage(database, false).damage;
    return message === undefined ? null : { kind: "corrupt", message };
  } catch (thrown) {
    return failureOf(thrown);
  } finally {
    database?.close();
  }
}
