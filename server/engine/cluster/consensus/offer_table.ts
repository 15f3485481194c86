// Records of ended chains, until the present chain has them or something later (names/offers.ts).
// They come from this node's registers, as encoded values, and from its catalog, in columns. A key
// may occur several times.

import { Buffer } from "node:buffer";
import { catalogStaleMsMax } from "../../../../shared/base/limits.ts";
import type { OfferedValue } from "../../../../shared/cluster/consensus/offer.ts";
import type { Database, Statement } from "../../../platform/disk/database.ts";
import { intactValueOf, isIntactEntry, type StoredEntry } from "./row_sums.ts";

/** All offers under one register key. */
export interface Offered {
  readonly key: string;
  readonly values: readonly OfferedValue[];
  /** Id of the last row among these values. Later rows stay when these are dropped. */
  readonly last: number;
}

interface Row extends Omit<StoredEntry, "kind" | "name"> {
  readonly id: number;
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
}

const catalogColumns =
  "stamp_ms, stamp_counter, deleted, body, content, version, n, recent, sum, content_sum";

/**
 * Turns all records of the ended chain into offers. A `late` member offers nothing if its catalog
 * is old: its tombstones may be missing. Members that were present offer the rest.
 */
export function setAside({ late }: { readonly late: boolean }): readonly Statement[] {
  const isOld = "EXISTS (SELECT * FROM catalog_compared WHERE at < unixepoch() * 1000 - ?)";
  const params = [late ? catalogStaleMsMax : Infinity];
  return [{
    sql: `INSERT INTO offer (key, value, sum) SELECT key, value, value_sum
            FROM register_row WHERE value IS NOT NULL AND NOT ${isOld}`,
    params,
  }, {
    sql: `INSERT INTO offer (key, ${catalogColumns})
            SELECT CAST(kind || char(0) || name AS BLOB), ${catalogColumns}
            FROM catalog WHERE NOT ${isOld}`,
    params,
  }];
}

/** The values of the first `limit` keys after a key, ascending. @throws {SkyringError} corrupt */
export function readOffers(
  database: Database,
  { after, limit }: { readonly after: string; readonly limit: number },
): Offered[] {
  const rows = database.read<Row>(
    `SELECT id, key, value, ${catalogColumns} FROM offer
       WHERE key IN (SELECT DISTINCT key FROM offer WHERE key > ? ORDER BY key LIMIT ?)
       ORDER BY key`,
    Buffer.from(after, "utf8"),
    limit,
  );
  const offers = new Map<string, { values: OfferedValue[]; last: number }>();
  for (const row of rows) {
    const key = Buffer.from(row.key).toString("utf8");
    const { values, last } = offers.get(key) ?? { values: [], last: 0 };
    offers.set(key, { values: [...values, ...intactOf(row, key)], last: Math.max(last, row.id) });
  }
  return [...offers].map(([key, offer]) => ({ key, ...offer }));
}

/** The values of one key. @throws {SkyringError} corrupt */
export function readOffer(database: Database, key: string): OfferedValue[] {
  return database.read<Row>(
    `SELECT id, key, value, ${catalogColumns} FROM offer
       WHERE key = ?`,
    Buffer.from(key, "utf8"),
  ).flatMap((row) => intactOf(row, key));
}

/** Some key with an offer; undefined when none is left. `part`, from 0 to 1, says where to look. */
export function someOffer(database: Database, part: number): string | undefined {
  if (database.readMemoized("SELECT 1 AS one FROM offer LIMIT 1").length === 0) return undefined;
  const row = database.readOne<{ key: Uint8Array }>(
    `SELECT key FROM offer WHERE id >= (SELECT min(id) + (max(id) - min(id)) * ? FROM offer)
       ORDER BY id LIMIT 1`,
    part,
  );
  return row === undefined ? undefined : Buffer.from(row.key).toString("utf8");
}

/** Adds an offer under a register key. */
export function putOffer(key: string, { stamp, deleted, body, content }: OfferedValue): Statement {
  return {
    sql: `INSERT INTO offer (key, stamp_ms, stamp_counter, deleted, body, content)
            VALUES (?, ?, ?, ?, ?, ?)`,
    params: [Buffer.from(key, "utf8"), ...stamp, deleted ? 1 : 0, body, content ?? null],
  };
}

/** Deletes the offers of a key, up to the row `last`. */
export function dropOffer({ key, last }: Pick<Offered, "key" | "last">): Statement {
  return {
    sql: "DELETE FROM offer WHERE key = ? AND id <= ?",
    params: [Buffer.from(key, "utf8"), last],
  };
}

/** A damaged row offers nothing. Its record is also in other registers and catalogs. */
function intactOf(row: Row, key: string): OfferedValue[] {
  if (row.value !== null) {
    const value = intactValueOf({ value: row.value, value_sum: row.sum }, key);
    return value ? [value] : [];
  }
  const [kind = "", name = ""] = key.split("\0");
  if (!isIntactEntry({ ...row, kind, name })) return [];
  const { stamp_ms, stamp_counter, deleted, body, content = null } = row;
  const head = { stamp: [stamp_ms, stamp_counter], deleted: deleted === 1, body } as const;
  return [content === null ? head : { ...head, content }];
}
