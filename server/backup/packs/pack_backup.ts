// An encrypted backup: format 2, which docs/internals/backup-format.md describes.
//
//   skyring-encrypted-backup   says what this is, and tells whether a key is the right one
//   packs/, index/             all blocks (pack_index.ts)
//   runs/TIME                  one run: the CIDs of the blocks that list its records
//
// Invariant: a run is written after all that it needs, and deleted before any of it.

import { Buffer } from "node:buffer";
import { gunzipSync } from "node:zlib";
import * as v from "valibot";
import { poolKeysShape } from "../../../shared/api/backup_answers.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { asCid, type Cid } from "../../../shared/base/ids.ts";
import { recordJsonSchema } from "../../../shared/names/record_json.ts";
import type { Content } from "../../../shared/upkeep/replication/contents.ts";
import { blocksOf } from "../../engine/blocks/dag_blocks.ts";
import {
  type Backup,
  isDamage,
  type OnDamage,
  type RunTotals,
  type SavedRun,
  unlessDamaged,
} from "../../engine/upkeep/rescue/backup_port.ts";
import {
  allContentsOf,
  recordOfJson,
  type SavedRecord,
} from "../../engine/upkeep/rescue/saved_record.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import type { BackupKey } from "./backup_key.ts";
import type { ObjectStore, StoredObject } from "./object_store.ts";
import { PackIndex } from "./pack_index.ts";
import { type PackPorts, PackReader } from "./pack_reader.ts";
import { runsByTime } from "../../../shared/formats/v0_5/backup_runs.ts";

/** Not the name that format 1 has: earlier releases would add blocks in the clear beside it. */
export const markName = "skyring-encrypted-backup";

const cids = v.array(v.pipe(v.string(), v.transform(asCid)));
const runShape = v.object({
  totals: v.object({
    files: v.number(),
    bytes: v.number(),
    failed: v.number(),
    pool: v.optional(v.string()),
  }),
  keys: v.optional(poolKeysShape),
  own: cids,
  records: cids,
});

/** What the object of a run holds. */
export type RunDocument = v.InferOutput<typeof runShape>;

const runPattern = /^runs\/(\d{4}-\d\d-\d\dT\d\d)(\d\d)(\d\d\.\d{3}Z)$/;
const format = 2;
/** Lists of records that are read before their turn. */
const listsAhead = 8;

/** An encrypted backup. Methods throw as its store, unless they say otherwise. */
export class PackBackup implements Backup, PackPorts {
  readonly name: string;
  readonly store: ObjectStore;
  readonly key: BackupKey;
  /** Empty until loadIndex(). */
  readonly index = new PackIndex();
  readonly reader: PackReader;
  #runs = new Map<number, StoredObject>();
  #loading: Promise<void> | undefined;

  constructor(store: ObjectStore, key: BackupKey) {
    this.name = store.name;
    this.store = store;
    this.key = key;
    this.reader = new PackReader(this);
  }

