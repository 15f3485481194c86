// The registers and the catalog as the record scrub sees them: two tables of rows that can be
// checked and given checksums.
//
// A register is *misplaced* if its key or an index entry is damaged, so that searches miss it. The
// true key is one that matches the row's hashes: the copy in an index, or the key with one bit
// flipped. Any such fault in the catalog ends its check, because only a rebuild can repair it.

import { decode } from "cborg";
import { registerKey } from "../../../../shared/cluster/consensus/register_key.ts";
import type { RecordKey, Value } from "../../../../shared/cluster/consensus/value.ts";
import { type CopyDigest, flipsOf } from "../../../../shared/names/record_copies.ts";
import type { Database, SqlValue, Statement } from "../../../platform/disk/database.ts";
import { keyBytes, keyText } from "../../cluster/consensus/register_rows.ts";
import { ringPlacement } from "../../cluster/consensus/ring_placement.ts";
import {
  decoded,
  entrySumOf,
  registerColumns,
  registerOf,
  type StoredRegister,
  sumOf,
} from "../../cluster/consensus/row_sums.ts";
import {
  isGap,
  isSound,
  outvotedSum,
  selectWholeEntries,
  type WholeEntry,
} from "../../names/catalog_damage.ts";
import { byKey } from "../../names/catalog_rows.ts";

/** One row, and what it needs. */
export type CheckedRow =
  & { readonly key: string }
  & (
    | { readonly state: "intact" | "damaged" }
    /** `key` is the true one. After `statements`, the row is intact or damaged. */
    | { readonly state: "misplaced"; readonly statements: readonly Statement[] }
    /** Nobody knows whose row it is. `statements` delete it. */
    | { readonly state: "nameless"; readonly statements: readonly Statement[] }
    /** It lacks a checksum. The statements do nothing if the row has changed since. */
    | {
      readonly state: "unverified";
      readonly digest: CopyDigest | undefined;
      readonly confirm: Statement;
      readonly reject: Statement;
    }
  );

export type TableName = "registers" | "catalog";

interface WholeRegister extends StoredRegister {
  readonly rowid: number;
  readonly slot: number;
  readonly key: Uint8Array;
  readonly isIndexed: number;
}

/** A page is checked in a few milliseconds. */
const pageRows = 200;
const reindexRegisters: Statement = { sql: "REINDEX register_row", params: [] };
const selectRegisters = `SELECT rowid, slot, key, ${registerColumns},
    own.rowid IS (SELECT rowid FROM register_row WHERE slot = own.slot AND key = own.key)
    AS isIndexed
  FROM register_row AS own WHERE rowid > ? AND rowid <= ? ORDER BY rowid LIMIT ?`;
/** Has a row if an index has entries that belong to no row of the catalog. */
const miscounted = `SELECT 1 FROM (SELECT count(*) AS rows, total(deleted = 0) AS live,
    total(deleted = 1) AS gone FROM catalog NOT INDEXED)
  WHERE rows <> (SELECT count(point) FROM catalog INDEXED BY catalog_point)
    OR live <> (SELECT count(*) FROM catalog INDEXED BY catalog_names WHERE deleted = 0)
    OR gone <> (SELECT count(*) FROM catalog INDEXED BY catalog_deleted WHERE deleted = 1)`;

/**
 * Checks the catalog page by page.
 * @returns whether it got to the end, without a fault that needs a rebuild @throws as the reads
 */
export async function* checkCatalog(
  database: Database,
): AsyncGenerator<readonly CheckedRow[], boolean> {
  const sql = `${selectWholeEntries} WHERE (kind, name) >= (?, ?) ORDER BY kind, name LIMIT ?`;
  const marked = "SELECT 1 FROM catalog INDEXED BY catalog_point WHERE point = ? AND id = ?";
  let last: WholeEntry | undefined;
  for (;;) {
    const from = last;
    const rows = await database.whenCached(() => {
      const page = database.read<WholeEntry>(sql, from?.kind ?? "", from?.name ?? "", pageRows);
      if (from === undefined || page[0]?.point === from.point) return page;
      // A damaged key has misled the search, unless the row that it sought was dropped meanwhile.
      return database.readOne(marked, from.point, from.id) === undefined ? page : undefined;
    });
    if (!rows?.every((row, at) => isInPlace(row, rows[at - 1]))) return false;
    yield rows.filter(({ point }) => point !== from?.point).map(checkEntry);
    if (rows.length < pageRows) return (await database.readAsync(miscounted)).length === 0;
    last = rows.at(-1);
  }
}

function isInPlace(row: WholeEntry, before: WholeEntry | undefined): boolean {
  if (!isGap(row) && !(row.isIndexed && isSound(row))) return false;
  return before === undefined || byKey({ key: before as RecordKey }, { key: row as RecordKey }) < 0;
}

