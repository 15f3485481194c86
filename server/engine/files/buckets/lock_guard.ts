// Keeps the admin token from going around object lock. An invite has the group's secret, with which
// a node can decide anything, and forced orders may give up the last copies of a version.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { bucketRecords } from "../../../../shared/files/buckets/bucket_settings.ts";
import type { OwnRecords } from "../own/own_records.ts";

const bucketsAtOnce = 500;

/**
 * Refuses an order while a bucket has object lock. It reads this node's catalog, since forced
 * orders are for pools without a majority. @throws {SkyringError} forbidden
 */
export async function assertNoLock(own: OwnRecords, what: string, otherwise = ""): Promise<void> {
  let after: string | null | undefined;
  while (after !== null) {
    const page = await own.list(bucketRecords, { after, limit: bucketsAtOnce });
    const bucket = page.items.find(({ value }) => value.lock !== undefined)?.id;
    after = page.next;
    if (bucket === undefined) continue;
    const text =
      `Cannot ${what}: bucket ${bucket} has object lock. Use a node that was started with ` +
      `--allow-despite-lock${otherwise}`;
    throw new SkyringError("forbidden", text, { data: { bucket } });
  }
}
