// An open index file and the operations on it. Changes stay in one open transaction until commit(),
// so queries see them at once, while a page that changes often is written only once per commit.
//
// Invariant: after a failed write or damage, every operation fails until the next open(). Otherwise
// a request that was already queued could read or commit an index that has missed a change.

import { rmSync } from "node:fs";
import { dirname } from "node:path";
import { diskReserveBytes } from "../../../../shared/base/disk_limits.ts";
import { KiB, MiB } from "../../../../shared/base/limits.ts";
import { freeBytes } from "../../../platform/disk/disk_space.ts";
import { inMemoryBytesMax } from "../../../platform/disk/memory_tables.ts";
import { failureOf, isFailedWrite } from "../../../platform/disk/sqlite_failure.ts";
import { folderQueries } from "./folder_queries.ts";
import { frozenQueries } from "./frozen_totals.ts";
import { checkRollups, checkSlice } from "./index_check.ts";
import { IndexTables } from "./index_tables.ts";
import { type Cutoffs, type IndexChange, IndexWriter } from "./index_writer.ts";
import { nameQueries } from "./name_queries.ts";
import type { IndexedRecord } from "./record_facts.ts";
import { timeQueries } from "./time_queries.ts";
import { trashQueries } from "./trash_queries.ts";
import { isDiskFull } from "../../../platform/disk/disk_errors.ts";
import { estimateExpiry } from "./expiry_queries.ts";
import { readRecent } from "./recent_queries.ts";
import { readSpace } from "./space_queries.ts";

/** The names from `from` up to, but excluding, `to`. */
export interface NameRange {
  readonly from: string;
  readonly to: string;
}

/**
 * Why an index operation failed: an error in one query, a full disk, or a damaged index file. The
 * index remains usable only in the first case.
 */
export type IndexFault = "query" | "full" | "damaged";

const rollupQueries = { readRecent, readSpace, checkRollups };
const queries = {
  ...rollupQueries,
  ...folderQueries,
  ...frozenQueries,
  ...trashQueries,
  ...nameQueries,
  ...timeQueries,
  checkSlice,
  estimateExpiry,
  readMarks,
};

type Command =
  | "open"
  | "apply"
  | "replaceRange"
  | "expire"
  | "backfill"
  | "commit"
  | "isOnDisk"
  | "close";

/** The signatures of the index worker's commands and queries, by name. Each takes one argument. */
export type IndexOperations =
  & Pick<IndexStore, Command>
  & {
    [Name in keyof typeof queries]: (
      argument: Parameters<typeof queries[Name]>[1],
    ) => ReturnType<typeof queries[Name]>;
  };
export type IndexRequest = readonly [operation: keyof IndexOperations, argument: unknown];
export type IndexReply =
  | { readonly result: unknown }
  | { readonly fault: IndexFault; readonly message: string };

/** The SQLite cache size. It fits the randomly written `contents` table of a million files. */
const cacheBytes = 24 * MiB;
/**
 * How long commits pause after a "disk full" error. Checking the free space is not enough, because
 * it does not reveal an exhausted disk quota.
 */
const fullPauseMs = 600_000;
/** On a full disk, the backfill of the rollups pauses once this many rows are held in memory. */
const unsavedRollupRowsMax = 300_000;

/** The index as its worker thread sees it. */
export class IndexStore {
  #state: { readonly tables: IndexTables; readonly writer: IndexWriter } | undefined;
  #path: string | undefined;
  #pausedUntil = 0;

