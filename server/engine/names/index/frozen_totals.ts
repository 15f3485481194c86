// Counts the labelled records of each data set, so that nobody needs to read them to learn whether
// it is complete. A record counts for the root that its label and its name imply, as in isPartOf().
//
// Releases that lack this table cannot open a pool with data sets, so it needs no backfill.

import { foldersAbove, isFolder } from "../../../../shared/base/paths.ts";
import { decodeCurrent } from "../../../../shared/files/file_entry.ts";
import { isImplied } from "../../../../shared/files/file_labels.ts";
import type { FileRecord } from "../../../../shared/files/file_record.ts";
import { dataSetOf, type FrozenFolder } from "../../../../shared/files/frozen.ts";
import { type IndexTables, kinds, prefixRange, trees } from "./index_tables.ts";

const schema = `CREATE TABLE IF NOT EXISTS frozen (
  root, id, names, files, bytes, PRIMARY KEY (root, id)
) WITHOUT ROWID`;

const selectMarkers = `WITH RECURSIVE below (id) AS (
    VALUES (?) UNION ALL SELECT folders.id FROM below CROSS JOIN folders WHERE parent = below.id
  ) SELECT body FROM below CROSS JOIN names WHERE parent = below.id AND kind = ${kinds.marker}`;

/** What a data set's folder has now. `files` and `bytes` count only its own files. */
export interface FrozenTally {
  readonly files: number;
  readonly bytes: number;
  /** Whether the folder also has files or folders that are not part of the data set. */
  readonly hasOthers: boolean;
}

/** `names` counts files and folder markers. */
type Sums = Record<"names" | "files" | "bytes", number>;

/** The queries about data sets that the index worker can run, by name. */
export const frozenQueries = { readFrozenTally, readFrozenRoots };

/** The pending changes of one index to the totals of its data sets. */
export class FrozenTotals {
  readonly #tables: IndexTables;
  readonly #pending = new Map<string, FrozenFolder & Sums>();

  constructor(tables: IndexTables) {
    this.#tables = tables;
    tables.exec(schema);
  }

  /** Adds the current file of a name to its data set, or subtracts it if `sign` is -1. */
  count(name: string, file: FileRecord | undefined, sign: 1 | -1): void {
    const dataSet = dataSetOf(name, file);
    if (file === undefined || dataSet === undefined) return;
    const key = `${dataSet.id} ${dataSet.root}`;
    const sums = this.#pending.get(key) ?? { ...dataSet, names: 0, files: 0, bytes: 0 };
    this.#pending.set(key, sums);
    sums.names += sign;
    if (isFolder(name)) return;
    sums.files += sign;
    sums.bytes += sign * file.size;
  }

  write(): void {
    const add = `INSERT INTO frozen VALUES (?, ?, ?, ?, ?) ON CONFLICT DO UPDATE
      SET names = names + ?3, files = files + ?4, bytes = bytes + ?5`;
    for (const { root, id, names, files, bytes } of this.#pending.values()) {
      this.#tables.run(add, root, id, names, files, bytes);
      this.#tables.run("DELETE FROM frozen WHERE root = ? AND id = ? AND names <= 0", root, id);
    }
    this.#pending.clear();
  }
}

/** Whether a file has no label, or its data set has totals. */
export function hasFrozenTotals(
  tables: IndexTables,
  name: string,
  file: FileRecord | undefined,
): boolean {
  const dataSet = dataSetOf(name, file);
  return dataSet === undefined || sumsOf(tables, dataSet) !== undefined;
}

function readFrozenTally(tables: IndexTables, dataSet: FrozenFolder): FrozenTally {
  const { names = 0, files = 0, bytes = 0 } = sumsOf(tables, dataSet) ?? {};
  const folder = tables.folder(trees.live, dataSet.root);
  if (folder === undefined || folder.names === names) return { files, bytes, hasOthers: false };
  // Sharing a subfolder may have given it an implied marker, which does not count.
  const hasOthers = folder.files > files || folder.names > names + countImplied(tables, folder.id);
  return { files, bytes, hasOthers };
}

/** The folders of the data sets that have records and are above, at or below a folder. */
function readFrozenRoots(tables: IndexTables, folder: string): string[] {
  const sql = `SELECT root FROM frozen WHERE root IN (SELECT value FROM json_each(?))
    UNION SELECT root FROM frozen WHERE root >= ? AND root < ?`;
  const above = JSON.stringify(foldersAbove(folder));
  return tables.all<{ root: string }>(sql, above, ...prefixRange(folder)).map(({ root }) => root);
}

function countImplied(tables: IndexTables, folderId: number): number {
  const markers = tables.all<{ body: Uint8Array }>(selectMarkers, folderId);
  return markers.filter(({ body }) => isImplied(decodeCurrent(body))).length;
}

function sumsOf(tables: IndexTables, { root, id }: FrozenFolder): Sums | undefined {
  return tables.get("SELECT names, files, bytes FROM frozen WHERE root = ? AND id = ?", root, id);
}
