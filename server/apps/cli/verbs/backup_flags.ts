// Reads and checks the flags of `backup`. `service install` uses it too, so that a mistake is told
// at once and not at the first run.

import { parseKeepRule } from "../../../../shared/backup/keep_rule.ts";
import { KiB } from "../../../../shared/base/limits.ts";
import { parseDuration, parseRate } from "../../../../shared/base/units.ts";
import type { CliArguments } from "../../../command/cli_arguments.ts";
import { misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { startProgress } from "../../../command/progress.ts";
import { readTime } from "../../../command/read_time.ts";
import { keyPathOf, storeLoginOf } from "../../../transfer/s3/store_login.ts";
import { isPlainBackup } from "../../../backup/backup_folder.ts";
import type { JobOrder } from "../../../backup/backup_job.ts";
import type { BackupPorts } from "../../../backup/backup_ports.ts";
import { isEncryptedFolder, placeOf, storeAt, type Target } from "../../../backup/backup_target.ts";
import { paceOf } from "../../../platform/work/pace.ts";
import { cacheFolderOf } from "../../../backup/local_state.ts";
import type { FlagsOf, GivenFlags } from "../../../command/verb_flags.ts";

const everyMsMin = 1_000;

/** The flags that say how a target is reached, for `backup` and `rescue`. */
export const targetFlags = {
  "--key-file FILE": "the key of an encrypted backup",
  "--id ID": "the access key of the S3 store",
  "--secret-file FILE": "that key's secret, or the provider's credentials file (default: prompt)",
  "--region NAME": "the region of the store (default us-east-1)",
  "--limit-rate RATE": {
    help: "bandwidth limit to and from the target, such as 2MB/s",
    read: (text: string) => atLeast(parseRate(text), 16 * KiB),
    expected: "a value such as 2MB/s or 10Mbit/s, at least 16KiB/s",
  },
};

export type TargetFlags = FlagsOf<typeof targetFlags>;

/** The flags of `backup`. */
export const backupFlags = {
  "--new-key": "creates the key file and starts an encrypted backup",
  "--files-only": "makes an unencrypted backup, which cannot restore users, keys or links",
  ...targetFlags,
  "--keep RULE": {
    help: "prunes after the run: 7d,4w,12mo keeps 7 daily, 4 weekly and 12 monthly runs",
    read: (text: string) => parseKeepRule(text) && text,
    expected: "a value such as 7d,4w,12mo",
  },
  "--every TIME": {
    help: "keeps running and repeats at this interval, e.g. 6h",
    read: (text: string) => atLeast(parseDuration(text), everyMsMin),
    expected: "a value such as 6h or 1d",
  },
  "--check": "verifies the whole backup before the run and recopies corrupt blocks",
  "--sample SHARE": {
    help: "like --check, but verifies only a random sample, such as 5%",
    read: parseShare,
    expected: "a value such as 5%",
  },
  "--stale": "saves what the node knows, even if too few nodes respond to confirm it",
  "--list": "lists the runs",
  "--prune": "prunes according to --keep, without a new run",
  "--force":
    "backs up once even if the target has another pool's runs; with --prune, prunes even if " +
    "runs are damaged or the pool has shrunk",
  "--forget": "stops the pool from warning about this backup",
  "--restore": "restores the pool, or the file or folder NAME; keeps changes made since the backup",
  "--replace": "also restores changed and deleted files, as new versions",
  "--at TIME":
    "restores the last run at or before this time, such as 2026-12-24, 2026-12-24T18:00 or 2h",
};
export type BackupFlags = FlagsOf<typeof backupFlags>;
/** The flags of the mode that makes a new run. */
export type RunFlags = Omit<
  BackupFlags,
  "list" | "prune" | "forget" | "restore" | "replace" | "at"
>;

/** What a command line asks of a run. @throws {SkyringError} bad_setting */
export function readRunOptions({ flags }: CliArguments<RunFlags>): Omit<JobOrder, "target"> {
  return {
    keep: keepRuleOf(flags),
    createsKey: flags.has("new-key"),
    isFilesOnly: flags.has("files-only"),
    isForced: flags.has("force"),
    everyMs: flags.get("every"),
    checkedShare: flags.get("sample") ?? Number(flags.has("check")),
  };
}

/** The text of --keep. @throws {SkyringError} bad_setting, for a target without a key */
export function keepRuleOf(
  flags: GivenFlags<Pick<BackupFlags, "keep" | "key-file">>,
): string | undefined {
  if (!flags.has("keep") || flags.has("key-file")) return flags.get("keep");
  throw misuse("Cannot use --keep: only encrypted backups can be pruned. Start one with --new-key");
}

/** The target of a command. Nothing is sent yet. @throws {SkyringError} bad_setting */
export function targetOf(
  command: Pick<
    Command<TargetFlags>,
    "args" | "userFolder" | "signal" | "cacheRoot"
  >,
  { createsKey, everyMs }: Partial<JobOrder> = {},
): Target {
  const { args: { flags, operands: [operand = ""] }, userFolder, signal } = command;
  const place = placeOf(operand, userFolder);
  const { name, inBucket } = place;
  const cacheFolder = command.cacheRoot && cacheFolderOf(command.cacheRoot, name);
  const [keyFile, rate] = [flags.get("key-file"), flags.get("limit-rate")];
  const pace = rate === undefined ? undefined : paceOf(rate, signal);
  if (inBucket === undefined && flags.among(["id", "secret-file", "region"]).length > 0) {
    throw misuse(`Cannot use an access key for the folder ${name}: an S3 URL begins with https://`);
  }
  if (keyFile === undefined) {
    if (inBucket === undefined && !createsKey && !isEncryptedFolder(name)) {
      return { name, pace, cacheFolder };
    }
    throw misuse(`Cannot use ${name} without a key: specify the key file with --key-file`);
  }
  if (inBucket === undefined && isPlainBackup(name)) {
    const advice = "omit --key-file, or use a new folder";
    throw misuse(`Cannot use a key for ${name}: that backup is not encrypted; ${advice}`);
  }
  const bucket = inBucket && { ...inBucket, login: storeLoginOf(command, inBucket.url) };
  // Another program renews temporary credentials in their file.
  const loginOf = ({ login, url }: NonNullable<typeof bucket>) =>
    login.token !== undefined && everyMs !== undefined ? storeLoginOf(command, url) : login;
  // A store remembers the settings of its bucket, so each run gets a new one.
  const store = (limits = { pace, signal }) =>
    storeAt(place, { login: bucket && loginOf(bucket), ...limits });
  const encrypted = { key: keyPathOf(keyFile, userFolder), store };
  return { ...place, pace, cacheFolder, stopping: signal, encrypted };
}

/** `--at` in ms since the epoch. @throws {SkyringError} bad_setting */
export function runTimeOf(flags: GivenFlags<{ at: string }>, now: number): number | undefined {
  const text = flags.get("at");
  return text === undefined ? undefined : readTime(text, now);
}

/** Connects a backup to the command's pool and terminal. */
export function backupPortsOf({ client, signal, terminal, now }: Command): BackupPorts {
  return {
    client,
    signal,
    output: { ...terminal, say: (line) => terminal.quiet || terminal.say(line) },
    startProgress: (label, total) => startProgress({ label, total, terminal, now }),
  };
}

function atLeast(value: number | undefined, least: number): number | undefined {
  return value !== undefined && value >= least ? value : undefined;
}

function parseShare(text: string): number | undefined {
  const percent = Number(/^\s*(\d+(?:\.\d+)?)\s*%\s*$/.exec(text)?.[1]);
  return percent > 0 && percent <= 100 ? percent / 100 : undefined;
}
