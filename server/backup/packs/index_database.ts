// The SQLite database of a backup's index: a cache that is kept between commands, or a temporary
// database if the cache cannot be used. A cache is a folder with two files:
//
//   index   the database, written in long transactions and without fsync
//   seal    a checksum of that file, written after each commit; the cache's user locks this file
//
// A killed command also leaves SQLite's journal, which restores the sealed file byte for byte.
//
// Invariant: a cache is used only if it matches its seal. SQLite has no checksums, and one wrong
// row could make a prune delete a needed block. Any other cache is discarded.

import { Buffer } from "node:buffer";
import { crc32 } from "node:zlib";
import { join } from "node:path";
import { DatabaseSync, type SQLInputValue, type StatementSync } from "node:sqlite";
import { messageOf } from "../../../shared/base/errors.ts";
import { KiB, MiB } from "../../../shared/base/limits.ts";
import { ifExists } from "../../platform/disk/disk_errors.ts";
import { readAt } from "../../platform/disk/durable_file.ts";
import { usableBytes } from "../../transfer/local/space_budget.ts";
import { temporarySpaceFailure } from "./temporary_space.ts";

interface CachePlace {
  readonly folder: string;
  /** The seal covers this too, so a cache of another backup or schema is discarded. */
  readonly identity: Uint8Array;
  readonly stopping?: AbortSignal | undefined;
}

interface LockedCache extends CachePlace {
  readonly seal: Deno.FsFile;
}

const sealBytes = 4;
const pageRows = 256;
const writesPerSpaceCheck = 512;
/** Smaller temporary tables stay in memory. */
const pageCacheBytes = 8 * MiB;
/** A stopping process has no time to checksum a larger cache, so it keeps the last sealed state. */
const sealedAtStopBytesMax = 32 * MiB;

/** The cache has failed, for example on a full disk. The work can be repeated without it. */
export class CacheFailure extends Error {
  constructor(folder: string, cause: unknown) {
    super(`Cannot use the cache ${folder}: ${messageOf(cause)}`, { cause });
  }
}

/** Methods throw CacheFailure, CliFailure for a full temporary folder, or else as SQLite. */
export class IndexDatabase implements Disposable {
  /** The schema for tables that are worth keeping. Unlike `:memory:`, `temp` spills into a file. */
  readonly schema: "main" | "temp";
  readonly #database: DatabaseSync;
  readonly #cache: LockedCache | undefined;
  readonly #statements = new Map<string, StatementSync>();
  #failure: Error | undefined;
  #writes = 0;
  #isClosed = false;

