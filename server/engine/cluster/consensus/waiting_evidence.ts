// Keeps a second copy of the trusted clock's evidence while a gap is not believed. The database
// then contains times of the doubtful clock, from which a node without `health.json` would start.

import { type TimeEvidence, timeEvidenceShape } from "../../../../shared/base/trusted_time.ts";
import type { Database, Migrations } from "../../../platform/disk/database.ts";
import { parseJsonAs } from "../../../platform/work/json.ts";

/** The copy's table, for openDatabase(). */
export const waitingEvidenceMigrations: Migrations = {
  name: "waiting evidence",
  steps: [],
  additions: `CREATE TABLE IF NOT EXISTS waiting_evidence (
    one INTEGER PRIMARY KEY CHECK (one = 1), json BLOB NOT NULL
  )`,
};

/** The copy; undefined if no gap is waiting. @throws as Database.read() */
export function readWaitingEvidence(database: Database): TimeEvidence | undefined {
  const row = database.readOne<{ json: Uint8Array }>("SELECT json FROM waiting_evidence");
  return parseJsonAs(timeEvidenceShape, row?.json);
}

/** Stores the copy, or deletes it if no gap is waiting. @throws as Database.write() */
export async function saveWaitingEvidence(
  database: Database,
  evidence: TimeEvidence,
): Promise<void> {
  if (evidence.gaps.length > 0) {
    const sql = "INSERT OR REPLACE INTO waiting_evidence (one, json) VALUES (1, ?)";
    await database.write([{ sql, params: [new TextEncoder().encode(JSON.stringify(evidence))] }]);
  } else if (readWaitingEvidence(database) !== undefined) {
    await database.write([{ sql: "DELETE FROM waiting_evidence", params: [] }]);
  }
}
