// Lets a key filter load a large table without blocking the main thread on the disk.

import type { Database, Statement } from "./database.ts";

/**
 * Reads rows inside a synchronous generator of pages without blocking. It yields empty pages until
 * the rows have arrived. @throws as Database.read()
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
