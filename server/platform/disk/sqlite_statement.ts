// Prepares the statements that are kept and run many times.

import type { DatabaseSync, StatementSync } from "node:sqlite";

/**
 * SQLite plans a statement with `LIMIT ?` anew at each use, which makes a short read four times as
 * slow. It does not look into a sum, so that is planned once.
 */
export function prepareOnce(database: DatabaseSync, sql: string): StatementSync {
  return database.prepare(sql.replace(/\bLIMIT \?\d*/g, "$& + 0"));
}
