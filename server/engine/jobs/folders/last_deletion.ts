// A deleted folder returns as it was when it was deleted. The files that had been deleted from it
// earlier stay in the trash, until a second restore asks for them.

import { isFolder } from "../../../../shared/base/paths.ts";
import { lastDeletionStart } from "../../../../shared/files/trash_level.ts";
import { noFile } from "../../../../shared/files/timeline.ts";
import { timelineOf } from "../../../../shared/files/timeline_changes.ts";
import { entryOf } from "../../files/file_records.ts";
import { filePages } from "../../files/pool_reads.ts";
import type { Catalog } from "../../names/catalog.ts";
import type { DeletedFile } from "../../files/version_queries.ts";
import type { Pool } from "../../files/pool.ts";
import { trashPages } from "../bulk/trash_pages.ts";

/** The part of a folder's trash that a restore leaves out. */
export interface OlderTrash {
  /** When the folder's deletion began, in ms since the epoch. */
  readonly since: number;
  /** The number of files that were deleted before that. */
  readonly older: number;
}

type Deletion = Pick<
  DeletedFile,
  "name" | "size" | "deletedAt" | "deletedBy" | "operation" | "isSuperseded"
>;

/** The start and end of a time in which a name had a file, in ms. */
type Period = readonly [number, number];

/** @returns undefined unless `prefix` is a deleted folder with older trash @throws as Pool */
export async function findOlderTrash(pool: Pool, prefix: string): Promise<OlderTrash | undefined> {
  if (!isFolder(prefix) || (await pool.totals(prefix)).files > 0) return undefined;
  const files = (await readDeletions(pool, prefix)).filter(({ isSuperseded }) => !isSuperseded);
  const found = lastDeletionOf(files);
  return found.older === 0 ? undefined : found;
}

/**
 * The deletion of the last folder whose name the current one has reused. `until` is the time since
 * which the name has always had a file.
 * @returns undefined if `prefix` has no files, or the trash has none from before @throws as Pool
 */
export async function findFormerFolder(
  { pool, catalog }: { readonly pool: Pool; readonly catalog: Pick<Catalog, "getAny"> },
  prefix: string,
): Promise<OlderTrash & { readonly until: number } | undefined> {
  if ((await pool.totals(prefix)).files === 0) return undefined;
  const trash = await readDeletions(pool, prefix);
  const periods: Period[] = [];
  const addPeriods = (name: string): void => {
    timelineOf(entryOf({ catalog }, name)).forEach(({ from, content }, at, states) => {
      // The state from time 0 only says that nothing earlier is known.
      if (content !== noFile && from > 0) periods.push([from, states[at - 1]?.from ?? Infinity]);
    });
  };
  for (const { name } of trash) addPeriods(name);
  for await (const page of filePages(pool, { prefix })) {
    for (const { name } of page) addPeriods(name);
  }
  let until = Infinity;
  for (const [start, end] of periods.sort(([, one], [, other]) => Math.sign(other - one) || 0)) {
    if (end >= until) until = Math.min(until, start);
  }
  const former = trash.filter(({ deletedAt }) => deletedAt <= until);
  return former.length === 0 ? undefined : { ...lastDeletionOf(former), until };
}

async function readDeletions(pool: Pool, prefix: string): Promise<Deletion[]> {
  const files: Deletion[] = [];
  for await (const { items } of trashPages(pool, prefix)) {
    for (const { name, size, deletedAt, deletedBy, operation, isSuperseded = false } of items) {
      files.push({ name, size, deletedAt, deletedBy, operation, isSuperseded });
    }
  }
  return files;
}

function lastDeletionOf(files: readonly Deletion[]): OlderTrash {
  const since = lastDeletionStart(files);
  const older = files.filter(({ name, deletedAt }) => deletedAt < since && !isFolder(name)).length;
  return { since, older };
}
