// The database of a simulated node: SQLite in memory, on this thread. It outlives a kill.

import { tablesInMemory } from "../../../server/platform/disk/memory_tables.ts";
import type { Database, Migrations } from "../../../server/platform/disk/database.ts";
import { SyncTimes } from "../../../server/platform/disk/sync_times.ts";

/** A database with these tables. */
export function createMemoryDatabase(migrations: readonly Migrations[]): Database {
  const tables = tablesInMemory({
    name: "all",
    steps: migrations.flatMap(({ steps }) => steps),
    additions: migrations.flatMap(({ additions }) => additions ?? []).join(";"),
    columns: Object.assign({}, ...migrations.map(({ columns }) => columns)),
  });
  return {
    ...tables,
    async *scan(sql, { after }) {
      yield await Promise.resolve(tables.read(sql, ...after, -1));
    },
    sizeBytes: () => ({ database: 0, wal: 0 }),
    syncs: new SyncTimes(() => performance.now()),
    wasUnclean: false,
    wasChecked: true,
    check: () => Promise.resolve(),
  };
}

/** The tables as one process has them. After `killed` its writes change nothing, and never end. */
export function untilKilled<Tables extends Pick<Database, "write">>(
  tables: Tables,
  killed: AbortSignal,
): Tables {
  const write: Database["write"] = (...asked) =>
    killed.aborted ? new Promise(() => {}) : tables.write(...asked);
  return { ...tables, write };
}
