// Reads of a pool that many callers need: all pages of a list, and answers that must not be stale.

import { nextTurn } from "../../platform/work/clock.ts";
import { staleRefusal } from "../../../shared/api/stale_reads.ts";
import { SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { allPages, type Paging } from "../../../shared/base/paging.ts";
import type { EntryPage, EntryQuery, FileInfo, OpenFile, ReadOptions } from "./read_results.ts";
import type { Pool } from "./pool.ts";

type Abortable = Pick<Paging<string>, "signal">;

const entriesAtOnce = 1_000;

/** The rule for every read by name: it is current, or it fails. @throws {SkyringError} no_quorum */
export function requireCurrent(
  { name, stale }: Pick<FileInfo, "name" | "stale">,
  options: ReadOptions = {},
): void {
  if (!stale || options.stale) return;
  if (options.stale === false) throw staleRefusal(name);
  const text = `Cannot determine the current version of ${name}: too few of its voters responded`;
  throw new SkyringError("no_quorum", text, { data: { name }, retriable: true });
}

/** The pool for a client that has, or has not, opted in to stale reads. */
export function withStale(pool: Pool, stale: boolean): Pool {
  return {
    ...pool,
    open: (name, options) => pool.open(name, { stale, ...options }),
    stat: (name, options) => pool.stat(name, { stale, ...options }),
    versions: (name, options) => pool.versions(name, { stale, ...options }),
    blocks: (name, options) => pool.blocks(name, { stale, ...options }),
  };
}

/**
 * Refuses a list that may lack a name. Programs delete what a list does not show.
 * @throws {SkyringError} no_quorum
 */
export function requireWhole(
  { stale }: Partial<Pick<EntryPage, "stale">>,
  options: ReadOptions = {},
): void {
  if (!stale || options.stale) return;
  if (options.stale === false) throw staleRefusal("this folder");
  throw new SkyringError(
    "no_quorum",
    "Cannot list all files: a node that may have more of them did not respond",
    {
      retriable: true,
    },
  );
}

/**
 * All entries, page by page. A fresh list is whole, or ends with an error.
 * @throws {SkyringError} no_quorum, and as Pool.entries() and allPages()
 */
export async function* entryPages(
  pool: Pick<Pool, "entries">,
  { fresh = false, signal, ...query }: Omit<EntryQuery, "after" | "limit"> & Abortable,
): AsyncGenerator<EntryPage["items"]> {
  const read = async (after: string | undefined): Promise<EntryPage> => {
    // Cached pages need no I/O, so other requests and the abort would wait for the whole list.
    if (after !== undefined) await nextTurn();
    const isFirst = after === undefined;
    return await pool.entries({ ...query, after, limit: entriesAtOnce, fresh: fresh && isFirst });
  };
  for await (const page of allPages(read, { signal })) {
    requireWhole(page);
    yield page.items;
  }
}

/** All files below a prefix, page by page. @throws as entryPages() */
export async function* filePages(
  pool: Pick<Pool, "entries">,
  query: Pick<EntryQuery, "prefix" | "fresh"> & Abortable,
): AsyncGenerator<readonly FileInfo[]> {
  for await (const items of entryPages(pool, query)) {
    yield items.flatMap((entry) => entry.kind === "file" ? [entry.info] : []);
  }
}

/** A file; undefined without one. @throws {SkyringError} when nobody can tell */
export function openIfThere(
  name: string,
  pool: Pick<Pool, "open">,
  options?: ReadOptions,
): Promise<OpenFile | undefined> {
  return undefinedIf("not_found", pool.open(name, options));
}
