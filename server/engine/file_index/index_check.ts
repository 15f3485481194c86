// Checks the derived tables of the index against the records that it stores.

import { countedIn, quotaPrefixOf } from "../../../shared/files/quota.ts";
import { type IndexTables, kinds, trees } from "./index_tables.ts";
import { factsOf, type IndexedRecord } from "./record_facts.ts";

const sum = (value: string, table: string, column = "parent"): string =>
  `(SELECT total(${value}) FROM ${table} WHERE ${column} = +folder.id)`;
const isFile = `kind <> ${kinds.marker}`;

const wrongFolder = `SELECT name FROM folders AS folder
  WHERE names <> ${sum("1", "names")} + ${sum("names", "folders")}
    OR files <> ${sum(isFile, "names")} + ${sum("files", "folders")}
    OR size <> ${sum("size", "names")} + ${sum("size", "folders")}
    OR child_files <> ${sum(`kind = ${kinds.file}`, "names")}
    OR child_folders <> ${sum("1", "folders")}
    OR child_files + finder_files <> ${sum("files", "recent")}
    OR tree = ${trees.trash} AND (
      names <> ${sum("1", "trash", "trash.folder")}
      OR size <> ${sum("size", "deleters", "deleters.folder")})
  LIMIT 1`;

/** Reads the whole index. @returns a description of the first error, if there is one */
export function findInconsistency(tables: IndexTables): string | undefined {
  const pages = tables.get<{ quick_check: string }>("PRAGMA quick_check(1)")?.quick_check;
  if (pages !== "ok") return `the file is damaged (${pages})`;
  const folder = tables.get<{ name: string }>(wrongFolder);
  if (folder !== undefined) return `the totals of ${folder.name || "the top folder"} are wrong`;
  const unexplained = new Map(
    tables.all<{ prefix: string; bytes: number }>("SELECT prefix, bytes FROM usage")
      .map(({ prefix, bytes }) => [prefix, bytes]),
  );
  const counted = new Set<string>();
  for (const record of allRecords(tables)) {
    const { entry, contentHashes } = factsOf(record, 0);
    const sql = "SELECT 1 FROM contents WHERE hash = ? AND file = ?";
    if ([...contentHashes].some((hash) => !tables.get(sql, hash, record.id))) {
      return `a CID of ${record.name} is missing`;
    }
    const prefix = quotaPrefixOf(record.name);
    if (prefix === undefined) continue;
    const { bytes, renamed } = countedIn(entry);
    const total = renamed
      .filter(({ cid }) => !counted.has(prefix + cid) && counted.add(prefix + cid))
      .reduce((all, { size }) => all + size, bytes);
    unexplained.set(prefix, (unexplained.get(prefix) ?? 0) - total);
  }
  const [prefix] = [...unexplained].find(([, bytes]) => bytes !== 0) ?? [];
  return prefix && `the quota usage of ${prefix} is wrong`;
}

function* allRecords(tables: IndexTables): Generator<IndexedRecord & { readonly id: number }> {
  const sql = "SELECT id, name, mark, stamp, deleted, body FROM names WHERE id > ? LIMIT 500";
  for (let after: number | undefined = 0; after !== undefined;) {
    const page: (IndexedRecord & { id: number })[] = tables.all(sql, after);
    yield* page;
    after = page.at(-1)?.id;
  }
}
