// SQLite tables in memory, for rows that a full disk refuses and that can be made again.

import { DatabaseSync } from "node:sqlite";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import { MiB } from "../../../shared/base/limits.ts";
import type { Database, Migrations, SqlValue } from "./database.ts";
import { addColumns, cacheStatements } from "./sqlite_statement.ts";

/** What a database on disk and one in memory have in common. */
export type Tables = Pick<
  Database,
  | "read"
  | "readOne"
  | "readAsync"
  | "whenCached"
  | "preload"
  | "readMemoized"
  | "together"
  | "write"
  | "stop"
>;

/** Beyond this size, a write throws `metadata_full`. */
export const inMemoryBytesMax = 128 * MiB;
const pageBytes = 4_096;

/** Empty tables in the memory of this thread. A write has happened when its call returns. */
export function tablesInMemory({ steps, columns, additions = "" }: Migrations): Tables {
  const database = new DatabaseSync(":memory:");
  database.exec(`PRAGMA max_page_count = ${inMemoryBytesMax / pageBytes}`);
  for (const step of steps) database.exec(step);
  addColumns(database, columns);
  database.exec(additions);
  const prepared = cacheStatements(database);
  return {
    read: <Row>(sql: string, ...params: SqlValue[]) => prepared(sql).all(...params) as Row[],
    readOne: <Row>(sql: string, ...params: SqlValue[]) =>
      prepared(sql).get(...params) as Row | undefined,
    readAsync: <Row>(sql: string, ...params: SqlValue[]) =>
      Promise.resolve(prepared(sql).all(...params) as Row[]),
    whenCached: (reads) => reads(),
    preload: () => undefined,
    readMemoized: <Row>(sql: string) => prepared(sql).all() as Row[],
    together: (reads) => reads(),
    write(all) {
      try {
        database.exec("BEGIN");
        for (const { sql, params } of all) prepared(sql).run(...params);
        database.exec("COMMIT");
        return Promise.resolve();
      } catch (cause) {
        if (database.isTransaction) database.exec("ROLLBACK");
        const text = `Cannot keep rows in memory: ${messageOf(cause)}`;
        return Promise.reject(new SkyringError("metadata_full", text, { cause }));
      }
    },
    stop: () => Promise.resolve(database.close()),
  };
}
