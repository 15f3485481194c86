// Buckets: the top folders of names. A bucket exists as long as any name is below it. Its mark
// `BUCKET/` keeps an empty one, and Pool.remove() makes that mark when a file goes. It also exists
// as long as its settings do: else a new folder of its name could be public, unseen.

import { actions } from "../../../../shared/access/people/rights.ts";
import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { bucketRecords } from "../../../../shared/files/buckets/bucket_settings.ts";
import {
  isBucketName,
  isNewBucketName,
  newBucketAdvice,
} from "../../../../shared/names/bucket_name.ts";
import { quotaFolderOf } from "../../../../shared/files/quota.ts";
import { entryPages, requireWhole } from "../pool_reads.ts";
import { keepFolder } from "../folder_marks.ts";
import type { Pool } from "../pool.ts";
import type { OwnRecords } from "../own/own_records.ts";
import { changeSettings, type SettingsEdit } from "./settings.ts";
import { dropUploadsTo } from "./uploads.ts";

/** Where buckets are kept. */
export interface BucketPorts {
  readonly pool: Pool;
  readonly own: OwnRecords;
}

/**
 * All buckets, and the other top folders that have a quota, in the order of their names. Times in
 * ms. @throws {SkyringError} no_quorum
 */
export async function allBuckets(
  { pool, own }: BucketPorts,
  signal: AbortSignal,
): Promise<readonly { readonly name: string; readonly createdAt: number }[]> {
  const found = new Map<string, number>();
  for await (const page of entryPages(pool, { prefix: "", delimiter: "/", fresh: true, signal })) {
    for (const { prefix, first } of page.filter((entry) => entry.kind === "prefix")) {
      if (isBucketName(prefix.slice(0, -1))) found.set(prefix.slice(0, -1), first.modifiedAt);
    }
  }
  for await (const { id, madeAt } of own.all(bucketRecords, { tolerate: true })) {
    found.set(id, Math.min(found.get(id) ?? Infinity, madeAt));
  }
  return [...found].map(([name, createdAt]) => ({ name, createdAt }))
    .sort((one, other) => one.name < other.name ? -1 : 1);
}

/**
 * Whether a bucket exists. With `isSure`, one that another node has just deleted does not count.
 * @throws {SkyringError} no_quorum when nobody can tell
 */
export async function hasBucket(
  ports: BucketPorts,
  { bucket, isSure = false }: { readonly bucket: string; readonly isSure?: boolean },
): Promise<boolean> {
  return isBucketName(bucket) && await hasTopFolder(ports, { bucket, isSure });
}

/** The same for a top folder of any name. @throws as hasBucket() */
export async function hasTopFolder(
  { own }: BucketPorts,
  { bucket, isSure = false }: { readonly bucket: string; readonly isSure?: boolean },
): Promise<boolean> {
  // Not the caller's pool: a key that may only upload must learn that its bucket is there, too.
  const folder = `${bucket}/`;
  if (quotaFolderOf(folder) !== bucket) return false;
  if (await own.facts.existsLocally(folder, { isSure })) return true;
  if (await own.peek(bucketRecords, bucket, { tolerate: true }) !== undefined) return true;
  // Another node may have created it just now.
  return await own.facts.exists(folder);
}

/** Creates a bucket, with settings if `edit` is given. @throws {SkyringError} bad_name */
export async function makeBucket(
  ports: BucketPorts & { readonly now: () => number },
  { bucket, edit }: { readonly bucket: string; readonly edit: SettingsEdit | undefined },
): Promise<void> {
  if (!isNewBucketName(bucket)) {
    const text = `Cannot create bucket ${bucket}: ${newBucketAdvice(bucket)}`;
    throw new SkyringError("bad_name", text);
  }
  await ports.pool.checkWrite(`${bucket}/`, { needs: edit === undefined ? ["create"] : actions });
  // The settings come first, so that the bucket is never there without its lock.
  if (edit !== undefined) await changeSettings(ports, { bucket, edit });
  await keepFolder(bucket, ports.pool);
}

/** Deletes an empty bucket with its settings and uploads. @returns false when it is not empty */
export async function removeBucket(
  { pool, own }: BucketPorts,
  bucket: string,
): Promise<boolean> {
  const mark = `${bucket}/`;
  const page = await pool.kept.list({ prefix: mark, after: { name: mark }, limit: 1, fresh: true });
  if (page.items.length > 0) return false;
  requireWhole(page);
  await own.peek(bucketRecords, bucket); // Unreadable settings refuse the deletion.
  // The bucket exists until its settings and mark are gone, so an interrupted run can be repeated.
  await dropUploadsTo(own, bucket);
  await own.remove(bucketRecords, bucket);
  await undefinedIf("not_found", pool.remove(mark, { isMarker: true }));
  return true;
}
