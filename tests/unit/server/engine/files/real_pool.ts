// The real pool over a real catalog, with one node that decides every name alone.

import { DatabaseSync } from "node:sqlite";
import { linkHooksOf } from "../../../../../server/engine/access/links/linked_files.ts";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import type { Value } from "../../../../../shared/cluster/consensus/value.ts";
import { createTimings } from "../../../../../server/apps/node/base/node_timings.ts";
import {
  type Buckets,
  createBucketRules,
} from "../../../../../server/engine/files/buckets/bucket_rules.ts";
import { KnownRenames } from "../../../../../server/engine/jobs/folders/rename_records.ts";
import { OwnRecords } from "../../../../../server/engine/files/own/own_records.ts";
import { Activity } from "../../../../../server/engine/files/activity.ts";
import { createPool } from "../../../../../server/engine/files/pool_service.ts";
import { Catalog } from "../../../../../server/engine/names/catalog.ts";
import { addColumns } from "../../../../../server/platform/disk/sqlite_statement.ts";
import { catalogMigrations } from "../../../../../server/engine/names/catalog_table.ts";
import type { CatalogSync } from "../../../../../server/engine/names/catalog_sync.ts";
import { clockMigrations, Records } from "../../../../../server/engine/names/records.ts";
import type {
  Database,
  Migrations,
  SqlValue,
} from "../../../../../server/platform/disk/database.ts";
import { knownPolicies } from "../../../../../server/engine/upkeep/policies/policy_table.ts";
import { systemClock } from "../../../../../server/platform/work/clock.ts";
import { createTestPool } from "../blocks/test_pool.ts";
import { sampleFile } from "../../../../../server/engine/jobs/undo/change_grading.ts";
import { tokenHolder } from "../../../../../shared/access/people/rights.ts";
import type { Purger } from "../../../../../server/engine/jobs/bulk/purges.ts";
import { Holds } from "../../../../../server/engine/jobs/undo/holds.ts";
import { ChangeLog, changeLogMigrations } from "../../../../../server/engine/names/change_log.ts";
import { cacheStatements } from "../../../../../server/platform/disk/sqlite_statement.ts";
import { createBufferPool } from "../../../../../server/engine/blocks/buffer_pool.ts";
import {
  chunkBytesDefault,
  chunkBytesLarge,
  requestMarksMax,
} from "../../../../../shared/base/limits.ts";
import type { PoolPorts } from "../../../../../server/engine/files/pool_ports.ts";
import { fixedRetention } from "../../../../fixed_retention.ts";

/** As on a node. A new chunk for each small upload would cause frequent full collections. */
const buffers = createBufferPool([chunkBytesDefault, chunkBytesLarge]);

type Ports = PoolPorts & {
  readonly activity: Activity;
  readonly buckets: Buckets;
  readonly holds: Holds;
  readonly changeLog: ChangeLog;
};

/** Runs a test with the ports of an empty pool. Stamps come from `now`. */
export function withPoolPorts(now: () => number, use: (ports: Ports) => Promise<void>) {
  return use(createPoolPorts(now));
}

/**
 * The ports of an empty pool. All is in memory, so nothing has to be stopped. Real stamps never go
 * back, so a test that dates a record gives `forcedStamp`.
 */
export function createPoolPorts(
  now: () => number,
  forcedStamp?: () => number | undefined,
): Ports {
  const steps = [...catalogMigrations.steps, changeLogMigrations.additions ?? ""];
  const database = memoryDatabase({ ...catalogMigrations, steps });
  const catalog = new Catalog({ database, tombstoneAgeMs: 30 * 86_400_000, now });
  let records: OwnRecords | undefined;
  const own = () =>
    records ??= new OwnRecords(createPool({ ...ports, isOwn: true }), { catalog: ports.catalog });
  const buckets = createBucketRules({
    freshCatalog: () => Promise.resolve(true),
    catalog,
    own,
    lockMsMax: 3_653 * 86_400_000,
  });
  let hasDataSets = false;
  const ports: Ports = {
    buckets,
    frozen: { isOn: () => hasDataSets, enable: () => Promise.resolve(void (hasDataSets = true)) },
    changeLog: new ChangeLog(database, { run: "a 1", previous: "a 0" }),
    holds: new Holds({
      catalog,
      own,
      now: catalog.clock.now,
      clock: systemClock,
      capacity: () => Infinity,
      sample: (file) => sampleFile(ports, file),
      callerOf: () => Promise.resolve(undefined),
    }),
    ...linkHooksOf(own),
    renames: new KnownRenames({
      catalog,
      own,
      now: catalog.clock.now,
      retention: fixedRetention(0),
    }),
    policies: knownPolicies({ catalog, useFeature: () => Promise.resolve() }),
    ...createTestPool({ nodes: 1, clock: systemClock }).ports(0),
    buffers,
    catalog,
    records: recordsOf(catalog, forcedStamp),
    nodeName: "a",
    replicas: () => 1,
    retention: fixedRetention(1_000_000),
    now: catalog.clock.now,
    activity: new Activity(now),
    timings: createTimings(),
    freshCatalog: () => Promise.resolve(true),
    assertRoom: () => undefined,
    assertWritable: () => undefined,
    sleptMs: () => 0,
    assertReadable: () => Promise.resolve(),
  };
  return ports;
}

