// Catalog rows that fail their checksums: the error of a read that meets one, and what such a row
// still proves. Its `point` is a hash of its key, and its `id` a hash of its key and version.
//
// A *gap* is a row that a rebuild has left in place of a lost one. It has the key and the ID, and
// fails every read that meets it, so that no listing silently omits the record.

import { Buffer } from "node:buffer";
import { decode } from "cborg";
import { SkyringError } from "../../../shared/base/errors.ts";
import { asNodeId } from "../../../shared/base/ids.ts";
import { compareBallots } from "../../../shared/cluster/consensus/ballot.ts";
import type { Ballot, RecordKey } from "../../../shared/cluster/consensus/value.ts";
import {
  type CatalogEntry,
  type EntryMark,
  markOf,
  pointOf,
} from "../../../shared/names/catalog_entry.ts";
import type { Tables } from "../../platform/disk/memory_tables.ts";
import { decoded, isIntactEntry, type StoredEntry } from "../cluster/consensus/row_sums.ts";

/** All columns of a catalog row, unchecked. */
export interface MarkedEntry extends StoredEntry, EntryMark {}

/** The same, and whether the indexes agree with them. */
export interface WholeEntry extends MarkedEntry {
  readonly isIndexed: number;
}

/** The `sum` of a row that had none, and that the other copies of its record contradict. */
export const outvotedSum = -1;
/** The `sum` of any other gap. */
export const gapSum = -2;

const inIndex = (index: string, where: string) => `EXISTS (SELECT 1 FROM catalog INDEXED BY ${index}
     WHERE ${where} AND kind = own.kind AND name = own.name)`;

/** The SQL for `WholeEntry` rows, up to its conditions. */
export const selectWholeEntries = `SELECT *,
    ${inIndex("catalog_point", "point = own.point AND id = own.id")}
    AND (deleted = 0) = ${inIndex("catalog_names", "deleted = 0")}
    AND (deleted <> 1 OR ${inIndex("catalog_deleted", "deleted = 1 AND stamp_ms = own.stamp_ms")})
    AS isIndexed FROM catalog AS own NOT INDEXED`;

/** Whether a row passes the checksums that it has, and its marks match its key and version. */
export function isSound(row: MarkedEntry): boolean {
  const mark = hashedMark(row);
  return mark?.point === row.point && hasId(row, mark) && isIntactEntry(row);
}

/** Whether a row is a gap, which can be overwritten without another rebuild. */
export function isGap({ sum, isIndexed }: WholeEntry): boolean {
  return (sum === gapSum || sum === outvotedSum) && isIndexed === 1;
}

/** Checks a row. @throws {SkyringError} record_damaged */
export function assertIntact(row: StoredEntry): void {
  if (!isIntactEntry(row)) throw damageError({ kind: row.kind, name: row.name } as RecordKey);
}

/** The error for a damaged row. It does not name the record, which its reader may not see. */
export function damageError(damagedKey: RecordKey | undefined): SkyringError {
  const text = "Cannot read a record: this node's copy is damaged. Try again, or use another " +
    "node. If the pool cannot repair it, skyring health names the record";
  return new SkyringError("record_damaged", text, { retriable: true, cause: { damagedKey } });
}

/** The record that an error of damageError() is about; undefined for other errors. */
export function damagedKeyOf(error: unknown): RecordKey | undefined {
  const cause = error instanceof SkyringError ? error.cause : undefined;
  return (cause as { damagedKey?: RecordKey } | null | undefined)?.damagedKey;
}

/** An entry without a body, in place of a damaged one. It must never be stored or sent. */
export function standInOf({ kind, name }: RecordKey, { deleted = false } = {}): CatalogEntry {
  const version: Ballot = [0, 0, asNodeId("damaged"), 0];
  const value = { version, n: 0, stamp: [Date.now(), 0] as const, deleted, recent: [] };
  return { key: { kind, name }, value: { ...value, body: new Uint8Array(0) }, isDamaged: true };
}

/** Runs a read for which a damaged row is as good as none. */
export function unlessDamaged<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch (error) {
    if (damagedKeyOf(error) === undefined) throw error;
    return undefined;
  }
}

/** The row under a key. @throws as Database.read() */
export function readWholeEntry(
  database: Tables,
  { kind, name }: RecordKey,
): WholeEntry | undefined {
  return database.readOne(`${selectWholeEntries} WHERE kind = ? AND name = ?`, kind, name);
}

/** The mark that a row's key and version hash to; undefined if the version is malformed. */
export function hashedMark(row: StoredEntry): EntryMark | undefined {
  const key = row as RecordKey;
  return decoded(row.version, (bytes) => markOf({ key, value: { version: decode(bytes) } })) ??
    undefined;
}

/** Whether an entry has the version that a row was written with. */
export function hasVersionOf(entry: CatalogEntry, row: MarkedEntry): boolean {
  return hasId(row, markOf(entry));
}

/** Whether an entry is provably no older than a damaged row. */
export function mayReplace(entry: CatalogEntry, row: MarkedEntry): boolean {
  if (hasVersionOf(entry, row)) return true;
  return hasId(row, hashedMark(row)) &&
    compareBallots(entry.value.version, decode(row.version) as Ballot) > 0;
}

/** Whether a row's key is the one that it was written with. */
export function hasOwnKey(row: MarkedEntry): boolean {
  return hasId(row, hashedMark(row)) || pointOf(row as RecordKey) === row.point;
}

/** Whether a row has the ID of a mark. */
export function hasId({ id }: MarkedEntry, mark: EntryMark | undefined): boolean {
  return mark !== undefined && id instanceof Uint8Array && Buffer.compare(id, mark.id) === 0;
}
