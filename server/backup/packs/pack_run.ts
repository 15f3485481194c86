// Writes one run into an encrypted backup. The list of its records is cut into blocks at places
// that depend on the names alone. So the parts of a pool that did not change cost no space.

import { Buffer } from "node:buffer";
import { crc32, gzipSync } from "node:zlib";
import type { Cid } from "../../../shared/base/ids.ts";
import { MiB } from "../../../shared/base/limits.ts";
import { cidOfDigest } from "../../../shared/blocks/cid.ts";
import { hashBlock } from "../../engine/blocks/block_hash.ts";
import type { BackupWriter, NewRun } from "../../engine/upkeep/rescue/backup_port.ts";
import { jsonOfRecord } from "../../engine/upkeep/rescue/saved_record.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import { refusalCauseOf } from "../../transfer/s3/store_errors.ts";
import type { StoreLock } from "./object_store.ts";
import type { PackBackup } from "./pack_backup.ts";
import type { Copy, Pack } from "./pack_index.ts";
import { PackWriter } from "./pack_writer.ts";

/** On average, a block of a list has so many records. */
const recordsPerList = 512;
const listCharactersMax = 1 * MiB;
/** Each run reads back so many blocks, which finds a store that loses much. */
const sampleBlocks = 8;
const checksAtOnce = 2;
const retainsAtOnce = 8;
/** A lock is extended by up to this much more than is needed, so that not each run has to. */
const retainAheadMs = 7 * 86_400_000;

/** One run in a backup that is locked, and whose index is loaded. */
export class PackRun implements BackupWriter {
  readonly hasContent: boolean;
  /** Why the blocks that each run samples could not be read, if the store has archived them. */
  archived: unknown;
  readonly #backup: PackBackup;
  readonly #lock: StoreLock;
  readonly #packs: PackWriter;
  /** The packs that this run relies on. */
  readonly #used = new Set<Pack>();
  readonly #startedAt = Date.now();

  constructor(backup: PackBackup, { lock, hasContent }: { lock: StoreLock; hasContent: boolean }) {
    this.hasContent = hasContent;
    this.#backup = backup;
    this.#lock = lock;
    this.#packs = new PackWriter(backup);
  }

  get earlier(): BackupWriter["earlier"] {
    return this.#backup;
  }

  get badCopies(): number {
    return this.#backup.reader.badCopies;
  }

  async check(share: number, onRead: (bytes: number) => void): Promise<void> {
    const { index, reader } = this.#backup;
    const read = async (copies: readonly Copy[]) => {
      // A bad copy that an earlier check has replaced is no news.
      const newest = copies.filter(({ cid, pack }) => index.copiesOf(cid)[0]?.pack === pack);
      await Promise.all(newest.map(({ cid }) => reader.soundCopy(cid)));
      onRead(newest.reduce((sum, { length }) => sum + length, 0));
    };
    const readPacks = (packs: readonly Pack[]) =>
      forEachConcurrent(packs, checksAtOnce, (pack) => read(index.copiesIn(pack)));
    // A new run needs only the indexes, so archived packs stop only a check that was asked for.
    await read(share === 0 ? index.sample(sampleBlocks) : []).catch((error) => {
      if (refusalCauseOf(error) !== "archived") throw error;
      this.archived = error;
    });
    const shuffled = index.packs.filter(({ at }) => at > 0)
      .map((pack) => ({ pack, place: Math.random() }))
      .sort((one, other) => one.place - other.place).map(({ pack }) => pack);
    const chosen = new Set(shuffled.slice(0, Math.ceil(share * shuffled.length)));
    await readPacks([...chosen]);
    // Damage seldom keeps to one block. And what a lost pack had may be bad in an older one, too.
    await readPacks(index.damagedPacks().filter((pack) => !chosen.has(pack)));
  }

  has(cid: Cid): boolean {
    const pack = this.#backup.index.packOf(cid);
    return pack !== undefined && Boolean(this.#used.add(pack));
  }

  inner(cid: Cid): Uint8Array | undefined {
    return this.has(cid) ? this.#backup.index.copiesOf(cid)[0]?.inner : undefined;
  }

  add(cid: Cid, bytes: Uint8Array): Promise<void> {
    return this.#packs.add(cid, bytes);
  }

  async write({ at, pages, own, keys, totals }: NewRun): Promise<void> {
    const backup = this.#backup;
    const records = new ListWriter(this);
    for await (const page of pages) {
      for (const record of page) {
        const isLast = crc32(record.key.name) % recordsPerList === 0;
        if (records.add(JSON.stringify(jsonOfRecord(record))) || isLast) await records.cut();
      }
    }
    const owns = new ListWriter(this);
    for (const line of own) if (owns.add(line)) await owns.cut();
    const lists = { records: await records.cut(), own: await owns.cut() };
    await this.#packs.flush();
    await this.#lock.confirm();
    await backup.addRun(at, { totals: totals(), keys, ...lists });
  }

  /** Makes object lock protect the older packs of this run as long as it protects a new one. */
  async extendLocks(): Promise<void> {
    const { store } = this.#backup;
    const retentionMs = await store.retentionMs();
    if (retentionMs === 0) return;
    const until = Date.now() + retentionMs + Math.min(retentionMs / 2, retainAheadMs);
    const due = [...this.#used].filter((pack) => pack.lockedUntil < this.#startedAt + retentionMs);
    await forEachConcurrent(due, retainsAtOnce, async (pack) => {
      // Only the lock of the index is read, so it comes last.
      for (const object of [pack.data, pack.index]) if (object) await store.retain(object, until);
      pack.lockedUntil = until;
    });
  }

  close(): Promise<void> {
    return this.#packs.flush();
  }
}

/** Gathers lines into compressed blocks. */
class ListWriter {
  readonly #run: Pick<BackupWriter, "has" | "add">;
  readonly #cids: Cid[] = [];
  #text = "";

  constructor(run: Pick<BackupWriter, "has" | "add">) {
    this.#run = run;
  }

  /** @returns whether the block is full */
  add(line: string): boolean {
    return (this.#text += `${line}\n`).length >= listCharactersMax;
  }

  /** Ends the block. @returns all blocks so far */
  async cut(): Promise<Cid[]> {
    if (this.#text === "") return this.#cids;
    const bytes = gzipSync(Buffer.from(this.#text), { level: 1 });
    const cid = cidOfDigest(hashBlock(bytes), "raw");
    this.#text = "";
    this.#cids.push(cid);
    if (!this.#run.has(cid)) await this.#run.add(cid, bytes);
    return this.#cids;
  }
}
