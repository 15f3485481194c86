// A real pool in this process with its verbs and its S3 API, as either side of an import.

import { createS3Face } from "../../../../../server/api/s3/s3_face.ts";
import type { Pool } from "../../../../../server/engine/files/pool.ts";
import { createPool } from "../../../../../server/engine/files/pool_service.ts";
import { OwnRecords } from "../../../../../server/engine/files/own/own_records.ts";
import { testAccounts } from "../../../../http/app_fixture.ts";
import { withPoolPorts } from "../../engine/files/real_pool.ts";
import { type Forge, type VerbBench, withVerbs } from "../../apps/cli/verb_bench.ts";

export interface Store {
  readonly bench: VerbBench;
  readonly pool: Pool;
  readonly own: OwnRecords;
}

/** Runs a test on an empty pool. */
export function withStore(use: (store: Store) => Promise<void>, forge?: Forge): Promise<void> {
  return withPoolPorts(Date.now, (ports) => {
    const own = new OwnRecords(createPool({ ...ports, isOwn: true }), { catalog: ports.catalog });
    const services = { pool: createPool(ports), own, buckets: ports.buckets, now: Date.now };
    const answer = createS3Face({
      ...services,
      accounts: testAccounts({ own, catalog: ports.catalog, now: Date.now, isInStep: () => true }),
      hosts: { loopback: false, allowHosts: [], token: "t" },
      isInStep: () => true,
      poolKeys: () => [new Uint8Array(32).fill(8)],
      formerKeys: () => undefined,
    });
    const s3 = { answer, domains: {} };
    return withVerbs((bench) => use({ bench, ...services }), forge, { services, s3 });
  });
}
