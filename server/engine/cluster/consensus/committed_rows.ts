// Reads committed registers, for the catalog. register_rows.ts writes them.

import { asNodeId } from "../../../../shared/base/ids.ts";
import type { Ballot, Value } from "../../../../shared/cluster/consensus/value.ts";
import { decodeValueStart } from "../../../../shared/cluster/consensus/value_codec.ts";
import type { Database } from "../../../platform/disk/database.ts";
import { keyBytes, keyText } from "./register_rows.ts";
import { ringPlacement } from "./ring_placement.ts";
import { decoded, intactValueOf, registerColumns, type StoredRegister, sumOf } from "./row_sums.ts";
import { headOf, type RegisterHead } from "./written_rows.ts";

/** No catalog has this version, so a sweep reads the key through a quorum, and keeps its blocks. */
const unknownVersion: Ballot = [2 ** 32 - 1, 0, asNodeId("damaged"), 0];

/** The columns of a committed row, unchecked. @throws {SkyringError} corrupt */
export function readStoredRegister(database: Database, key: string): StoredRegister | undefined {
  const sql = `SELECT ${registerColumns} FROM register_row WHERE slot = ? AND key = ?`;
  return database.readOne(sql, ringPlacement.slotOf(key), keyBytes(key));
}

/** The committed value of a register, unless it is damaged. @throws {SkyringError} corrupt */
export function readRegister(database: Database, key: string): Value | undefined {
  const stored = readStoredRegister(database, key);
  return (stored && intactValueOf(stored, key)) ?? undefined;
}

/** The number of the newest committed row; 0 without rows. @throws {SkyringError} corrupt */
export function readLastRegisterNumber(database: Database): number {
  const sql = "SELECT max(rowid) AS last FROM register_row";
  return database.readOne<{ last: number | null }>(sql)?.last ?? 0;
}

/**
 * One page of the committed rows, in the order in which they were created: so they lie on the disk.
 * @returns `next`: the number after which the next page begins; undefined after the last page
 */
export function readRegisterPage(
  database: Database,
  { after = 0, limit }: { readonly after: number | undefined; readonly limit: number },
): { readonly rows: readonly RegisterHead[]; readonly next: number | undefined } {
  type Row = Pick<StoredRegister, "value" | "value_sum"> & { rowid: number; key: Uint8Array };
  const rows = database.read<Row>(
    "SELECT rowid, key, value, value_sum FROM register_row WHERE rowid > ? ORDER BY rowid LIMIT ?",
    after,
    limit,
  );
  return {
    rows: rows.map((row) => headOfStored(keyText(row.key), row)),
    next: rows.length === limit ? rows.at(-1)?.rowid : undefined,
  };
}

/** The head of a row. A damaged value counts as a live one that every catalog lacks. */
export function headOfStored(
  key: string,
  { value, value_sum: sum }: Pick<StoredRegister, "value" | "value_sum">,
): RegisterHead {
  const isIntact = sum === null || sum === sumOf(key, value);
  const start = isIntact ? decoded(value, decodeValueStart) : undefined;
  if (start !== undefined) return headOf(key, start);
  return { key, version: unknownVersion, stampMs: 0, deleted: false };
}
