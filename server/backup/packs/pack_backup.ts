// An encrypted backup: format 2, which docs/internals/backup-format.md describes.
//
//   skyring-encrypted-backup   says what this is, and tells whether a key is the right one
//   packs/, index/             all blocks (pack_index.ts)
//   runs/TIME                  one run: the CIDs of the blocks that list its records
//   merged/                    copies of many indexes (merged_indexes.ts)
//   checkpoints/TIME           the saved part of an unfinished first run (checkpoints.ts)
//
// Invariant: a run is written after all that it needs, and deleted before any of it.

import { Buffer } from "node:buffer";
import { gunzipSync } from "node:zlib";
import * as v from "valibot";
import { poolKeysShape } from "../../../shared/api/backup_answers.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { asCid, type Cid } from "../../../shared/base/ids.ts";
import { recordJsonSchema } from "../../../shared/names/record_json.ts";
import {
  type Backup,
  isDamage,
  type OnDamage,
  type RunTotals,
  type SavedRun,
  unlessDamaged,
} from "../../engine/upkeep/rescue/backup_port.ts";
import { recordOfJson, type SavedRecord } from "../../engine/upkeep/rescue/saved_record.ts";
import type { BackupKey } from "./backup_key.ts";
import { listAll, type ObjectStore, type StoredObject, tryRemoveAll } from "./object_store.ts";
import type { PackIndex } from "./pack_index.ts";
import { type PackPorts, PackReader } from "./pack_reader.ts";
import { runsByTime } from "../../../shared/formats/v0_5/backup_runs.ts";
import { assert } from "../../../shared/base/assert.ts";
import { type CacheOptions, loadIndex } from "./index_loader.ts";
import type { IndexUse } from "./merged_indexes.ts";

/** Not the name that format 1 has: earlier releases would add blocks in the clear beside it. */
export const markName = "skyring-encrypted-backup";

const cids = v.array(v.pipe(v.string(), v.transform(asCid)));
const runShape = v.object({
  totals: v.object({
    files: v.number(),
    folders: v.optional(v.number()),
    bytes: v.number(),
    failed: v.number(),
    pool: v.optional(v.string()),
  }),
  keys: v.optional(poolKeysShape),
  writer: v.optional(v.string()),
  own: cids,
  records: cids,
});

/** What the object of a run holds. */
export type RunDocument = v.InferOutput<typeof runShape>;

type DatedObject = StoredObject & { readonly at: number };

const timePattern = /^\w+\/(\d{4}-\d\d-\d\dT\d\d)(\d\d)(\d\d\.\d{3}Z)$/;
const format = 2;
/** Lists of records that are read before their turn. */
const listsAhead = 8;

/** An encrypted backup. Methods throw CacheFailure or as its store, unless they say otherwise. */
export class PackBackup implements Backup, PackPorts {
  readonly name: string;
  readonly store: ObjectStore;
  readonly key: BackupKey;
  readonly reader: PackReader;
  readonly #cache: CacheOptions;
  #runs = new Map<number, StoredObject>();
  /** The oldest first. */
  #checkpoints: DatedObject[] = [];
  #isAbsent = false;
  #index: PackIndex | undefined;
  #loading: Promise<PackIndex> | undefined;

  constructor(store: ObjectStore, key: BackupKey, cache: CacheOptions = {}) {
    this.name = store.name;
    this.store = store;
    this.key = key;
    this.reader = new PackReader(this);
    this.#cache = cache;
  }

