// The loops of buckets. Each node creates the buckets that its settings name. One member applies
// the lifecycle rules, and deletes abandoned uploads.

import { formatCount } from "../../../../shared/base/units.ts";
import type { Workers } from "../../../platform/work/workers.ts";
import type { ExpiryPorts } from "./expiry.ts";
import type { WantedBuckets } from "../../files/buckets/wanted_buckets.ts";
import { dailyTaskOverdueMs } from "../../../../shared/base/task_ledger.ts";
import { createExpiryTask } from "./expiry_task.ts";

export interface BucketWorkOptions extends ExpiryPorts {
  readonly workers: Pick<Workers, "start">;
  /** Whether this node does the work of the pool, and not another member. */
  readonly isOnDuty: () => boolean;
  readonly wanted: WantedBuckets;
}

/** New rules are applied so soon. */
const lookMs = 10_000;
const createMs = 1_000;

/** Starts the loops. */
export function startBucketWork(options: BucketWorkOptions): void {
  options.workers.start({
    name: "expiry",
    everyMs: lookMs,
    overdueMs: () => dailyTaskOverdueMs,
    step: createExpiryTask(options),
  });
  const { wanted } = options;
  if (wanted.left() === 0) return;
  const step = async () => {
    await wanted.create();
    return { more: false, progress: `${formatCount(wanted.left(), "bucket")} still to create` };
  };
  options.workers.start({ name: "buckets", everyMs: createMs, step });
}
