// Reads and checks the flags of `backup`. `service install` uses it too, so that a mistake is told
// at once and not at the first run.

import { type KeepRule, parseKeepRule } from "../../shared/backup/keep_rule.ts";
import { KiB } from "../../shared/base/limits.ts";
import { parseDuration, parseRate } from "../../shared/base/units.ts";
import type { CliArguments } from "../command/cli_arguments.ts";
import { misuse } from "../command/cli_failure.ts";

/** What a command line asks for. */
export interface BackupWish {
  readonly action: keyof typeof flagsOf;
  readonly keep: KeepRule | undefined;
  readonly everyMs: number | undefined;
  /** The part of the backup that is read back, from 0 to 1. */
  readonly checkedShare: number;
}

/** The flags that belong to some actions only. Each action but `run` is a flag itself. */
const flagsOf = {
  run: ["new-key", "check", "sample", "keep", "every", "force"],
  restore: ["at", "replace"],
  list: [],
  prune: ["keep", "force"],
  forget: [],
} as const;
const everyMsMin = 1_000;

/** @throws {SkyringError} bad_setting */
export function readBackupWish({ flags, operands }: CliArguments): BackupWish {
  const actions = Object.keys(flagsOf) as (keyof typeof flagsOf)[];
  const [action = "run", other] = actions.filter((name) => flags.has(name));
  if (other !== undefined) throw misuse(`Cannot use --${action} with --${other}`);
  for (const flag of flags.keys()) {
    const owners = actions.filter((name) => flagsOf[name].some((one) => one === flag));
    if (owners.length === 0 || owners.includes(action)) continue;
    const why = action === "run" ? `without --${owners[0]}` : `with --${action}`;
    throw misuse(`Cannot use --${flag} ${why}`);
  }
  if (operands.length > 1 && action !== "restore") {
    throw misuse("Cannot back up part of the pool: FOLDER can be used only with --restore");
  }
  if (flags.has("force") && flags.has("keep") && !flags.has("prune")) {
    throw misuse("Cannot use --force with --keep: the backup could prune another pool's runs");
  }
  if (flags.has("force") && flags.has("every")) {
    throw misuse(
      "Cannot use --force with --every: run the backup once with --force, then schedule it",
    );
  }
  if (action === "prune" && !flags.has("keep")) throw misuse("Cannot prune: give --keep RULE");
  if (flags.has("keep") && !flags.has("key-file")) {
    throw misuse(
      "Cannot use --keep: only encrypted backups can be pruned. Start one with --new-key",
    );
  }
  const keep = valueOf(flags, { flag: "keep", read: parseKeepRule, like: "7d,4w,12mo" });
  const everyMs = valueOf(flags, {
    flag: "every",
    read: (text) => atLeast(parseDuration(text), everyMsMin),
    like: "6h or 1d",
  });
  const sample = valueOf(flags, { flag: "sample", read: parseShare, like: "5%" });
  readRate(flags);
  return { action, keep, everyMs, checkedShare: sample ?? Number(flags.has("check")) };
}

/** `--limit-rate` in bytes a second. @throws {SkyringError} bad_setting */
export function readRate(flags: CliArguments["flags"]): number | undefined {
  const read = (text: string) => atLeast(parseRate(text), 16 * KiB);
  return valueOf(flags, { flag: "limit-rate", read, like: "2MB/s or 10Mbit/s, at least 16KiB/s" });
}

function valueOf<Value>(
  flags: CliArguments["flags"],
  { flag, read, like }: { flag: string; read: (text: string) => Value | undefined; like: string },
): Value | undefined {
  const text = flags.get(flag);
  const value = text === undefined ? undefined : read(text);
  if (text === undefined || value !== undefined) return value;
  throw misuse(`Cannot use --${flag} ${text}: expected a value such as ${like}`);
}

function atLeast(value: number | undefined, least: number): number | undefined {
  return value !== undefined && value >= least ? value : undefined;
}

function parseShare(text: string): number | undefined {
  const percent = Number(/^\s*(\d+(?:\.\d+)?)\s*%\s*$/.exec(text)?.[1]);
  return percent > 0 && percent <= 100 ? percent / 100 : undefined;
}
