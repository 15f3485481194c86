// Prepares the statements that are kept and run many times.

import type { DatabaseSync, StatementSync } from "node:sqlite";
import { sqlTextsMax } from "../../../shared/base/disk_limits.ts";
import type { Migrations } from "./database_messages.ts";

/**
 * SQLite plans a statement with `LIMIT ?` anew at each use, which makes a short read four times as
 * slow. It does not look into a sum, so that is planned once.
 */
export function prepareOnce(database: DatabaseSync, sql: string): StatementSync {
  return database.prepare(sql.replace(/\bLIMIT \?\d*/g, "$& + 0"));
}

/** Returns a function that prepares each SQL text only once. */
export function cacheStatements(database: DatabaseSync): (sql: string) => StatementSync {
  const prepared = new Map<string, StatementSync>();
  return (sql) => {
    let statement = prepared.get(sql);
    if (statement !== undefined) return statement;
    if (prepared.size >= sqlTextsMax) prepared.clear();
    prepared.set(sql, statement = prepareOnce(database, sql));
    return statement;
  };
}

/**
 * Converts a whole number to a BigInt, so that SQLite receives an integer. node:sqlite binds every
 * JavaScript number as a float.
 */
export function bindable<Value>(value: Value): Value | bigint {
  return Number.isSafeInteger(value) ? BigInt(value as number) : value;
}

/** Adds the `columns` of some migrations, unless their tables have them. */
export function addColumns(database: DatabaseSync, columns: Migrations["columns"] = {}): void {
  const find = database.prepare("SELECT 1 FROM pragma_table_info(?) WHERE name = ?");
  for (const [table, names] of Object.entries(columns)) {
    for (const name of names) {
      if (!find.get(table, name)) database.exec(`ALTER TABLE ${table} ADD COLUMN ${name}`);
    }
  }
}
