// Gives a folder job, such as a move, access to the pool with the permissions of the job's user.
// The job fetches other nodes' catalog changes once for several listings, instead of once for each.

import type { Caller } from "../../../../shared/access/people/rights.ts";
import type { BulkRun } from "../bulk/bulk_run.ts";
import { jobRecordName } from "../bulk/job_records.ts";
import type { Pass } from "../bulk/runner.ts";
import { SharedRefresh } from "../bulk/shared_refresh.ts";
import type { Pool } from "../../files/pool.ts";
import type { FolderPorts } from "./attachments.ts";

/** A job's view of the pool. */
export interface JobAccess {
  ports: FolderPorts;
  readonly wholePool: Pool;
  /** Makes the next read fetch the other nodes' changes again. */
  readonly expire: () => void;
  /**
   * Rechecks the user's access, and updates the job's permissions.
   * @throws as BulkRun.activeCaller()
   */
  renew(pass: Pass): Promise<void>;
}

/** Creates a job's view of the pool. Its permissions are rechecked once per catalog refresh. */
export function jobAccess(
  run: BulkRun,
  { wholePool, portsOf }: {
    readonly wholePool: Pool;
    readonly portsOf: (caller: Caller) => FolderPorts;
  },
): JobAccess {
  const shared = new SharedRefresh(wholePool, jobRecordName(run.id));
  let confirmedWith: Promise<boolean> | undefined;
  const portsFor = (caller: Caller): FolderPorts => {
    const ports = withRefresh(portsOf(caller), shared);
    return { ...ports, pool: recordingOperation(ports.pool, run.params["operation"]) };
  };
  const access: JobAccess = {
    ports: portsFor(run.initialCaller),
    wholePool: shared.wrap(wholePool),
    expire: () => shared.expire(),
    async renew({ mustFinish = false }) {
      run.signal.throwIfAborted();
      const refresh = run.isDetached ? shared.refresh() : undefined;
      if (refresh === confirmedWith && mustFinish === run.mustFinish) return;
      [confirmedWith, run.mustFinish] = [refresh, mustFinish];
      access.ports = portsFor(await run.activeCaller());
    },
  };
  return access;
}

/** Lets several reads share one request for the other nodes' latest changes. */
export function withRefresh(ports: FolderPorts, shared: SharedRefresh): FolderPorts {
  return { ...ports, pool: shared.wrap(ports.pool), own: ports.own.through(shared) };
}

function recordingOperation(pool: Pool, operation: string | undefined): Pool {
  return {
    ...pool,
    rename: (file, options) => pool.rename(file, { ...options, operation }),
    remove: (name, options) => pool.remove(name, { ...options, operation }),
  };
}