  constructor(cache?: LockedCache, { isNew = false } = {}) {
    this.#cache = cache;
    this.schema = cache ? "main" : "temp";
    this.#database = new DatabaseSync(cache ? join(cache.folder, "index") : ":memory:");
    // The journal omits the old content of free pages, so auto_vacuum must leave none. Setting it
    // on an existing cache would change the sealed file.
    this.#database.exec(`
      PRAGMA synchronous = OFF; PRAGMA cache_size = -${pageCacheBytes / KiB};
      ${isNew ? "PRAGMA auto_vacuum = FULL;" : ""}
      PRAGMA temp_store = FILE; PRAGMA temp.cache_size = -${pageCacheBytes / KiB};
      BEGIN`);
  }

  /**
   * Opens or creates a cache. While another command uses it, the result is a temporary database.
   * @throws {CacheFailure}
   */
  static openCache(place: CachePlace): IndexDatabase {
    const { folder } = place;
    try {
      using undo = new DisposableStack();
      Deno.mkdirSync(folder, { recursive: true, mode: 0o700 });
      const access = { read: true, write: true, create: true, mode: 0o600 };
      const seal = undo.use(Deno.openSync(join(folder, "seal"), access));
      if (!seal.tryLockSync(true)) return new IndexDatabase();
      const isNew = !matchesSeal({ ...place, seal });
      if (isNew) removeDatabase(folder);
      const database = new IndexDatabase({ ...place, seal }, { isNew });
      undo.move();
      return database;
    } catch (error) {
      throw new CacheFailure(folder, error);
    }
  }

  /** Fails a database that cannot grow by `bytes`. It may share its disk with a node's data. */
  requireSpace(bytes: number): void {
    this.#guard(() => {
      if (this.#cache === undefined || usableBytes(this.#cache.folder) > bytes) return;
      throw new Error("its disk has too little free space");
    });
    const temporaryBytes = this.#cache ? 0 : bytes;
    if (this.#bytesOf("temp") + temporaryBytes <= pageCacheBytes) return;
    this.#failure = temporarySpaceFailure(temporaryBytes);
    if (this.#failure) throw this.#failure;
  }

  /** Commits and seals a cache, which reads its whole file. */
  save(): void {
    const cache = this.#cache;
    if (cache === undefined) return;
    if (cache.stopping?.aborted && this.#bytesOf("main") > sealedAtStopBytesMax) return;
    this.#guard(() => {
      this.#database.exec("COMMIT");
      cache.seal.seekSync(0, Deno.SeekMode.Start);
      cache.seal.writeSync(checksumOf(cache));
      this.#database.exec("BEGIN");
    });
  }

  exec(sql: string): void {
    this.#guard(() => this.#database.exec(sql));
  }

  run(sql: string, ...values: SQLInputValue[]): void {
    if (++this.#writes % writesPerSpaceCheck === 0) this.requireSpace(0);
    this.#guard(() => this.#prepare(sql).run(...values));
  }

  all<Row>(sql: string, ...values: SQLInputValue[]): Row[] {
    return this.#guard(() => this.#prepare(sql).all(...values)) as Row[];
  }

  /**
   * Reads rows a page at a time, so the caller may change the table meanwhile. The query must have
   * a unique, positive column `number`, and end in a WHERE clause.
   */
  *scan<Row extends { readonly number: number }>(sql: string): Generator<Row> {
    const paged = `${sql} AND number > ? ORDER BY number LIMIT ${pageRows}`;
    for (let after: number | undefined = 0; after !== undefined;) {
      const rows: Row[] = this.all<Row>(paged, after);
      yield* rows;
      after = rows[pageRows - 1]?.number;
    }
  }

  /** Saves a cache that has not failed, and closes the database. @throws never */
  [Symbol.dispose](): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    const cache = this.#cache;
    if (cache === undefined) return this.#database.close();
    try {
      using _seal = cache.seal;
      try {
        this.save();
      } finally {
        this.#database.close();
        if (this.#failure instanceof CacheFailure) removeDatabase(cache.folder);
      }
    } catch {
      // Without a matching seal, the next command rebuilds the cache.
    }
    this.#failure ??= new Error("Cannot use the index: it is closed");
  }

  /** A failed statement can roll back the whole transaction, so all later ones fail too. */
  #guard<Result>(work: () => Result): Result {
    if (this.#failure) throw this.#failure;
    try {
      return work();
    } catch (error) {
      this.#failure = this.#cache ? new CacheFailure(this.#cache.folder, error) : error as Error;
      throw this.#failure;
    }
  }

  #bytesOf(schema: "main" | "temp"): number {
    const read = (name: string): number =>
      Number(this.all<Record<string, number>>(`PRAGMA ${schema}.${name}`)[0]?.[name]);
    return read("page_count") * read("page_size");
  }

  #prepare(sql: string): StatementSync {
    const known = this.#statements.get(sql);
    if (known !== undefined) return known;
    const statement = this.#database.prepare(sql);
    this.#statements.set(sql, statement);
    return statement;
  }
}

function matchesSeal(cache: LockedCache): boolean {
  try {
    rollBackKilledCommand(cache.folder);
    return checksumOf(cache).equals(readAt(cache.seal, 0, sealBytes));
  } catch {
    return false;
  }
}

function rollBackKilledCommand(folder: string): void {
  const database = new DatabaseSync(join(folder, "index"));
  try {
    // Any read makes SQLite apply the journal.
    database.exec("PRAGMA schema_version");
  } finally {
    database.close();
  }
}

function checksumOf({ folder, identity }: CachePlace): Buffer {
  using file = Deno.openSync(join(folder, "index"));
  let checksum = crc32(identity);
  const buffer = Buffer.alloc(MiB);
  for (let bytes = file.readSync(buffer); bytes !== null; bytes = file.readSync(buffer)) {
    checksum = crc32(buffer.subarray(0, bytes), checksum);
  }
  return Buffer.from(Uint32Array.of(checksum).buffer);
}

function removeDatabase(folder: string): void {
  for (const name of ["index-journal", "index"]) {
    ifExists(() => Deno.removeSync(join(folder, name)));
  }
}
