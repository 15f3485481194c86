// The capacity that an operator gave this node while it ran. Later starts use it too, unless the
// settings have changed since. So the row also keeps what the settings said at that time.

import type { Database, Migrations, Statement } from "../../../platform/disk/database.ts";

/** The row's table, for openDatabase(). */
export const capacityMigrations: Migrations = {
  name: "capacity",
  steps: [
    "CREATE TABLE capacity_given (one INTEGER PRIMARY KEY CHECK (one = 1), " +
    "bytes INTEGER NOT NULL, said INTEGER NOT NULL)",
  ],
};

/** Stores a capacity, and what the settings said at that time. */
export function putCapacity(bytes: number, said: number): Statement {
  return {
    sql: "INSERT OR REPLACE INTO capacity_given (one, bytes, said) VALUES (1, ?, ?)",
    params: [bytes, said],
  };
}

/**
 * The operator's capacity, if it still applies. `said`: bytes by the settings.
 * @throws as Database.read()
 */
export function givenCapacity(database: Database, said: number): number | undefined {
  const [row] = database.readMemoized<{ bytes: number; said: number }>(
    "SELECT bytes, said FROM capacity_given",
  );
  return row?.said === said ? row.bytes : undefined;
}
