// The loops of buckets. Each node creates the buckets that its settings name, and keeps the secrets
// of chosen keys sealed with the pool's present keys. One member applies the lifecycle rules, and
// deletes abandoned uploads.

import { isRefusal } from "../../../../shared/base/errors.ts";
import { bucketRecords } from "../../../../shared/files/buckets/bucket_settings.ts";
import { isExpiryDue } from "../../../../shared/files/buckets/lifecycle.ts";
import {
  type NodeReport,
  reportedKeyCharactersMax,
  reportedKeysMax,
} from "../../../../shared/cluster/membership/node_report.ts";
import { formatCount } from "../../../../shared/base/units.ts";
import type { StepReport, WorkerOptions, Workers } from "../../../platform/work/workers.ts";
import { keysOfOldSecrets, resealSecrets } from "../../access/auth/stored_keys.ts";
import { expireIn, type ExpiryPorts } from "./expiry.ts";
import { dropIdleUploads } from "../../files/buckets/uploads.ts";
import type { WantedBuckets } from "../../files/buckets/wanted_buckets.ts";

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
  options.workers.start({ name: "expiry", everyMs: lookMs, step: createExpiry(options) });
  options.workers.start({ name: "access keys", everyMs: lookMs, step: createSealing(options) });
  const { wanted } = options;
  if (wanted.left() === 0) return;
  const step = async () => {
    await wanted.create();
    return { more: false, progress: `${formatCount(wanted.left(), "bucket")} still to create` };
  };
  options.workers.start({ name: "buckets", everyMs: createMs, step });
}

function createExpiry(options: BucketWorkOptions): WorkerOptions["step"] {
  const { own, now } = options;
  const walked = new Map<
    string,
    { readonly rules: string; readonly at: number; readonly tookMs: number }
  >();
  let ended = 0;
  const report = () => ({
    more: false,
    progress: `${formatCount(ended, "file")} expired since startup`,
  });
  return async (signal, isDiskResting) => {
    if (!options.isOnDuty()) return { more: false, progress: "another node is responsible" };
    if (isDiskResting) return report();
    const failures: unknown[] = [];
    // After a refusal, such as that of a pool that is read-only, the next step tries again.
    await dropIdleUploads(own, now()).catch((error) => isRefusal(error) || failures.push(error));
    for await (const { id: bucket, value: { lifecycle, trashDays } } of own.all(bucketRecords)) {
      if (lifecycle === undefined && trashDays === undefined) continue;
      const rules = JSON.stringify([lifecycle, trashDays]);
      const last = walked.get(bucket);
      if (last?.rules === rules && !isExpiryDue(last, now())) continue;
      try {
        const began = now();
        ended += await expireIn(options, { bucket, signal });
        walked.set(bucket, { rules, at: began, tookMs: now() - began });
      } catch (error) {
        failures.push(error); // One bucket must not hold up the others.
      }
    }
    if (failures.length > 0) throw failures[0];
    return report();
  };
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
