// Which pack of an encrypted backup has which block. All of it is in a database, so memory grows
// with neither packs nor blocks.
//
//   packs/AB/ID   sealed blocks in a row
//   index/AB/ID   their CIDs and places, and a copy of each small inner block
//
// With those copies, the blocks of a file can be listed without a request.
//
// Invariant: a later run relies on a pack's rows only if its stamp matches a new listing, and a
// pack gets its stamp only when the store has both of its objects.

import { Buffer } from "node:buffer";
import * as v from "valibot";
import type { Cid } from "../../../shared/base/ids.ts";
import type { IndexDatabase } from "./index_database.ts";
import { inPack, ofBlock } from "./index_tables.ts";
import type { StoredObject } from "./object_store.ts";
import { type BackupKey, seal, unseal } from "./backup_key.ts";

/** A pack, or what is left of it. */
export interface Pack {
  /** `AB/ID`, the end of both names. */
  readonly id: string;
  /** A number is never reused for another pack. */
  readonly number: number;
  /** When it was written, in ms since the epoch; null without a readable index. */
  readonly at: number | null;
}

/** One copy of a block. */
export interface Copy {
  readonly cid: Cid;
  readonly pack: Pack;
  /** Of the sealed bytes. */
  readonly offset: number;
  readonly length: number;
  /** The index's copy of an inner block. */
  readonly inner: Uint8Array | undefined;
  /** Whether its bytes in the pack are known to be missing or wrong. */
  readonly isBad: boolean;
}

/** What an index holds: for each block its CID, offset, length, and the base64 of an inner one. */
export const indexShape = v.object({
  at: v.number(),
  blocks: v.array(v.tuple([v.string(), v.number(), v.number(), v.optional(v.string())])),
});

/** The content of a pack's index. */
export type IndexDocument = v.InferOutput<typeof indexShape>;

/** One block in an index. */
export type IndexEntry = IndexDocument["blocks"][number];

interface CopyRow extends Pack, Pick<Copy, "cid" | "offset" | "length"> {
  readonly inner: Uint8Array | null;
  readonly isBad: number;
}

interface ObjectRow extends Pick<StoredObject, "bytes" | "writtenAt"> {
  readonly versions: string | null;
  readonly version: string | null;
}

/** NULL if either object is missing. */
const listedStamp = `(SELECT stamp FROM object WHERE name = 'index/' || id) || ' ' ||
  (SELECT stamp FROM object WHERE name = 'packs/' || id)`;

const packFilters = {
  all: "true",
  readable: "at IS NOT NULL",
  unread: "at IS NULL",
  unconfirmed: "(at IS NULL OR is_suspect)",
  /** The store has the pack, but the index that it once had is damaged or missing. */
  unindexed: "at IS NULL AND is_suspect AND 'packs/' || id IN (SELECT name FROM object)",
  changed: `at IS NOT NULL AND (stamp IS NULL OR stamp IS NOT ${listedStamp})`,
  suspect: "at IS NOT NULL AND is_suspect",
  touched: "number IN touched",
  damaged: "number IN (SELECT place >> 32 FROM bad)",
  used: "EXISTS (SELECT 1 FROM used WHERE used.number = pack.number)",
} as const;

/** An index entry as JSON, without an inner block. */
const entryBytes = 80;
const faultsMax = 100;

/** The copies of all blocks. Methods throw as the database. */
export class PackIndex {
  readonly database: IndexDatabase;
  readonly #faults: string[] = [];
  readonly #innerKey: Uint8Array;
  #faultCount = 0;

  constructor(database: IndexDatabase, key: BackupKey) {
    this.#innerKey = key.keyFor("cached inner blocks");
    this.database = database;
  }

  /** What is wrong with whole packs, in words. */
  get faults(): readonly string[] {
    const more = this.#faultCount - this.#faults.length;
    return more === 0 ? this.#faults : [...this.#faults, `${more} more packs are damaged`];
  }

