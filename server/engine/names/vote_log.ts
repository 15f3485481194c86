// A durable list of the consensus registers that this node wrote recently. The catalog commits
// later than the registers and without fsync, so after a crash it can lack their latest values.
// This log lets the next start find those names without reading every register
// (catalog_recovery.ts).
//
// SQLite triggers append to the log in each vote's transaction, so logging needs no extra fsync.
// The triggers are temporary, so the log grows only while this module trims it.
//
// Invariant: the log lists every register that is newer than its catalog entry, unless an older
// release, which does not log its votes, has used the database since claimVoteLog().

import { undefinedIf } from "../../../shared/base/errors.ts";
import { toHex } from "../../../shared/base/hash.ts";
import type { Database, Migrations, Statement } from "../../platform/disk/database.ts";
import { headOfStored, readStoredRegister } from "../cluster/consensus/committed_rows.ts";
import { keyBytes, keyText } from "../cluster/consensus/register_rows.ts";
import { headOf, type RegisterHead } from "../cluster/consensus/written_rows.ts";

const append = "WHEN new.value IS NOT NULL BEGIN INSERT INTO vote_log (key) VALUES (new.key); END";

/** The vote log's schema. Pass it to openDatabase() after the consensus migrations. */
export const voteLogMigrations: Migrations = {
  name: "vote log",
  steps: [],
  additions: `
    CREATE TABLE IF NOT EXISTS vote_log (seq INTEGER PRIMARY KEY, key BLOB NOT NULL);
    CREATE TABLE IF NOT EXISTS vote_log_run (one INTEGER PRIMARY KEY, run TEXT NOT NULL);
    CREATE TEMP TRIGGER log_first_vote AFTER INSERT ON main.register_row ${append};
    CREATE TEMP TRIGGER log_vote AFTER UPDATE OF value ON main.register_row ${append};`,
};

/** The ID of the last run of the node process that logged all its votes. */
export function readVoteLogRun(database: Database): string | undefined {
  return database.readOne<{ run: string }>("SELECT run FROM vote_log_run")?.run;
}

/**
 * Returns SQL statements that add `registers` to the vote log, and mark the log as complete for
 * `run`, the ID of this run of the node process.
 */
export function claimVoteLog(run: string, registers: readonly string[]): Statement[] {
  return [
    {
      sql: "INSERT INTO vote_log (key) SELECT unhex(value) FROM json_each(?)",
      params: [hexList(registers)],
    },
    { sql: "INSERT OR REPLACE INTO vote_log_run (one, run) VALUES (1, ?)", params: [run] },
  ];
}

/** The sequence number of the newest entry, or 0 if the log is empty. */
export function readLastVote(database: Database): number {
  return database.readOne<{ seq: number | null }>("SELECT max(seq) AS seq FROM vote_log")?.seq ?? 0;
}

/**
 * Lists the consensus registers that this node has recently voted on, with their current state.
 * Results are paginated, and the cursor `next` is undefined on the last page.
 */
export function readVotePage(
  database: Database,
  { after, limit }: { readonly after: number; readonly limit: number },
): { readonly rows: readonly RegisterHead[]; readonly next: number | undefined } {
  const sql = "SELECT seq, key FROM vote_log WHERE seq > ? ORDER BY seq LIMIT ?";
  const votes = database.read<{ seq: number; key: Uint8Array }>(sql, after, limit);
  const registers = new Set(votes.map(({ key }) => keyText(key)));
  return {
    rows: [...registers].map((key) => {
      const stored = readStoredRegister(database, key);
      return stored ? headOfStored(key, stored) : headOf(key, null);
    }),
    next: votes.length === limit ? votes.at(-1)?.seq : undefined,
  };
}

/**
 * Removes the vote log entries up to sequence number `through`, but keeps the newest entry of each
 * register in `except`. No fsync is needed: if the removal survives a power failure, so do the
 * earlier catalog commits that made the entries unnecessary.
 */
export async function trimVoteLog(
  database: Database,
  { through, except }: { readonly through: number; readonly except: readonly string[] },
): Promise<void> {
  if (through === 0) return;
  const sql = `DELETE FROM vote_log WHERE seq <= ? AND seq NOT IN (
    SELECT max(seq) FROM vote_log WHERE key IN (SELECT unhex(value) FROM json_each(?))
    GROUP BY key)`;
  const trimmed = database.write([{ sql, params: [through, hexList(except)] }], { synced: false });
  await undefinedIf("metadata_full", trimmed);
}

function hexList(registers: readonly string[]): string {
  return JSON.stringify(registers.map((key) => toHex(keyBytes(key))));
}
