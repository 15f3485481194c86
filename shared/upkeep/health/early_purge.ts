// Reports that the pool has purged earlier versions or trash before their retention ended. The last
// such purge, and the last one of versions and of trash for each quota, is an internal record. So
// every node reports it, even after a restart.

import * as v from "valibot";
import { sinceText } from "../../base/words.ts";
import { spellDuration } from "../../base/duration_words.ts";
import { utcText } from "../../jobs/undo/hold.ts";
import { earlyPurgeFolder } from "../../names/own_names.ts";
import { type Advice, type Problem, problem } from "./problem.ts";

/** Long enough for a purge on a Friday night to be seen on Monday. */
const reportedMs = 3 * 86_400_000;

/** The internal records of the last early purges. */
export const earlyPurgeRecords = {
  folder: earlyPurgeFolder,
  shape: v.object({
    at: v.pipe(v.number(), v.minValue(0), v.maxValue(1e14)),
    /** The age of the newest purged versions. */
    ageMs: v.number(),
    /** False if the versions only exceeded their share of the pool, or a quota. */
    isFull: v.boolean(),
    /** The top-level folder whose quota caused the purge. */
    quotaFolder: v.optional(v.string()),
    /** Whether a quota purged deleted files, or only earlier versions. 0.11.0 does not say. */
    isTrash: v.optional(v.boolean()),
  }),
} as const;

export type EarlyPurge = v.InferOutput<typeof earlyPurgeRecords.shape>;

interface PurgeFacts {
  readonly earlyPurges?: readonly EarlyPurge[];
  readonly retentionMs?: number;
  readonly now: number;
}

/** One problem for each recent purge that the pool needed for space. */
export function earlyPurgeProblems(facts: PurgeFacts): Problem[] {
  const { retentionMs = 0 } = facts;
  return recentPurges(facts)
    .filter(({ quotaFolder }) => quotaFolder === undefined)
    .map(({ at, ageMs, isFull }) =>
      problem("retention_shortened", {
        message: "Some earlier versions or deleted files were purged after " +
          `${sinceText(ageMs)} instead of ${spellDuration(retentionMs)}, because ` +
          (isFull ? "the pool was nearly full." : "they exceeded their share of the pool."),
        action: "Restore what you still need. Then add space, " +
          (isFull ? "delete files" : "raise `versions-share`") +
          `, or lower \`keep-versions\`. The last purge was at ${utcText(at)}, and this warning ` +
          `clears ${spellDuration(reportedMs)} later.`,
      })
    );
}

/** Quotas purge versions in normal use, so this is advice: a user must not trigger alerts. */
export function quotaPurgeAdvice(facts: PurgeFacts): Advice[] {
  const { retentionMs = 0 } = facts;
  return recentPurges(facts)
    .filter(({ quotaFolder }) => quotaFolder !== undefined)
    .map(({ at, ageMs, quotaFolder, isTrash }) => ({
      code: "quota_shortened_retention",
      message: `Some ${purgedWords(isTrash)} in ${quotaFolder}/ were purged after ` +
        `${sinceText(ageMs)} instead of ${spellDuration(retentionMs)}, because ` +
        `${isTrash ? "the trash alone" : "versions and trash"} exceeded the folder's quota.`,
      action: `To keep them longer, raise the quota. The last purge was at ${utcText(at)}.`,
    }));
}

function purgedWords(isTrash: boolean | undefined): string {
  if (isTrash === undefined) return "earlier versions or deleted files";
  return isTrash ? "deleted files" : "earlier versions";
}

/** The recent purges of versions that the current retention would have kept. */
function recentPurges({ earlyPurges = [], retentionMs = 0, now }: PurgeFacts): EarlyPurge[] {
  return earlyPurges.filter(({ at, ageMs }) =>
    Math.abs(now - at) < reportedMs && ageMs < retentionMs
  );
}
