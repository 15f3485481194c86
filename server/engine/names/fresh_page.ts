// A page of a list, with every change that was answered before the list began. The first page is
// read while the other members tell their changes (catalog_freshness.ts). Mostly these concern
// other names, so the page stays right and waits for no commit. Otherwise it is read again. Later
// pages wait for those commits.

import { Buffer } from "node:buffer";
import type { RecordKey, RecordKind } from "../../../shared/cluster/consensus/value.ts";
import type { Catalog } from "./catalog.ts";
import { nextTurn } from "../../platform/work/clock.ts";

/**
 * Gets the last changes of all other members, and waits until reads of the catalog see them.
 * `isNeeded` is called before that wait. If it returns false, there is no wait.
 * @returns false when changes may be missing
 */
export type FreshCatalog = (isNeeded?: () => Promise<boolean>) => Promise<boolean>;

export interface FreshPagePorts {
  readonly catalog: Pick<Catalog, "mark" | "changedSince" | "settled" | "failures">;
  readonly freshCatalog: FreshCatalog;
}

/** The names that a page may have. Without `fresh`, no other member is asked. */
export interface PageScope {
  readonly kind: RecordKind;
  readonly prefix: string;
  readonly after: string | undefined;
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
  const isLater = scope.after !== undefined;
  const isInList = (key: RecordKey) => isOnPage(key, scope, { next: null });
  if (isLater && catalog.changedSince(catalog.mark, isInList)) await catalog.settled();
  // A failed commit may have lost changes that the first page got.
  const asks = scope.fresh || isLater && catalog.failures > 0;
  if (!asks) return { ...await read(), stale: false };
  const { mark } = catalog;
  // The questions leave first. After an error, the second read throws it again.
  const early = nextTurn().then(read).catch(() => undefined);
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
