// The worker that takes over bulk jobs whose nodes have failed, and settles their file renames.

import type { Conditions } from "../../../../shared/upkeep/worker_conditions.ts";
import type { WorkerOptions } from "../../../platform/work/workers.ts";
import { createRenameSweep } from "../../files/abandoned_renames.ts";
import type { PoolPorts } from "../../files/pool_ports.ts";
import type { BulkJobs } from "./bulk_jobs.ts";

interface JobSweepOptions {
  readonly bulkJobs: Pick<BulkJobs, "sweep">;
  readonly files: PoolPorts;
  readonly conditions: Conditions;
}

const everyMs = 5_000;

/** Creates the worker. Every member runs it, and the one on duty takes over first. */
export function createJobSweep({ bulkJobs, files, conditions }: JobSweepOptions): WorkerOptions {
  const sweepRenames = createRenameSweep(files);
  const step = async () => {
    const taken = await bulkJobs.sweep({ isOnDuty: conditions.hold(["isOnDuty"]) });
    await sweepRenames();
    return { more: false, progress: taken === 0 ? "no job to take over" : `took over ${taken}` };
  };
  return { name: "jobs", needs: ["isWritable"], everyMs, step };
}
