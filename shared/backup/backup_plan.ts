// The schedule and retention of a backup that a node runs. Anyone with the admin token can edit
// them, so a shorter retention is delayed by a week, in case the token was stolen.

import * as v from "valibot";
import { listed } from "../base/words.ts";
import { type KeepRule, parseKeepRule } from "./keep_rule.ts";
import type { TrustedTime } from "../base/trusted_time.ts";

const dayMs = 86_400_000;

/**
 * The delay before a retention rule that keeps fewer backups takes effect. Also, backup runs
 * younger than this are never pruned.
 */
export const retentionDelayMs = 7 * dayMs;

/** The intervals between runs that the dashboard offers. */
export const intervals: ReadonlyMap<number, string> = new Map([
  [dayMs / 4, "every 6 hours"],
  [dayMs, "every day"],
  [7 * dayMs, "every week"],
]);

/**
 * The units allowed in a retention rule. Keeping the last N runs or hours is not allowed, because
 * someone could then evict every older backup by starting extra runs.
 */
const units = { d: "daily", w: "weekly", mo: "monthly", y: "yearly" } as const;

/** A backup retention rule, such as `7d,4w` (7 daily and 4 weekly runs) or `all`. */
const keep = v.pipe(
  v.string(),
  v.check((text) =>
    text === "all" || Object.keys(parseKeepRule(text) ?? { runs: 0 }).every((unit) => unit in units)
  ),
);

/**
 * The editable settings of a backup: its interval, retention rule and bandwidth limit. `rate` is
 * the limit as the admin entered it, or empty for no limit.
 */
export const scheduleShape = v.object({
  everyMs: v.picklist([...intervals.keys()]),
  keep,
  rate: v.pipe(v.string(), v.maxLength(32)),
});

/** How long backups are kept, and any reduction of that period that has not yet taken effect. */
export const retentionShape = v.object({
  keep,
  pending: v.optional(v.object({ keep, from: v.number() })),
});

/**
 * A task to run, verify or restore a backup. A restore reads `name` from the run made at `at`, or
 * the whole pool if `name` is empty.
 */
export const taskShape = v.variant("kind", [
  v.object({ kind: v.picklist(["run", "verify"]) }),
  v.object({ kind: v.literal("restore"), at: v.number(), name: v.string(), replaces: v.boolean() }),
]);

/** The fields of a backup plan that may be sent to other nodes. Parsing strips the secrets. */
export const publicPlanShape = v.object({
  ...scheduleShape.entries,
  ...retentionShape.entries,
  id: v.string(),
  /** The name of the backup target, as shown in backup reports. */
  name: v.string(),
  /** The runs that the target already had when the backup was set up with its recovery key. */
  found: v.optional(v.object({ runs: v.number(), lastAt: v.number() })),
  task: v.optional(taskShape),
  result: v.optional(
    v.object({ task: taskShape, at: v.number(), isOk: v.boolean(), lines: v.array(v.string()) }),
  ),
});

export type Schedule = v.InferOutput<typeof scheduleShape>;
export type Retention = v.InferOutput<typeof retentionShape>;
export type BackupTask = v.InferOutput<typeof taskShape>;

/** Returns the retention in effect at `now`: a pending rule replaces the current one once due. */
export function retentionAt({ keep, pending }: Retention, now: TrustedTime): Retention {
  return pending && now >= pending.from
    ? { keep: pending.keep, pending: undefined }
    : { keep, pending };
}

/**
 * Changes the retention rule. Keeping more runs applies at once, and keeping fewer after a week.
 */
export function changeRetention(
  before: Retention,
  { wanted, now, trusted }: {
    readonly wanted: string;
    readonly now: number;
    readonly trusted: TrustedTime;
  },
): Retention {
  const current = retentionAt(before, trusted);
  if (wanted === current.pending?.keep) return current;
  const keep = unionOf([current.keep, wanted]);
  const isShorter = keep !== unionOf([wanted]);
  return { keep, pending: isShorter ? { keep: wanted, from: now + retentionDelayMs } : undefined };
}

/** Formats a retention rule for display: `7d,4w` becomes "7 daily and 4 weekly runs". */
export function describeKeep(text: string): string {
  const counts = Object.entries(parseKeepRule(text) ?? {})
    .map(([unit, count]) => `${count} ${units[unit as keyof typeof units]}`);
  return `${listed(counts) || "all"} runs`;
}

function unionOf(texts: readonly string[]): string {
  if (texts.includes("all")) return "all";
  return Object.keys(units).flatMap((unit) => {
    const counts = texts.map((text) => parseKeepRule(text)?.[unit as keyof KeepRule] ?? 0);
    return Math.max(...counts) > 0 ? `${Math.max(...counts)}${unit}` : [];
  }).join();
}
