// Deletes the checksums that releases up to 0.8.0 stored by CID, which were half of the database.
// Moving them into the order of the disk would take a seek per leaf. Instead, the next download or
// scrub of a leaf hashes it and stores new checksums, in the pages that this has freed.
//
// Every release reads a leaf without checksums, so any number of them may be left after a crash.

import { undefinedIf } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { ProgressMeter } from "../../../../shared/base/progress_meter.ts";
import type { Database } from "../../../platform/disk/database.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import type { StepReport, WorkerOptions } from "../../../platform/work/workers.ts";

export interface OldSumsOptions {
  readonly database: Database;
  readonly isDiskFull: () => boolean;
  readonly clock: Clock;
}

/** These rows fill about 30 pages, so votes wait only briefly for their commit. */
const rowsAtOnce = 500;
const everyMs = 60_000;
const finishedRestMs = 86_400_000;
const sortedDigits = "234567abcdefghijklmnopqrstuvwxyz";

/** Creates the worker, if there are such checksums. @throws as Database.read() */
export function createOldSumsWorker(options: OldSumsOptions): WorkerOptions | undefined {
  const { database, isDiskFull, clock } = options;
  if (database.readOne("SELECT 1 FROM block_sums LIMIT 1") === undefined) return undefined;
  const meter = new ProgressMeter(() => clock.now());
  const step = async (signal: AbortSignal): Promise<StepReport> => {
    const beganAt = clock.now();
    const last = isDiskFull() ? undefined : await undefinedIf("metadata_full", dropSome(database));
    if (last === undefined) return { more: false, progress: "waiting for free disk space" };
    if (last === null) return { more: false, restMs: finishedRestMs, progress: "finished" };
    // Leave half of the disk's time to requests.
    await clock.sleep(Math.min(everyMs, Math.abs(clock.now() - beganAt)), signal);
    return { more: !signal.aborted, progress: meter.describe(shareBefore(last)) };
  };
  return { name: "old checksums", needs: ["isDatabaseChecked"], everyMs, step };
}

/** @returns the last CID whose checksums were deleted, or null if there were none */
async function dropSome(database: Database): Promise<Cid | null> {
  // This read also caches the pages, so that the writer need not wait for them.
  const sql = "SELECT max(cid) AS last FROM (SELECT cid FROM block_sums ORDER BY cid LIMIT ?)";
  const [row] = await database.readAsync<{ last: Cid | null }>(sql, rowsAtOnce);
  if (!row?.last) return null;
  const drop = { sql: "DELETE FROM block_sums WHERE cid <= ?", params: [row.last] };
  await database.write([drop], { synced: false });
  return row.last;
}

/** The share of all leaves that sort before one. Its digest starts at character 7, with a to h. */
function shareBefore(cid: Cid): number {
  const rest = [...cid.slice(8, 12)]
    .reduceRight((share, digit) => (sortedDigits.indexOf(digit) + share) / sortedDigits.length, 0);
  return ("abcdefgh".indexOf(cid.charAt(7)) + rest) / 8;
}
