// The real undo and bulk jobs over a pool in memory.

import { SkyringError } from "../../shared/base/errors.ts";
import { asNodeId } from "../../shared/base/ids.ts";
import type { Control } from "../../server/engine/upkeep/admin/control.ts";
import { knownJobs } from "../../server/engine/upkeep/admin/known_jobs.ts";
import type { NodeActions } from "../../server/engine/upkeep/admin/node_actions.ts";
import { followJobs } from "../../server/engine/jobs/bulk/job_records.ts";
import { jobMigrations, Jobs } from "../../server/engine/upkeep/admin/jobs.ts";
import { BulkJobs, type BulkPorts } from "../../server/engine/jobs/bulk/bulk_jobs.ts";
import { unlocksWith } from "../../server/api/dav/locks.ts";
import { createPool } from "../../server/engine/files/pool_service.ts";
import { type OperationPorts, Operations } from "../../server/engine/jobs/folders/operations.ts";
import { createUndo, type UndoOptions } from "../../server/engine/jobs/undo/undo.ts";
import { type createPoolPorts, memoryDatabase } from "../unit/server/engine/files/real_pool.ts";
import { freezeKind } from "../../server/engine/jobs/frozen/freeze.ts";
import { pastCopyKind } from "../../server/engine/jobs/frozen/past_copy.ts";

/**
 * The jobs of one node. Pass the same `database` again to restart that node. Small pages make every
 * test cross their boundaries.
 */
export function fixtureJobs(
  ports: ReturnType<typeof createPoolPorts>,
  { node = "12D3KooWA", database = memoryDatabase(jobMigrations), pageSize = 3, ...parts }:
    & Pick<UndoOptions, "pool" | "own" | "portsOf">
    & Pick<OperationPorts, "pageSize">
    & Partial<Pick<BulkPorts, "node" | "accounts" | "isUp">>
    & { readonly database?: ReturnType<typeof memoryDatabase> },
) {
  const jobs = new Jobs({
    database,
    node,
    name: "node-1",
    now: ports.now,
    onChange: () => undefined,
    onFailed: () => undefined,
  });
  const bulkJobs = new BulkJobs({
    accounts: { callerOf: () => Promise.resolve(undefined) },
    isUp: () => true,
    ...parts,
    clock: ports.clock,
    now: ports.now,
    node,
    jobs,
  });
  const findJob = (id: string) => {
    const job = jobs.get(id);
    const missing = new SkyringError("not_found", "Cannot find that job");
    return job === undefined ? Promise.reject(missing) : Promise.resolve(job);
  };
  const operations = new Operations({
    jobs: bulkJobs,
    names: ports,
    wholePool: createPool({ ...ports, isOwn: true }),
    unlocksWith: (tokens) => unlocksWith(tokens, ports.now),
    portsOf: parts.portsOf,
    pageSize,
    momentKinds: {
      freeze: freezeKind({ ...ports, pool: parts.pool }),
      "past-copy": pastCopyKind({ ...ports, pool: parts.pool }),
    },
  });
  const undoFor = createUndo({ ...ports, ...parts, jobs: bulkJobs, operations, findJob });
  return { jobs, database, bulkJobs, operations, undoFor, findJob };
}

/** Adds the jobs of a real node to fake actions. */
export function withRealJobs(
  fake: NodeActions,
  { jobs, catalog }: { jobs: Jobs; catalog: Parameters<typeof followJobs>[0] },
): NodeActions {
  const real = knownJobs({
    self: asNodeId("12D3KooWA"),
    nodes: () => [],
    peers: () => [],
    nameOf: (id) => id,
    control: { told: () => [] } as unknown as Control,
    jobs,
    poolJobs: followJobs(catalog),
  });
  return {
    ...fake,
    jobs: () => [...fake.jobs(), ...real.jobs().filter(({ state }) => state === "cancelled")],
    jobsOf: real.jobsOf,
    job: (id) => real.job(id).catch(() => fake.job(id)),
    cancel: (id) => jobs.get(id) ? jobs.cancel(id) : fake.cancel(id),
  };
}
