// The blocks that lie in some folders, found without any index of a node: in segments, by the
// header of each record, and in the loose files of format 1. It changes nothing there. Its own
// index is a temporary database, so memory does not grow with the blocks.
//
// Invariant: every block is checked against its CID when it is read. A bad copy is passed over for
// the next one. A leaf without a sound copy is decoded from any k of its shards, at any points.

import { Buffer } from "node:buffer";
import { DatabaseSync, type StatementSync } from "node:sqlite";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { cidOfDigest, codecOf } from "../../../../shared/blocks/cid.ts";
import { DagWalk, leafPart } from "../../../../shared/blocks/dag_reader.ts";
import { needOf, storedIdOf, wholeCidOf } from "../../../../shared/blocks/shard_id.ts";
import { readAt } from "../../../platform/disk/durable_file.ts";
import { hashBlock } from "../../blocks/block_hash.ts";
import { decodeLeaf, isShardOf } from "../../blocks/shards/coder.ts";
import { pointOfShard } from "../../blocks/shards/shard_format.ts";
import { nextMagic, parseHeader, recordHeaderBytes } from "../../blocks/store/segment_format.ts";
import { type ListEntry, readSegmentList } from "../../blocks/store/segment_list.ts";
import { matches } from "../../blocks/store/verified_store.ts";

/** Where one copy of a block lies. */
export interface BlockPlace {
  readonly path: string;
  readonly offset: number;
  readonly bytes: number;
}

/** Content, or the part [start, end) of it. */
export interface ContentPart {
  readonly cid: Cid;
  readonly size: number;
  readonly start?: number;
  readonly end?: number;
}

interface SegmentOptions {
  readonly checks: boolean;
  /** Whether to ignore the segment's list, so that a damaged header is noticed. */
  readonly readsHeaders?: boolean;
  /** Receives each record that was found without the list. */
  readonly onHeader?: (entry: ListEntry) => void;
}

type Row = ReturnType<StatementSync["all"]>[number];

const pageRows = 1_000;

/** Blocks by their CIDs. Methods throw errors of the temporary database. */
export class FoundBlocks implements Disposable {
  /** Copies and shards that did not match their CID or could not be read. */
  badCopies = 0;
  /** Its tables are TEMP, so that they spill into a file. Deno opens "" only with all rights. */
  readonly #database = new DatabaseSync(":memory:");
  readonly #paths: string[] = [];
  readonly #add: StatementSync;
  readonly #find: StatementSync;
  readonly #drop: StatementSync;
  readonly #claim: StatementSync;

