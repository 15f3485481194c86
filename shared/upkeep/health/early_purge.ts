// Reports that the pool has purged earlier versions or trash before their retention ended. The last
// such purge is an internal record, so every node reports it, even after a restart.

import * as v from "valibot";
import { spellRoughDuration } from "../../base/duration_words.ts";
import { utcText } from "../../jobs/undo/hold.ts";
import { earlyPurgeFolder } from "../../names/own_names.ts";
import { type Problem, problem } from "./problem.ts";

/** Long enough for a purge on a Friday night to be seen on Monday. */
const reportedMs = 3 * 86_400_000;

/** The internal record of the last early purge. */
export const earlyPurgeRecords = {
  folder: earlyPurgeFolder,
  shape: v.object({
    at: v.pipe(v.number(), v.minValue(0), v.maxValue(1e14)),
    /** The age of the newest purged versions. */
    ageMs: v.number(),
    /** False if the versions only exceeded their share of the pool. */
    isFull: v.boolean(),
  }),
} as const;

export type EarlyPurge = v.InferOutput<typeof earlyPurgeRecords.shape>;

/** One problem for each recent purge of versions that the current retention would have kept. */
export function earlyPurgeProblems({ earlyPurges = [], retentionMs = 0, now }: {
  readonly earlyPurges?: readonly EarlyPurge[];
  readonly retentionMs?: number;
  readonly now: number;
}): Problem[] {
  return earlyPurges
    .filter(({ at, ageMs }) => Math.abs(now - at) < reportedMs && ageMs < retentionMs)
    .map(({ at, ageMs, isFull }) =>
      problem("retention_shortened", {
        message: "Some earlier versions or deleted files were purged after " +
          `${spellRoughDuration(ageMs)} instead of ${spellRoughDuration(retentionMs)}, because ` +
          (isFull ? "the pool was nearly full." : "they exceeded their share of the pool."),
        action: "Restore what you still need. Then add space, " +
          (isFull ? "delete files" : "raise `versions-share`") +
          `, or lower \`keep-versions\`. The last purge was at ${utcText(at)}, and this warning ` +
          `clears ${spellRoughDuration(reportedMs)} later.`,
      })
    );
}
