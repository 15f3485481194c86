// The periodic task that applies each bucket's expiry rules, and deletes abandoned uploads. It
// saves its position in each bucket, so that a node that is off at night still reaches the end.

import * as v from "valibot";
import { isRefusal, messageOf } from "../../../../shared/base/errors.ts";
import { sha256, toHex } from "../../../../shared/base/hash.ts";
import { counted } from "../../../../shared/base/words.ts";
import { bucketRecords } from "../../../../shared/files/buckets/bucket_settings.ts";
import { isExpiryDue } from "../../../../shared/files/buckets/lifecycle.ts";
import type { WorkerOptions } from "../../../platform/work/workers.ts";
import { dropIdleUploads } from "../../files/buckets/uploads.ts";
import { expireIn, type ExpiryPorts } from "./expiry.ts";
import { dailyTaskOverdueMs } from "../../../../shared/base/task_ledger.ts";
import { unreadableError } from "../../../../shared/names/unreadable_record.ts";

/** The latest scan of a bucket. */
const scanShape = v.object({
  bucket: v.string(),
  /** A hash of the rules that it applies. */
  rules: v.string(),
  /** When the pass began, in trusted time, so that believing a clock gap makes a pass due. */
  at: v.number(),
  /** Absent until it has finished. */
  tookMs: v.optional(v.number()),
  /** The last name that an unfinished scan has handled. */
  after: v.optional(v.string()),
});
const positionShape = v.fallback(v.array(scanShape), []);

type Scan = v.InferOutput<typeof scanShape>;

/** The longest delay before a new rule takes effect. */
const everyMs = 10_000;

/** Creates the task, which one member runs for the pool. */
export function createExpiryTask(ports: ExpiryPorts): WorkerOptions {
  return {
    name: "expiry",
    needs: ["isOnDuty", "mayDelete"],
    everyMs,
    overdueMs: () => dailyTaskOverdueMs,
    step: createStep(ports),
  };
}

function createStep(ports: ExpiryPorts): WorkerOptions["step"] {
  const { own, now } = ports;
  let expired = 0;
  const progress = (): string => `${counted(expired, "file")} expired since startup`;
  return async (signal, isDiskResting, task) => {
    if (isDiskResting) return { more: false, progress: progress() };
    const failures: unknown[] = [];
    let obstacle: string | undefined;
    await dropIdleUploads(own, now()).catch((error) => {
      // After a refusal, such as that of a pool that is read-only, the next step tries again.
      if (isRefusal(error)) obstacle = messageOf(error);
      else failures.push(error);
    });
    const scans = await listScans(ports, v.parse(positionShape, task?.position));
    for (const [index, { bucket, rules, at, tookMs, after }] of scans.entries()) {
      if (tookMs !== undefined && !isExpiryDue({ at, tookMs }, now())) continue;
      const beganAt = after === undefined ? now() : at;
      const save = (state: Pick<Scan, "after" | "tookMs">): void => {
        scans[index] = { bucket, rules, at: beganAt, ...state };
        task?.savePosition([...scans]);
      };
      try {
        const onProgress = (name: string): void => save({ after: name });
        expired += await expireIn(ports, { bucket, signal, after, onProgress });
        save({ tookMs: now() - beganAt });
      } catch (error) {
        failures.push(error); // One bucket must not hold up the others.
        // A name that keeps failing must not hide the names before it from later scans.
        if (!signal.aborted && Math.abs(now() - beganAt) > dailyTaskOverdueMs) save({});
      }
    }
    if (failures.length > 0) throw failures[0];
    // Nothing expires in a bucket with unreadable settings, so the task is not complete.
    const [unreadable] = own.localIndex(bucketRecords).unreadable().values();
    if (unreadable !== undefined) obstacle ??= unreadableError(unreadable.name).message;
    const completedAt = obstacle === undefined ? Date.now() : undefined;
    return { more: false, progress: progress(), obstacle, completedAt };
  };
}

/** One scan for each bucket with rules. The oldest comes first, so that no bucket starves. */
async function listScans({ own }: ExpiryPorts, saved: readonly Scan[]): Promise<Scan[]> {
  const byBucket = new Map(saved.map((scan) => [scan.bucket, scan]));
  const scans: Scan[] = [];
  for await (const record of own.all(bucketRecords, { tolerate: true })) {
    const { id: bucket, value: { lifecycle, trashDays }, isUnreadable } = record;
    if (isUnreadable || lifecycle === undefined && trashDays === undefined) continue;
    const rules = toHex(sha256(new TextEncoder().encode(JSON.stringify([lifecycle, trashDays]))));
    const last = byBucket.get(bucket);
    scans.push(last?.rules === rules ? last : { bucket, rules, at: 0 });
  }
  return scans.sort((one, other) => one.at - other.at);
}
