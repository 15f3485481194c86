// The run of a backup that `--at` chooses, and its records in the order in which they are needed.

import { runsUpTo } from "../../shared/backup/run_times.ts";
import { counted } from "../../shared/base/words.ts";
import type { Backup, OnDamage, SavedRun } from "../engine/upkeep/rescue/backup_port.ts";
import { LatestRecords } from "../engine/upkeep/rescue/latest_records.ts";
import type { SavedRecord } from "../engine/upkeep/rescue/saved_record.ts";
import { CliFailure, exitCodes } from "../command/cli_failure.ts";
import type { BackupPorts } from "./backup_ports.ts";
import { timeText } from "../command/terminal.ts";
import { isStoreUrl } from "../transfer/s3/store_login.ts";
import { decodeEntry } from "../../shared/files/file_entry.ts";
import { withoutFrozenLabel } from "../../shared/files/file_offer.ts";
import { frozenRootOf, labelOf } from "../../shared/files/frozen.ts";

const markerHint =
  ". If its objects were deleted in a bucket with versioning, use a key with s3:ListBucketVersions";

/** A run, with the time at which it began. */
export interface ChosenRun extends SavedRun {
  readonly at: number;
  /** The files, then the sets before the pages of their members, then the keys. */
  records(): AsyncIterable<SavedRecord>;
}

/**
 * The last run up to `until`, or the checkpoint of an unfinished first run. With `folder`, its
 * records are only the files below that, or the one of that name.
 * @throws {CliFailure} without such a run, or after the records without such a file
 */
export async function chooseRun(
  { output }: BackupPorts,
  { backup, folder, until, withVersions, onDamage, now = Date.now() }: {
    readonly backup: Backup;
    readonly folder: string | undefined;
    readonly until: number | undefined;
    /** Whether a deleted file counts as found. */
    readonly withVersions?: boolean;
    readonly onDamage: OnDamage;
    /** The latest of all known clocks. */
    readonly now?: number;
  },
): Promise<ChosenRun> {
  const dated = runsUpTo(backup.runs, now);
  const latest = until ?? dated[0] ?? Infinity;
  if (until === undefined && dated.length > 0 && dated.length < backup.runs.length) {
    output.warn(futureRunsText(backup.runs, dated));
  }
  const { checkpoint } = backup;
  const at = (checkpoint === undefined ? backup.runs : [checkpoint]).find((time) => time <= latest);
  if (at === undefined) throw noRunIn(backup);
  if (at === checkpoint) {
    output.warn(
      `${backup.name}: its first run has not finished, so it has only the files saved by ` +
        timeText(at),
    );
  }
  const run = await backup.open(at, onDamage);
  // A Mac may write an accent as a character of its own.
  const name = folder?.normalize("NFC").replace(/^(\.?\/)+|\/+$/g, "");
  async function* below(): AsyncGenerator<SavedRecord> {
    let [isFound, isDeleted] = [false, false];
    for await (const record of run.records()) {
      if (record.key.kind !== "file") continue;
      if (name && !`${record.key.name.normalize("NFC")}/`.startsWith(`${name}/`)) continue;
      if (record.value.deleted && !withVersions) isDeleted = true;
      else isFound = true;
      yield name ? asSelected(record, `${name}/`) : record;
    }
    if (isFound) return;
    const why = isDeleted
      ? ": it was deleted before that run. Use --at to select an earlier run"
      : "";
    const message = `Cannot find ${folder} in the backup of ${timeText(at ?? 0)}${why}`;
    throw new CliFailure(exitCodes.notFound, message);
  }
  return { ...run, at, records: () => folder === undefined ? inOrder(run) : below() };
}

/** A frozen file is an ordinary one unless its whole data set is in the selected folder. */
function asSelected(record: SavedRecord, folder: string): SavedRecord {
  const label = labelOf(decodeEntry(record.value).current);
  const name = record.key.name.normalize("NFC");
  if (label === undefined || frozenRootOf(name, label).startsWith(folder)) return record;
  return { ...record, value: withoutFrozenLabel(record.value) };
}

/** The warning about the `runs` that are not among the `dated` ones. */
export function futureRunsText(runs: readonly number[], dated: readonly number[]): string {
  return `ignoring ${counted(runs.length - dated.length, "run")} dated in the future. Check ` +
    `this computer's clock. Such runs are kept; --at ${timeText(runs[0] ?? 0)} selects the newest`;
}

/** The error for a backup that has no run, or only later ones than were asked for. */
export function noRunIn({ name, runs, checkpoint, isAbsent }: Backup): CliFailure {
  if (isAbsent) return noBackupAt(name);
  const hint = checkpoint !== undefined
    ? `. Use rescue or --restore to recover the files saved by ${timeText(checkpoint)}`
    : isStoreUrl(name)
    ? markerHint
    : "";
  const first = runs.at(-1);
  const state = first
    ? `its first run was at ${timeText(first)}`
    : `it contains no finished backup${hint}`;
  return new CliFailure(exitCodes.notFound, `Cannot read ${name}: ${state}`);
}

/** The error for a place that has nothing of a backup. The backup itself may be intact. */
export function noBackupAt(name: string): CliFailure {
  const hint = isStoreUrl(name)
    ? `. Check its address${markerHint}`
    : ". Check that its disk is connected and mounted there";
  return new CliFailure(exitCodes.notFound, `Cannot find a backup at ${name}${hint}`);
}

async function* inOrder(run: SavedRun): AsyncGenerator<SavedRecord> {
  using others = new LatestRecords();
  for await (const record of run.records()) {
    if (record.key.kind === "file") yield record;
    else others.add(record);
  }
  yield* others.all();
}