/** Checks the registers page by page. @throws as Database.read() */
export async function* checkRegisters(database: Database): AsyncGenerator<readonly CheckedRow[]> {
  const newest = "SELECT max(rowid) AS end FROM register_row";
  const end = await database.whenCached(() => database.readOne<{ end: number }>(newest)?.end ?? 0);
  for (let after = 0; after < end;) {
    const rows = await database.whenCached(() =>
      database.read<WholeRegister>(selectRegisters, after, end, pageRows)
    );
    yield rows.map((row) => checkRegister(database, row));
    after = rows[pageRows - 1]?.rowid ?? end;
  }
}

/** Describes a copy of a record, for a comparison with other copies. */
export function digestOf(value: Omit<Value, "recent">): CopyDigest {
  const [version, moment] = [`${value.version}`, `${value.n} ${value.stamp}`];
  const head = sumOf(`${version} ${moment} ${value.deleted}`, value.body);
  return { version, moment, head, content: value.content ? sumOf("", value.content) : null };
}

function checkRegister(database: Database, row: WholeRegister): CheckedRow {
  const { slot, promised, accepted } = row;
  const key = keyText(row.key);
  if (!row.isIndexed || ringPlacement.slotOf(key) !== slot) return placeRegister(database, row);
  const { damage, value } = registerOf(row, key);
  if (damage !== undefined) return { key, state: "damaged" };
  if (row.ballots_sum !== null && row.value_sum !== null) return { key, state: "intact" };
  const setSums = (valueSum: number): Statement => ({
    sql: `UPDATE register_row SET ballots_sum = ?, value_sum = ?
          WHERE slot = ? AND key = ? AND promised IS ? AND accepted IS ? AND value IS ?`,
    params: [
      sumOf(key, promised, accepted),
      valueSum,
      slot,
      row.key,
      promised,
      accepted,
      row.value,
    ],
  });
  const [confirm, reject] = [setSums(sumOf(key, row.value)), setSums(outvotedSum)];
  return { key, state: "unverified", digest: value ? digestOf(value) : undefined, confirm, reject };
}

function placeRegister(database: Database, row: WholeRegister): CheckedRow {
  const { rowid, slot, promised, accepted, ballots_sum: sum } = row;
  const inIndex = "SELECT key FROM register_row WHERE slot = ? AND +rowid = ?";
  const indexed = database.read<{ key: Uint8Array }>(inIndex, slot, rowid).map(({ key }) => key);
  // A slot has too few bits to confirm a guess.
  const key = [row.key, ...indexed, ...sum === null ? [] : flipsOf(row.key)].map(keyText)
    .find((one) =>
      sum === null ? ringPlacement.slotOf(one) === slot : sum === sumOf(one, promised, accepted)
    );
  const remove = { sql: "DELETE FROM register_row WHERE rowid = ?", params: [rowid] };
  if (key === undefined) {
    return { key: keyText(row.key), state: "nameless", statements: [reindexRegisters, remove] };
  }
  // If the key has a new row by now, that one was written without this one's promise and vote.
  const place: SqlValue[] = [ringPlacement.slotOf(key), keyBytes(key), rowid];
  const statements = [reindexRegisters, {
    sql: `UPDATE register_row SET ballots_sum = ${outvotedSum}
          WHERE slot = ? AND key = ? AND rowid <> ?`,
    params: place,
  }, {
    sql: "UPDATE OR IGNORE register_row SET slot = ?, key = ? WHERE rowid = ?",
    params: place,
  }, {
    sql: "DELETE FROM register_row WHERE (slot, key) <> (?, ?) AND rowid = ?",
    params: place,
  }];
  return { key, state: "misplaced", statements };
}

function checkEntry(row: WholeEntry): CheckedRow {
  const { kind, name, n, body, content = null } = row;
  const key = registerKey(row as RecordKey);
  if (isGap(row)) return { key, state: "damaged" };
  if (row.sum !== null && (content === null || row.content_sum !== null)) {
    return { key, state: "intact" };
  }
  const setSums = (sum: number): Statement => ({
    sql: `UPDATE catalog SET sum = ?, content_sum = ?
          WHERE kind = ? AND name = ? AND id = ? AND body = ? AND content IS ?`,
    params: [sum, content && sumOf(key, content), kind, name, row.id, body, content],
  });
  const version = decoded(row.version, decode);
  const stamp = [row.stamp_ms, row.stamp_counter] as const;
  const value = { version, n, stamp, deleted: row.deleted === 1, body, ...content && { content } };
  const [confirm, reject] = [setSums(entrySumOf(row)), setSums(outvotedSum)];
  return { key, state: "unverified", digest: digestOf(value), confirm, reject };
}
