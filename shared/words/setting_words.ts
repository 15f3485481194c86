// Describes the pool-wide settings, for the command line and the dashboard.

import type { PoolSetting } from "../api/setting_answers.ts";
import { nounFor } from "../base/plurals.ts";
import { spellDuration, splitDuration } from "../base/duration_words.ts";
import { tombstoneAgeMs } from "../base/limits.ts";
import { parseDuration } from "../base/units.ts";
import { automatic, formatSetting, type PoolFlag } from "../upkeep/admin/pool_settings.ts";

/** The settings in the dashboard whose value is a duration. */
export const durationFlags: readonly string[] = ["keep-versions", "grace", "away", "keep"];

/** The names of settings in the dashboard. */
export const settingLabels: Readonly<Record<string, string>> = {
  "keep-versions": "Retention",
  "versions-share": "Space for versions (%)",
  replicas: "Copies",
  grace: "Failure timeout",
  away: "Stop timeout",
  "maintenance-time": "Maintenance time",
  keep: "Cleanup delay",
  "repair-rate": "Repair limit",
  "stale-reads": "Outdated reads",
  "log-level": "Log level",
};

/** A setting's name in a sentence of the dashboard. */
export function quotedLabel(flag: string): string {
  return `“${settingLabels[flag] ?? flag}”`;
}

/** The record of a deleted file expires after a fixed time, whatever the retention. */
export const trashLimitWords = `Deleted files stay in the trash for at most ${
  spellDuration(tombstoneAgeMs)
}`;

/** What each setting controls. */
export const settingHelp: Readonly<Record<string, string>> = {
  "keep-versions": `How long overwritten and deleted files are kept. ${trashLimitWords}`,
  "versions-share": "If set, earlier versions and the trash are purged early when they exceed " +
    "this share, or when the pool is nearly full",
  replicas: "Copies of new files that have no storage policy",
  grace: "Time until a failed node is removed and its copies are recreated",
  away: "Time until a cleanly stopped node is removed",
  "maintenance-time": "When an idle pool wakes its disks each day, to scrub and clean up",
};

const sources = {
  pool: "set for the pool",
  node: "this node's own setting or default",
  merge: "from a merged pool or a backup",
} as const;

/** Says where a value comes from, and which nodes use another one. */
export function describeSource({ source, differing }: PoolSetting): string {
  return [sources[source], ...differing.map(({ node, value }) => `${node} uses ${value}`)].join(
    "; ",
  );
}

/** Says why a setting cannot be changed. */
export function frozenWords(bucket: string): string {
  return `frozen by the object lock of bucket ${bucket}, except on a node that was started with ` +
    "--allow-despite-lock";
}

/** Formats a value for people, with the full name of a duration's unit. */
export function spellSetting(flag: PoolFlag, value: number): string {
  const isDuration = durationFlags.includes(flag) && value !== automatic;
  if (!isDuration) return formatSetting(flag, value);
  const { count, unit } = splitDuration(value);
  return unit === "year" ? `${count} ${nounFor(count, unit)}` : spellDuration(value);
}

/** The same for a value in the syntax of its flag. */
export function spellSettingText(flag: string, text: string): string {
  const ms = durationFlags.includes(flag) ? parseDuration(text) : undefined;
  return ms === undefined ? text : spellDuration(ms);
}

/** A warning if a retention such as `6m` may have been meant as months. */
export function minutesWarning(flag: string, text: string): string | undefined {
  const [, count] = /^\s*([1-9]\d?)\s*m\s*$/.exec(text) ?? [];
  if (flag !== "keep-versions" || count === undefined) return undefined;
  return `${flag} ${count}m means ${spellSettingText(flag, text)}; for months, write ${count}mo`;
}
