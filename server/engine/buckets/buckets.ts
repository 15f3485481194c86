// Buckets: the top folders of names. A bucket exists as long as any name is below it. Its mark
// `BUCKET/` keeps an empty one, and Pool.remove() makes that mark when a file goes.

import { SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { isBucketName } from "../../../shared/names/bucket_name.ts";
import { type FileInfo, openIfThere, type Pool, requireWhole } from "../files/pool.ts";
import type { OwnRecords } from "../own/own_records.ts";
import { dropUploadsTo } from "./uploads.ts";

/**
 * Whether a bucket exists. With `isSure`, one that another node has just deleted does not count.
 * @throws {SkyringError} no_quorum when nobody can tell
 */
export async function hasBucket(
  pool: Pool,
  { bucket, isSure = false }: { readonly bucket: string; readonly isSure?: boolean },
): Promise<boolean> {
  const first = await firstIn(pool, { bucket, fresh: false });
  if (first !== undefined && (!isSure || await openIfThere(first.name, pool))) return true;
  // Another node may have created it just now.
  return await firstIn(pool, { bucket, fresh: true }) !== undefined;
}

/** Deletes an empty bucket with its unfinished uploads. @returns false when it is not empty */
export async function removeBucket(
  { pool, own }: { readonly pool: Pool; readonly own: OwnRecords },
  bucket: string,
): Promise<boolean> {
  const mark = `${bucket}/`;
  const page = await pool.entries({ prefix: mark, after: mark, limit: 1, fresh: true });
  if (page.items.length > 0) return false;
  requireWhole(page);
  await dropUploadsTo(own, bucket);
  await undefinedIf("not_found", pool.remove(mark, { moved: true }));
  return true;
}

async function firstIn(
  pool: Pool,
  { bucket, fresh }: { readonly bucket: string; readonly fresh: boolean },
): Promise<FileInfo | undefined> {
  if (!isBucketName(bucket)) return undefined;
  const { items: [first], stale } = await pool.entries({ prefix: `${bucket}/`, limit: 1, fresh });
  if (first === undefined && stale) {
    throw new SkyringError("no_quorum", "Cannot tell whether this bucket exists: ask again");
  }
  return first?.kind === "file" ? first.info : undefined;
}
