// Index queries for folder pages: sorted children, totals and recent changes.

import { folderOf } from "../../../../shared/base/name.ts";
import {
  addToFolder,
  type FolderRow,
  type LevelPage,
  type LevelQuery,
  type NamedFile,
} from "../../../../shared/names/folder_level.ts";
import {
  changesMax,
  namedMax,
  type RecentChange,
} from "../../../../shared/names/recent_changes.ts";
import { visitorName } from "../../../../shared/access/people/account_forms.ts";
import { isShownPicture } from "../../../../shared/files/file_kind.ts";
import {
  type IndexTables,
  kinds,
  prefixRange,
  type StoredFolder,
  type Tree,
  trees,
} from "./index_tables.ts";
import { parseAuthor } from "./record_facts.ts";

/** The kinds of change on the "Recent" page. `link uploads` is a subset of `uploads`. */
export type RecentKind = "uploads" | "link uploads" | "deletions";

type ListedFolder = Pick<StoredFolder, "name" | "files" | "size" | "changed" | "author">;
type Branch = Pick<StoredFolder, "id" | "stored">;

interface RecentGroup extends Pick<RecentChange, "folder" | "files" | "at"> {
  readonly parent: number;
  readonly author: string;
}

const orders = { name: "sort", size: "size DESC, sort", changed: "changed DESC, sort" } as const;
/** The search for the next picture gives up after about this many other files. */
const pictureGapMax = 2_048;
const inRange = "AND name >= ? AND name < ?";

/** The folder queries that the index worker can run, by name. */
export const folderQueries = {
  readLevel,
  readTotals,
  countMarkers,
  readAdjacentPictures,
  readRecent,
};

/** One page of the folders and files directly below a prefix. */
function readLevel(
  tables: IndexTables,
  { prefix, order = "name", from = 0, limit }: LevelQuery & { readonly prefix: string },
): Omit<LevelPage, "isWhole"> {
  const folder = tables.folder(trees.live, folderOf(prefix));
  const params = [folder?.id ?? -1, ...prefix === folder?.name ? [] : prefixRange(prefix)];
  const where = `WHERE parent = ? ${params.length > 1 ? inRange : ""}`;
  const [folderRows, fileRows] = [`folders ${where}`, `names ${where} AND kind = ${kinds.file}`];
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
  const counts = prefix !== folder?.name ? countMatches() : {
    folderCount: folder.child_folders,
    fileCount: folder.child_files,
    total: { files: folder.files - folder.finder_files, bytes: folder.size - folder.finder_size },
  };
  const page = `ORDER BY ${orders[order]} LIMIT ? OFFSET ?`;
  const folders = tables.all<ListedFolder>(
    `SELECT name, files, size, changed, author FROM ${folderRows} ${page}`,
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

/** The newest changes below some prefixes, newest first. */
function readRecent(
  tables: IndexTables,
  { prefixes, kind }: { readonly prefixes: readonly string[]; readonly kind: RecentKind },
): RecentChange[] {
  const linkUpload = `SELECT 1 FROM recent INDEXED BY recent_visitors
    WHERE author = '${visitorName}' AND folder >= ? AND folder < ? LIMIT 1`;
  const hasLinkUpload = (prefix: string) => tables.get(linkUpload, ...prefixRange(prefix));
  if (kind === "link uploads" && !prefixes.some(hasLinkUpload)) return [];
  const tree = kind === "deletions" ? trees.trash : trees.live;
  const latest = `SELECT name, stored AS at FROM names
    WHERE parent = ? AND author = ? AND stored <= ? ORDER BY stored DESC LIMIT ?`;
  return newestGroups(tables, prefixes.flatMap((prefix) => branchesAt(tables, { tree, prefix })))
    .filter(({ author }) => kind !== "link uploads" || author === visitorName)
    .map(({ parent, author, folder, files, at }) => ({
      folder,
      ...parseAuthor(author),
      files,
      at,
      latest: tables.all(latest, parent, author, at, Math.min(files, namedMax)),
    }));
}

/**
 * Finds the folders that a prefix selects: `a/` selects that folder, and `a/b` selects the
 * subfolders of `a/` whose names start with `b`.
 */
function branchesAt(
  tables: IndexTables,
  { tree, prefix }: { readonly tree: Tree; readonly prefix: string },
): Branch[] {
  const folder = tables.folder(tree, folderOf(prefix));
  if (folder === undefined) return [];
  const sql = `SELECT id, stored FROM folders WHERE parent = ? ${inRange}`;
  return folder.name === prefix ? [folder] : tables.all(sql, folder.id, ...prefixRange(prefix));
}

/**
 * Finds the newest `changesMax` groups of changes below `roots` by best-first search. Each folder
 * row has the time of the newest change below it, so older subtrees are never read.
 */
function newestGroups(tables: IndexTables, roots: readonly Branch[]): RecentGroup[] {
  const groups = `SELECT parent, author, folder, files, at FROM recent
    WHERE parent = ? AND at >= ? ORDER BY at DESC LIMIT ${changesMax}`;
  const children = `SELECT id, stored FROM folders
    WHERE parent = ? AND stored >= ? ORDER BY stored DESC LIMIT ${changesMax}`;
  const best: { at: number; id: number; group: RecentGroup | undefined }[] = [];
  const add = (branches: readonly Branch[], found: readonly RecentGroup[] = []): void => {
    for (const group of found) best.push({ at: group.at, id: group.parent, group });
    for (const { id, stored } of branches) best.push({ at: stored, id, group: undefined });
    best.sort((one, other) => other.at - one.at).splice(changesMax);
  };
  add(roots);
  while (true) {
    const next = best.find(({ group }) => group === undefined);
    if (next === undefined) return best.flatMap(({ group }) => group ?? []);
    const params = [next.id, best[changesMax - 1]?.at ?? 1];
    best.splice(best.indexOf(next), 1);
    add(tables.all(children, ...params), tables.all(groups, ...params));
  }
}

function folderRowOf({ name, files, size, changed, author }: ListedFolder): FolderRow {
  const { by } = parseAuthor(author);
  return { prefix: name, files, bytes: size, changedAt: changed, ...by && { by } };
}
