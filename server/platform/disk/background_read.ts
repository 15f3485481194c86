// Runs the queries that load a table's keys into a Bloom filter, without blocking the main thread.

import type { Database, Statement } from "./database.ts";

/**
 * Lets a synchronous generator run a query on another thread. It yields empty arrays until the
 * query has finished, and then returns the rows.
 * @throws as Database.read()
 */
export function* readInBackground<Row>(
  database: Pick<Database, "read" | "readAsync">,
  { sql, params }: Statement,
): Generator<never[], Row[]> {
  const result: { rows?: Row[]; hasFailed?: true } = {};
  database.readAsync<Row>(sql, ...params).then(
    (rows) => result.rows = rows,
    () => result.hasFailed = true,
  );
  while (result.rows === undefined && !result.hasFailed) yield [];
  return result.rows ?? database.read(sql, ...params);
}
