// Index queries that separate the records that changed after a time from those that did not.

import type { FolderRow, LevelPage, NamedFile } from "../../../../shared/names/folder_level.ts";
import { type IndexTables, kinds, prefixRange, type StoredFolder, trees } from "./index_tables.ts";
import type { SearchSlice } from "./name_queries.ts";

/** Selects the user files below a prefix that changed at or after `since`, even deleted ones. */
export interface ChangeQuery {
  readonly prefix: string;
  readonly since: number;
  /** The name after which to continue. */
  readonly after?: string | undefined;
  /** Allows the result to omit new files that have never been replaced. */
  readonly skipsNew?: boolean | undefined;
}

type Sums = Pick<StoredFolder, "names" | "files" | "size">;

/** The time-based queries that the index worker can run, by name. */
export const timeQueries = { readChangedNames, readUnchangedLevel };

/**
 * Reads one batch of the names that changed since a time, in byte order. If the pool has fewer than
 * `rows` such changes, one batch has them all. Otherwise each batch examines `rows` names.
 */
function readChangedNames(
  tables: IndexTables,
  { prefix, since, after = "", skipsNew, rows }: ChangeQuery & { readonly rows: number },
): SearchSlice<string> {
  const isChanged = `revised IN (${skipsNew ? "1" : "0, 1"}) AND stamp >= ?1`;
  const inRange = "name >= max(?2, ?4) AND name < ?3 AND name <> ?4";
  const source = hasRows(tables, `names_stamp WHERE ${isChanged}`, [since, rows])
    ? `names_path WHERE ${inRange} AND mark <> ''`
    : `names_stamp WHERE ${isChanged} AND ${inRange}`;
  const row = tables.get<{ names: string; count: number; last: string }>(
    `SELECT json_group_array(name ORDER BY name) FILTER (WHERE ${isChanged}) AS names,
      count(*) AS count, max(name) AS last
      FROM (SELECT name, revised, stamp FROM names INDEXED BY ${source} ORDER BY name LIMIT ?5)`,
    since,
    ...prefixRange(prefix),
    after,
    rows,
  );
  return {
    names: JSON.parse(row?.names ?? "[]"),
    next: row?.count === rows ? row.last : undefined,
  };
}

/** Lists a folder's children by name, counting only files that last changed before `since`. */
function readUnchangedLevel(tables: IndexTables, { prefix, since, limit, including }: {
  readonly prefix: string;
  readonly since: number;
  /**
   * The minimum number of results, if enough exist. Subfolders and files are counted separately.
   */
  readonly limit: number;
  /** Subfolders to return even if they are beyond the limit. */
  readonly including: readonly string[];
}): Omit<LevelPage, "isWhole"> & { readonly self: FolderRow | undefined } {
  const folder = tables.folder(trees.live, prefix);
  if (folder === undefined) {
    const total = { files: 0, bytes: 0 };
    return { folders: [], files: [], folderCount: 0, fileCount: 0, total, self: undefined };
  }
  const changed = sumChanges(tables, folder, since);
  const rowOf = (row: StoredFolder | undefined): FolderRow[] => {
    const less = changed.get(row?.name);
    if (row === undefined || row.names === less?.names) return [];
    const [files, bytes] = [row.files - (less?.files ?? 0), row.size - (less?.size ?? 0)];
    const changedAt = less ? newestBefore(tables, row, { since, files }) : row.changed;
    return [{ prefix: row.name, files, bytes, changedAt }];
  };
  const newCount =
    [...changed].filter(([name, { names }]) =>
      typeof name === "string" && name !== prefix &&
      tables.folder(trees.live, name)?.names === names
    ).length;
  const first = tables.all<StoredFolder>(
    "SELECT *, ? || segment AS name FROM folders WHERE parent = ? ORDER BY sort LIMIT ?",
    prefix,
    folder.id,
    limit && limit + newCount,
  );
  const others = new Set(including).difference(new Set(first.map(({ name }) => name)));
  const files = tables.all<NamedFile>(
    `SELECT name, size, changed AS changedAt FROM names
      WHERE parent = ? AND kind = ${kinds.file} AND stamp < ? ORDER BY sort LIMIT ?`,
    folder.id,
    since,
    limit,
  );
  const [[self], finder] = [rowOf(folder), changed.get(kinds.finder)];
  return {
    self,
    folders: [...first, ...[...others].map((name) => tables.folder(trees.live, name))]
      .flatMap(rowOf),
    files,
    folderCount: folder.child_folders - newCount,
    fileCount: folder.child_files - (changed.get(kinds.file)?.files ?? 0),
    total: {
      files: (self?.files ?? 0) - folder.finder_files + (finder?.files ?? 0),
      bytes: (self?.bytes ?? 0) - folder.finder_size + (finder?.size ?? 0),
    },
  };
}

/**
 * Totals the files below a folder that changed since a time. The result has an entry for the
 * folder, one for each direct subfolder, and one for each `kind` of file directly in the folder.
 */
function sumChanges(
  tables: IndexTables,
  { name: prefix, names }: StoredFolder,
  since: number,
): Map<string | number | undefined, Sums> {
  const isChanged = "revised IN (0, 1) AND stamp >= ?1";
  const isFolderSmaller = hasRows(tables, `names_stamp WHERE ${isChanged}`, [since, names]);
  const slash = "instr(substr(name, length(?2) + 1), '/')";
  const rows = tables.all<Sums & { part: string | number }>(
    `SELECT iif(${slash}, substr(name, 1, length(?2) + ${slash}), kind) AS part,
      count(*) AS names, total(kind <> ${kinds.marker}) AS files, total(size) AS size
      FROM names INDEXED BY ${isFolderSmaller ? "names_path" : "names_stamp"}
      WHERE ${isChanged} AND tree = ${trees.live} AND name >= ?2 AND name < ?3 GROUP BY part`,
    since,
    ...prefixRange(prefix),
  );
  const sum = (of: keyof Sums) => rows.reduce((all, row) => all + row[of], 0);
  return new Map<string | number | undefined, Sums>(rows.map((row) => [row.part, row]))
    .set(prefix, { names: sum("names"), files: sum("files"), size: sum("size") });
}

/**
 * The newest modification time among the files below a folder that are unchanged since `since`. If
 * there are no such files, it uses the times of the folder entries.
 */
function newestBefore(
  tables: IndexTables,
  root: StoredFolder,
  { since, files }: { readonly since: number; readonly files: number },
): number {
  const newestFile = `SELECT changed FROM names WHERE parent = ? AND kind = ? AND stamp < ?
    ORDER BY changed DESC LIMIT 1`;
  const subfolders = `SELECT id, changed FROM folders WHERE parent = ? AND changed > ?
    ORDER BY changed DESC, sort LIMIT ? OFFSET ?`;
  let newest = 0;
  const visit = (id: number): void => {
    for (const kind of files > 0 ? [kinds.file, kinds.finder] : [kinds.marker]) {
      newest = Math.max(
        newest,
        tables.get<StoredFolder>(newestFile, id, kind, since)?.changed ?? 0,
      );
    }
    for (let seen = 0;; seen += seen + 1) {
      const page = tables.all<StoredFolder>(subfolders, id, newest, seen + 1, seen);
      for (const child of page) if (child.changed > newest) visit(child.id);
      if (page.length <= seen) return;
    }
  };
  visit(root.id);
  return newest;
}

function hasRows(tables: IndexTables, source: string, params: [since: number, count: number]) {
  const sql = `SELECT 1 FROM names INDEXED BY ${source} LIMIT 1 OFFSET ?2 - 1`;
  return tables.get(sql, ...params) !== undefined;
}
