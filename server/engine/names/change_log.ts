// Logs the order in which files changed in this node's catalog, for the change feed. SQLite
// triggers append each changed name in the catalog's transaction, and drop the oldest entries. The
// triggers are temporary, so an older release can still use the database. If one does, the log is
// discarded.
//
// Sequence numbers can be reused after a power failure, or after a data folder is restored. So each
// node start begins an epoch with a random ID, and a log position is an epoch plus a sequence
// number. A position is valid only if the log still assigns that number to that epoch.

import { undefinedIf } from "../../../shared/base/errors.ts";
import { ownFolder, renameFolder } from "../../../shared/names/own_names.ts";
import type { Database, Migrations } from "../../platform/disk/database.ts";
import type { StoredEntry } from "../cluster/consensus/row_sums.ts";
import { assertIntact } from "./catalog_damage.ts";
import type { CatalogRows } from "./catalog_rows.ts";
import type { ListedName } from "./name_search.ts";
import { randomBytes } from "../../platform/work/random.ts";

/** The log's capacity, at most 32 MB. A client that has missed more changes must list again. */
export const changesKept = 250_000;
/** The batch size for trimming the log, so that most commits need not rewrite its oldest page. */
const droppedAtOnce = 1_000;
const epochsKept = 1_000;
/** Concurrent changes are not logged in the order of their stamps. */
const lastNamesMax = 8;

/**
 * Builds SQL for how many sequence numbers a log entry consumes: one per 128 bytes. Limiting the
 * range of sequence numbers therefore also limits the log's size.
 */
const weightOf = (...columns: string[]): string =>
  `(1 + (${columns.map((one) => `ifnull(octet_length(${one}), 0)`).join(" + ")}) / 128)`;
const entryWeight = weightOf("name", "old_body", "new_body");
const lastSeq = "ifnull((SELECT max(seq) FROM change_log), 0)";
/**
 * A purge or a move of the trash changes a name that has no file. Logging it would show that name
 * to users whose permission is newer than the deletion. If this node has missed a change in
 * between, the name may have had a file, so it is logged.
 */
const staysDeleted = `new.deleted = 1 AND ifnull(
  (SELECT deleted = 1 AND (n + 1 = new.n OR version = new.version)
     FROM catalog WHERE kind = 'file' AND name = new.name),
  new.n = 1)`;
/** A rebuild inserts every row of the catalog again, but changes no file. */
const isChange = "new.kind = 'file' AND NOT EXISTS (SELECT 1 FROM catalog_refill)";

/** The change log's schema. Pass it to openDatabase() after the catalog's migrations. */
export const changeLogMigrations: Migrations = {
  name: "change log",
  steps: [],
  additions: `
    CREATE TABLE IF NOT EXISTS change_log (
      seq INTEGER PRIMARY KEY, name TEXT NOT NULL, old_body BLOB, new_body BLOB
    );
    CREATE TABLE IF NOT EXISTS change_epoch (
      number INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE, run TEXT NOT NULL, start INTEGER NOT NULL
    );
    CREATE TABLE IF NOT EXISTS change_synced (one INTEGER PRIMARY KEY, seq INTEGER NOT NULL);
    CREATE TEMP TRIGGER log_file_change BEFORE INSERT ON main.catalog
      WHEN ${isChange} AND new.name NOT GLOB '${ownFolder}*' AND NOT (${staysDeleted})
      BEGIN
        INSERT INTO change_log (seq, name) VALUES (${lastSeq} + ${weightOf("new.name")}, new.name);
      END;
    CREATE TEMP TRIGGER log_rename BEFORE INSERT ON main.catalog
      WHEN ${isChange} AND new.name GLOB '${renameFolder}*' AND new.deleted = 0
      BEGIN
        INSERT INTO change_log SELECT ${lastSeq} + ${entryWeight}, * FROM (SELECT new.name AS name,
          (SELECT body FROM catalog WHERE kind = 'file' AND name = new.name AND deleted = 0)
            AS old_body, new.body AS new_body);
      END;
    CREATE TEMP TRIGGER trim_change_log AFTER INSERT ON main.change_log
      WHEN new.seq % ${droppedAtOnce} < ${weightOf("new.name", "new.old_body", "new.new_body")}
      BEGIN DELETE FROM change_log WHERE seq <= new.seq - ${changesKept}; END;
    CREATE TEMP TRIGGER reset_change_log BEFORE INSERT ON main.catalog_rebuilding
      BEGIN DELETE FROM change_epoch; END;`,
};

/** The point in a node's log after the entry `seq`. */
export interface LogPosition {
  readonly epoch: string;
  readonly seq: number;
}

/**
 * One change log entry. The old and new bodies are stored only for folder rename records. Such a
 * record lists many renames, so readers compare the bodies to find the new ones.
 */
export interface LoggedChange {
  readonly seq: number;
  readonly name: string;
  readonly oldBody: Uint8Array | null;
  readonly newBody: Uint8Array | null;
}

