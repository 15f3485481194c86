// Asks for confirmation before a form sets a quota or an expiry that deletes data.

import { type BucketLimits, describeLosses } from "../../../../shared/words/bucket_losses.ts";
import { reviewField } from "../../../../web/pages/base/outcome.tsx";
import { confirmationNeeded } from "../../../engine/upkeep/admin/setting_losses.ts";
import type { Services } from "../../app/services.ts";

interface LimitChange {
  readonly fields: URLSearchParams;
  readonly bucket: string;
  readonly before: BucketLimits;
  readonly change: BucketLimits;
}

/** Call it before the form changes anything. @throws {SkyringError} conflict, with a warning */
export async function reviewLimits(
  { buckets, poolSettings }: Services,
  { fields, bucket, before, change }: LimitChange,
): Promise<void> {
  if (!fields.has(reviewField)) return;
  const needsSize = typeof (change.quota ?? change.trashDays) === "number";
  const spareBytes = needsSize ? await buckets.spareBytesOf(bucket) : 0;
  const retentionMs = poolSettings.get("keep-versions");
  const losses = describeLosses(change, { before, spareBytes, retentionMs });
  if (losses.length === 0) return;
  throw confirmationNeeded(`change the limits of ${bucket}/`, losses.join(". "));
}
