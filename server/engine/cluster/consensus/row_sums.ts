// The CRC-32 checksums of register rows and catalog rows. Each covers the row's key, and one group
// of columns that is written together. An update of one group therefore never certifies another.
//
// A row has no checksums until its pool has the feature. Such a row passes every check, until
// record_scrub.ts adds them.

import { crc32 } from "node:zlib";
import { checksumsFeature } from "../../../../shared/base/version.ts";
import type { RegisterRow } from "../../../../shared/cluster/consensus/consensus_port.ts";
import { expires } from "../../../../shared/cluster/consensus/value.ts";
import { decodeValue } from "../../../../shared/cluster/consensus/value_codec.ts";
import type { Database } from "../../../platform/disk/database.ts";
import { markedFeatures } from "../../../platform/disk/feature_marks.ts";
import { ballotOf } from "./ballot_bytes.ts";

/** The columns of a register's row, apart from its key. */
export interface StoredRegister {
  readonly promised: Uint8Array | null;
  readonly accepted: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly ballots_sum: number | null;
  readonly value_sum: number | null;
}

/** The columns of a catalog row that its `sum` covers. */
export interface CatalogColumns {
  readonly kind: string;
  readonly name: string;
  readonly version: Uint8Array;
  readonly n: number;
  readonly stamp_ms: number;
  readonly stamp_counter: number;
  readonly deleted: number;
  readonly recent: Uint8Array;
  readonly body: Uint8Array;
}

/** A catalog row. Most queries omit its content. */
export interface StoredEntry extends CatalogColumns {
  readonly sum: number | null;
  readonly content?: Uint8Array | null;
  readonly content_sum?: number | null;
}

/** The SQL for a `StoredRegister`. */
export const registerColumns = "promised, accepted, value, ballots_sum, value_sum";

/** Returns a test of whether rows get checksums. Once it is true, it stays true. */
export function watchSums(database: Pick<Database, "readMemoized">): () => boolean {
  let isOn = false;
  return () => isOn ||= markedFeatures(database).includes(checksumsFeature);
}

/** The checksum of a text, usually a register key, and of some columns. */
export function sumOf(key: string, ...columns: readonly (Uint8Array | null)[]): number {
  let sum = crc32(key);
  // Damage can give a column any type.
  for (const one of columns) if (one instanceof Uint8Array && one.length > 0) sum = crc32(one, sum);
  return sum;
}

/**
 * The `sum` of a catalog row. Its lowest bit says that the row never expires, so that a query need
 * not trust the columns that it filters by.
 */
export function entrySumOf(row: CatalogColumns): number {
  const { kind, name, n, stamp_ms, stamp_counter, deleted, version, recent, body } = row;
  const text = `${kind}\0${name}\0${n} ${stamp_ms} ${stamp_counter} ${deleted}`;
  const isKept = !expires({ deleted: deleted === 1, body: body ?? new Uint8Array(0) });
  return 2 * sumOf(text, version, recent, body) + Number(isKept);
}

/**
 * SQL for the bytes that entrySumOf() covers, which end with the body. A listing reads them as one
 * column, because each column and each call of crc32() costs more than the bytes themselves.
 */
export const summedBytes = `CAST(concat(kind, x'00', name, x'00', n, ' ', stamp_ms, ' ',
  stamp_counter, ' ', deleted, version, recent, body) AS BLOB)`;

/** Whether the `summedBytes` of a row that is not deleted match its checksum, if it has one. */
export function isIntactLiveEntry(summed: Uint8Array, sum: number | null): boolean {
  return sum === null || sum === 2 * crc32(summed) + 1;
}

/** Whether a catalog row matches the checksums that it has. */
export function isIntactEntry(row: StoredEntry): boolean {
  const { kind, name, sum, content = null, content_sum = null } = row;
  return (sum === null || sum === entrySumOf(row)) &&
    (content_sum === null || content_sum === sumOf(`${kind}\0${name}`, content));
}

/** Decodes a register's row, and marks the part that is damaged. @throws never */
export function registerOf(stored: StoredRegister, key: string): RegisterRow {
  const { ballots_sum: sum } = stored;
  const isIntact = sum === null || sum === sumOf(key, stored.promised, stored.accepted);
  const promised = isIntact ? decoded(stored.promised, ballotOf) : undefined;
  const accepted = decoded(stored.accepted, ballotOf);
  if (promised === undefined || accepted === undefined) return lostRow(key);
  const value = intactValueOf(stored, key);
  if (value === undefined) return { key, promised, accepted, value: null, damage: "value" };
  return { key, promised, accepted, value };
}

/** A row of which nothing is known, not even its promise. */
export function lostRow(key: string): RegisterRow {
  return { key, promised: null, accepted: null, value: null, damage: "ballots" };
}

/** A register's value, whatever the state of its ballots. @returns undefined if it is damaged */
export function intactValueOf(
  { value, value_sum: sum }: Pick<StoredRegister, "value" | "value_sum">,
  key: string,
): RegisterRow["value"] | undefined {
  return sum === null || sum === sumOf(key, value) ? decoded(value, decodeValue) : undefined;
}

/** Decodes a nullable column. @returns undefined if its bytes are malformed */
export function decoded<Item>(
  bytes: Uint8Array | null,
  decode: (bytes: Uint8Array) => Item,
): Item | null | undefined {
  try {
    return bytes === null ? null : decode(bytes);
  } catch {
    // Damaged bytes make decoders throw errors of any kind.
    return undefined;
  }
}
