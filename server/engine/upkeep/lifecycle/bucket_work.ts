// The loops of buckets. Each node creates the buckets that its settings name, and keeps the secrets
// of chosen keys sealed with the pool's present keys. One member applies the lifecycle rules, and
// deletes abandoned uploads.

import { isRefusal } from "../../../../shared/base/errors.ts";
import {
  type NodeReport,
  reportedKeyCharactersMax,
  reportedKeysMax,
} from "../../../../shared/cluster/membership/node_report.ts";
import { formatCount } from "../../../../shared/base/units.ts";
import type { StepReport, Workers } from "../../../platform/work/workers.ts";
import { keysOfOldSecrets, resealSecrets } from "../../access/auth/stored_keys.ts";
import type { ExpiryPorts } from "./expiry.ts";
import type { WantedBuckets } from "../../files/buckets/wanted_buckets.ts";
import { dailyTaskOverdueMs } from "../../../../shared/base/task_ledger.ts";
import { createExpiryTask } from "./expiry_task.ts";

export interface BucketWorkOptions extends ExpiryPorts {
  readonly workers: Pick<Workers, "start">;
  readonly poolKeys: () => readonly Uint8Array[];
  /** Takes the fields of this node's report that come from here. */
  readonly report: { add(fields: () => NodeReport): void };
  readonly isWritable: () => boolean;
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
  options.workers.start({ name: "access keys", everyMs: lookMs, step: createSealing(options) });
  const { wanted } = options;
  if (wanted.left() === 0) return;
  const step = async () => {
    await wanted.create();
    return { more: false, progress: `${formatCount(wanted.left(), "bucket")} still to create` };
  };
  options.workers.start({ name: "buckets", everyMs: createMs, step });
}

function createSealing(options: BucketWorkOptions): () => Promise<StepReport> {
  const { own, poolKeys } = options;
  let old: readonly string[] = [];
  options.report.add(() => {
    const ids = old.slice(0, reportedKeysMax).map((id) => id.slice(0, reportedKeyCharactersMax));
    return { keysOfOldSecret: old.length === 0 ? undefined : { count: old.length, ids } };
  });
  return async () => {
    if (!options.isWritable()) {
      return { more: false, progress: "waiting until the pool is writable" };
    }
    try {
      await resealSecrets(own, poolKeys());
    } catch (error) {
      if (!isRefusal(error)) throw error; // The next step tries again.
    }
    old = await keysOfOldSecrets(own, poolKeys());
    return {
      more: false,
      progress: `${formatCount(old.length, "key")} still encrypted with an old pool secret`,
    };
  };
}
