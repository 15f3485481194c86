// Until its first run ends, which can take weeks, a backup has blocks but no names. A checkpoint
// lists the records whose blocks are already saved, in the format of a run.
//
// Invariant: a checkpoint includes the names of the one before it, even after a restart.

import { MiB } from "../../../shared/base/limits.ts";
import { batchesOf } from "../../engine/blocks/dag_blocks.ts";
import { isDamage, type NewRun } from "../../engine/upkeep/rescue/backup_port.ts";
import { LatestRecords } from "../../engine/upkeep/rescue/latest_records.ts";
import type { SavedRecord } from "../../engine/upkeep/rescue/saved_record.ts";
import { Semaphore } from "../../platform/work/semaphore.ts";
import type { PackBackup, RunDocument } from "./pack_backup.ts";
import type { ObjectStore } from "./object_store.ts";
import { addToTotals } from "../../engine/upkeep/rescue/run_totals.ts";
import { refusalCauseOf } from "../../transfer/s3/store_errors.ts";

/** Where a checkpoint is written. */
interface Destination {
  readonly store: ObjectStore;
  /** Stores the lists of the current run with these records. */
  readonly saveLists: (
    parts: Pick<NewRun, "pages"> & Partial<Pick<NewRun, "own">>,
  ) => Promise<RunDocument>;
}

/** A record whose blocks are in the packs up to `lastPack`, which may not be stored yet. */
interface AddedRecord {
  readonly record: SavedRecord;
  readonly lastPack: number;
}

/** A stop leaves a few seconds, which is enough to upload this much over a slow connection. */
const unlistedBytesMax = 1 * MiB;

/** The checkpoints of one attempt at a first run. Methods throw as the store. */
export class Checkpoints implements Disposable {
  readonly #backup: PackBackup;
  readonly #destination: Destination;
  readonly #records = new LatestRecords();
  readonly #turn = new Semaphore(() => 1);
  #last: RunDocument | undefined;
  /** The file count of an archived checkpoint, which a smaller one must not replace. */
  #archivedFiles = 0;
  /** Records that the last checkpoint lacks, up to `unlistedBytesMax`. */
  #unlisted: AddedRecord[] = [];
  #unlistedBytes = 0;
  #hasChanged = false;

  /** `saveLists` must also wait until the store has all blocks added so far. */
  constructor(backup: PackBackup, saveLists: Destination["saveLists"]) {
    this.#backup = backup;
    this.#destination = { store: backup.store, saveLists };
  }

  /**
   * Reads the checkpoint of an earlier attempt. Call it before the other methods. Names that cannot
   * be read return when this attempt reaches them.
   */
  async inherit(): Promise<void> {
    const { checkpoint } = this.#backup;
    if (checkpoint === undefined) return;
    try {
      const last = await this.#backup.documentOf(checkpoint);
      this.#archivedFiles = last.totals.files;
      for await (const record of this.#backup.recordsIn(last.records, () => undefined)) {
        this.#records.add(record);
      }
      this.#archivedFiles = 0;
      this.#last = last;
    } catch (error) {
      if (!isDamage(error) && refusalCauseOf(error) !== "archived") throw error;
    }
  }

  /** Adds a record whose blocks were all added. It waits while a checkpoint is being written. */
  add(added: AddedRecord): Promise<void> {
    const { key, value } = added.record;
    return this.#turn.run(() => {
      if (this.#unlistedBytes < unlistedBytesMax && !this.#records.has(key)) {
        this.#unlisted.push(added);
        this.#unlistedBytes += key.name.length + value.body.length + (value.content?.length ?? 0);
      }
      this.#records.add(added.record);
      this.#hasChanged = true;
    });
  }

  /** Writes a checkpoint, unless no record was added since the last one. */
  write(): Promise<void> {
    return this.#turn.run(async () => {
      if (!this.#hasChanged) return;
      await this.#save(this.#records.all(), this.#destination);
      this.#unlisted = [];
      this.#unlistedBytes = 0;
      this.#hasChanged = false;
    });
  }

  /**
   * Writes a final checkpoint quickly: it reuses the lists of the last one, and appends the new
   * names whose packs are already stored.
   */
  writeAtStop(destination: Destination, hasStored: (lastPack: number) => boolean): Promise<void> {
    return this.#turn.run(async () => {
      const stored = this.#unlisted.filter(({ lastPack }) => hasStored(lastPack));
      if (stored.length === 0) return;
      await this.#save(stored.map(({ record }) => record), { ...destination, base: this.#last });
    });
  }

  [Symbol.dispose](): void {
    this.#records[Symbol.dispose]();
  }

  async #save(
    records: Iterable<SavedRecord>,
    { store, saveLists, base }: Destination & { readonly base?: RunDocument | undefined },
  ): Promise<void> {
    const { files = 0, bytes = 0, folders } = base?.totals ?? {};
    const sums = { files, bytes, folders };
    const counted = Iterator.from(records).map((record) => {
      addToTotals(sums, record);
      return record;
    });
    const pages = batchesOf(ReadableStream.from(counted));
    const lists = await saveLists(base ? { pages, own: [] } : { pages });
    if (sums.files < this.#archivedFiles) return;
    const document = {
      ...base ?? lists,
      totals: { ...lists.totals, ...sums },
      records: [...base?.records ?? [], ...lists.records],
    };
    await this.#backup.addCheckpoint(document, store);
    this.#last = document;
  }
}