  get index(): PackIndex {
    assert(this.#index !== undefined, "the index is loaded before its use");
    return this.#index;
  }

  /** Once there is a run, a prune may have deleted the blocks of any checkpoint. */
  get checkpoint(): number | undefined {
    return this.#runs.size === 0 ? this.#checkpoints.at(-1)?.at : undefined;
  }

  get isAbsent(): boolean {
    return this.#isAbsent;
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
    const [marks, runs] = await Promise.all([
      listAll(this.store, markName),
      this.#listDated("runs/"),
    ]);
    this.#runs = runsByTime(runs, now);
    this.#checkpoints = runs.length === 0 ? await this.#listDated("checkpoints/") : [];
    const mark = marks.find(({ name }) => name === markName);
    const documents = this.checkpoint === undefined ? this.runs : [this.checkpoint];
    this.#isAbsent = mark === undefined && documents.length === 0;
    if (this.#isAbsent) return false;
    const text = mark ? Buffer.from((await this.store.read(mark)).bytes).toString() : "";
    if (Number(/^format (\d+)$/m.exec(text)?.[1]) > format) {
      const message = `Cannot use ${this.name}: it was written by a newer release; upgrade Skyring`;
      throw new SkyringError("conflict", message);
    }
    if (text.includes(this.#checkLine())) return true;
    // A lost or damaged mark must not cost the backup.
    for (const at of documents.slice(0, 3)) {
      if (await unlessDamaged(this.documentOf(at))) return true;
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

  /** Loads the index, at the first call only. A writer must have the lock by then. */
  async loadIndex(use: IndexUse = "write"): Promise<void> {
    this.#loading ??= loadIndex(this, { ...this.#cache, use });
    this.#index = await this.#loading;
  }

  async totalsOf(at: number): Promise<RunTotals> {
    return (await this.documentOf(at)).totals;
  }

  /** When the store received a run, by its own clock. */
  writtenAtOf(at: number): number {
    return this.#objectOf(at).writtenAt;
  }

  async open(at: number, onDamage: OnDamage): Promise<SavedRun> {
    const { keys, own, records } = await this.documentOf(at).catch((error) => {
      if (!isDamage(error)) throw error;
      const text = `Cannot read ${this.name}: ${error.message}. Use --at to select an earlier run`;
      throw new SkyringError("corrupt", text);
    });
    await this.loadIndex("read");
    return {
      blocks: this.reader,
      keys,
      records: () => this.recordsIn(records, onDamage),
      own: () => this.#ownLinesIn(own, onDamage),
    };
  }

  /** Adds a run whose blocks the store has. */
  async addRun(at: number, run: RunDocument): Promise<void> {
    const { store, store: { keyId: writer } } = this;
    const added = await this.#writeDated("runs/", { at, run: { ...run, writer }, store });
    // A response is dated in whole seconds, so it could seem older than a listed run.
    const writtenAt = this.#runs.values()
      .reduce((latest, one) => Math.max(latest, one.writtenAt), added.writtenAt);
    this.#runs.set(at, { ...added, writtenAt });
    await tryRemoveAll(this.store, this.#checkpoints.splice(0));
  }

  /** Adds a checkpoint whose blocks the store has, in place of the earlier ones. */
  async addCheckpoint(run: RunDocument, store: ObjectStore): Promise<void> {
    const at = Math.max(Date.now(), (this.checkpoint ?? 0) + 1);
    const earlier = this.#checkpoints;
    this.#checkpoints = [await this.#writeDated("checkpoints/", { at, run, store })];
    await tryRemoveAll(store, earlier);
  }

  /** Deletes the checkpoints that the first run has left behind, where the store allows it. */
  async removeCheckpoints(): Promise<void> {
    await tryRemoveAll(this.store, await this.#listDated("checkpoints/"));
  }

  /** @returns false while object lock protects it */
  async removeRun(at: number): Promise<boolean> {
    return await this.store.remove(this.#objectOf(at)) && this.#runs.delete(at);
  }

  /** Reads a run or the checkpoint. @throws if it is damaged (see isDamage()) or unreadable */
  async documentOf(at: number): Promise<RunDocument> {
    const object = this.#objectOf(at);
    const { bytes } = await this.store.read(object);
    return this.key.openDocument(object.name, { bytes, shape: runShape });
  }

  async *recordsIn(lists: readonly Cid[], onDamage: OnDamage): AsyncGenerator<SavedRecord> {
    for await (const lines of this.#linesIn(lists, onDamage)) {
      for (const line of lines) yield recordOfJson(v.parse(recordJsonSchema, JSON.parse(line)));
    }
  }

  [Symbol.dispose](): void {
    this.#index?.database[Symbol.dispose]();
  }

  #checkLine(): string {
    return `check ${this.key.keyFor(markName).toString("hex")}`;
  }

  #objectOf(at: number): StoredObject {
    const object = this.#runs.get(at) ?? this.#checkpoints.find((one) => one.at === at);
    if (object === undefined) throw new RangeError(`Cannot find the run of ${at}`);
    return object;
  }

  async #listDated(prefix: string): Promise<DatedObject[]> {
    const timeOf = (name: string) => Date.parse(name.replace(timePattern, "$1:$2:$3"));
    return (await listAll(this.store, prefix)).filter(({ name }) => timePattern.test(name))
      .map((object) => ({ ...object, at: timeOf(object.name) }))
      .filter(({ at }) => !Number.isNaN(at)).sort((one, other) => one.at - other.at);
  }

  async #writeDated(
    prefix: string,
    { at, run, store }: {
      readonly at: number;
      readonly run: RunDocument;
      readonly store: ObjectStore;
    },
  ): Promise<DatedObject> {
    const name = prefix + new Date(at).toISOString().replaceAll(":", "");
    return { ...await store.write(name, this.key.sealDocument(name, run)), at };
  }

  async *#ownLinesIn(lists: readonly Cid[], onDamage: OnDamage): AsyncGenerator<string> {
    for await (const lines of this.#linesIn(lists, onDamage)) yield* lines;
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
