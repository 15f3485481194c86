// Test fixtures: a node with a catalog and a file index, and a generator of random file records.

import { asNodeId } from "../../../../../../shared/base/ids.ts";
import { cidOfDigest } from "../../../../../../shared/blocks/cid.ts";
import { visitorName } from "../../../../../../shared/access/people/account_forms.ts";
import type { Prng } from "../../../../../../shared/base/prng.ts";
import { encodeEntry, type FileEntry, noEntry } from "../../../../../../shared/files/file_entry.ts";
import { fileKey, type FileRecord } from "../../../../../../shared/files/file_record.ts";
import type { CatalogEntry } from "../../../../../../shared/names/catalog_entry.ts";
import { BucketUsage } from "../../../../../../server/engine/files/quotas/bucket_usage.ts";
import { cutoffsOf } from "../../../../../../server/engine/files/past_files.ts";
import { createPool } from "../../../../../../server/engine/files/pool_service.ts";
import { Catalog } from "../../../../../../server/engine/names/catalog.ts";
import type { Database } from "../../../../../../server/platform/disk/database.ts";
import { createPoolPorts } from "../../files/real_pool.ts";
import { fixedRetention } from "../../../../../fixed_retention.ts";

export const keepVersionsMs = 5 * 3_600_000;
const cidOfSize = (size: number) => cidOfDigest(new Uint8Array(32).fill(size), "raw");
export const cids = [0, 1, 2, 3, 4, 5].map(cidOfSize);
const folders = ["a/", "a/", "b/", "Été 9/", "ete 10/", "a.b/"];
const files = ["", "x", "9.jpg", "10.JPG", "10.jpg", 'say "été".txt', "._x", "a", "😀😀😀"];
const roots = [...Array(9).fill(""), ".skyring/uploads/", ".skyring/secret/"];
let round = 0;

export type IndexedNode = Awaited<ReturnType<typeof openNode>>;

/**
 * Opens a test node whose file index is stored at `path`. Without `path`, the node does not update
 * any index file, which simulates an earlier release.
 */
export async function openNode(
  database: Database,
  { path, now }: { readonly path?: string | undefined; readonly now: () => number },
) {
  const errors: string[] = [];
  const cutoffs = () => cutoffsOf({ now, retention: fixedRetention(keepVersionsMs) });
  const catalog = await Catalog.open({
    database,
    now,
    tombstoneAgeMs: 2 * keepVersionsMs,
    ...path && { indexFile: { path, cutoffs, onError: (text: string) => void errors.push(text) } },
  });
  const pool = createPool({
    ...createPoolPorts(now),
    catalog,
    retention: fixedRetention(keepVersionsMs),
  });
  return { catalog, pool, errors, now, usage: new BucketUsage(catalog) };
}

export function fileOfSize(size: number): FileRecord {
  return { cid: cidOfSize(size), size, blocks: 1, chunkBytes: 1_024, replicas: 1, writer: "n" };
}

/** Builds a catalog entry for a file. Each call uses a higher version than the previous call. */
export function entryOf(name: string, entry: Partial<FileEntry>): CatalogEntry {
  const version = [1, ++round, asNodeId("n"), 1] as const;
  const stamp = [entry.changedAt ?? 1, 0] as const;
  const encoded = encodeEntry({ ...noEntry, ...entry });
  return { key: fileKey(name), value: { ...encoded, version, n: 1, stamp, recent: [] } };
}

/** Converts a catalog entry to the record that the index stores. */
export function recordOf({ key, value: { version, stamp, deleted, body } }: CatalogEntry) {
  return { name: key.name, mark: version.join(), stamp: stamp[0], deleted: +deleted, body };
}

/** Returns a random catalog entry. It uses few names and CIDs, so that entries often collide. */
export function randomEntry(prng: Prng, now: number): CatalogEntry {
  const some = <Item>(most: number, make: () => Item) =>
    Array.from({ length: prng.int(most + 1) }, make);
  const past = () => now - prng.int(1.5 * keepVersionsMs);
  const user = () => prng.pick(["anna", "ben", visitorName, undefined]);
  const file = () => ({
    ...fileOfSize(prng.int(cids.length)),
    by: user(),
    mtime: past(),
    writtenAt: past(),
    isRenamed: prng.chance(0.2),
  });
  const name = prng.pick(roots) + some(3, () => prng.pick(folders)).join("") + prng.pick(files);
  return entryOf(name || "y", {
    [prng.chance(0.6) ? "current" : "gone"]: file(),
    expiring: some(2, () => ({ ...file(), replacedAt: past(), deletedBy: user() }))
      .sort((one, other) => other.replacedAt - one.replacedAt),
    objectVersions: prng.chance(0.1) ? [{ ...file(), kind: "file", versionId: "v" }] : [],
    changedAt: now + prng.int(3),
  });
}
