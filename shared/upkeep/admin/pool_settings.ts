// The settings that an admin can set once for all nodes, and which value applies on a node.
//
// A higher value never deletes data, so the highest one wins wherever sources disagree. Each pool
// writes its own record, named after its lineage. A record that arrives with a merged pool or a
// backup therefore replaces nothing: it can only raise a value, until an admin sets that again.

import * as v from "valibot";
import { replicasMax } from "../../base/limits.ts";
import { formatTimeOfDay } from "../../base/maintenance_window.ts";
import { formatDuration } from "../../base/units.ts";
import type { RetentionRule } from "../../files/version_retention.ts";
import { settingsFolder } from "../../names/own_names.ts";
import { readablePart, type UnreadableRecord } from "../../names/unreadable_record.ts";

/** The settings that are also flags of a node. */
export const nodeFlags = ["keep-versions", "versions-share", "replicas", "grace", "away"] as const;
/** All settings. The maintenance time must be the same on all nodes, so it has no flag. */
export const poolFlags = [...nodeFlags, "maintenance-time"] as const;
export type PoolFlag = typeof poolFlags[number];

/**
 * Stands for a default that is not a number: `grace` depends on the pool's zones, and without
 * `versions-share` nothing is purged for space.
 */
export const automatic = Number.MAX_SAFE_INTEGER;

/** Changing these could make a pool drop copies of versions that have an object lock. */
export const lockSensitiveFlags: readonly string[] = ["replicas", "grace", "away", "keep"];

/** The grace periods that health suggests for machines that sleep: a long weekend, up to a week. */
export const sleepGraceDays = { min: 4, max: 7 } as const;

/**
 * Whether a change sets one of those periods. Object lock allows that: it removes only nodes that
 * have been offline for days, and delays repair no longer than stopping a node does by default.
 */
export function isSleepGrace(flag: PoolFlag, value: number | undefined): boolean {
  const days = (value ?? automatic) / 86_400_000;
  return flag === "grace" && days >= sleepGraceDays.min && days <= sleepGraceDays.max;
}

/** The words with which `automatic` is displayed. */
export const unsetWords: Readonly<Record<string, string>> = {
  grace: "automatic",
  "versions-share": "off",
};

const purged = "earlier versions and files in the trash are permanently deleted";
/** What lowering a setting costs, for those that need a confirmation. */
export const lossOf: Readonly<Partial<Record<PoolFlag, string>>> = {
  "keep-versions": `${purged} once they are older than the new limit, even during a later hold`,
  "versions-share": `${purged} if they exceed the new limit, or if the pool is nearly full`,
  replicas: "new files get fewer copies, and survive fewer failures",
};

const entry = v.object({
  /** Absent after `unset`: each node then uses its own value. */
  value: v.optional(v.pipe(v.number(), v.minValue(0))),
  /** The time zone of a time of day, if that is not UTC. */
  zone: v.optional(v.string()),
  expiredUntil: v.optional(v.number()),
  setAt: v.optional(v.number()),
  /** The IDs of other pools' records that existed when the admin chose this value. */
  overrides: v.optional(v.array(v.string())),
});

const entries = v.record(v.string(), entry);

const decadeMs = 3_650 * 86_400_000;
/** Replace unreadable entries. They are high enough to delete no version, and to remove no node. */
const safeValues = {
  "keep-versions": { value: decadeMs },
  "versions-share": { value: automatic },
  grace: { value: decadeMs },
  away: { value: decadeMs },
};

/** The internal records, each with one entry per flag. */
export const settingRecords = {
  folder: settingsFolder,
  shape: v.pipe(entries, v.check(hasValidReplicas)),
  isUrgent: true,
  safeValue({ stored }: UnreadableRecord): SettingValues {
    const { kept, isLost } = readablePart(entries, stored);
    const raised = Object.entries(safeValues).filter(([flag]) => isLost(flag));
    const values = { ...kept, ...Object.fromEntries(raised) } as SettingValues;
    return hasValidReplicas(values) ? values : { ...values, replicas: {} };
  },
} as const;

export type SettingValues = v.InferOutput<typeof entries>;

/** This pool's record, and those of other pools. */
export interface StoredSettings {
  readonly ours: SettingRecord | undefined;
  readonly others: readonly SettingRecord[];
}

interface SettingRecord {
  readonly id: string;
  readonly value: SettingValues;
}

/** A node's configured value. If the machine's operator pinned it, the pool can only raise it. */
export interface OwnValue {
  readonly value: number;
  readonly isPinned: boolean;
}

/** A value that applies on a node, unless another one is higher. */
export interface Candidate extends RetentionRule {
  readonly zone?: string | undefined;
  readonly source: "pool" | "node" | "merge";
}

/** The candidates for a setting on one node, starting with the one in effect. */
export function candidatesOf(
  flag: PoolFlag,
  { ours, others, own }: StoredSettings & { readonly own: OwnValue },
): readonly [Candidate, ...Candidate[]] {
  const { value, overrides = [], ...floor } = ours?.value[flag] ?? {};
  const all: [Candidate, ...Candidate[]] = [
    { value: value ?? own.value, ...floor, source: value === undefined ? "node" : "pool" },
  ];
  if (own.isPinned) all.push({ value: own.value, source: "node" });
  for (const { id, value: { [flag]: other } } of others) {
    if (other?.value === undefined || overrides.includes(id)) continue;
    all.push({ ...other, value: other.value, source: "merge" });
  }
  // No time of day is safer than another, so a chosen one only outranks the default.
  const rankOf = ({ value, source }: Candidate): number =>
    flag === "maintenance-time" ? ["node", "merge", "pool"].indexOf(source) : value;
  return all.sort((one, other) => rankOf(other) - rankOf(one));
}

/** Formats a value in the syntax of its flag. */
export function formatSetting(flag: PoolFlag, value: number, zone?: string): string {
  if (flag === "replicas") return String(value);
  if (flag === "maintenance-time") return formatTimeOfDay({ value, zone });
  if (value === automatic) return unsetWords[flag] ?? "automatic";
  if (flag === "versions-share") return `${Math.round(value * 100)}%`;
  return formatDuration(value).replaceAll(" ", "");
}

/** Whether a typed value is the word with which the setting's default is displayed. */
export function meansUnset(flag: string, text: string): boolean {
  return text.trim().toLowerCase() === unsetWords[flag];
}

function hasValidReplicas({ replicas: { value = 1 } = {} }: SettingValues): boolean {
  return Number.isInteger(value) && value <= replicasMax;
}
