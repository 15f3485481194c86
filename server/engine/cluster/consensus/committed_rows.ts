// Reads committed registers, for the catalog. register_rows.ts writes them.

import type { Value } from "../../../../shared/cluster/consensus/value.ts";
import {
  decodeValue,
  decodeValueStart,
  storedFormat,
  valueStartBytesMax,
} from "../../../../shared/cluster/consensus/value_codec.ts";
import type { Database } from "../../../platform/disk/database.ts";
import { keyBytes, keyText } from "./register_rows.ts";
import { ringPlacement } from "./ring_placement.ts";
import { headOf, type RegisterHead } from "./written_rows.ts";

/** The committed value of a register on this disk. @throws {SkyringError} corrupt */
export function readRegister(database: Database, key: string): Value | undefined {
  const sql = "SELECT value FROM register_row WHERE slot = ? AND key = ?";
  const slot = ringPlacement.slotOf(key);
  const { value } = database.readOne<{ value: Uint8Array | null }>(sql, slot, keyBytes(key)) ?? {};
  return value === null || value === undefined ? undefined : decodeValue(value);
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
  const rows = database.read<{ rowid: number; key: Uint8Array; value: Uint8Array | null }>(
    `SELECT rowid, key, CASE substr(value, 1, 1) WHEN ? THEN substr(value, 1, ?) ELSE value END
       AS value FROM register_row WHERE rowid > ? ORDER BY rowid LIMIT ?`,
    new Uint8Array([storedFormat]),
    valueStartBytesMax,
    after,
    limit,
  );
  return {
    rows: rows.map(({ key, value }) => headOf(keyText(key), value && decodeValueStart(value))),
    next: rows.length === limit ? rows.at(-1)?.rowid : undefined,
  };
}
