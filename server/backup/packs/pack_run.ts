// Writes one run into an encrypted backup. The list of its records is cut into blocks at places
// that depend on the names alone. So the parts of a pool that did not change cost no space.

import { Buffer } from "node:buffer";
import { crc32, gzipSync } from "node:zlib";
import type { Cid } from "../../../shared/base/ids.ts";
import { MiB } from "../../../shared/base/limits.ts";
import { cidOfDigest } from "../../../shared/blocks/cid.ts";
import { hashBlock } from "../../engine/blocks/block_hash.ts";
import type { BackupWriter, NewRun } from "../../engine/upkeep/rescue/backup_port.ts";
import { jsonOfRecord, type SavedRecord } from "../../engine/upkeep/rescue/saved_record.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import { refusalCauseOf } from "../../transfer/s3/store_errors.ts";
import type { ObjectStore, StoreLock } from "./object_store.ts";
import type { PackBackup, RunDocument } from "./pack_backup.ts";
import type { Copy, Pack, PackIndex } from "./pack_index.ts";
import { PackWriter } from "./pack_writer.ts";
import { backoffMs } from "../../../shared/base/backoff.ts";
import { Checkpoints } from "./checkpoints.ts";
import type { FullCheck } from "./full_check.ts";
import { confirmIndex } from "./index_loader.ts";
import { mergeIndexes } from "./merged_indexes.ts";
import { UsedPacks } from "./used_packs.ts";
import { messageOf, undefinedIf } from "../../../shared/base/errors.ts";

/** On average, a block of a list has so many records. */
const recordsPerList = 512;
const listCharactersMax = 1 * MiB;
/** Each run reads back so many blocks, which finds a store that loses much. */
const sampleBlocks = 8;
const checksAtOnce = 2;
const retainsAtOnce = 8;
/** A lock is extended by up to this much more than is needed, so that not each run has to. */
const retainAheadMs = 7 * 86_400_000;
/** A pack's lock may end this much earlier than that of the run which wrote it. */
const retainSlackMs = 86_400_000;
/** The intervals at which a long run writes merged indexes, and a first run a checkpoint. */
const progressIntervals = { firstMs: 60_000, maxMs: 3_600_000 };

interface RunOptions {
  readonly lock: StoreLock;
  readonly hasContent: boolean;
  /** A stop aborts the backup's store, so the last checkpoint needs another connection to it. */
  readonly stop?: { readonly signal: AbortSignal; readonly reopenStore: () => ObjectStore };
  /** Orders the packs of a full check, and names the damaged ones to any other run. */
  readonly fullCheck?: FullCheck | undefined;
  /** Called if a first run has failed or was stopped, and its last checkpoint fails too. */
  readonly onCheckpointFailure?: (error: unknown) => void;
}

/** Receives the blocks of lists. */
interface ListBlocks {
  has(cid: Cid): boolean;
  add(cid: Cid, bytes: Uint8Array): Promise<unknown>;
  flush(): Promise<void>;
}

