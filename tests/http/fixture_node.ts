// The jobs and folder operations of one node over a pool in memory, without an HTTP app.

import type { Caller } from "../../shared/access/people/rights.ts";
import type { Pool } from "../../server/engine/files/pool.ts";
import { createPool } from "../../server/engine/files/pool_service.ts";
import { OwnRecords } from "../../server/engine/files/own/own_records.ts";
import { guardedPool } from "../../server/engine/access/people/guarded_pool.ts";
import { testAccounts } from "./app_fixture.ts";
import { fixtureJobs } from "./fixture_undo.ts";

type Parts = Partial<Parameters<typeof fixtureJobs>[1]> & { pool: Pool; pageSize?: number };

export function fixtureNode(ports: Parameters<typeof fixtureJobs>[0], parts: Parts) {
  const {
    pool,
    own = new OwnRecords(createPool({ ...ports, isOwn: true }), { catalog: ports.catalog }),
    pageSize = 2,
  } = parts;
  const accounts = testAccounts({ own, catalog: ports.catalog, now: ports.now });
  const portsOf = (caller: Caller) => ({
    caller,
    pool: guardedPool(pool, caller).pool,
    own,
    accounts,
    buckets: ports.buckets,
    accessKeys: () => [],
    formerKeys: () => undefined,
    now: ports.now,
  });
  return { ...fixtureJobs(ports, { accounts, portsOf, ...parts, own, pageSize }), own };
}
