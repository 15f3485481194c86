// Reads the file records that changed after a time, without decoding the rest of their folder.
// While the file index is incomplete or has failed, these functions scan the catalog instead.

import { decodeCurrent } from "../../../shared/files/file_entry.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import type { CatalogEntry } from "../../../shared/names/catalog_entry.ts";
import { isOwnName } from "../../../shared/names/own_names.ts";
import type { ChangeQuery } from "./index/time_queries.ts";
import { assertNotCleared, scanCatalog, type ScanPorts } from "./catalog_scan.ts";
import type { Catalog } from "./catalog.ts";

export interface ChangedScanPorts extends ScanPorts {
  readonly catalog: ScanPorts["catalog"] & Pick<Catalog, "index" | "getAny" | "preloadEach">;
}

/** Index rows per query. The upper limit keeps other queries from waiting long. */
const [rowsMin, rowsMax] = [250, 16_000];
const pageEntries = 500;

/** The changed entries in name order, in pages that are never empty. @throws as scanCatalog() */
export async function* scanChanged(
  ports: ChangedScanPorts,
  { signal, ...query }: ChangeQuery & { readonly signal?: AbortSignal | undefined },
): AsyncGenerator<readonly CatalogEntry[]> {
  const [{ catalog, clock }, { prefix, since }] = [ports, query];
  const { cleared } = catalog;
  let { after } = query;
  for (let rows = rowsMin; since > 0; rows = Math.min(4 * rows, rowsMax)) {
    signal?.throwIfAborted();
    const slice = await catalog.index.tryRead(
      prefix,
      (call) => call("readChangedNames", { ...query, after, rows }),
    );
    assertNotCleared(catalog, cleared);
    if (slice === undefined) break;
    for (let at = 0; at < slice.names.length; at += pageEntries) {
      if (at > 0) await clock.sleep(0, signal);
      signal?.throwIfAborted();
      const keys = slice.names.slice(at, at + pageEntries).map(fileKey);
      await catalog.preloadEach(keys, (key) => catalog.getAny(key));
      assertNotCleared(catalog, cleared);
      const entries = keys.flatMap((key) => catalog.getAny(key) ?? []);
      if (entries.length > 0) yield entries;
    }
    if (slice.next === undefined) return;
    after = slice.next;
  }
  const start = after === undefined ? undefined : fileKey(after);
  for await (const page of scanCatalog(ports, { kind: "file", prefix, after: start, signal })) {
    const entries = page.filter(({ key, value }) =>
      value.stamp[0] >= since && !isOwnName(key.name)
    );
    if (entries.length > 0) yield entries;
  }
}

/** The number and size of the current files below a prefix. @throws as scanCatalog() */
export async function countFiles(
  ports: ChangedScanPorts,
  { prefix, signal }: { readonly prefix: string; readonly signal: AbortSignal | undefined },
): Promise<{ readonly files: number; readonly bytes: number }> {
  const indexed = await ports.catalog.index.tryRead(prefix, (call) => call("readTotals", prefix));
  if (indexed !== undefined) return indexed;
  let [files, bytes] = [0, 0];
  for await (const page of scanCatalog(ports, { kind: "file", prefix, signal })) {
    for (const { key, value } of page) {
      const file = value.deleted || key.name.endsWith("/") ? undefined : decodeCurrent(value.body);
      if (file !== undefined) [files, bytes] = [files + 1, bytes + file.size];
    }
  }
  return { files, bytes };
}