  get runs(): readonly number[] {
    return [...this.#runs.keys()].sort((one, other) => other - one);
  }

  /**
   * Lists the runs, and checks the key. @returns false if the store has no backup
   * @param now the latest of all known clocks
   * @throws {SkyringError} cannot_decrypt; conflict for a later format
   */
  async find(now = Date.now()): Promise<boolean> {
    const [marks, objects] = await Promise.all([
      this.store.list(markName),
      this.store.list("runs/"),
    ]);
    const timeOf = (name: string) => Date.parse(name.replace(runPattern, "$1:$2:$3"));
    const runs = objects.filter(({ name }) => runPattern.test(name))
      .map((object) => ({ ...object, at: timeOf(object.name) }));
    this.#runs = runsByTime(runs.filter(({ at }) => !Number.isNaN(at)), now);
    const mark = marks.find(({ name }) => name === markName);
    if (mark === undefined && this.#runs.size === 0) return false;
    const text = mark ? Buffer.from((await this.store.read(mark)).bytes).toString() : "";
    if (Number(/^format (\d+)$/m.exec(text)?.[1]) > format) {
      const message = `Cannot use ${this.name}: it was written by a newer release; upgrade Skyring`;
      throw new SkyringError("conflict", message);
    }
    if (text.includes(this.#checkLine())) return true;
    // A lost or damaged mark must not cost the backup.
    for (const at of this.runs.slice(0, 3)) {
      if (await unlessDamaged(this.#document(at))) return true;
    }
    const message = `Cannot open ${this.name}: the key does not match this backup`;
    throw new SkyringError("cannot_decrypt", message);
  }

  /** Begins a backup in a store that was prepared. */
  async create(): Promise<void> {
    const text = "An encrypted backup of a Skyring pool. With its key, type:\n" +
      "  skyring backup --restore --key-file KEY TARGET\n" +
      `  skyring rescue --key-file KEY TARGET --to DIR\nformat ${format}\n${this.#checkLine()}\n`;
    await this.store.write(markName, Buffer.from(text));
  }

  loadIndex(): Promise<void> {
    return this.#loading ??= this.index.load(this.store, this.key);
  }

  async totalsOf(at: number): Promise<RunTotals> {
    return (await this.#document(at)).totals;
  }

  async open(at: number, onDamage: OnDamage): Promise<SavedRun> {
    const { keys, own, records } = await this.#document(at).catch((error) => {
      if (!isDamage(error)) throw error;
      const text = `Cannot read ${this.name}: ${error.message}. Use --at to select an earlier run`;
      throw new SkyringError("corrupt", text);
    });
    await this.loadIndex();
    return {
      blocks: this.reader,
      keys,
      records: () => this.#recordsIn(records, onDamage),
      own: async () => (await Array.fromAsync(this.#linesIn(own, onDamage))).flat(),
    };
  }

  /** Adds a run whose blocks the store has. */
  async addRun(at: number, run: RunDocument): Promise<void> {
    const name = `runs/${new Date(at).toISOString().replaceAll(":", "")}`;
    this.#runs.set(at, await this.store.write(name, this.key.sealDocument(name, run)));
  }

  /** @returns false while object lock protects it */
  async removeRun(at: number): Promise<boolean> {
    return await this.store.remove(this.#objectOf(at)) && this.#runs.delete(at);
  }

  /**
   * Tells the index all blocks that these runs need.
   * @returns the damaged ones: they lack more names than they did when they were written
   */
  async markNeeded(runs: readonly number[]): Promise<number[]> {
    await this.loadIndex();
    this.index.needNothing();
    const lacking = new Map<Cid, number>();
    const damaged: number[] = [];
    for (const at of runs) {
      const run = await unlessDamaged(this.#document(at));
      const lists = run?.records ?? [];
      await forEachConcurrent(lists.filter((cid) => !lacking.has(cid)), listsAhead, async (cid) => {
        lacking.set(cid, await this.#markList(cid));
      });
      const names = lists.reduce((sum, cid) => sum + (lacking.get(cid) ?? 0), 0);
      const lostOwn = run?.own.filter((cid) => !this.#markBlock(cid)) ?? [];
      if (run === undefined || lostOwn.length > 0 || names > run.totals.failed) damaged.push(at);
    }
    return damaged;
  }

  [Symbol.dispose](): void {
    this.index[Symbol.dispose]();
  }

  /** @returns how many names of a list lack blocks; Infinity if it cannot be read */
  async #markList(list: Cid): Promise<number> {
    let lacking = 0;
    this.index.need(list);
    for await (const record of this.#recordsIn([list], () => void (lacking = Infinity))) {
      let isWhole = true;
      for (const content of allContentsOf(record)) {
        if (!await this.#markContent(content)) isWhole = false;
      }
      if (!isWhole) lacking++;
    }
    return lacking;
  }

  /** @returns whether the backup has all its blocks */
  async #markContent({ cid: root, size }: Content): Promise<boolean> {
    let isWhole = true;
    try {
      for await (const { cid } of blocksOf({ root, size }, (cid) => this.reader.require(cid))) {
        if (!this.#markBlock(cid)) isWhole = false;
      }
    } catch (error) {
      if (!isDamage(error)) throw error;
      return false;
    }
    return isWhole;
  }

  /** @returns whether the backup has it */
  #markBlock(cid: Cid): boolean {
    const { index } = this;
    index.need(cid);
    return index.packOf(cid) !== undefined || index.copiesOf(cid)[0]?.inner !== undefined;
  }

  #checkLine(): string {
    return `check ${this.key.keyFor(markName).toString("hex")}`;
  }

  #objectOf(at: number): StoredObject {
    const object = this.#runs.get(at);
    if (object === undefined) throw new RangeError(`Cannot find the run of ${at}`);
    return object;
  }

  async #document(at: number): Promise<RunDocument> {
    const object = this.#objectOf(at);
    const { bytes } = await this.store.read(object);
    return this.key.openDocument(object.name, { bytes, shape: runShape });
  }

  async *#recordsIn(lists: readonly Cid[], onDamage: OnDamage): AsyncGenerator<SavedRecord> {
    for await (const lines of this.#linesIn(lists, onDamage)) {
      for (const line of lines) yield recordOfJson(v.parse(recordJsonSchema, JSON.parse(line)));
    }
  }

  /** The lines of each list that can be read. */
  async *#linesIn(lists: readonly Cid[], onDamage: OnDamage): AsyncGenerator<string[]> {
    for (let at = 0; at < lists.length; at += listsAhead) {
      const some = lists.slice(at, at + listsAhead).map((cid) => this.reader.require(cid));
      for (const read of await Promise.allSettled(some)) {
        if (read.status === "fulfilled") {
          yield gunzipSync(read.value).toString().split("\n").slice(0, -1);
        } else if (isDamage(read.reason)) {
          onDamage("part of the file list", read.reason.message);
        } else throw read.reason;
      }
    }
  }
}
