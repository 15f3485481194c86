// Index queries for folder pages: sorted children and totals.

import { folderOf } from "../../../../shared/base/paths.ts";
import {
  addToFolder,
  type FolderRow,
  type LevelPage,
  type LevelQuery,
  type NamedFile,
} from "../../../../shared/names/folder_level.ts";
import { isShownPicture } from "../../../../shared/files/file_kind.ts";
import { type IndexTables, kinds, prefixRange, type StoredFolder, trees } from "./index_tables.ts";
import { parseAuthor } from "./record_facts.ts";

type ListedFolder = Pick<StoredFolder, "name" | "files" | "size" | "changed" | "author">;

const orders = { name: "sort", size: "size DESC, sort", changed: "changed DESC, sort" } as const;
/** The search for the next picture gives up after about this many other files. */
const pictureGapMax = 2_048;

/** The folder queries that the index worker can run, by name. */
export const folderQueries = {
  readLevel,
  readTotals,
  countMarkers,
  readAdjacentPictures,
};

/** One page of the folders and files directly below a prefix. */
function readLevel(
  tables: IndexTables,
  { prefix, order = "name", from = 0, limit }: LevelQuery & { readonly prefix: string },
): Omit<LevelPage, "isWhole"> {
  const above = folderOf(prefix);
  const folder = tables.folder(trees.live, above);
  if (folder === undefined) {
    return { folders: [], files: [], folderCount: 0, fileCount: 0, total: { files: 0, bytes: 0 } };
  }
  const params = [folder.id, above, ...prefixRange(prefix.slice(above.length))];
  const within = (range: string) => `WHERE parent = ?1 ${prefix === above ? "" : range}`;
  const folderRows = `folders ${within("AND segment >= ?3 AND segment < ?4")}`;
  const fileRows = `names ${within("AND name >= ?2 || ?3 AND name < ?2 || ?4")}
    AND kind = ${kinds.file}`;
  const sum = (files: string, rows: string) =>
    tables.get<Record<"count" | "files" | "size", number>>(
      `SELECT count(*) AS count, total(${files}) AS files, total(size) AS size FROM ${rows}`,
      ...params,
    ) ?? { count: 0, files: 0, size: 0 };
  const countMatches = () => {
    const [folders, files] = [sum("files", folderRows), sum("1", fileRows)];
    const total = { files: folders.files + files.files, bytes: folders.size + files.size };
    return { folderCount: folders.count, fileCount: files.count, total };
  };
  const counts = prefix !== above ? countMatches() : {
    folderCount: folder.child_folders,
    fileCount: folder.child_files,
    total: { files: folder.files - folder.finder_files, bytes: folder.size - folder.finder_size },
  };
  const page = `ORDER BY ${orders[order]} LIMIT ?5 OFFSET ?6`;
  const folders = tables.all<ListedFolder>(
    `SELECT ?2 || segment AS name, files, size, changed, author FROM ${folderRows} ${page}`,
    ...params,
    limit,
    from,
  );
  const files = tables.all<NamedFile>(
    `SELECT name, size, changed AS changedAt FROM ${fileRows} ${page}`,
    ...params,
    limit - folders.length,
    Math.max(0, from - counts.folderCount),
  );
  return { ...counts, folders: folders.map(folderRowOf), files };
}

/** The totals of everything below a prefix. */
function readTotals(tables: IndexTables, prefix: string): FolderRow {
  const empty = { prefix, files: 0, bytes: 0, changedAt: 0 };
  if (prefix === folderOf(prefix)) {
    const folder = tables.folder(trees.live, prefix);
    return folder === undefined ? empty : folderRowOf(folder);
  }
  const { total, folderCount } = readLevel(tables, { prefix, limit: 0 });
  const newest = (from: number) => readLevel(tables, { prefix, order: "changed", from, limit: 1 });
  const files = newest(folderCount).files.map((file) => ({ ...file, files: 1, bytes: 0 }));
  return { ...[...newest(0).folders, ...files].reduce(addToFolder, empty), ...total };
}

/** Counts the explicit folder entries, as opposed to files, below a folder. */
function countMarkers(tables: IndexTables, folder: string): number {
  const { names = 0, files = 0 } = tables.folder(trees.live, folder) ?? {};
  return names - files;
}

/** The nearest pictures before and after a file in its folder, by name. */
function readAdjacentPictures(
  tables: IndexTables,
  name: string,
): Readonly<Record<"previous" | "next", string | undefined>> {
  type Row = { name: string; size: number; parent: number; sort: string };
  const select = `SELECT name, size, parent, sort FROM names
    WHERE kind = ${kinds.file} AND tree = ${trees.live}`;
  const nearest = (direction: string): string | undefined => {
    const sql = `${select} AND parent = ? AND sort ${direction} LIMIT ?`;
    let last = tables.get<Row>(`${select} AND name = ?`, name);
    for (let limit = 8; last !== undefined && limit <= pictureGapMax; limit *= 4) {
      const rows = tables.all<Row>(sql, last.parent, last.sort, limit);
      const picture = rows.find(isShownPicture);
      if (picture !== undefined) return picture.name;
      last = rows.at(-1);
    }
    return undefined;
  };
  return { previous: nearest("< ? ORDER BY sort DESC"), next: nearest("> ? ORDER BY sort") };
}

function folderRowOf({ name, files, size, changed, author }: ListedFolder): FolderRow {
  const { by } = parseAuthor(author);
  return { prefix: name, files, bytes: size, changedAt: changed, ...by && { by } };
}
