// The check of a large database while its node serves. last_run.ts decides whether one is due.
// Until it has passed, the node deletes nothing on the word of the database. Damage ends the node,
// and its next start is refused.

import { hasCode, type SkyringError } from "../../../shared/base/errors.ts";
import { ProgressMeter } from "../../../shared/base/progress_meter.ts";
import type { Log } from "../work/log.ts";
import type { Database } from "./database.ts";
import { type DueCheck, noteDamage, runFactsOf, writeRunNote } from "./last_run.ts";

export interface DatabaseCheck {
  /** Whether no check is due any more. */
  hasPassed(): boolean;
  /** Whether votes may rest on the database. */
  mayVote(): boolean;
  /** How far the running check is, and how long it will take. */
  progress(): string;
  /** Begins the check, if one is due. `onPassed` is called only then. */
  start(onPassed: () => void): void;
  /** Notes that a read or a write has failed, so that the next start checks first. */
  damaged(): void;
  /** Notes a stop in order. Call it when the database is closed. It never rejects. */
  stopped(): Promise<void>;
}

interface DatabaseCheckOptions {
  readonly folder: string;
  readonly database: Pick<Database, "check">;
  /** The name of this run. */
  readonly run: string;
  readonly due: DueCheck;
  readonly log: Pick<Log, "info" | "warn">;
  readonly onFailed: (error: SkyringError) => void;
}

/** Notes this run. @throws as Database.check(), if a due check cannot be noted and fails */
export async function openDatabaseCheck(options: DatabaseCheckOptions): Promise<DatabaseCheck> {
  const { folder, database, run, log } = options;
  let { due } = options;
  let writing = Promise.resolve(true);
  const note = (hasStopped: boolean) =>
    writing = writing.then(async () => {
      const { stoppedAs, ...facts } = await runFactsOf(folder);
      await writeRunNote(folder, { run, due, ...facts, ...hasStopped && { stoppedAs } });
      return true;
    }).catch((error) => {
      log.warn("run_not_noted", { error });
      return false;
    });
  const damaged = () => {
    due = "before start";
    noteDamage(folder, run);
  };
  // On a full disk, the next start would not know that the check is still due.
  if (!await note(false) && due !== "none") {
    await database.check();
    due = "none";
  }
  let isStopped = false;
  const meter = new ProgressMeter(() => performance.now());
  let progress = "0 % done";
  const check = async (onPassed: () => void) => {
    log.info("database_check_begun", { holds: due === "beside work" ? "deletes" : "votes" });
    let by;
    try {
      by = await database.check((share) => progress = meter.describe(share));
    } catch (error) {
      if (hasCode(error, "corrupt")) damaged();
      if (!hasCode(error, "stopped")) options.onFailed(error as SkyringError);
      return;
    }
    if (isStopped || due === "before start") return;
    due = "none";
    log.info("database_checked", { by });
    onPassed();
    await note(false);
  };
  return {
    hasPassed: () => due === "none",
    mayVote: () => due === "none" || due === "beside work",
    progress: () => progress,
    start(onPassed) {
      if (due !== "none") void check(onPassed);
    },
    damaged,
    async stopped() {
      isStopped = true;
      await note(true);
    },
  };
}
