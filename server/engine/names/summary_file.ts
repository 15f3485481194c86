// Keeps the summary of a large catalog in the file `catalog-summary`, so that a start need not read
// all rows. The file has a state, and then the changes of each later commit. They are appended
// before that commit and without a sync, so they are complete unless the machine has failed.
//
//   CRC-32 of the rest of the state | length of the head | head as JSON | state | batches
//   batch: CRC-32 | length | changes
//
// Invariant: the file is absent, or it has every commit of its run. Only its last batch may not
// be committed, and the database tells that. A file of any but the last run is not used.

import { Buffer } from "node:buffer";
import { endianness } from "node:os";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { hasCode } from "../../../shared/base/errors.ts";
import type { EntryMark } from "../../../shared/names/catalog_entry.ts";
import {
  CatalogSummary,
  readSummaryChange,
  summaryBytes,
  type SummaryChange,
  summaryChangeBytes,
  writeSummaryChange,
} from "../../../shared/names/catalog_summary.ts";
import {
  readIfThere,
  removeIfThere,
  writeAll,
  writeDurably,
} from "../../platform/disk/durable_file.ts";
import type { LastRun } from "../../platform/disk/last_run.ts";

export interface SummaryFileOptions {
  readonly folder: string;
  /** The name of this run. */
  readonly run: string;
  readonly last: LastRun | undefined;
  /** A smaller catalog has no file. */
  readonly entriesMin?: number;
}

/** So many rows are read in the time that the file takes to write. */
const entriesMinDefault = 10_000;
/** A start adds so many bytes of changes in 50 ms. With more, the state is written again. */
const changeBytesMax = 2 ** 21;
/** After a failed write, the next try waits for so many commits. */
const retryCommits = 1_000;

/** The file of one catalog. Its methods must run one after another. */
export class SummaryFile {
  readonly #options: SummaryFileOptions;
  readonly #path: string;
  /** The open file, with the length of its state and its whole length. */
  #open: { readonly file: Deno.FsFile; readonly stateBytes: number; bytes: number } | undefined;
  #commitsToSkip = 0;
  #isClosed = false;

  constructor(options: SummaryFileOptions) {
    this.#options = options;
    this.#path = join(options.folder, "catalog-summary");
  }

  /**
   * The summary that the last run left; undefined if there is none that is right.
   * @param has whether the catalog has a row @throws as `has`; {SkyringError} disk_failed
   */
  async load(has: (mark: EntryMark) => boolean): Promise<CatalogSummary | undefined> {
    const { last } = this.#options;
    const read = last && await readIfThere(this.#path);
    if (last === undefined || read === undefined || read.length < 8) return undefined;
    const file = Buffer.from(read.buffer, read.byteOffset, read.length);
    const stateAt = 8 + file.readUInt32LE(4);
    const end = stateAt + summaryBytes;
    if (end > file.length || crc32(file.subarray(4, end)) !== file.readUInt32LE(0)) return;
    const head = file.toString("utf8", 8, stateAt);
    const isFinal = head === headOf(last.run, true) && end === file.length;
    if (!isFinal && !(last.isSameBoot && head === headOf(last.run, false))) return undefined;
    const batches = batchesIn(file.subarray(end));
    if (batches === undefined) return undefined;
    const lacksLast = () => {
      const [probe] = batches.at(-1) ?? [];
      return probe !== undefined && has(probe) !== probe.isAdded;
    };
    if (lacksLast()) batches.pop();
    if (lacksLast()) return undefined; // the database has lost commits
    const summary = new CatalogSummary(file.subarray(stateAt, end));
    for (const batch of batches) for (const change of batch) summary.apply(change);
    return summary;
  }

  /** Notes changes, and runs the commit that makes them. @throws as `commit` */
  async around(changes: readonly SummaryChange[], commit: () => Promise<void>): Promise<void> {
    if (this.#isClosed) await this.drop();
    const before = this.#open?.bytes ?? 0;
    await this.#change(async (open) => {
      const batch = batchOf(changes);
      await writeAll(open.file, batch);
      open.bytes += batch.length;
    });
    try {
      await commit();
    } catch (error) {
      // After other errors, nobody knows whether the commit is on disk.
      if (!hasCode(error, "metadata_full", "busy")) await this.drop();
      await this.#change((open) => Deno.truncate(this.#path, open.bytes = before));
      throw error;
    }
  }

  /** Whether save() should follow. Call it at the start, and before each commit. */
  isDue(summary: CatalogSummary): boolean {
    if (this.#open !== undefined) return this.#open.bytes - this.#open.stateBytes > changeBytesMax;
    return !this.#isClosed && this.#isLarge(summary) && this.#commitsToSkip-- <= 0;
  }

  /** Writes the state. Without room for it, the next start reads the rows. */
  async save(summary: CatalogSummary): Promise<void> {
    this.#closeFile();
    const head = Buffer.from(headOf(this.#options.run, this.#isClosed));
    const file = Buffer.concat([Buffer.alloc(8), head, summary.toBytes()]);
    file.writeUInt32LE(head.length, 4);
    file.writeUInt32LE(crc32(file.subarray(4)), 0);
    try {
      await writeDurably(this.#path, file);
      const opened = await Deno.open(this.#path, { append: true });
      this.#open = { file: opened, stateBytes: file.length, bytes: file.length };
    } catch {
      await this.drop();
    }
  }

  /** Writes the last state of this run, which outlives a stop of the machine. */
  async close(summary: CatalogSummary): Promise<void> {
    this.#isClosed = true;
    if (this.#isLarge(summary)) await this.save(summary);
    else await this.drop();
    this.#closeFile();
  }

  /** Removes the file, before a change that it cannot describe. @throws system errors */
  async drop(): Promise<void> {
    this.#closeFile();
    this.#commitsToSkip = retryCommits;
    await removeIfThere(this.#path);
  }

  #isLarge(summary: CatalogSummary): boolean {
    return summary.entries >= (this.#options.entriesMin ?? entriesMinDefault);
  }

  async #change(
    change: (open: { readonly file: Deno.FsFile; bytes: number }) => Promise<void>,
  ): Promise<void> {
    try {
      if (this.#open !== undefined) await change(this.#open);
    } catch {
      await this.drop(); // the disk is full, which must not stop deletes
    }
  }

  #closeFile(): void {
    this.#open?.file.close();
    this.#open = undefined;
  }
}

function headOf(run: string, isFinal: boolean): string {
  return JSON.stringify({ format: 1, order: endianness(), run, isFinal });
}

function batchOf(changes: readonly SummaryChange[]): Buffer {
  const batch = Buffer.allocUnsafe(8 + changes.length * summaryChangeBytes);
  for (const [at, change] of changes.entries()) {
    writeSummaryChange(batch.subarray(8 + at * summaryChangeBytes), change);
  }
  batch.writeUInt32LE(batch.length, 4);
  batch.writeUInt32LE(crc32(batch.subarray(4)), 0);
  return batch;
}

/** undefined if one is torn or damaged. */
function batchesIn(bytes: Buffer): SummaryChange[][] | undefined {
  const batches: SummaryChange[][] = [];
  for (let at = 0; at < bytes.length;) {
    const end = at + 8 > bytes.length ? at : at + bytes.readUInt32LE(at + 4);
    if (end < at + 8 || crc32(bytes.subarray(at + 4, end)) !== bytes.readUInt32LE(at)) return;
    const batch: SummaryChange[] = [];
    for (at += 8; at < end; at += summaryChangeBytes) {
      batch.push(readSummaryChange(bytes.subarray(at, at + summaryChangeBytes)));
    }
    batches.push(batch);
  }
  return batches;
}
