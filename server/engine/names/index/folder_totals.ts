// Maintains each folder's totals and newest change time in the file index. Changes accumulate in
// memory, so a batch of files updates each ancestor folder once. Sizes and counts are updated
// incrementally. The newest change time is read again from the folder's children, because the
// newest file may have been removed.

import { folderOf } from "../../../../shared/base/paths.ts";
import { folderKey } from "../../../../shared/names/folder_key.ts";
import { ownFolder } from "../../../../shared/names/own_names.ts";
import { hourMs } from "../../../../shared/names/recent_changes.ts";
import { sortKeyOf } from "../../../../shared/names/sort_key.ts";
import {
  type IndexTables,
  kinds,
  searchTextOf,
  segmentOf,
  type StoredFolder,
  type Tree,
  trees,
} from "./index_tables.ts";
import type { TreeItem } from "./record_facts.ts";

const sums = [
  "names",
  "files",
  "size",
  "versions",
  "child_folders",
  "child_files",
  "finder_files",
  "finder_size",
] as const;
const updateFolder = `UPDATE folders SET ${sums.map((sum) => `${sum} = ?`).join()},
  changed = ?, author = ? WHERE id = ?`;

/** A folder whose row has unwritten changes. */
export interface OpenFolder extends Record<typeof sums[number], number> {
  readonly id: number;
  readonly name: string;
  readonly tree: Tree;
  readonly parent: OpenFolder | undefined;
  /** Unwritten changes to this folder's rows in the `recent` and `deleters` tables. */
  readonly recent: Map<string, { readonly author: string; readonly hour: number; files: number }>;
  readonly deleters: Map<string, { names: number; size: number }>;
}

type Newest = Pick<StoredFolder, "changed" | "author">;

/** The pending folder changes of one index. */
export class FolderTotals {
  readonly #tables: IndexTables;
  /** Folders with unwritten changes, each parent before its children. */
  readonly #open = new Map<string, OpenFolder>();

  constructor(tables: IndexTables) {
    this.#tables = tables;
  }

  /** Loads a folder and its ancestors, and creates those that are missing. */
  open(tree: Tree, name: string): OpenFolder {
    const known = this.#open.get(tree + name);
    if (known !== undefined) return known;
    // Internal records form a separate root, so no listing or total of the pool includes them.
    const isRoot = name === "" || name === ownFolder;
    const parent = isRoot ? undefined : this.open(tree, folderOf(name.slice(0, -1)));
    const row = this.#tables.folder(tree, name);
    const id = row?.id ?? this.#create({ tree, name, parent });
    const folder = { id, name, tree, parent, recent: new Map(), deleters: new Map() } as OpenFolder;
    for (const sum of sums) folder[sum] = row?.[sum] ?? 0;
    this.#open.set(tree + name, folder);
    return folder;
  }

  /**
   * Adds an item to the totals of its folder and all ancestors, or subtracts it if `sign` is -1.
   */
  count(folder: OpenFolder, item: TreeItem, sign: 1 | -1): void {
    const { kind, size, stored, author } = item;
    if (kind === kinds.file) folder.child_files += sign;
    if (kind === kinds.finder) {
      folder.finder_files += sign;
      folder.finder_size += sign * size;
    }
    if (stored !== null) {
      const hour = Math.floor(stored / hourMs);
      const group = folder.recent.get(`${hour}/${author}`) ?? { author, hour, files: 0 };
      group.files += sign;
      folder.recent.set(`${hour}/${author}`, group);
    }
    for (let above: OpenFolder | undefined = folder; above; above = above.parent) {
      above.names += sign;
      above.files += kind === kinds.marker ? 0 : sign;
      above.size += sign * size;
      above.versions += sign * item.versions;
      if (item.tree !== trees.trash) continue;
      const sum = above.deleters.get(author) ?? { names: 0, size: 0 };
      above.deleters.set(author, { names: sum.names + sign, size: sum.size + sign * size });
    }
  }

