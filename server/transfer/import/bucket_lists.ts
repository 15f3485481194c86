// The lists of an S3 store, page by page: its buckets, and the versions in one of them.

import { allPages } from "../../../shared/base/paging.ts";
import { compareAsListed } from "../../../shared/access/people/rights.ts";
import type { ListedVersion } from "../../../shared/files/buckets/import_plan.ts";
import { childrenOf, type Element, textOf } from "../../api/http/xml.ts";
import { keyIn, type S3Store, versionIn } from "../s3/s3_store.ts";

/** A version with all that a list tells. */
export interface Listed extends ListedVersion {
  readonly isLatest: boolean;
  readonly size: number;
  /** False only where the list says that it has none, as that of MinIO does. */
  readonly mayHaveTags: boolean;
}

/** The names of all buckets. @throws as S3Store */
export async function bucketsOf(store: S3Store): Promise<string[]> {
  const names: string[] = [];
  const read = async (token: string | undefined) => {
    const page = await store.document({ query: { "continuation-token": token } });
    return { page, next: textOf(page, "ContinuationToken") || null };
  };
  for await (const { page } of allPages(read)) {
    const buckets = childrenOf(childrenOf(page, "Buckets")[0], "Bucket");
    names.push(...buckets.flatMap((bucket) => textOf(bucket, "Name") ?? []));
  }
  // Garage lists them in another order each time.
  return names.sort();
}

/** The keys of a bucket in pages, each key with all its versions, the newest first. */
export async function* keysOf(
  store: S3Store,
  { bucket, withVersions, afterKey, isMinio }: {
    readonly bucket: string;
    readonly withVersions: boolean;
    readonly isMinio?: boolean;
    /** Only for lists of versions. */
    readonly afterKey?: string;
  },
): AsyncGenerator<ReadonlyMap<string, readonly Listed[]>> {
  const kind = withVersions ? { versions: "" } : { "list-type": "2" };
  let open: readonly Listed[] = [];
  const query = {
    ...kind,
    "key-marker": afterKey || undefined,
    "encoding-type": "url",
    metadata: isMinio ? "true" : undefined,
  };
  for await (const page of store.pages({ bucket, query })) {
    const listed = childrenOf(page, "Version", "DeleteMarker", "Contents").map((entry) => ({
      key: keyIn(page, rawText(entry, "Key")),
      versionId: versionIn(entry) ?? "null",
      writtenAt: Date.parse(textOf(entry, "LastModified") ?? ""),
      isMarker: entry.name === "DeleteMarker",
      isLatest: textOf(entry, "IsLatest") === "true",
      etag: bare(textOf(entry, "ETag") ?? ""),
      size: Number(textOf(entry, "Size") ?? 0),
      mayHaveTags: textOf(entry, "UserMetadata") === undefined ||
        Boolean(textOf(entry, "UserTags")),
    }));
    const isMore = textOf(page, "IsTruncated") === "true";
    const keys = Map.groupBy([...open, ...listed], ({ key }) => key);
    // The versions of the last key may go on in the next page.
    const lastKey = isMore ? [...keys.keys()].at(-1) : undefined;
    open = lastKey === undefined ? [] : keys.get(lastKey) ?? [];
    if (lastKey !== undefined) keys.delete(lastKey);
    yield new Map([...keys].map(([key, versions]) => [key, newestFirst(versions)]));
  }
}

/** Some stores list markers apart from versions, or the oldest first. Then dates tell the order. */
function newestFirst(versions: readonly Listed[]): readonly Listed[] {
  if (versions[0]?.isLatest && !versions.some(({ isMarker }) => isMarker)) return versions;
  return versions.toSorted((one, other) =>
    Number(other.isLatest) - Number(one.isLatest) || other.writtenAt - one.writtenAt
  );
}

/** Spaces at the ends belong to a key. */
function rawText(parent: Element, name: string): string {
  return childrenOf(parent, name)[0]?.text ?? "";
}

/** An ETag without its quotes. */
export function bare(etag: string): string {
  return etag.replaceAll('"', "");
}

/**
 * What a store has of the keys of one page of another, so that memory does not grow with a
 * bucket. `before` ends the page before.
 */
export async function versionsAmong(
  store: S3Store,
  { bucket, keys, before }: {
    readonly bucket: string;
    readonly keys: readonly string[];
    readonly before: string;
  },
): Promise<ReadonlyMap<string, readonly Listed[]>> {
  const known = new Map<string, readonly Listed[]>();
  const sorted = keys.toSorted(compareAsListed);
  const [first, last] = [sorted[0], sorted.at(-1)];
  if (first === undefined || last === undefined) return known;
  const afterKey = compareAsListed(before, first) < 0 ? before : "";
  for await (const page of keysOf(store, { bucket, withVersions: true, afterKey })) {
    for (const [key, versions] of page) {
      if (compareAsListed(key, last) > 0) return known;
      if (keys.includes(key)) known.set(key, versions);
    }
  }
  return known;
}
