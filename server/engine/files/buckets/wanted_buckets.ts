// The buckets that a node's settings name (--buckets). They are created once the pool can write,
// and one that exists is never changed. Programs that start with the node use them as soon as it is
// ready, so a request to S3 does not wait for the next step of the loop that creates them.

import { policyOf, publicLevels } from "../../../../shared/files/buckets/policy.ts";
import { type BucketPorts, hasBucket, makeBucket } from "./buckets.ts";
import { counted } from "../../../../shared/base/words.ts";
import type { WorkerOptions } from "../../../platform/work/workers.ts";
import type { Conditions } from "../../../../shared/upkeep/worker_conditions.ts";

export interface WantedBuckets {
  /** How many are not known to exist yet. */
  left(): number;
  /** Creates those, if the pool can write. Callers share one attempt. @throws as makeBucket() */
  create(): Promise<void>;
}

const needs = ["isWritable"] as const;
const everyMs = 1_000;

/** @param wanted each as NAME or NAME:LEVEL */
export function wantedBuckets(
  wanted: readonly string[],
  ports: BucketPorts & { readonly now: () => number; readonly conditions: Conditions },
): WantedBuckets {
  const left = new Set(wanted);
  let attempt: Promise<void> | undefined;
  const createAll = async () => {
    for (const one of left) {
      if (!ports.conditions.hold(needs)) return;
      const [bucket = "", asked] = one.split(":");
      const policy = policyOf(publicLevels.find((level) => level === asked) ?? "none", bucket);
      if (!await hasBucket(ports, { bucket, isSure: true })) {
        const edit = policy === undefined ? undefined : () => ({ policy });
        await makeBucket(ports, { bucket, edit });
      }
      left.delete(one);
    }
  };
  return {
    left: () => left.size,
    create: () => attempt ??= createAll().finally(() => attempt = undefined),
  };
}

/** Creates the worker that creates the buckets, if the settings name any. */
export function createBucketWorker(wanted: WantedBuckets): WorkerOptions | undefined {
  if (wanted.left() === 0) return undefined;
  const step = async () => {
    await wanted.create();
    return { more: false, progress: `${counted(wanted.left(), "bucket")} still to create` };
  };
  return { name: "buckets", needs, everyMs, step };
}