  /** Runs one operation. Never throws. */
  handle([operation, argument]: IndexRequest): IndexReply {
    const query = Reflect.get(queries, operation);
    let isReading = false;
    try {
      if (operation in rollupQueries) this.#opened().writer.rollups.write();
      isReading = query !== undefined;
      if (query) return { result: query(this.#opened().tables, argument) };
      return { result: this[operation as Command](argument as never) };
    } catch (thrown) {
      const { kind, message } = failureOf(thrown);
      if (isReading && this.#state && kind === "statement") return { fault: "query", message };
      this.close();
      return { fault: isFull(thrown) ? "full" : "damaged", message };
    }
  }

  /**
   * Opens the index file, deleting it first if `fault` is "damaged". The index is kept in memory if
   * there is no `path`, or no space for a new file.
   * @returns the catalog fingerprint that was saved with the last index commit
   */
  open({ path, fault }: {
    readonly path: string | undefined;
    readonly fault: IndexFault | undefined;
  }): string | null {
    this.close();
    this.#path = path;
    if (fault === "full") this.#pausedUntil = performance.now() + fullPauseMs;
    if (fault === "damaged" && path !== undefined) {
      for (const file of [`${path}-wal`, path]) rmSync(file, { force: true });
    }
    let tables: IndexTables;
    try {
      // The index has every file name and CID, so other users of the machine must not read it.
      if (path !== undefined) {
        Deno.openSync(path, { write: true, create: true, mode: 0o600 }).close();
      }
      tables = new IndexTables(path ?? ":memory:");
    } catch (thrown) {
      // The damaged file was just deleted, so a failure now means that no file can be created.
      if (!isFull(thrown) && fault !== "damaged") throw thrown;
      [tables, this.#path] = [new IndexTables(":memory:"), undefined];
      tables.exec(`PRAGMA max_page_count = ${inMemoryBytesMax / (4 * KiB)}`);
    }
    try {
      this.#state = { tables, writer: new IndexWriter(tables) };
    } catch (thrown) {
      tables.close();
      throw thrown;
    }
    this.#adaptToFreeSpace();
    return tables.get<{ fingerprint: string | null }>("SELECT * FROM state")?.fingerprint ?? null;
  }

  apply(changes: readonly IndexChange[]): number {
    return this.#opened().writer.apply(changes);
  }

  /** Replaces all indexed records in a name range with `records`. @returns how many changed */
  replaceRange(
    { from, to, records }: NameRange & { readonly records: readonly IndexedRecord[] },
  ): number {
    const sql = `SELECT name FROM names WHERE name >= ? AND name < ?
      AND name NOT IN (SELECT value FROM json_each(?)) LIMIT 1000`;
    const kept = JSON.stringify(records.map(({ name }) => name));
    for (let removed = 0;;) {
      const surplus = this.#opened().tables.all<{ name: string }>(sql, from, to, kept);
      if (surplus.length === 0) return removed + this.apply(records);
      removed += this.apply(surplus.map(({ name }) => name));
    }
  }

  expire(cutoffs: Cutoffs): void {
    this.#opened().writer.expire(cutoffs);
  }

  /** Advances the backfill of the rollups. @returns whether it is done */
  backfill(): boolean {
    const { writer, writer: { rollups } } = this.#opened();
    if (rollups.backfillId === 0) return true;
    if (this.#adaptToFreeSpace() || rollups.unsavedRows < unsavedRollupRowsMax) writer.backfill();
    if (rollups.isWriteDue) rollups.write();
    return rollups.backfillId === 0;
  }

  /**
   * Saves all changes, unless the disk is nearly full. @returns whether it did
   * @param fingerprint the catalog's current fingerprint; null while the index is incomplete
   */
  commit(fingerprint: string | null): boolean {
    const { tables, writer } = this.#opened();
    if (!this.#adaptToFreeSpace()) return false;
    tables.run("UPDATE state SET fingerprint = ?1 WHERE fingerprint IS NOT ?1", fingerprint);
    writer.rollups.seal();
    tables.run("COMMIT"); // exec() would omit the error code that identifies a full quota
    tables.exec("BEGIN");
    return true;
  }

  /** Whether the index outlasts close(). */
  isOnDisk(): boolean {
    return this.#path !== undefined;
  }

  close(): void {
    this.#state?.tables.close();
    this.#state = undefined;
  }

  /**
   * Enlarges the SQLite cache while the disk is nearly full, so that index changes stay in memory
   * and leave the remaining space for deletions.
   * @returns whether the index may write to disk
   */
  #adaptToFreeSpace(): boolean {
    const mayWrite = this.#path === undefined || performance.now() >= this.#pausedUntil &&
        freeBytes(dirname(this.#path)) > diskReserveBytes + 2 * cacheBytes;
    const bytes = mayWrite ? cacheBytes : inMemoryBytesMax;
    this.#opened().tables.exec(`PRAGMA cache_size = ${-bytes / KiB}`);
    return mayWrite;
  }

  #opened(): { readonly tables: IndexTables; readonly writer: IndexWriter } {
    if (this.#state === undefined) throw new Error("the index is closed");
    return this.#state;
  }
}

/** Concatenates the version IDs of the records in a range, for comparison with the catalog. */
function readMarks(tables: IndexTables, { from, to }: NameRange): string {
  const sql = `SELECT group_concat(mark, '') AS marks
    FROM (SELECT mark FROM names WHERE name >= ? AND name < ? ORDER BY name)`;
  return tables.get<{ marks: string | null }>(sql, from, to)?.marks ?? "";
}

function isFull(thrown: unknown): boolean {
  return failureOf(thrown).kind === "full" || isFailedWrite(thrown) || isDiskFull(thrown);
}