  constructor() {
    this.#database.exec(`
      PRAGMA temp_store = FILE; PRAGMA temp.journal_mode = OFF;
      CREATE TEMP TABLE copy (
        cid TEXT, need INTEGER, file INTEGER, offset INTEGER, bytes INTEGER, held BLOB
      );
      CREATE INDEX copy_cid ON copy (cid);
      CREATE TEMP TABLE claimed (cid TEXT PRIMARY KEY) WITHOUT ROWID; BEGIN`);
    this.#add = this.#database.prepare("INSERT INTO copy VALUES (?, ?, ?, ?, ?, ?)");
    this.#find = this.#database.prepare(
      "SELECT rowid AS id, * FROM copy WHERE cid = ? ORDER BY need",
    );
    this.#drop = this.#database.prepare("DELETE FROM copy WHERE rowid = ?");
    this.#claim = this.#database.prepare("INSERT OR IGNORE INTO claimed VALUES (?)");
  }

  /** Adds one copy, or one shard. */
  add(id: Cid, { path, offset, bytes }: BlockPlace): void {
    if (this.#paths.at(-1) !== path) this.#paths.push(path);
    this.#add.run(wholeCidOf(id), needOf(id), this.#paths.length - 1, offset, bytes, null);
  }

  /**
   * Adds the records of a segment, also those behind damage. With `checks`, it reads each block
   * first. @returns how many
   */
  addSegment(
    path: string,
    { checks, readsHeaders, onHeader }: SegmentOptions = { checks: false },
  ): number {
    using file = Deno.openSync(path);
    const listed = checks || readsHeaders ? undefined : readSegmentList(path, file);
    if (listed !== undefined) {
      for (const { cid, bytes, end } of listed) this.add(cid, { path, offset: end - bytes, bytes });
      return listed.length;
    }
    const { size } = file.statSync();
    let [records, isSure] = [0, !checks];
    for (let at = 0; at + recordHeaderBytes <= size;) {
      const header = parseHeader(readOrZeros(file, at, recordHeaderBytes));
      const offset = at + recordHeaderBytes;
      // After damage, a header may be part of a block that holds a segment itself.
      if (header && (isSure || matches(header.cid, readOrZeros(file, offset, header.bytes)))) {
        this.add(header.cid, { path, offset, bytes: header.bytes });
        onHeader?.(header);
        at = isSure
          ? offset + header.bytes
          : nextMagic(file, { from: offset, size, read: readOrZeros });
        records++;
      } else {
        [at, isSure] = [nextMagic(file, { from: at + 1, size, read: readOrZeros }), false];
      }
    }
    return records;
  }

  /** Adds bytes that may be a block of either kind. They count only if something names them. */
  addBytes(bytes: Uint8Array): void {
    const digest = hashBlock(bytes);
    for (const cid of [cidOfDigest(digest, "raw"), cidOfDigest(digest, "dag-pb")]) {
      this.#add.run(cid, 1, null, null, bytes.length, bytes);
      this.claim(cid);
    }
  }

  /** Whether there is a whole copy. Nothing is read. */
  has(cid: Cid): boolean {
    return this.#find.get(cid)?.["need"] === 1;
  }

  /** Whether there is any block. */
  hasAny(): boolean {
    return this.#paths.length > 0;
  }

  /** The checked bytes of a block; undefined without a sound copy or k right shards. */
  get(cid: Cid): Uint8Array | undefined {
    for (const [need, rows] of Map.groupBy(this.#find.all(cid), (row) => Number(row["need"]))) {
      const id = storedIdOf(cid, need);
      const bytes = need === 1 ? this.#sound(id, rows).next().value?.bytes : this.#decode(id, rows);
      if (bytes !== undefined) return bytes;
    }
    return undefined;
  }

  /** Reads k shards, and the others only if those give a wrong leaf. */
  #decode(id: Cid, rows: readonly Row[]): Uint8Array | undefined {
    const found: { readonly row: Row; readonly bytes: Uint8Array }[] = [];
    const decoded = () => decodeLeaf(id, { shards: found.map(({ bytes }) => bytes) });
    for (const next of this.#sound(id, rows)) {
      // A folder and its copy have the same shards.
      if (found.some(({ bytes }) => Buffer.compare(bytes, next.bytes) === 0)) continue;
      const leaf = found.push(next) === needOf(id) ? decoded() : undefined;
      if (leaf !== undefined) return leaf;
    }
    const leaf = found.length > needOf(id) ? decoded() : undefined;
    for (const { row, bytes } of found) {
      if (leaf !== undefined && !isShardOf({ id, leaf }, bytes)) this.#passOver(row);
    }
    return leaf;
  }

  /** The bytes of those rows that match the CID, or the CRC of a shard. */
  *#sound(id: Cid, rows: readonly Row[]): Generator<{ row: Row; bytes: Uint8Array }, undefined> {
    for (const row of rows) {
      const { held } = row;
      const bytes = held instanceof Uint8Array ? held : this.#bytesOf(row);
      if (bytes === held || matches(id, bytes)) yield { row, bytes };
      else this.#passOver(row);
    }
  }

  #bytesOf({ file, offset, bytes }: Row): Uint8Array {
    using opened = Deno.openSync(this.#paths[Number(file)] ?? "");
    return readOrZeros(opened, Number(offset), Number(bytes));
  }

  #passOver({ id }: Row): void {
    this.#drop.run(Number(id));
    this.badCopies++;
  }

  /** Why get() gave nothing. */
  #faultOf(cid: Cid): string {
    const all = this.#find.all(cid);
    const need = Number(all[0]?.["need"] ?? 1);
    if (need === 1) return "is missing or damaged";
    const rows = all.filter((row) => row["need"] === need);
    const { size } = new Set(rows.map((row) => pointOfShard(this.#bytesOf(row))));
    return size < need
      ? `has only ${size} of the ${need} shards that it needs`
      : "has corrupt shards";
  }

  /** The same for a block that must be there. @throws {SkyringError} unavailable */
  require(cid: Cid): Uint8Array {
    const bytes = this.get(cid);
    if (bytes !== undefined) return bytes;
    throw new SkyringError("unavailable", `block ${cid} ${this.#faultOf(cid)}`, { data: { cid } });
  }

  /** The checked bytes of content, in order. @throws {SkyringError} unavailable, corrupt */
  *read({ cid, size, start = 0, end = size }: ContentPart): Generator<Uint8Array> {
    if (codecOf(cid) === "raw") return yield this.require(cid).subarray(start, end);
    const walk = new DagWalk({ root: cid, size, start, end });
    for (let step = walk.next(); step.kind !== "end"; step = walk.next()) {
      if (step.kind === "inner") {
        walk.supply(step.cid, this.require(step.cid));
        continue;
      }
      const bytes = step.kind === "data"
        ? step.bytes
        : step.kind === "leaf"
        ? leafPart(step, this.require(step.cid))
        : undefined;
      if (bytes === undefined) throw new SkyringError("corrupt", `${cid} is not a file`);
      yield bytes;
    }
  }

  /** Notes that something names a block. @returns whether it is the first to do so */
  claim(cid: Cid): boolean {
    return this.#claim.run(cid).changes > 0;
  }

  /** Each CID once; with `unclaimed`, only those that nothing names. */
  *cids({ unclaimed }: { readonly unclaimed: boolean }): Generator<Cid> {
    const page = this.#database.prepare(
      `SELECT DISTINCT cid FROM copy WHERE cid > ? AND NOT (? AND cid IN claimed)
         ORDER BY cid LIMIT ${pageRows}`,
    );
    for (let after = "";;) {
      const cids = page.all(after, Number(unclaimed)).map(({ cid }) => cid as Cid);
      yield* cids;
      if (cids.length < pageRows) return;
      after = cids.at(-1) ?? "";
    }
  }

  [Symbol.dispose](): void {
    this.#database.close();
  }
}

/** A bad sector costs only the blocks that lie on it. */
function readOrZeros(file: Deno.FsFile, offset: number, length: number): Uint8Array {
  try {
    return readAt(file, offset, length);
  } catch {
    return new Uint8Array(length);
  }
}
