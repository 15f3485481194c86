// Until its first run ends, which can take weeks, a backup has blocks but no names. A checkpoint
// lists the records whose blocks are already saved, in the format of a run.
//
// Invariant: a checkpoint includes the names of the one before it, even after a restart.

import { decodeCurrent } from "../../../shared/files/file_entry.ts";
import { batchesOf } from "../../engine/blocks/dag_blocks.ts";
import { type NewRun, unlessDamaged } from "../../engine/upkeep/rescue/backup_port.ts";
import { LatestRecords } from "../../engine/upkeep/rescue/latest_records.ts";
import type { SavedRecord } from "../../engine/upkeep/rescue/saved_record.ts";
import { Semaphore } from "../../platform/work/semaphore.ts";
import type { PackBackup, RunDocument } from "./pack_backup.ts";

/** Stores the lists of the current run with these records, after all blocks added so far. */
type SaveLists = (pages: NewRun["pages"]) => Promise<RunDocument>;

/** The checkpoints of one attempt at a first run. Methods throw as the store. */
export class Checkpoints implements Disposable {
  readonly #backup: PackBackup;
  readonly #saveLists: SaveLists;
  readonly #records = new LatestRecords();
  readonly #turn = new Semaphore(() => 1);
  /** The checkpoint of an earlier attempt, until its records have been read. */
  #inherited: number | undefined;
  #hasChanged = false;

  constructor(backup: PackBackup, saveLists: SaveLists) {
    this.#backup = backup;
    this.#saveLists = saveLists;
    this.#inherited = backup.checkpoint;
  }

  /** Adds a record whose blocks were all added. It waits while a checkpoint is being written. */
  add(record: SavedRecord): Promise<void> {
    return this.#turn.run(() => {
      this.#records.add(record);
      this.#hasChanged = true;
    });
  }

  /** Writes a checkpoint, unless no record was added since the last one. */
  write(): Promise<void> {
    return this.#turn.run(async () => {
      if (!this.#hasChanged) return;
      await this.#inherit();
      const sums = { files: 0, bytes: 0 };
      const records = this.#records.all().map((record) => {
        if (record.key.kind !== "file" || record.value.deleted) return record;
        sums.files++;
        sums.bytes += decodeCurrent(record.value.body)?.size ?? 0;
        return record;
      });
      const document = await this.#saveLists(batchesOf(ReadableStream.from(records)));
      await this.#backup.addCheckpoint({ ...document, totals: { ...document.totals, ...sums } });
      this.#hasChanged = false;
    });
  }

  [Symbol.dispose](): void {
    this.#records[Symbol.dispose]();
  }

  async #inherit(): Promise<void> {
    if (this.#inherited === undefined) return;
    const earlier = await unlessDamaged(this.#backup.documentOf(this.#inherited));
    // The names in a damaged list return when this attempt reaches them.
    for await (const record of this.#backup.recordsIn(earlier?.records ?? [], () => undefined)) {
      this.#records.add(record);
    }
    this.#inherited = undefined;
  }
}
