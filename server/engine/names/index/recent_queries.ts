// The index query of the "Recent" page. It reads the rollups, and ignores permissions.
//
// A group is everything that one author did below a folder in one hour. It is split by subfolder
// as long as that gives only a few rows, so unrelated edits are listed separately. A folder that
// was uploaded or deleted as a whole is never split.

import { folderOf } from "../../../../shared/base/paths.ts";
import {
  changesMax,
  type FileChange,
  hourMs,
  namedMax,
  newestFirst,
  type RecentChange,
  type RecentPage,
  type RecentQuery,
} from "../../../../shared/names/recent_changes.ts";
import { type IndexTables, prefixRange, type Tree, trees } from "./index_tables.ts";
import { authorValuesOf, parseAuthor } from "./record_facts.ts";
import { spaceIdOf } from "./rollups.ts";

/** A row of `activity`, with the name of its folder. */
interface Group {
  readonly folder: number;
  readonly name: string;
  readonly tree: Tree;
  readonly author: string;
  readonly hour: number;
  readonly files: number;
  readonly edits: number;
  readonly at: number;
}

/** A row of `space`, and the path of its parent. */
interface Root {
  readonly id: number;
  readonly above: string;
}

type IndexQuery = RecentQuery & { readonly prefixes: readonly string[]; readonly tree: Tree };
type Row = Omit<RecentChange, "pageAt">;

const rowsPerGroupMax = 8;
const detailedRowsPerGroupMax = 200;
const filesPerPage = 100;
/** A folder that has received files in every hour for longer than this is not one upload. */
const uploadHoursMax = 72;
/** Its first parameter is the path of the folder's parent. */
const selectGroup =
  `SELECT folder, ? || segment AS name, tree, author, hour, activity.files, edits, at
  FROM activity CROSS JOIN space ON id = folder`;

/** Reads one page of the changes below some prefixes. */
export function readRecent(tables: IndexTables, query: IndexQuery): RecentPage<RecentChange> {
  if (query.listsFiles && query.by !== undefined) return readFiles(tables, query, query.by);
  const roots = query.prefixes.flatMap((prefix) => rootsAt(tables, prefix));
  let groups: Group[] = [];
  for (const root of roots) {
    const since = groups[changesMax]?.at ?? 0;
    groups.push(...newestGroups(tables, { ...query, root, since, limit: changesMax + 1 }));
    groups = groups.sort((one, other) => other.at - one.at).slice(0, changesMax + 1);
  }
  const overflowAt = groups[changesMax]?.at;
  if (overflowAt !== undefined && overflowAt === groups[changesMax - 1]?.at) {
    // The cursor is a time, so a page cannot end between groups with equal times.
    const tie = { ...query, since: overflowAt, before: overflowAt + 1, limit: -1 };
    groups = groups.filter(({ at }) => at > overflowAt)
      .concat(roots.flatMap((root) => newestGroups(tables, { ...tie, root })));
  }
  const items: RecentChange[] = [];
  for (const group of groups) {
    const next = items.at(-1)?.pageAt;
    if (items.length >= changesMax && group.at !== next) return { items, next };
    for (const row of splitGroup(tables, group, query)) items.push({ ...row, pageAt: group.at });
  }
  return { items, next: overflowAt };
}

/** Reads one page of an author's files, one row each, by the time at which they were stored. */
function readFiles(tables: IndexTables, query: IndexQuery, by: string): RecentPage<RecentChange> {
  const { prefixes, tree, before = Number.MAX_SAFE_INTEGER } = query;
  const parents = prefixes.flatMap((prefix) => tables.folder(tree, prefix)?.id ?? []);
  const sql = `SELECT name, author, stored AS at FROM names WHERE parent = ? AND author = ?
    AND stored >= ? AND stored < ? ORDER BY stored DESC LIMIT ?`;
  const read = (since: number, limit: number) =>
    newestFirst(
      parents.flatMap((parent) =>
        authorValuesOf(by).flatMap((author) =>
          tables.all<FileChange & { author: string }>(sql, parent, author, since, before, limit)
        )
      ),
    );
  const newest = read(0, filesPerPage + 1);
  const next = newest.length > filesPerPage ? newest[filesPerPage - 1]?.at : undefined;
  // The cursor is a time, so a page cannot end between files with equal times.
  const items = (next === undefined ? newest : read(next, -1)).map(({ name, author, at }) => {
    const [folder, latest] = [folderOf(name), [{ name, at }]];
    return { folder, scope: folder, ...parseAuthor(author), files: 1, latest, at, pageAt: at };
  });
  return { items, next };
}

/**
 * Finds the folders that a prefix selects: `a/` selects that folder, and `a/b` selects the
 * subfolders of `a/` whose names start with `b`.
 */
function rootsAt(tables: IndexTables, prefix: string): Root[] {
  const above = folderOf(prefix);
  const id = spaceIdOf(tables, above);
  if (id === undefined) return [];
  if (prefix === above) return [{ id, above: folderOf(prefix.slice(0, -1)) }];
  const sql = "SELECT id, ? AS above FROM space WHERE parent = ? AND segment >= ? AND segment < ?";
  return tables.all(sql, above, id, ...prefixRange(prefix.slice(above.length)));
}

