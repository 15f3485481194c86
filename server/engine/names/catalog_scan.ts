// The one way for background work to read many entries of the catalog. It reads a page at a time,
// and lets other work run in between. Entries that change meanwhile may be seen in either state.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { RecordKey, RecordKind } from "../../../shared/cluster/consensus/value.ts";
import type { CatalogEntry } from "../../../shared/names/catalog_entry.ts";
import { beforePrefix } from "../../../shared/names/prefix_bounds.ts";
import type { Clock } from "../../platform/work/clock.ts";
import type { Catalog } from "./catalog.ts";

/** What a scan reads and waits with. */
export interface ScanPorts {
  readonly catalog: Pick<Catalog, "page" | "whenCached" | "cleared">;
  readonly clock: Pick<Clock, "now" | "sleep">;
}

/** Which entries to read. Tombstones are among them. */
export interface ScanRange {
  /** By default all kinds. */
  readonly kind?: RecordKind | undefined;
  /** Needs a kind. */
  readonly prefix?: string | undefined;
  /** The key after which to go on. */
  readonly after?: RecordKey | undefined;
}

/** How a scan runs. */
export interface Scan extends ScanRange {
  /** The ms to rest after a page that took so many ms, with the caller's work. By default none. */
  readonly pace?: (workedMs: number) => number;
  readonly signal?: AbortSignal | undefined;
}

/** A page blocks the node's thread for a few milliseconds. */
const pageEntries = 500;

/**
 * All entries of a range in the order of their keys, page by page.
 * @throws the signal's reason; {SkyringError} unavailable if the catalog is emptied meanwhile
 */
export async function* scanCatalog(
  { catalog, clock }: ScanPorts,
  { pace, signal, ...range }: Scan,
): AsyncGenerator<readonly CatalogEntry[]> {
  const { cleared } = catalog;
  for (let { after } = range;;) {
    signal?.throwIfAborted();
    const beganAt = clock.now();
    const { entries, next } = await catalog.whenCached(() =>
      readRange(catalog, { ...range, after })
    );
    assertNotCleared(catalog, cleared);
    if (entries.length > 0) yield entries;
    if (next === undefined) return;
    after = next;
    await clock.sleep(pace?.(Math.abs(clock.now() - beganAt)) ?? 0, signal);
  }
}

/**
 * Checks that the catalog has not been emptied since the caller read its `cleared` counter.
 * @throws {SkyringError} unavailable
 */
export function assertNotCleared(catalog: Pick<Catalog, "cleared">, cleared: number): void {
  if (catalog.cleared === cleared) return;
  const text = "Cannot list all files yet: this node is rebuilding its file catalog";
  throw new SkyringError("unavailable", text, { retriable: true });
}

/** One page of a range, and the key to go on after. For callers that must read between merges. */
export function readRange(
  catalog: Pick<Catalog, "page">,
  { kind, prefix = "", after }: ScanRange,
): { readonly entries: readonly CatalogEntry[]; readonly next: RecordKey | undefined } {
  // The prefix itself may be a name: a folder's marker.
  const start = after ?? (kind === undefined ? null : { kind, name: beforePrefix(prefix) });
  const page = catalog.page({
    after: start,
    limit: pageEntries,
    within: kind && prefix ? { kind, prefix } : undefined,
  });
  const isInRange = (key: RecordKey) =>
    (kind === undefined || key.kind === kind) && key.name.startsWith(prefix);
  const last = page[pageEntries - 1]?.key;
  return {
    entries: page.filter(({ key }) => isInRange(key)),
    next: last !== undefined && isInRange(last) ? last : undefined,
  };
}
