// Presents the catalog's file records to the file index.

import { toHex } from "../../../shared/base/hash.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import { type CatalogEntry, type EntryMark, markOf } from "../../../shared/names/catalog_entry.ts";
import { isSecretName } from "../../../shared/names/own_names.ts";
import type { CatalogView } from "../../../shared/names/reconcile.ts";
import type { Database } from "../../platform/disk/database.ts";
import type { IndexSource } from "./index/index_build.ts";
import type { IndexedRecord } from "./index/record_facts.ts";
import type { CatalogRows } from "./catalog_rows.ts";

type IndexedCatalog = CatalogRows & CatalogView & Pick<IndexSource, "betweenMerges">;

/** The length of a record's version ID in the index. It need only be unique within one name. */
const markBytes = 6;
const pageRows = 500;
const selectMarks = `SELECT lower(group_concat(hex(substr(id, 1, ${markBytes})), '')) AS marks,
  max(name) AS last FROM (SELECT id, name FROM catalog
    WHERE kind = 'file' AND name >= ? AND name < ? ORDER BY name LIMIT ${pageRows})`;
/** Preloads a batch of record bodies. Reading each last byte also loads SQLite's overflow pages. */
const touchBodies = `SELECT max(substr(body, -1)) FROM (SELECT body FROM catalog
  WHERE kind = 'file' AND name >= ? ORDER BY name LIMIT ${pageRows + 1})`;

/** Converts an entry for the index. Secret records lose their body, so no query can find them. */
export function indexedRecord(entry: CatalogEntry, mark: EntryMark = markOf(entry)): IndexedRecord {
  const { key: { name }, value: { stamp: [stamp], deleted, body } } = entry;
  // Copy a body that is a view into a larger buffer. Otherwise, posting it to the index worker
  // would copy that whole buffer.
  const isView = body.length < body.buffer.byteLength;
  return {
    name,
    mark: toHex(mark.id.subarray(0, markBytes)),
    stamp,
    deleted: Number(deleted),
    body: isSecretName(name) ? new Uint8Array() : isView ? new Uint8Array(body) : body,
  };
}

/** Creates the functions through which the file index reads the catalog. */
export function indexSourceOf(catalog: IndexedCatalog, database: Database): IndexSource {
  return {
    fingerprint() {
      const { count, sum } = catalog.fingerprint({ depth: 0, index: 0 });
      return `${count}/${toHex(sum)}`;
    },
    async marks({ from, to }) {
      if (!catalog.isSaved) return undefined;
      type Row = { marks: string | null; last: string };
      const row = await database.whenCached(() => database.readOne<Row>(selectMarks, from, to));
      const marks = row?.marks ?? "";
      return { marks, last: marks.length < 2 * markBytes * pageRows ? undefined : row?.last };
    },
    preloadPage: (prefix, after = prefix) =>
      database.whenCached(() => database.readOne(touchBodies, after)),
    page(prefix, after) {
      // Include the record whose name equals the prefix, such as the entry of the folder `a/`.
      const first = after === undefined ? catalog.uncached(fileKey(prefix)) : undefined;
      const page = catalog.page({ after: fileKey(after ?? prefix), limit: pageRows })
        .filter(({ key }) => key.kind === "file" && key.name.startsWith(prefix));
      const records = [first ?? [], page].flat().map((entry) => indexedRecord(entry));
      return { records, last: page[pageRows - 1]?.key.name };
    },
    async children(prefix) {
      const page = { prefix, after: undefined, delimiter: "/", limit: pageRows };
      return (await database.whenCached(() => catalog.level("file", page))).map(({ name }) => name);
    },
    records: (names) =>
      names.flatMap((name) => catalog.uncached(fileKey(name)) ?? []).map((one) =>
        indexedRecord(one)
      ),
    betweenMerges: (read) => catalog.betweenMerges(read),
  };
}