function newestGroups(
  tables: IndexTables,
  query: IndexQuery & { readonly root: Root; readonly since: number; readonly limit: number },
): Group[] {
  const { root: { id, above }, tree, by, since, before = Number.MAX_SAFE_INTEGER, limit } = query;
  const inFolder = `${selectGroup} WHERE folder = ? AND tree = ?`;
  if (by === undefined) {
    const sql = `${inFolder} AND at >= ? AND at < ? ORDER BY at DESC LIMIT ?`;
    return tables.all(sql, above, id, tree, since, before, limit);
  }
  // The unary plus keeps SQLite from scanning every author's rows by time.
  const sql = `${inFolder} AND author = ? AND hour BETWEEN ? AND ? AND +at >= ? AND +at < ?
    ORDER BY hour DESC LIMIT ?`;
  const hours = [since, before].map((at) => Math.floor(at / hourMs));
  return authorValuesOf(by)
    .flatMap((author) => tables.all(sql, above, id, tree, author, ...hours, since, before, limit));
}

/** Splits a group breadth-first into rows. Each of its files is counted in exactly one of them. */
function splitGroup(tables: IndexTables, root: Group, { isDetailed }: RecentQuery): Row[] {
  const rowsMax = isDetailed ? detailedRowsPerGroupMax : rowsPerGroupMax;
  const rows: Row[] = [];
  const queue = [root];
  for (let group = queue.shift(); group; group = queue.shift()) {
    if (!isDetailed && group !== root && isWholeFolder(tables, group)) {
      rows.push(collapse(tables, group));
      continue;
    }
    const rowsLeft = rowsMax - rows.length - queue.length;
    const parts = partsOf(tables, group, rowsLeft + 1);
    const files = parts.reduce((left, part) => left - part.files, group.files);
    if (parts.length + Math.sign(files) > rowsLeft) {
      const isExpanded = isDetailed && rowsLeft === rowsMax;
      rows.push(...isExpanded ? splitPartly(tables, group, parts) : [collapse(tables, group)]);
      continue;
    }
    queue.push(...parts);
    if (files > 0) rows.push(directRow(tables, group, files));
  }
  return rows;
}

/** Lists a folder's own files and its newest subfolders. The last row counts all older ones too. */
function splitPartly(tables: IndexTables, group: Group, parts: readonly Group[]): Row[] {
  const { name, tree, author, hour } = group;
  const sql = "SELECT files FROM recent WHERE parent = ? AND author = ? AND hour = ?";
  const direct = tables.get<Group>(sql, tables.folder(tree, name)?.id ?? -1, author, hour);
  const rows = parts.map((part) => collapse(tables, part));
  const last = rows.pop();
  if (direct) rows.push(directRow(tables, group, direct.files));
  const files = rows.reduce((left, row) => left - row.files, group.files);
  return last ? [...rows, { ...last, folder: name, hasSubfolders: true, files }] : rows;
}

/** The row for the group's files that are directly in its folder. */
function directRow(tables: IndexTables, group: Group, files: number): Row {
  const { name: folder, author } = group;
  const latest = latestFiles(tables, group);
  const at = latest[0]?.at ?? group.at;
  return { folder, scope: folder, ...parseAuthor(author), files, latest, at };
}

/** Whether the group belongs to the upload that created its folder, or to the folder's deletion. */
function isWholeFolder(tables: IndexTables, group: Group): boolean {
  const { folder, name, tree, author, hour, edits } = group;
  if (tree === trees.trash) return tables.folder(trees.live, name) === undefined;
  if (edits > 0) return false;
  const oldest = "SELECT hour FROM activity WHERE folder = ? AND tree = ? ORDER BY at LIMIT 1";
  const firstHour = tables.get<{ hour: number }>(oldest, folder, tree)?.hour ?? hour;
  if (hour - firstHour > uploadHoursMax) return false;
  // Checking both ends of the period costs two rows, however long the upload took.
  const active = `SELECT 1 FROM activity
    WHERE folder = ? AND tree = ? AND author = ? AND hour = ? AND edits = 0`;
  return firstHour === hour ||
    [hour - 1, firstHour].every((one) => tables.get(active, folder, tree, author, one));
}

/** One row for a whole group, which names the deepest folder that contains all its files. */
function collapse(tables: IndexTables, group: Group): Row {
  const { name: scope, author, files, at } = group;
  let common = group;
  let newest = group;
  let hasSubfolders = false;
  while (true) {
    const [part] = partsOf(tables, newest, 1);
    if (part?.files === files) common = part;
    else if (part) hasSubfolders = true;
    if (part?.at !== at) break;
    newest = part;
  }
  const latest = latestFiles(tables, newest);
  return { folder: common.name, scope, hasSubfolders, ...parseAuthor(author), files, latest, at };
}

/** The group's share of each direct subfolder, newest first. */
function partsOf(
  tables: IndexTables,
  { folder, name, tree, author, hour }: Group,
  limit: number,
): Group[] {
  const sql = `${selectGroup}
    WHERE activity.parent = ? AND tree = ? AND author = ? AND hour = ? ORDER BY at DESC LIMIT ?`;
  return tables.all(sql, name, folder, tree, author, hour, limit);
}

/** The group's newest files directly in its folder. */
function latestFiles(tables: IndexTables, { name, tree, author, hour }: Group): FileChange[] {
  const sql = `SELECT name, stored AS at FROM names WHERE parent = ? AND author = ?
    AND stored >= ? AND stored < ? ORDER BY stored DESC LIMIT ${namedMax}`;
  const parent = tables.folder(tree, name)?.id ?? -1;
  return tables.all(sql, parent, author, hour * hourMs, (hour + 1) * hourMs);
}
