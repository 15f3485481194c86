// Keeps the admin token from going around object lock. An invite has the group's secret, with which
// a node can decide anything, and forced orders may give up the last copies of a version.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { bucketRecords, mayHaveLock } from "../../../../shared/files/buckets/bucket_settings.ts";
import type { OwnRecords } from "../own/own_records.ts";
import { allPages } from "../../../../shared/base/paging.ts";
import type { UnreadableRecord } from "../../../../shared/names/unreadable_record.ts";

const bucketsAtOnce = 500;

/**
 * Refuses an order while a bucket has object lock. It reads this node's catalog, since forced
 * orders are for pools without a majority. @throws {SkyringError} forbidden
 */
export async function assertNoLock(own: OwnRecords, what: string, otherwise = ""): Promise<void> {
  let unreadable: string | undefined;
  const tolerate = (record: UnreadableRecord): boolean => {
    if (mayHaveLock(record)) unreadable = record.id;
    return true;
  };
  const read = (after: string | undefined) =>
    own.list(bucketRecords, { after, limit: bucketsAtOnce, tolerate });
  for await (const page of allPages(read)) {
    const locked = page.items.find(({ value }) => value.lock !== undefined)?.id;
    const bucket = locked ?? unreadable;
    if (bucket === undefined) continue;
    const state = locked ? "has object lock" : "has unreadable settings, and may have object lock";
    const text = `Cannot ${what}: bucket ${bucket} ${state}. Use a node that was started with ` +
      `--allow-despite-lock${otherwise}`;
    throw new SkyringError("forbidden", text, { data: { bucket } });
  }
}