  /** Writes all pending changes, children before their parents. */
  write(): void {
    for (const folder of [...this.#open.values()].reverse()) {
      this.#writeRecent(folder);
      this.#writeDeleters(folder);
      if (folder.names === 0) this.#delete(folder);
      else this.#update(folder);
    }
    this.#open.clear();
  }

  #create({ tree, name, parent }: Pick<OpenFolder, "tree" | "name" | "parent">): number {
    const segment = segmentOf(name);
    const values = [folderKey(name), tree, parent?.id ?? null, segment];
    const sql = "INSERT INTO folders (key, tree, parent, segment, sort) VALUES (?, ?, ?, ?, ?)";
    const id = this.#tables.run(sql, ...values, sortKeyOf(segment.slice(0, -1)));
    const addText = "INSERT INTO folders_text (rowid, text) VALUES (?, ?)";
    this.#tables.run(addText, id, searchTextOf(segment));
    if (parent) parent.child_folders++;
    return id;
  }

  #delete({ id, name, parent }: OpenFolder): void {
    this.#tables.run("DELETE FROM folders WHERE id = ?", id);
    const sql = "INSERT INTO folders_text (folders_text, rowid, text) VALUES ('delete', ?, ?)";
    this.#tables.run(sql, id, searchTextOf(segmentOf(name)));
    if (parent) parent.child_folders--;
  }

  #update(folder: OpenFolder): void {
    const { changed = 0, author = "" } = this.#newestIn(folder) ?? {};
    const values = sums.map((sum) => folder[sum]);
    this.#tables.run(updateFolder, ...values, changed, author, folder.id);
  }

  /**
   * Finds the newest change below a folder. The entries that represent folders themselves count
   * only if there are no files. Otherwise sharing a folder, which rewrites its entry, would look
   * like a change of its contents.
   */
  #newestIn({ id, files, ...folder }: OpenFolder): Newest | undefined {
    const newest = (from: string, value: number): Newest[] =>
      this.#tables.all(
        `SELECT changed, author FROM ${from} AND parent = ? ORDER BY changed DESC, sort LIMIT 1`,
        value,
        id,
      );
    return [
      ...newest("names WHERE kind = ?", files > 0 ? kinds.file : kinds.marker),
      ...folder.finder_files > 0 ? newest("names WHERE kind = ?", kinds.finder) : [],
      ...folder.child_folders > 0 ? newest("folders WHERE files >= ?", Math.min(files, 1)) : [],
    ].sort((one, other) => other.changed - one.changed)[0];
  }

  #writeRecent({ id, name, recent }: OpenFolder): void {
    for (const { author, hour, files } of recent.values()) {
      const key = [id, author, hour];
      this.#tables.run(
        `INSERT INTO recent VALUES (?1, ?2, ?3, ?4, ?5, (
           SELECT max(stored) FROM names
           WHERE parent = ?1 AND author = ?2 AND stored < (?3 + 1) * ${hourMs}
         )) ON CONFLICT DO UPDATE SET files = files + excluded.files, at = excluded.at`,
        ...key,
        name,
        files,
      );
      const sql = "DELETE FROM recent WHERE parent = ? AND author = ? AND hour = ? AND files = 0";
      if (files <= 0) this.#tables.run(sql, ...key);
    }
  }

  #writeDeleters({ id, deleters }: OpenFolder): void {
    const add = `INSERT INTO deleters VALUES (?, ?, ?, ?)
      ON CONFLICT DO UPDATE SET names = names + excluded.names, size = size + excluded.size`;
    const prune = "DELETE FROM deleters WHERE folder = ? AND author = ? AND names = 0";
    for (const [author, { names, size }] of deleters) {
      this.#tables.run(add, id, author, names, size);
      if (names <= 0) this.#tables.run(prune, id, author);
    }
  }
}
