// Counts what somebody would see of a folder's past if it were shared with them.

import { decodeEntry } from "../../../../shared/files/file_entry.ts";
import { seesAllVersions } from "../../../../shared/files/scopes.ts";
import { scanCatalog } from "../../names/catalog_scan.ts";
import type { PastPorts } from "./past_folder.ts";
import { cutoffsOf, versionsFor } from "../../files/past_files.ts";
import { retainedFrom } from "../../../../shared/files/linked_versions.ts";

/** The past of a folder in figures. */
export interface PastSize {
  /** Earlier versions of current and deleted files. */
  readonly versions: number;
  /** Files in the trash. */
  readonly deleted: number;
  /** Whether a versioned bucket keeps further versions, which no purge of the trash removes. */
  readonly hasKeptVersions: boolean;
  /** False if the folder was too large to count in full. */
  readonly isWhole: boolean;
}

/** A page must not wait for more names than this. */
const namesMax = 200_000;

/** Counts the past of a folder. @throws {SkyringError} as Pool.list() */
export async function countPast(
  ports: PastPorts,
  { folder, signal }: { readonly folder: string; readonly signal: AbortSignal },
): Promise<PastSize> {
  // This brings the catalog up to date, and the trash of a renamed folder here.
  await ports.pool.deleted({ prefix: folder, limit: 1, fresh: true });
  const [lineage, since] = [await ports.renames.lineage(), ports.retention.cutoff(ports.now())];
  const mayRead = (name: string) => name.startsWith(folder);
  // Retained versions stay under a folder's former names, and its past shows them.
  const prefixes = await ports.renames.originsOf(folder);
  const indexed = await ports.catalog.index.read(prefixes, async (call, isWhole) => {
    await call("expire", cutoffsOf(ports));
    const sizes = await Promise.all(prefixes.map((prefix) => call("readPastSize", prefix)));
    const hasKeptVersions = sizes.some((one) => one.hasKeptVersions);
    return { ...await call("readPastSize", folder), hasKeptVersions, isWhole };
  });
  if (seesAllVersions(folder, { lineage, mayRead })) return indexed;
  // The index's totals include versions that the caller may not see, left by an earlier folder of
  // the same name. Count the visible versions from the catalog instead.
  const size = { ...indexed, versions: 0, deleted: 0 };
  let names = 0;
  for await (const page of scanCatalog(ports, { kind: "file", prefix: folder, signal })) {
    for (const { key: { name }, value } of page) {
      const { length } = (await versionsFor(ports, { name, entry: decodeEntry(value), mayRead }))
        .filter((version) => retainedFrom(version) > since);
      const deleted = value.deleted ? Math.min(1, length) : 0;
      size.deleted += deleted;
      size.versions += length - deleted;
    }
    if ((names += page.length) > namesMax) return { ...size, isWhole: false };
  }
  return size;
}
