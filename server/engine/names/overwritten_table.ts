// Catalog entries that lost a fork (shared/names/forks.ts). The commit that replaces such an entry
// saves it here, because this catalog may have been its last copy. rollback_watch.ts writes it
// back.

import { sameBallot } from "../../../shared/cluster/consensus/ballot.ts";
import { registerKey } from "../../../shared/cluster/consensus/register_key.ts";
import type { Value } from "../../../shared/cluster/consensus/value.ts";
import { encodeValue } from "../../../shared/cluster/consensus/value_codec.ts";
import type { CatalogEntry } from "../../../shared/names/catalog_entry.ts";
import { judgeFork } from "../../../shared/names/forks.ts";
import type { Database, Statement } from "../../platform/disk/database.ts";
import { readRegister } from "../cluster/consensus/committed_rows.ts";
import { keyBytes, keyText } from "../cluster/consensus/register_rows.ts";
import { intactValueOf, sumOf } from "../cluster/consensus/row_sums.ts";

/** A saved entry under its register key. Its value is undefined if the row is damaged. */
export interface Overwritten {
  readonly id: number;
  readonly key: string;
  readonly value: Value | undefined;
  readonly drop: Statement;
}

interface Replacement {
  readonly entry: CatalogEntry;
  readonly before: CatalogEntry | undefined;
}

/** Whether a change of the catalog replaces an entry that it did not follow from. */
export function isFork({ entry, before }: Replacement): boolean {
  return before !== undefined && judgeFork(before.value, entry.value) !== undefined;
}

/** Saves the loser of a fork, with its content if this node has that. @throws as the reads */
export function saveOverwritten(database: Database, { key, value }: CatalogEntry): Statement {
  const register = registerKey(key);
  const own = key.kind === "key" ? readRegister(database, register) : undefined;
  const bytes = encodeValue(own && sameBallot(own.version, value.version) ? own : value);
  return {
    sql: "INSERT INTO overwritten (key, value, sum) VALUES (?, ?, ?)",
    params: [keyBytes(register), bytes, sumOf(register, bytes)],
  };
}

/** Whether any entry waits to be written back. */
export function hasOverwritten(database: Database): boolean {
  return database.readMemoized("SELECT 1 AS one FROM overwritten LIMIT 1").length > 0;
}

/** A page of the saved entries, in the order of their IDs. */
export function readOverwritten(
  database: Database,
  { after, limit }: { readonly after: number; readonly limit: number },
): Overwritten[] {
  type Row = { id: number; key: Uint8Array; value: Uint8Array; value_sum: number };
  const sql = `SELECT rowid AS id, key, value, sum AS value_sum FROM overwritten
    WHERE rowid > ? ORDER BY rowid LIMIT ?`;
  return database.read<Row>(sql, after, limit).map((row) => {
    const key = keyText(row.key);
    const drop = { sql: "DELETE FROM overwritten WHERE rowid = ?", params: [row.id] };
    return { id: row.id, key, value: intactValueOf(row, key) ?? undefined, drop };
  });
}
