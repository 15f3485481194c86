// Refuses a quota or a period that would delete a folder's existing data, unless it is forced.

import { confirmationNeeded } from "../../../../shared/base/consent.ts";
import { capital } from "../../../../shared/base/words.ts";
import { settingTable } from "../../../../shared/files/buckets/setting_table.ts";
import { bucketRecords } from "../../../../shared/files/buckets/bucket_settings.ts";
import {
  type BucketLimits,
  describeLosses,
  setsLimit,
} from "../../../../shared/words/bucket_losses.ts";
import type { OwnRecords } from "../own/own_records.ts";
import type { Buckets } from "./bucket_rules.ts";

interface LimitChange {
  readonly bucket: string;
  readonly change: BucketLimits;
  readonly force: boolean;
  /** The pool's retention. It matters only if `trashDays` changes. */
  readonly retentionMs?: number;
}

/** Call it before anything changes. @throws {SkyringError} conflict, with a warning; no_quorum */
export async function assertLimitsConfirmed(
  { own, buckets }: { readonly own: OwnRecords; readonly buckets: Pick<Buckets, "freshUsage"> },
  { bucket, change, force, retentionMs = Infinity }: LimitChange,
): Promise<void> {
  if (force || !setsLimit(change)) return;
  const { value = {} } = await own.get(bucketRecords, bucket, { tolerate: true }) ?? {};
  const before = Object.assign({}, ...settingTable.map(({ view }) => view(value, bucket)));
  const usage = await buckets.freshUsage(bucket);
  const losses = describeLosses(change, { before, ...usage, retentionMs });
  if (losses.length === 0) return;
  throw confirmationNeeded(
    `change the limits of ${bucket}/`,
    losses.map((loss, at) => at === 0 ? loss : capital(loss)).join(". "),
  );
}