/** What a catalog uses of a database. The real one would start a thread for each test. */
export function memoryDatabase(
  { steps, columns, additions }: Migrations = catalogMigrations,
): Database {
  const sqlite = new DatabaseSync(":memory:");
  for (const step of steps) sqlite.exec(step);
  addColumns(sqlite, columns);
  sqlite.exec(additions ?? "");
  const prepare = cacheStatements(sqlite);
  const bound = (params: readonly SqlValue[]) =>
    params.map((value) => Number.isSafeInteger(value) ? BigInt(value as number) : value);
  const used: Pick<
    Database,
    "read" | "readOne" | "write" | "whenCached" | "readAsync" | "preload" | "readMemoized"
  > = {
    preload: () => undefined,
    readMemoized: (sql) => used.read(sql),
    readAsync: <Row>(sql: string, ...params: SqlValue[]) =>
      Promise.resolve(used.read<Row>(sql, ...params)),
    whenCached: (reads) => reads(),
    read: <Row>(sql: string, ...params: SqlValue[]) => prepare(sql).all(...bound(params)) as Row[],
    readOne: <Row>(sql: string, ...params: SqlValue[]) => used.read<Row>(sql, ...params)[0],
    write(statements) {
      for (const { sql, params } of statements) prepare(sql).run(...bound(params));
      return Promise.resolve();
    },
  };
  return used as Database;
}

/** The real `Records`, so that its rules apply. Only consensus is replaced, by a map. */
function recordsOf(
  catalog: Catalog,
  forcedStamp?: () => number | undefined,
): PoolPorts["records"] {
  let round = 0;
  const registers = new Map<string, Value>();
  const records = new Records({
    catalog,
    clock: catalog.clock,
    database: memoryDatabase(clockMigrations),
    sync: { announce: () => undefined } as unknown as CatalogSync,
    sleptMs: () => 0,
    second: () => Promise.resolve(),
    operate({ name }, change) {
      const last = registers.get(name);
      if (change.kind !== "edit") {
        return Promise.resolve({ kind: "ok", value: last, version: last?.version });
      }
      if (change.request !== undefined && last?.requests?.includes(change.request)) {
        return Promise.resolve({ kind: "ok", value: last, version: undefined });
      }
      const written = change.edit(last);
      if (written === undefined) return Promise.resolve({ kind: "failed", value: last });
      const version = [1, ++round, asNodeId("a"), 1] as const;
      const stamp = [forcedStamp?.() ?? written.stamp[0], written.stamp[1]] as const;
      const requests = [last?.requests ?? [], change.request ?? []].flat().slice(-requestMarksMax);
      const value = {
        ...written,
        ...requests.length > 0 && { requests },
        stamp,
        version,
        n: (last?.n ?? 0) + 1,
        recent: [version],
      };
      registers.set(name, value);
      return Promise.resolve({ kind: "ok", value, version });
    },
  });
  // Tests replace single methods in a copy of this object.
  return {
    assertDecidable: (key) => records.assertDecidable(key),
    read: (key, options) => records.read(key, options),
    change: (key, edit, options) => records.change(key, edit, options),
  };
}

/** A caller for purges in a pool without users, which keeps no audit log. It cannot pass a hold. */
export const plainPurger: Purger = {
  caller: {
    ...tokenHolder,
    kind: "access-key",
    role: "member",
    grants: [{ folder: "", access: "write" }],
  },
  accounts: {
    options: { now: Date.now, nodeName: "a" },
    directory: () => Promise.resolve({ isUsed: false, groups: new Map() }),
  } as unknown as Purger["accounts"],
};