/** One run in a backup that is locked, and whose index is loaded. */
export class PackRun implements BackupWriter {
  readonly hasContent: boolean;
  readonly contents: UsedPacks;
  /** Why the blocks that each run samples could not be read, if the store has archived them. */
  archived: unknown;
  readonly #backup: PackBackup;
  readonly #lock: StoreLock;
  readonly #stop: RunOptions["stop"];
  readonly #fullCheck: FullCheck | undefined;
  readonly #onCheckpointFailure: RunOptions["onCheckpointFailure"];
  readonly #packs: PackWriter;
  readonly #listBlocks: ListBlocks = {
    has: (cid) => this.has(cid),
    add: (cid, bytes) => this.#addBlock(cid, bytes),
    flush: () => this.#packs.flush(),
  };
  readonly #startedAt = Date.now();
  #checkpoints: Checkpoints | undefined;
  #firstNewPack = Infinity;
  #progressSaves = 0;
  #progressDueAt = performance.now() + progressIntervals.firstMs;

  constructor(
    backup: PackBackup,
    { lock, hasContent, stop, fullCheck, onCheckpointFailure }: RunOptions,
  ) {
    this.hasContent = hasContent;
    this.contents = new UsedPacks(backup.index);
    this.#backup = backup;
    this.#lock = lock;
    this.#stop = stop;
    this.#fullCheck = fullCheck;
    this.#onCheckpointFailure = onCheckpointFailure;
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
      const newest = copies.filter(({ cid, pack }) => index.copiesOf(cid)[0]?.pack.id === pack.id);
      await Promise.all(newest.map(({ cid }) => reader.soundCopy(cid)));
      onRead(newest.reduce((sum, { length }) => sum + length, 0));
    };
    const readPacks = (packs: Iterable<Pack>) =>
      forEachConcurrent(packs, checksAtOnce, (pack) => read(index.copiesIn(pack)));
    const readSamples = async () => {
      if (share === 0) await read(sampleCopies(index));
      if (share < 1) await readPacks(await this.#fullCheck?.damagedPacks() ?? []);
      // A pack that has changed may have been overwritten, or merely copied.
      const touched = index.packs("touched");
      await forEachConcurrent(
        touched,
        checksAtOnce,
        (pack) => read(index.copiesIn(pack).slice(0, 1)),
      );
    };
    // A new run needs only the indexes, so archived packs stop only a check that was asked for.
    await readSamples().catch((error) => {
      if (refusalCauseOf(error) !== "archived") throw error;
      this.archived = error;
    });
    const batches = share === 1 && this.#fullCheck
      ? this.#fullCheck.batches()
      : [choosePacks(index, share)];
    for await (const packs of batches) await readPacks(packs);
    // Damage seldom keeps to one block. And what a lost pack had may be bad in an older one, too.
    if (share < 1) await readPacks(index.packs("damaged"));
  }

  has(cid: Cid): boolean {
    return this.contents.useBlock(cid) !== undefined;
  }

  inner(cid: Cid): Uint8Array | undefined {
    return this.has(cid) ? this.#backup.index.copiesOf(cid)[0]?.inner : undefined;
  }

  async add(cid: Cid, bytes: Uint8Array): Promise<void> {
    await this.#addBlock(cid, bytes);
    if (performance.now() < this.#progressDueAt) return;
    this.#progressDueAt = Infinity;
    // A policy that names the allowed prefixes may lack these two, and a run needs neither.
    await undefinedIf("forbidden", this.#saveProgress());
    this.#progressDueAt = performance.now() + backoffMs(++this.#progressSaves, progressIntervals);
  }

  async noteSaved(record: SavedRecord): Promise<void> {
    await this.#checkpoints?.add({ record, lastPack: this.#packs.lastPack });
  }

  async write(run: NewRun): Promise<void> {
    const backup = this.#backup;
    this.#packs.onStored = run.onStored;
    using checkpoints = backup.runs.length > 0
      ? undefined
      : new Checkpoints(backup, (parts) => this.#saveLists({ ...run, ...parts }));
    await checkpoints?.inherit();
    this.#checkpoints = checkpoints;
    try {
      const document = await this.#saveLists(run);
      // The store now has replacements for the damaged blocks that check() found in these packs.
      if (this.archived === undefined) backup.index.database.run("DELETE FROM touched");
      await backup.addRun(run.at, document);
    } catch (error) {
      // If the pool has failed, this may be the last chance to save its names.
      await this.#writeLastCheckpoint(run).catch((cause) => {
        if (messageOf(cause) !== messageOf(error)) this.#onCheckpointFailure?.(cause);
      });
      throw error;
    }
  }

  /** Makes object lock protect the older packs of this run as long as it protects a new one. */
  async extendLocks(): Promise<void> {
    const { store, index } = this.#backup;
    const retentionMs = await store.retentionMs();
    if (retentionMs === 0) return;
    const now = Date.now();
    const until = now + retentionMs + Math.min(retentionMs / 2, retainAheadMs);
    const since = Math.max(this.#startedAt, now - retainSlackMs);
    const suffices = (lockedUntil = 0) => lockedUntil >= since + retentionMs;
    await forEachConcurrent(index.packs("used"), retainsAtOnce, async (pack) => {
      const isNew = pack.number >= this.#firstNewPack && (pack.at ?? 0) >= since;
      if (isNew || suffices(index.lockedUntil(pack))) return;
      // The real date may be later than the cached one, and a store refuses to shorten a lock.
      if (suffices((await confirmIndex(this.#backup, pack))?.lockedUntil)) return;
      // Only the lock of the index is read, so it comes last.
      for (const name of [`packs/${pack.id}`, `index/${pack.id}`]) {
        const object = index.object(name);
        if (object) await store.retain(object, until);
      }
      index.setLockedUntil(pack, until);
    });
  }

  close(): Promise<void> {
    return this.#packs.flush();
  }

  async #addBlock(cid: Cid, bytes: Uint8Array): Promise<void> {
    const { number } = await this.#packs.add(cid, bytes);
    this.#firstNewPack = Math.min(this.#firstNewPack, number);
    this.contents.usePack(number);
  }

  async #saveProgress(): Promise<void> {
    await this.#lock.confirm();
    await this.#checkpoints?.write();
    await mergeIndexes(this.#backup);
  }

  async #writeLastCheckpoint(run: NewRun): Promise<void> {
    if (!this.#stop?.signal.aborted) return await this.#checkpoints?.write();
    // A folder without a rate limit can still take the pending packs. Other stores fail at once.
    await this.#packs.flush().catch(() => undefined);
    const { key, index } = this.#backup;
    const store = this.#stop.reopenStore();
    const packs = new PackWriter({ store, key, index });
    // The index still lists the blocks of the abandoned packs, so it must not be asked.
    const blocks = { has: () => false, add: packs.add.bind(packs), flush: () => packs.flush() };
    await this.#checkpoints?.writeAtStop(
      { store, saveLists: (parts) => this.#saveLists({ ...run, ...parts }, blocks) },
      (lastPack) => this.#packs.hasStored(lastPack),
    );
  }

  /** Stores the lists of a run, and waits until the store has all that was added to `blocks`. */
  async #saveLists(run: NewRun, blocks = this.#listBlocks): Promise<RunDocument> {
    const records = new ListWriter(blocks);
    for await (const page of run.pages) {
      for (const record of page) {
        const isLast = crc32(record.key.name) % recordsPerList === 0;
        if (records.add(JSON.stringify(jsonOfRecord(record))) || isLast) await records.cut();
      }
    }
    const { own, keys, totals } = run;
    const owns = new ListWriter(blocks);
    for (const line of own) if (owns.add(line)) await owns.cut();
    const lists = { records: await records.cut(), own: await owns.cut() };
    await blocks.flush();
    await this.#lock.confirm();
    return { totals: totals(), keys, ...lists };
  }
}

function sampleCopies(index: PackIndex): Copy[] {
  const sample = index.samplePacks(sampleBlocks).flatMap((pack) => {
    const copies = index.copiesIn(pack);
    return copies[Math.floor(Math.random() * copies.length)] ?? [];
  });
  return [...new Map(sample.map((copy) => [copy.cid, copy])).values()];
}

/** Chooses a share of the packs at random, in one pass (selection sampling). */
function* choosePacks(index: PackIndex, share: number): Generator<Pack> {
  let remaining = index.countPacks();
  let wanted = Math.ceil(share * remaining);
  for (const pack of index.packs("readable")) {
    if (wanted === 0) return;
    if (Math.random() * remaining-- >= wanted) continue;
    wanted--;
    yield pack;
  }
}

/** Gathers lines into compressed blocks. */
class ListWriter {
  readonly #blocks: ListBlocks;
  readonly #cids: Cid[] = [];
  #text = "";

  constructor(blocks: ListBlocks) {
    this.#blocks = blocks;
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
    if (!this.#blocks.has(cid)) await this.#blocks.add(cid, bytes);
    return this.#cids;
  }
}
