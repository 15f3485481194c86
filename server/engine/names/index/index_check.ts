// Checks the derived tables of the index against the records that it stores. The check runs in
// slices, so that other queries and changes continue in between.

import { afterPrefix } from "../../../../shared/names/prefix_bounds.ts";
import { createPathReader } from "./folder_paths.ts";
import { hasFrozenTotals } from "./frozen_totals.ts";
import { type IndexTables, kinds, trees } from "./index_tables.ts";
import { factsOf, type IndexedRecord } from "./record_facts.ts";

const sum = (value: string, table: string, column = "parent"): string =>
  `(SELECT total(${value}) FROM ${table} WHERE ${column} = +folder.id)`;
const isFile = `kind <> ${kinds.marker}`;

const wrongFolder = `SELECT id FROM folders AS folder
  WHERE id > ? AND id <= ? AND (names <> ${sum("1", "names")} + ${sum("names", "folders")}
    OR files <> ${sum(isFile, "names")} + ${sum("files", "folders")}
    OR size <> ${sum("size", "names")} + ${sum("size", "folders")}
    OR child_files <> ${sum(`kind = ${kinds.file}`, "names")}
    OR child_folders <> ${sum("1", "folders")}
    OR child_files + finder_files <> ${sum("files", "recent")}
    OR tree = ${trees.trash} AND (
      names <> ${sum("1", "trash", "trash.folder")}
      OR size <> ${sum("size", "deleters", "deleters.folder")})
  ) LIMIT 1`;

/**
 * SQL that finds folders whose quota usage differs from their total file size. It skips folders
 * where a difference is valid: those with S3 object versions, and those where a rename has left the
 * same content under several names. It also finds every folder whose key is a hash.
 */
const wrongUsage = `SELECT prefix, bytes FROM usage
  LEFT JOIN folders ON key = prefix AND tree = ${trees.live}
  WHERE bytes <> ifnull(size, 0)
    AND NOT EXISTS (SELECT 1 FROM renamed WHERE renamed.prefix = usage.prefix AND count > 1)
    AND NOT EXISTS (SELECT 1 FROM names INDEXED BY names_versioned
      WHERE versioned = 1 AND names.name >= prefix
        AND names.name < prefix || '${afterPrefix("")}')`;

const sliceRows = 1_000;

/** A batch of rows to check: the next rows of `table` after `afterId`. */
export interface CheckSlice {
  readonly table: "folders" | "names";
  readonly afterId: number;
}

interface SliceResult {
  readonly error: string | undefined;
  readonly isLast: boolean;
}

/** Checks the whole index in batches. @returns a description of the first error, if any */
export async function findInconsistency(
  check: (slice: CheckSlice) => Promise<SliceResult>,
): Promise<string | undefined> {
  for (const table of ["folders", "names"] as const) {
    for (let afterId = 0;; afterId += sliceRows) {
      const { error, isLast } = await check({ table, afterId });
      if (error !== undefined) return error;
      if (isLast) break;
    }
  }
  return undefined;
}

/** Checks one batch of index rows for consistency. It runs in the index's worker thread. */
export function checkSlice(tables: IndexTables, { table, afterId }: CheckSlice): SliceResult {
  const ids = [afterId, afterId + sliceRows];
  const isLast = !tables.get(`SELECT 1 FROM ${table} WHERE id > ?`, afterId + sliceRows);
  if (table === "folders") {
    const id = tables.get<{ id: number }>(wrongFolder, ...ids)?.id;
    if (id === undefined) return { error: undefined, isLast };
    const name = createPathReader(tables)(id) || "the top folder";
    return { error: `the totals of ${name} are wrong`, isLast };
  }
  const sql = "SELECT * FROM names WHERE id > ? AND id <= ?";
  const wrong = tables.all<NameRow>(sql, ...ids).find((row) => !matchesRecord(tables, row));
  if (wrong) return { error: `the size or CID of ${wrong.name} is wrong`, isLast };
  const usage = (isLast ? tables.all<{ prefix: string; bytes: number }>(wrongUsage) : [])
    .find(({ prefix, bytes }) => bytes !== (tables.folder(trees.live, prefix)?.size ?? 0));
  return { error: usage && `the quota usage of ${usage.prefix} is wrong`, isLast };
}

/** Compares complete rollups with the pool's other totals. @returns a description of an error */
export function checkRollups(tables: IndexTables): string | undefined {
  const { size = 0, files = 0 } = tables.folder(trees.live, "") ?? {};
  const sql = `SELECT 1 WHERE (SELECT total(files) FROM space WHERE key = '') = ?1
    AND (SELECT total(bytes) FROM forms WHERE category = 'files') = ?1
    AND (SELECT total(bytes) FROM authors WHERE folder = (SELECT id FROM space WHERE key = '')) = ?1
    AND (SELECT total(files) FROM activity WHERE parent = 0 AND tree = ${trees.live}) = ?2`;
  return tables.get(sql, size, files) ? undefined : "the totals of space or changes are wrong";
}

type NameRow =
  & IndexedRecord
  & Readonly<Record<"id" | "size" | "tree" | "last_expired", number | null>>;

function matchesRecord(tables: IndexTables, row: NameRow): boolean {
  const { entry, item, contentHashes } = factsOf(row, row.last_expired ?? -1);
  const sql = "SELECT 1 FROM contents WHERE hash = ? AND file = ?";
  return row.size === (item?.size ?? null) && row.tree === (item?.tree ?? null) &&
    hasFrozenTotals(tables, row.name, entry.current) &&
    [...contentHashes].every((hash) => tables.get(sql, hash, row.id));
}
