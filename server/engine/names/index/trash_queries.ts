// Index queries for deleted files and earlier versions. They ignore permissions.

import { folderOf } from "../../../../shared/base/paths.ts";
import type { TrashRow, TrashSizeQuery } from "../../../../shared/files/trash_level.ts";
import { hiddenFrom } from "../../../../shared/names/own_names.ts";
import { type IndexTables, kinds, prefixRange, type StoredFolder, trees } from "./index_tables.ts";
import type { IndexedRecord } from "./record_facts.ts";

/** The record of a name, without the fields that only the index needs. */
export type FoundRecord = Pick<IndexedRecord, "name" | "stamp" | "deleted" | "body">;

type DatedName = Pick<TrashRow<never>, "name" | "deletedAt">;

const sortedMax = 2_000;
const byName = `names INDEXED BY names_trash
  WHERE tree = ${trees.trash} AND name >= ? AND name < ? AND NOT (name >= ? AND name < ?)`;

function visibleRange(prefix: string): string[] {
  return [...prefixRange(prefix), ...prefixRange(hiddenFrom(prefix))];
}

/** The trash and version queries that the index worker can run, by name. */
export const trashQueries = {
  readTombstones,
  readTrashSize,
  readTrashChildren,
  readDeletionTimes,
  readTrashRows,
  readFirstDeletion,
};

/** The tombstones in the trash below a prefix, newest first. */
function readTombstones(tables: IndexTables, { prefix, after, since = 0, limit }: {
  readonly prefix: string;
  /** Records that last changed before this time are left out. */
  readonly since?: number;
  readonly after?: readonly [stamp: number, name: string] | undefined;
  readonly limit: number;
}): FoundRecord[] {
  const [stamp, name] = after ?? [Number.MAX_SAFE_INTEGER, ""];
  // A prefix such as `a/rep` selects only part of the folder `a/`. If few deleted files match, look
  // them up by name and sort them. Otherwise scan the trash of `a/` in time order and filter it.
  const isByTime = prefix === folderOf(prefix) ||
    tables.get(`SELECT 1 FROM ${byName} LIMIT 1 OFFSET ${sortedMax}`, ...visibleRange(prefix));
  const [time, rows, params] = isByTime
    ? [
      "trash.stamp",
      "trash CROSS JOIN names ON id = file WHERE folder = ? AND name >= ? AND name < ?",
      [tables.folder(trees.trash, folderOf(prefix))?.id ?? -1, ...prefixRange(prefix)],
    ]
    : ["stamp", byName, visibleRange(prefix)];
  const sql = `SELECT name, ${time} AS stamp, deleted, body FROM ${rows}
    AND ${time} BETWEEN ? AND ? AND (${time} < ? OR name < ?)
    ORDER BY ${time} DESC, name DESC LIMIT ?`;
  return tables.all(sql, ...params, since, stamp, stamp, name, limit);
}

/** Counts the deleted files and deleted folder entries below a prefix, and sums their sizes. */
function readTrashSize(
  tables: IndexTables,
  { prefix, by, since, skipsMarkers }: TrashSizeQuery & { readonly prefix: string },
): { readonly files: number; readonly bytes: number } {
  const isFolder = prefix === folderOf(prefix) && since === undefined;
  if (isFolder && skipsMarkers && by === undefined) {
    const { files = 0, size: bytes = 0 } = tables.folder(trees.trash, prefix) ?? {};
    return { files, bytes };
  }
  const [count, rows, params] = isFolder && !skipsMarkers
    ? ["names", "deleters WHERE folder = ?", [tables.folder(trees.trash, prefix)?.id ?? -1]]
    : [skipsMarkers ? `kind <> ${kinds.marker}` : "1", `${byName} AND changed >= ?`, [
      ...visibleRange(prefix),
      since ?? 0,
    ]];
  const sql = `SELECT total(${count}) AS files, total(size) AS bytes FROM ${rows}
    AND author = ifnull(?, author)`;
  return { files: 0, bytes: 0, ...tables.get<object>(sql, ...params, by ?? null) };
}

/** Lists a folder's most recently deleted children, and counts those beyond the limit. */
function readTrashChildren(tables: IndexTables, { folder, except, limit }: {
  readonly folder: string;
  /** A subfolder to leave out. */
  readonly except: string | undefined;
  readonly limit: number;
}): { readonly rows: DatedName[]; readonly omitted: number } {
  const row = tables.folder(trees.trash, folder);
  if (row === undefined) return { rows: [], omitted: 0 };
  const sql = `SELECT name, changed AS deletedAt FROM (
    SELECT ?4 || segment AS name, changed, sort FROM folders
      WHERE parent = ?1 AND ?4 || segment <> ?3 UNION ALL
    SELECT name, changed, sort FROM names WHERE parent = ?1 AND kind = ${kinds.file}
    ORDER BY changed DESC, sort LIMIT ?2)`;
  const rows = tables.all<DatedName>(sql, row.id, limit, except ?? "", folder);
  const excepted = except !== undefined && tables.folder(trees.trash, except) ? 1 : 0;
  return { rows, omitted: row.child_files + row.child_folders - excepted - rows.length };
}

/** Returns the deletion time of each named file in the trash. Folders are skipped. */
function readDeletionTimes(tables: IndexTables, names: readonly string[]): DatedName[] {
  const sql = `SELECT name, changed AS deletedAt FROM names
    WHERE name = ? AND tree = ${trees.trash} AND kind = ${kinds.file}`;
  return names.flatMap((name) => tables.all(sql, name));
}

/**
 * Summarizes a folder, or each file of a name that was deleted at a time, for the trash listing. If
 * a folder contains exactly one deleted file, the result includes that file's record.
 */
function readTrashRows(tables: IndexTables, dated: DatedName): TrashRow<FoundRecord>[] {
  const { name } = dated;
  if (!name.endsWith("/")) return fileRows(tables, dated);
  const folder = tables.folder(trees.trash, name);
  if (folder === undefined) return [];
  const { id, files, size: bytes, changed: deletedAt } = folder;
  const sql = "SELECT author FROM deleters WHERE folder = ? AND author <> ''";
  const deletedBy = new Set(tables.all<{ author: string }>(sql, id).map(({ author }) => author));
  const isSingle = folder.names === 1 && files === 1;
  const [file] = isSingle ? readTombstones(tables, { prefix: name, limit: 1 }) : [];
  return [{ name, files, bytes, deletedAt, deletedBy, file }];
}

function fileRows(tables: IndexTables, { name, deletedAt }: DatedName): TrashRow<FoundRecord>[] {
  return tables.all<FoundRecord & Pick<StoredFolder, "size" | "author">>(
    `SELECT name, stamp, deleted, body, size, author FROM names
       WHERE name = ? AND tree = ${trees.trash} AND changed = ?`,
    name,
    deletedAt,
  ).map(({ size: bytes, author, ...file }) => (
    { name, files: 1, bytes, deletedAt, deletedBy: new Set(author ? [author] : []), file }
  ));
}

/**
 * When the oldest file in the trash below a prefix was deleted; null if there is none. If any was
 * deleted before `floor`, its time is returned instead, which saves reading the others.
 */
function readFirstDeletion(
  tables: IndexTables,
  { prefix, floor }: { readonly prefix: string; readonly floor: number },
): number | null {
  const read = (sql: string, ...more: number[]) =>
    tables.get<{ at: number | null }>(sql, ...visibleRange(prefix), ...more)?.at ?? null;
  return read(`SELECT changed AS at FROM ${byName} AND changed < ? LIMIT 1`, floor) ??
    read(`SELECT min(changed) AS at FROM ${byName}`);
}
