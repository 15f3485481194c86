// Which pack of an encrypted backup has which block. It is read from the index that each pack has,
// into a temporary database, so memory does not grow with the blocks.
//
//   packs/AB/ID   sealed blocks in a row
//   index/AB/ID   their CIDs and places, and a copy of each small inner block
//
// With those copies, the blocks of a file can be listed without a request.

import { Buffer } from "node:buffer";
import { DatabaseSync, type StatementSync } from "node:sqlite";
import * as v from "valibot";
import type { Cid } from "../../../shared/base/ids.ts";
import { isDamage } from "../../engine/upkeep/rescue/backup_port.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import type { BackupKey } from "./backup_key.ts";
import type { ObjectStore, StoredObject } from "./object_store.ts";

/** A pack, or what is left of it. */
export interface Pack {
  /** `AB/ID`, the end of both names. */
  readonly id: string;
  readonly number: number;
  data: StoredObject | undefined;
  index: StoredObject | undefined;
  /** When it was written, in ms since the epoch; 0 without a readable index. */
  at: number;
  /** Up to when object lock protects it; Infinity if this process wrote it. */
  lockedUntil: number;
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

/** One block in an index. */
export type IndexEntry = v.InferOutput<typeof indexShape>["blocks"][number];

const idPattern = /^(?:packs|index)\/([0-9a-f]{2}\/[0-9a-f]{32})$/;
const indexesAtOnce = 16;

/** The copies of all blocks. Methods throw errors of the temporary database. */
export class PackIndex implements Disposable {
  readonly packs: Pack[] = [];
  /** What is wrong with whole packs, in words. */
  readonly faults: string[] = [];
  /** Its tables are TEMP, so that they spill into a file. Deno opens "" only with all rights. */
  readonly #database = new DatabaseSync(":memory:");
  readonly #statements = new Map<string, StatementSync>();

  constructor() {
    this.#database.exec(`
      PRAGMA temp_store = FILE; PRAGMA temp.journal_mode = OFF; PRAGMA temp.cache_size = -8192;
      CREATE TEMP TABLE copy (
        cid TEXT, pack INTEGER, offset INTEGER, length INTEGER, inner BLOB, bad INTEGER,
        PRIMARY KEY (pack, offset)
      );
      CREATE INDEX copy_cid ON copy (cid, bad, pack);
      CREATE TEMP TABLE needed (cid TEXT PRIMARY KEY) WITHOUT ROWID; BEGIN`);
  }

  /** Reads all indexes of a store. @throws as the store */
  async load(store: ObjectStore, key: BackupKey): Promise<void> {
    // An index is written after its pack, and deleted before it.
    const objects = [...await store.list("index/"), ...await store.list("packs/")];
    for (const [id, both] of Map.groupBy(objects, ({ name }) => idPattern.exec(name)?.[1])) {
      if (id === undefined) continue;
      const pack = this.addPack(id);
      pack.index = both.find(({ name }) => name.startsWith("index/"));
      pack.data = both.find(({ name }) => name.startsWith("packs/"));
    }
    await forEachConcurrent(this.packs, indexesAtOnce, async (pack) => {
      if (pack.index === undefined) return;
      try {
        const { bytes, lockedUntil } = await store.read(pack.index);
        const { at, blocks } = key.openDocument(pack.index.name, { bytes, shape: indexShape });
        Object.assign(pack, { at, lockedUntil });
        const size = pack.data?.bytes ?? 0;
        for (const entry of blocks) this.add(pack, entry, entry[1] + entry[2] > size);
        const [, offset = 0, length = 0] = blocks.at(-1) ?? [];
        if (offset + length === size) return;
        this.faults.push(`packs/${pack.id} ${pack.data ? "was modified" : "is missing"}`);
      } catch (error) {
        if (!isDamage(error)) throw error;
        this.faults.push(error.message);
      }
    });
  }

  addPack(id: string): Pack {
    const number = this.packs.length;
    const pack = { id, number, data: undefined, index: undefined, at: 0, lockedUntil: 0 };
    this.packs.push(pack);
    return pack;
  }

  add(pack: Pack, [cid, offset, length, inner]: IndexEntry, isBad = false): void {
    const bytes = inner === undefined ? null : Buffer.from(inner, "base64");
    this.#sql("INSERT INTO copy VALUES (?, ?, ?, ?, ?, ?)")
      .run(cid, pack.number, offset, length, bytes, Number(isBad));
  }

  /** The newest pack with a copy that is not known to be bad. An older one may be a bad one. */
  packOf(cid: Cid): Pack | undefined {
    return this.#sql("SELECT pack FROM copy WHERE cid = ? AND bad = 0").all(cid)
      .map((row) => this.packs[Number(row["pack"])] as Pack)
      .sort((one, other) => other.at - one.at)[0];
  }

  /** The packs with a copy that is known to be bad. */
  damagedPacks(): Pack[] {
    return this.#sql("SELECT DISTINCT pack FROM copy WHERE bad = 1").all()
      .map((row) => this.packs[Number(row["pack"])] as Pack);
  }

  /** The newest first: a block is written again because a copy was bad, or is to go. */
  copiesOf(cid: Cid): Copy[] {
    return this.#copies("WHERE cid = ?", cid).sort((one, other) => other.pack.at - one.pack.at);
  }

  /** In the order of their bytes; with `isNeeded`, only those that need() has named. */
  copiesIn({ number }: Pack, { isNeeded = false } = {}): Copy[] {
    const filter = isNeeded ? "AND cid IN needed" : "";
    return this.#copies(`WHERE pack = ? ${filter} ORDER BY offset`, number);
  }

  /** Some copies, chosen by chance. */
  sample(count: number): Copy[] {
    const last = Number(this.#sql("SELECT max(rowid) AS last FROM copy").get()?.["last"] ?? 0);
    const rows = new Set(Array.from({ length: count }, () => Math.ceil(Math.random() * last)));
    return [...rows].flatMap((row) => this.#copies("WHERE rowid = ?", row));
  }

  markBad({ pack, offset }: Copy): void {
    this.#sql("UPDATE copy SET bad = 1 WHERE pack = ? AND offset = ?").run(pack.number, offset);
  }

  /** Forgets one copy, so that its bytes count as unused. */
  drop({ pack, offset }: Copy): void {
    this.#sql("DELETE FROM copy WHERE pack = ? AND offset = ?").run(pack.number, offset);
  }

  /** Notes that a run needs a block. */
  need(cid: Cid): void {
    this.#sql("INSERT OR IGNORE INTO needed VALUES (?)").run(cid);
  }

  needNothing(): void {
    this.#database.exec("DELETE FROM needed");
  }

  /** Needed blocks with more than one copy. */
  neededTwice(): Cid[] {
    return this.#sql("SELECT cid FROM copy GROUP BY cid HAVING count(*) > 1 AND cid IN needed")
      .all().map(({ cid }) => cid as Cid);
  }

  [Symbol.dispose](): void {
    this.#database.close();
  }

  #copies(where: string, value: string | number): Copy[] {
    return this.#sql(`SELECT * FROM copy ${where}`).all(value).map((row) => ({
      cid: row["cid"] as Cid,
      pack: this.packs[Number(row["pack"])] as Pack,
      offset: Number(row["offset"]),
      length: Number(row["length"]),
      inner: row["inner"] instanceof Uint8Array ? row["inner"] : undefined,
      isBad: row["bad"] === 1,
    }));
  }

  #sql(text: string): StatementSync {
    const statement = this.#statements.get(text) ?? this.#database.prepare(text);
    this.#statements.set(text, statement);
    return statement;
  }
}
