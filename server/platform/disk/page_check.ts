// SQLite's check of all pages of a database.

import type { DatabaseSync } from "node:sqlite";

/**
 * Reads the whole file. Only the slow check finds an index that differs from its table.
 * @returns the first damage in words; undefined without any @throws as SQLite
 */
export function findDamage(database: DatabaseSync, isSlow: boolean): string | undefined {
  const row = database.prepare(`PRAGMA ${isSlow ? "integrity" : "quick"}_check(1)`).get();
  const result = row === undefined ? "no answer" : String(Object.values(row)[0]);
  // The first line only names the database.
  return result === "ok" ? undefined : result.split("\n").at(-1) ?? result;
}
