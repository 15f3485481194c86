// Reads the two halves of the "S3 buckets" page. Each half has its own URL, and a failure to read
// the other half does not fail that URL: keys must stay revocable while buckets cannot be listed.

import { isBucketName } from "../../../../shared/names/bucket_name.ts";
import type { AccessView } from "../../../../web/pages/access/access.tsx";
import type { BucketList } from "../../../../web/pages/data/buckets.tsx";
import { bucketViews } from "../../../engine/files/buckets/bucket_changes.ts";
import type { Services } from "../../app/services.ts";
import { encodeCursor, pageOf } from "../../http/requests.ts";
import { keyPage } from "../access/key_rows.ts";

/** How many top-level folders are checked for names that S3 does not allow. */
const foldersMax = 100;

/** The buckets with their sizes, and the other top-level folders. @throws no_quorum */
export async function readBucketList(services: Services, signal: AbortSignal): Promise<BucketList> {
  const buckets = await Promise.all((await bucketViews(services, signal)).map(async (bucket) => (
    { ...bucket, used: await services.buckets.usedBy(bucket.name) }
  )));
  const { folders } = await services.pool.level("", { limit: foldersMax });
  const names = folders.map(({ prefix }) => prefix.slice(0, -1));
  return { buckets, otherFolders: names.filter((name) => !isBucketName(name)) };
}

/** The page of access keys that `url` asks for. */
export async function readAccessKeys(services: Services, url: string): Promise<AccessView> {
  const { items, next, stale } = await keyPage(services, pageOf(url));
  return { items, next: encodeCursor(next), stale, now: services.now() };
}
