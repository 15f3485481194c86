// The starts of this node, and the last start of each member that it met: the count of starts, the
// random name of that start, and the member's signature. A member may come with a lower count, or
// with the same count and another name. Then it runs on a restored data folder, and this node shows
// it the signed later start.

import type { NodeId } from "../../../../shared/base/ids.ts";
import type { SignedStart } from "../../../../shared/peer/start_proof.ts";
import type { StartMarks } from "../../../platform/net/admission/start_proofs.ts";
import type { Database, Migrations } from "../../../platform/disk/database.ts";
import {
  type Identity,
  openIdentity,
  readStarts,
  renewIdentity,
} from "../../../platform/disk/identity.ts";
import {
  addRosterSums,
  checkStarts,
  countStart,
  forgetConsensus,
  startsSeen,
} from "./roster_table.ts";

/** The table of the marks, for openDatabase(). */
export const startMarkMigrations: Migrations = {
  name: "start_marks",
  steps: [
    `CREATE TABLE member_start (
       id TEXT PRIMARY KEY, starts INTEGER NOT NULL, boot TEXT NOT NULL
     ) STRICT, WITHOUT ROWID`,
    // Unsigned starts prove nothing. They are noted again at the next meeting.
    `DROP TABLE member_start;
     CREATE TABLE member_start (
       id TEXT PRIMARY KEY, starts INTEGER NOT NULL, boot TEXT NOT NULL, signature BLOB NOT NULL
     ) STRICT, WITHOUT ROWID`,
  ],
};

/** Marks in a database. `onFailed` gets the errors of writes. @throws never */
export function createStartMarks(
  database: Database,
  onFailed: (error: unknown) => void,
): StartMarks {
  // Cache the query of the `member_start` table, which runs when a peer reconnects. Reading it from
  // a stalled disk would block the node's main thread.
  const find = (id: NodeId): SignedStart | undefined => {
    const row = database.readMemoized<SignedStart & { readonly id: NodeId }>(
      "SELECT id, starts, boot, signature FROM member_start",
    ).find((each) => each.id === id);
    return row && { starts: row.starts, boot: row.boot, signature: row.signature };
  };
  return {
    last: find,
    note: (id, { starts, boot, signature }) => {
      const known = find(id);
      if (known?.starts === starts && known.boot === boot) return;
      database.write([{
        sql: `INSERT INTO member_start VALUES (?1, ?2, ?3, ?4) ON CONFLICT (id) DO
              UPDATE SET starts = ?2, boot = ?3, signature = ?4 WHERE starts < ?2`,
        params: [id, starts, boot, signature],
      }]).catch(onFailed);
    },
  };
}

/** The identity of this start. `renewed`: it replaces a lost one. */
export interface CountedStart {
  readonly identity: Identity;
  readonly renewed: boolean;
  /** The database had seen fewer starts than the identity file, so it may lack changes. */
  readonly wasBehind: boolean;
}

/**
 * Counts this start, before the first message. If the database has seen fewer starts than the
 * identity file, it was lost or restored from a backup. Its votes are gone, so the node takes a new
 * identity (CONSENSUS.md, "What is on disk"). `beforeForgetting` runs before the registers go.
 * @throws {SkyringError} corrupt, disk_failed
 */
export async function beginStart(
  { folder, database }: { readonly folder: string; readonly database: Database },
  beforeForgetting: (old: NodeId | undefined) => Promise<void>,
): Promise<CountedStart> {
  const counted = await readStarts(folder);
  const lost = counted === undefined
    ? startsSeen(database) > 0
    : checkStarts(database, counted.starts) === "new identity";
  if (lost) await beforeForgetting(counted?.id).then(() => forgetConsensus(database));
  const identity = lost ? await renewIdentity(folder) : await begin(folder, counted, database);
  await countStart(database, identity.boot);
  await addRosterSums(database);
  return { identity, renewed: lost, wasBehind: lost && counted !== undefined };
}

/** Counts in the database first, so a crash in between leaves it ahead, never behind. */
async function begin(
  folder: string,
  counted: { readonly starts: number } | undefined,
  database: Database,
): Promise<Identity> {
  await countStart(database, (counted?.starts ?? 0) + 1);
  return await openIdentity(folder);
}
