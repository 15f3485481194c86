// Catalog entries that have lost a fork, or may have (overwritten_file.ts). The commit that
// replaces such an entry saves it here, because this catalog may have been its last copy.
// rollback_watch.ts writes it back.

import { sameBallot } from "../../../shared/cluster/consensus/ballot.ts";
import { registerKey } from "../../../shared/cluster/consensus/register_key.ts";
import type { Value } from "../../../shared/cluster/consensus/value.ts";
import { encodeValue } from "../../../shared/cluster/consensus/value_codec.ts";
import type { CatalogEntry } from "../../../shared/names/catalog_entry.ts";
import { judgeReplacement } from "../../../shared/files/overwritten_file.ts";
import type { Database, Statement } from "../../platform/disk/database.ts";
import { readRegister } from "../cluster/consensus/committed_rows.ts";
import { keyBytes, keyText } from "../cluster/consensus/register_rows.ts";
import { intactValueOf, sumOf } from "../cluster/consensus/row_sums.ts";

/** A saved entry under its register key. Its value is undefined if the row is damaged. */
export interface Overwritten {
  readonly id: number;
  readonly key: string;
  readonly value: Value | undefined;
  /** When it was saved, if no fork is known. In ms since the epoch. */
  readonly doubtedAt: number | null;
  readonly drop: Statement;
}

interface Replacement {
  readonly entry: CatalogEntry;
  readonly before: CatalogEntry | undefined;
}

/**
 * Saves what a change replaces, if it may not follow from that. The entry gets its content if this
 * node has that. @throws as the reads
 */
export function saveOverwritten(
  database: Database,
  { entry, before, now }: Replacement & { readonly now: number },
): Statement[] {
  const verdict = before && judgeReplacement(before, { winner: entry.value, now });
  if (before === undefined || verdict === undefined) return [];
  const register = registerKey(before.key);
  const own = before.key.kind === "key" ? readRegister(database, register) : undefined;
  const { value } = before;
  const bytes = encodeValue(own && sameBallot(own.version, value.version) ? own : value);
  const doubtedAt = verdict === "doubt" ? Math.floor(now) : null;
  return [{
    sql: "INSERT INTO overwritten (key, value, sum, doubted_at) VALUES (?, ?, ?, ?)",
    params: [keyBytes(register), bytes, sumOf(register, bytes), doubtedAt],
  }];
}

/** Whether the loser of a fork waits to be written back. */
export function hasOverwritten(database: Database): boolean {
  const sql = "SELECT 1 AS one FROM overwritten WHERE doubted_at IS NULL LIMIT 1";
  return database.readMemoized(sql).length > 0;
}

/** A page of the saved entries, in the order of their IDs. */
export function readOverwritten(
  database: Database,
  { after, limit }: { readonly after: number; readonly limit: number },
): Overwritten[] {
  type Row = Pick<Overwritten, "id" | "doubtedAt"> & {
    key: Uint8Array;
    value: Uint8Array;
    value_sum: number;
  };
  const sql = `SELECT rowid AS id, key, value, sum AS value_sum, doubted_at AS doubtedAt
    FROM overwritten WHERE rowid > ? ORDER BY rowid LIMIT ?`;
  return database.read<Row>(sql, after, limit).map((row) => {
    const key = keyText(row.key);
    const drop = { sql: "DELETE FROM overwritten WHERE rowid = ?", params: [row.id] };
    const { id, doubtedAt } = row;
    return { id, doubtedAt, key, value: intactValueOf(row, key) ?? undefined, drop };
  });
}