/** The IDs of this run of the node process and of the previous run. */
type Runs = Readonly<Record<"run" | "previous", string>>;

/** The log of one node. Methods throw as Database.read() and write() do. */
export class ChangeLog {
  readonly #database: Database;
  readonly #runs: Runs;
  readonly #start: number;
  #syncedSeq: number;

  /** The log must be constructed before this process first changes the catalog. */
  constructor(database: Database, runs: Runs) {
    this.#database = database;
    this.#runs = runs;
    this.#start = this.#syncedSeq = this.#bounds().last;
  }

  /**
   * Stores this process's run ID, so that the log is not discarded at the next start. If the disk
   * is full, the next head() call retries the write.
   */
  async start(): Promise<void> {
    await undefinedIf("metadata_full", this.head());
  }

  /** The position after the newest change. */
  async head(): Promise<LogPosition> {
    const { run, previous } = this.#runs;
    const newest = "FROM change_epoch ORDER BY number DESC LIMIT 1";
    while (true) {
      const position = await this.#database.whenCached(() => {
        const epoch = this.#database.readOne<{ id: string; run: string }>(
          `SELECT id, run ${newest}`,
        );
        return epoch?.run === run && { epoch: epoch.id, seq: this.#bounds().last };
      });
      if (position) return position;
      await this.#database.write([{
        sql: `DELETE FROM change_epoch WHERE (SELECT run ${newest}) NOT IN (?, ?)
                OR number <= (SELECT number ${newest}) - ${epochsKept}`,
        params: [run, previous],
      }, {
        sql: `INSERT INTO change_epoch (id, run, start)
                SELECT ?1, ?2, ?3 WHERE (SELECT run ${newest}) IS NOT ?2`,
        params: [randomBytes(9).toString("base64url"), run, this.#start],
      }]);
    }
  }

  /**
   * Makes the log durable up to a position. The catalog commits without a sync, so a power failure
   * would otherwise void a client's cursor, and the client would have to list all its files again.
   */
  async syncThrough({ seq }: LogPosition): Promise<void> {
    if (seq <= this.#syncedSeq) return;
    // SQLite syncs only a transaction that changes a page.
    const change = { sql: "INSERT OR REPLACE INTO change_synced VALUES (1, ?)", params: [seq] };
    const synced = this.#database.write([change]).then(() => {
      this.#syncedSeq = Math.max(this.#syncedSeq, seq);
    });
    // A full disk must not stop the feed. The next page tries again.
    await undefinedIf("metadata_full", synced);
  }

  /** The names that changed last before this process started. */
  async lastNames(): Promise<string[]> {
    const changes = await this.read({ after: this.#start - lastNamesMax, through: this.#start });
    return changes.map(({ name }) => name);
  }

  /** Whether the log has every change after a position. Call head() first. */
  covers({ epoch, seq }: LogPosition): boolean {
    const found = this.#database.readOne<{ end: number | null }>(
      `SELECT (SELECT min(start) FROM change_epoch WHERE number > own.number) AS end
         FROM change_epoch AS own WHERE id = ?`,
      epoch,
    );
    const { first, last } = this.#bounds();
    return found !== undefined && seq >= first - 1 && seq <= (found.end ?? last);
  }

  /** The entries with sequence numbers in (after, through], oldest first. */
  read(
    { after, through }: Readonly<Record<"after" | "through", number>>,
    { onlyRenames = false } = {},
  ): Promise<LoggedChange[]> {
    const sql = `SELECT seq, name, old_body AS oldBody, new_body AS newBody FROM change_log
                   WHERE seq > ? AND seq <= ? AND (NOT ? OR new_body IS NOT NULL) ORDER BY seq`;
    return this.#database.readAsync<LoggedChange>(sql, after, through, Number(onlyRenames));
  }

  /**
   * Reads the records of `names` directly from the database, because the catalog's cache can lag
   * behind the change log.
   */
  async readFiles(
    names: readonly string[],
    catalog: Pick<CatalogRows, "reporting">,
  ): Promise<(ListedName & { readonly isDeleted: boolean })[]> {
    // An idle client's polls must not start a reader thread.
    if (names.length === 0) return [];
    const sql = `SELECT catalog.* FROM json_each(?) AS asked
                   CROSS JOIN catalog ON kind = 'file' AND name = asked.value`;
    const rows = await this.#database.readAsync<StoredEntry>(sql, JSON.stringify(names));
    catalog.reporting(() => rows.forEach(assertIntact));
    return rows.map(({ name, stamp_ms, body, deleted }) => (
      { name, changedAt: stamp_ms, body, isDeleted: deleted !== 0 }
    ));
  }

  #bounds(): { readonly first: number; readonly last: number } {
    const row = this.#database.readOne<{ first: number | null; last: number | null }>(
      `SELECT (SELECT seq - ${entryWeight} + 1 FROM change_log ORDER BY seq LIMIT 1) AS first,
         ${lastSeq} AS last`,
    );
    return { first: row?.first ?? 1, last: row?.last ?? 0 };
  }
}
