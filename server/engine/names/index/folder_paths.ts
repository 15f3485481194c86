// Finds the paths of folders in the index, whose rows have only a parent and a last segment. With
// its whole path in each ancestor's row, a name would cost the square of its depth.

import { compareAsListed } from "../../../../shared/access/people/rights.ts";
import { folderOf } from "../../../../shared/base/paths.ts";
import { type IndexTables, prefixRange, type Tree } from "./index_tables.ts";

/** A folder that a walk has entered, and its subfolders that remain. */
interface Level {
  readonly name: string;
  readonly children: Iterator<Child, void>;
}

interface Child {
  readonly id: number;
  readonly segment: string;
  readonly child_folders: number;
}

/** A walk may end in any folder, so it reads only a few rows ahead. */
const childrenAtOnce = 32;

/** Returns a function from a folder's ID to its path, which reads each ancestor only once. */
export function createPathReader(tables: IndexTables): (id: number) => string {
  const known = new Map<number | null, string>([[null, ""]]);
  const sql = "SELECT parent, segment FROM folders WHERE id = ?";
  return function pathOf(id: number | null): string {
    let path = known.get(id);
    if (path !== undefined) return path;
    const row = tables.get<{ parent: number | null; segment: string }>(sql, id);
    known.set(id, path = row === undefined ? "" : pathOf(row.parent) + row.segment);
    return path;
  };
}

/** Yields the paths that start with `prefix` and sort after `after`, in byte order. */
export function* walkFolders(
  tables: IndexTables,
  { tree, prefix, after }: { readonly tree: Tree; readonly prefix: string; readonly after: string },
): Generator<string, void> {
  const root = tables.folder(tree, folderOf(prefix));
  if (root === undefined || compareAsListed(after, prefixRange(prefix)[1]) >= 0) return;
  if (root.name === prefix && compareAsListed(prefix, after) > 0) yield prefix;
  const enter = (id: number, { name, start }: Record<"name" | "start", string>): Level => {
    const rest = after.startsWith(name) ? after.slice(name.length) : "";
    const resumeAt = rest.slice(0, rest.indexOf("/") + 1) || rest;
    return { name, children: readChildren(tables, { id, start, resumeAt }) };
  };
  const levels = [enter(root.id, { name: root.name, start: prefix.slice(root.name.length) })];
  for (let level = levels.at(-1); level !== undefined; level = levels.at(-1)) {
    const { done, value: child } = level.children.next();
    if (done) {
      levels.pop();
      continue;
    }
    const name = level.name + child.segment;
    if (!after.startsWith(name)) yield name;
    if (child.child_folders > 0) levels.push(enter(child.id, { name, start: "" }));
  }
}

/** Yields the subfolders whose segments begin with `start`, from the segment `resumeAt` on. */
function* readChildren(
  tables: IndexTables,
  { id, start, resumeAt }: { readonly id: number } & Readonly<Record<"start" | "resumeAt", string>>,
): Generator<Child, void> {
  const sql = `SELECT id, segment, child_folders FROM folders
    WHERE parent = ? AND segment >= max(?, ?) AND segment < ? ORDER BY segment LIMIT ?`;
  for (let from = resumeAt;;) {
    const rows = tables.all<Child>(sql, id, from, ...prefixRange(start), childrenAtOnce + 1);
    yield* rows.slice(0, childrenAtOnce);
    const next = rows[childrenAtOnce];
    if (next === undefined) return;
    from = next.segment;
  }
}