  addFault(text: string): void {
    if (this.#faultCount++ < faultsMax) this.#faults.push(text);
  }

  /** Records that the store has an object. */
  addObject({ name, bytes, writtenAt, tag, versions, version }: StoredObject): void {
    const oldest = versions?.at(-1) ?? "null";
    this.database.run(
      "INSERT OR REPLACE INTO object VALUES (?, ?, ?, ?, ?, ?)",
      name,
      `${bytes} ${tag ?? writtenAt} ${oldest}`,
      bytes,
      writtenAt,
      versions === undefined ? null : JSON.stringify(versions),
      version ?? null,
    );
  }

  /** The object with this name, if it was listed or written. */
  object(name: string): StoredObject | undefined {
    const [row] = this.database.all<ObjectRow>(
      "SELECT bytes, written_at AS writtenAt, versions, version FROM object WHERE name = ?",
      name,
    );
    if (row === undefined) return undefined;
    const versions = row.versions === null ? undefined : JSON.parse(row.versions);
    const { bytes, writtenAt, version } = row;
    return { name, bytes, writtenAt, versions, version: version ?? undefined };
  }

  packs(filter: keyof typeof packFilters): Generator<Pack> {
    return this.database.scan(`SELECT number, id, at FROM pack WHERE ${packFilters[filter]}`);
  }

  hasPacks(filter: keyof typeof packFilters): boolean {
    return !this.packs(filter).next().done;
  }

  isSuspect({ number }: Pack): boolean {
    const sql = "SELECT 1 FROM pack WHERE number = ? AND is_suspect";
    return this.database.all(sql, number).length > 0;
  }

  /** Whether a pack's data still matches its stamp, whatever has happened to its index. */
  hasSameData({ number }: Pack): boolean {
    const sql = `SELECT 1 FROM pack JOIN object ON name = 'packs/' || id
      WHERE number = ? AND substr(pack.stamp, -1 - length(object.stamp)) = ' ' || object.stamp`;
    return this.database.all(sql, number).length > 0;
  }

  /** The number of packs whose blocks are known. */
  countPacks(): number {
    return this.database.all<{ n: number }>("SELECT count(at) AS n FROM pack")[0]?.n ?? 0;
  }

  /** Chooses random readable packs, possibly the same one again. */
  samplePacks(count: number): Pack[] {
    const total = this.countPacks();
    const sql = "SELECT number, id, at FROM pack WHERE at IS NOT NULL LIMIT 1 OFFSET ?";
    return Array.from({ length: count }, () => Math.floor(Math.random() * total))
      .flatMap((offset) => this.database.all<Pack>(sql, offset));
  }

  /** Adds a pack that is about to be written. */
  addPack(id: string): Pack {
    const sql = "INSERT INTO pack (id, at) VALUES (?, ?) RETURNING number, id, at";
    return this.database.all<Pack>(sql, id, Date.now())[0] as Pack;
  }

  add(pack: Pack, [cid, offset, length, inner]: IndexEntry): void {
    const bytes = inner === undefined
      ? null
      : Buffer.concat(seal(Buffer.from(inner, "base64"), { key: this.#innerKey, label: cid }));
    const sql = "INSERT INTO copy VALUES (? << 32 | ?, ?, ?, ?)";
    this.database.run(sql, pack.number, offset, cid, length, bytes);
  }

  /** Stamps a pack after its blocks and both of its objects were added. */
  finish(pack: Pack, blocks: readonly IndexEntry[]): void {
    const bytes = blocks.reduce((sum, entry) => sum + entryBytes + (entry[3]?.length ?? 0), 0);
    this.database.run(
      `UPDATE pack SET stamp = ${listedStamp}, index_bytes = ? WHERE number = ?`,
      bytes,
      pack.number,
    );
  }

  /** Adds the blocks of an unread pack, and compares them with the pack's listed size. */
  fill(pack: Pack, { at, blocks }: IndexDocument): void {
    // A second copy of a block may replace a damaged one that another computer has found.
    // A new cache has no whole content, and cannot look up blocks quickly yet.
    const hasWhole = this.database.all("SELECT 1 FROM whole LIMIT 1").length > 0;
    if (hasWhole && blocks.some(([cid]) => this.#hasCopy(cid))) this.#forgetWholeContent();
    this.database.run("UPDATE pack SET at = ?, is_suspect = 0 WHERE number = ?", at, pack.number);
    const data = this.object(`packs/${pack.id}`);
    let end = 0;
    for (const entry of blocks) {
      const [, offset, length] = entry;
      this.add(pack, entry);
      end = offset + length;
      if (end > (data?.bytes ?? 0)) this.markBad({ pack, offset });
    }
    if (end === data?.bytes) this.finish(pack, blocks);
    else this.addFault(`packs/${pack.id} ${data ? "was modified" : "is missing"}`);
  }

  /** Makes the next writer read the pack's own index, instead of a cached or merged one. */
  suspect({ number }: Pack): void {
    this.database.run("UPDATE pack SET is_suspect = 1, merged = NULL WHERE number = ?", number);
  }

  /** Makes a pack unread and suspect. */
  reset(pack: Pack): void {
    this.#forgetWholeContent();
    this.suspect(pack);
    this.database.run(`DELETE FROM copy WHERE ${inPack}`, pack.number);
    const sql = "UPDATE pack SET at = NULL, stamp = NULL, locked_until = 0 WHERE number = ?";
    this.database.run(sql, pack.number);
  }

  remove({ number }: Pack): void {
    this.database.run(`DELETE FROM copy WHERE ${inPack}`, number);
    this.database.run("DELETE FROM pack WHERE number = ?", number);
  }

  /** The last known end of a pack's object lock, or 0. It may have been extended since. */
  lockedUntil({ number }: Pack): number {
    const sql = "SELECT locked_until AS until FROM pack WHERE number = ?";
    return this.database.all<{ until: number }>(sql, number)[0]?.until ?? 0;
  }

  /** Records a lock date that the store has confirmed. A legal hold can end at any time. */
  setLockedUntil({ number }: Pack, until: number): void {
    const sql = "UPDATE pack SET locked_until = ? WHERE number = ?";
    this.database.run(sql, until === Infinity ? 0 : until, number);
  }

  /** The number of the newest pack with a copy that a new run may rely on. */
  packOf(cid: Cid): number | undefined {
    return this.database.all<{ number: number | null }>(
      `SELECT number, max(at) FROM copy CROSS JOIN pack ON number = place >> 32
       WHERE ${ofBlock} AND place NOT IN bad AND NOT is_suspect`,
      cid,
    )[0]?.number ?? undefined;
  }

  /** The newest first: a block is written again because a copy was bad, or is to go. */
  copiesOf(cid: Cid): Copy[] {
    return this.#copies(`${ofBlock} ORDER BY at DESC`, cid);
  }

  /** In the order of their bytes; with `isNeeded`, only those that a prune has marked. */
  copiesIn({ number }: Pack, { isNeeded = false } = {}): Copy[] {
    const filter = isNeeded ? "AND +place IN needed" : "";
    return this.#copies(`${inPack} ${filter} ORDER BY place`, number);
  }

  markBad({ pack, offset }: Pick<Copy, "pack" | "offset">): void {
    this.#forgetWholeContent();
    this.database.run("INSERT OR IGNORE INTO bad VALUES (? << 32 | ?)", pack.number, offset);
  }

  #hasCopy(cid: string): boolean {
    return this.database.all(`SELECT 1 FROM copy WHERE ${ofBlock} LIMIT 1`, cid).length > 0;
  }

  /** Makes the next run look up every block of every file again. */
  #forgetWholeContent(): void {
    this.database.run("DELETE FROM whole");
  }

  #copies(where: string, value: string | number): Copy[] {
    return this.database.all<CopyRow>(
      `SELECT number, id, at, cid, place & 0xffffffff AS offset, length, inner,
         place IN bad AS isBad
       FROM copy CROSS JOIN pack ON number = place >> 32 WHERE ${where}`,
      value,
    ).map(({ number, id, at, cid, offset, length, inner, isBad }) => ({
      cid,
      pack: { number, id, at },
      offset,
      length,
      inner: inner === null ? undefined : unseal(inner, { key: this.#innerKey, label: cid }),
      isBad: !!isBad,
    }));
  }
}

/** The index entry of a copy. JSON would turn an undefined fourth element into null. */
export function entryOf({ cid, offset, length, inner }: Omit<Copy, "pack" | "isBad">): IndexEntry {
  return inner === undefined
    ? [cid, offset, length] as unknown as IndexEntry
    : [cid, offset, length, Buffer.from(inner).toString("base64")];
}
