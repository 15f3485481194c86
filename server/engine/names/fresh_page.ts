// The first page of a list, with every change that was answered before (catalog_freshness.ts). The
// page is read while the other members answer. Mostly their changes concern other names, so the
// page stays right, and the list waits for no commit. Otherwise the page is read again.

import { Buffer } from "node:buffer";
import { setImmediate as turn } from "node:timers/promises";
import type { RecordKey, RecordKind } from "../../../shared/consensus/value.ts";
import type { Catalog } from "./catalog.ts";

/**
 * Gets the last changes of all other members, and waits until reads of the catalog see them.
 * `isNeeded` is asked before that wait, and may refuse it.
 * @returns false when changes may be missing
 */
export type FreshCatalog = (isNeeded?: () => Promise<boolean>) => Promise<boolean>;

export interface FreshPagePorts {
  readonly catalog: Pick<Catalog, "mark" | "changedSince">;
  readonly freshCatalog: FreshCatalog;
}

/** The names that a page may have. Without `fresh`, no other member is asked. */
export interface PageScope {
  readonly kind: RecordKind;
  readonly prefix: string;
  readonly fresh: boolean;
}

/**
 * Reads a page once or twice. Its `next` is its last name or common prefix, and null at the end.
 * `stale`: changes may be missing. @throws as `read` does
 */
export async function freshPage<Page extends { readonly next: string | null }>(
  { catalog, freshCatalog }: FreshPagePorts,
  scope: PageScope,
  read: () => Page | Promise<Page>,
): Promise<Page & { readonly stale: boolean }> {
  if (!scope.fresh) return { ...await read(), stale: false };
  const { mark } = catalog;
  // The questions leave first. After an error, the second read tells it.
  const early = turn().then(read).catch(() => undefined);
  let page: Page | undefined;
  const isFresh = await freshCatalog(async () => {
    const first = await early;
    if (first && !catalog.changedSince(mark, (key) => isOnPage(key, scope, first))) page = first;
    return page === undefined;
  });
  return { ...page ?? await read(), stale: !isFresh };
}

function isOnPage(
  { kind, name }: RecordKey,
  scope: PageScope,
  { next }: { readonly next: string | null },
): boolean {
  if (kind !== scope.kind || !name.startsWith(scope.prefix)) return false;
  if (next === null || name.startsWith(next)) return true;
  return Buffer.compare(Buffer.from(name), Buffer.from(next)) < 0; // the order of the catalog
}
