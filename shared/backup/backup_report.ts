// What a pool knows of each of its backups. `backup` sends news at the start and the end of a run,
// and while it goes on. Times are those of the node that hears the news.

import * as v from "valibot";
import { sha256Text, toHex } from "../base/hash.ts";
import { cappedCount, time } from "../base/number_shapes.ts";
import { backupFolder } from "../names/own_names.ts";

/** How often a run says that it goes on. */
export const reportEveryMs = 5 * 60_000;
/** The longest name of a target, and the longest error. */
export const reportTextMax = 400;
/** The error of a run that stopped without reporting its end. */
export const interruptedError = "It was interrupted";
const runsKept = 30;
/** A run that is silent for so long was killed. */
const silentMs = 4 * reportEveryMs;

const text = v.string();
const shortText = v.pipe(text, v.maxLength(reportTextMax));
const runFields = {
  id: v.pipe(text, v.maxLength(32)),
  /** `incomplete`: it was written, without some files. `failed`: it was not written. */
  state: v.picklist(["running", "done", "incomplete", "failed"]),
  files: v.optional(cappedCount),
  bytes: v.optional(cappedCount),
  newBytes: v.optional(cappedCount),
  /** With `done`, it is about a step after the run, such as the prune. */
  error: v.optional(shortText),
  /** `prune` if the error is about that step, so that a later prune can clear it. */
  failedStep: v.optional(shortText),
};
const planFields = {
  target: v.pipe(shortText, v.minLength(1)),
  everyMs: v.optional(cappedCount),
  keep: v.optional(shortText),
};

/** What `backup` tells. Without a run, it tells its schedule. */
export const backupNewsShape = v.object({
  ...planFields,
  run: v.optional(v.object(runFields)),
  /** A prune without a run has succeeded. */
  hasPruned: v.optional(v.boolean()),
  /** The news is dropped if the pool has never heard of this target. */
  onlyIfKnown: v.optional(v.boolean()),
});

const reportShape = v.object({
  ...planFields,
  /** The ID of the node that runs this backup, if it was set up in the dashboard. */
  node: v.optional(text),
  /** The end of the last complete run, or else the first news. */
  since: time,
  hasSucceeded: v.boolean(),
  /** The newest first. `seenAt` is the end of a run that has ended. */
  runs: v.array(v.object({ ...runFields, startedAt: time, seenAt: time })),
});

/** The records of the reports, by backupIdOf(). */
export const backupRecords = { folder: backupFolder, shape: reportShape } as const;

/** `waiting`: it has a schedule, and no run has ended yet. */
export const backupConditions = ["ok", "waiting", "running", "overdue", "failed"] as const;

export type BackupNews = v.InferOutput<typeof backupNewsShape>;
export type BackupReport = v.InferOutput<typeof reportShape>;
export type ReportedRun = BackupReport["runs"][number];
export type BackupCondition = typeof backupConditions[number];

/** The id of a target's report. */
export function backupIdOf(target: string): string {
  return toHex(sha256Text(target)).slice(0, 16);
}

/** The report after some news. A run by hand leaves the schedule as it is. */
export function withNews(
  before: BackupReport | undefined,
  { news: { target, everyMs, keep, run, hasPruned }, now }: {
    readonly news: BackupNews;
    readonly now: number;
  },
): BackupReport {
  const known = before ?? { target, since: now, hasSucceeded: false, runs: [] };
  const report = everyMs === undefined ? known : { ...known, everyMs, keep };
  if (hasPruned) return { ...report, runs: report.runs.map(withoutPruneError) };
  if (run === undefined) return report;
  const { startedAt = now } = known.runs.find(({ id }) => id === run.id) ?? {};
  const others = known.runs.filter(({ id }) => id !== run.id);
  // A failure that repeats itself must not push all other runs out of the list.
  const isRepeat = run.state === "failed" && others[0]?.state === "failed" &&
    others[0].error === run.error;
  const runs = [{ ...run, startedAt, seenAt: now }, ...others.slice(Number(isRepeat))];
  const success = run.state === "done" && { since: now, hasSucceeded: true };
  return { ...report, ...success, runs: runs.slice(0, runsKept) };
}

function withoutPruneError(run: ReportedRun): ReportedRun {
  const { error: _error, failedStep, ...rest } = run;
  return failedStep === "prune" ? rest : run;
}

/** The runs of a report, with those that were killed as failed ones. */
export function runsAt({ runs }: BackupReport, now: number): ReportedRun[] {
  return runs.map((run, at) =>
    run.state === "running" && (at > 0 || now - run.seenAt > silentMs)
      ? { ...run, state: "failed", error: interruptedError }
      : run
  );
}

/** What is wrong with the last run that has ended, if anything. */
export function lastFault(report: BackupReport, now: number): ReportedRun | undefined {
  const runs = runsAt(report, now);
  const [latest, previous] = runs;
  // A run that resumes promptly, as after a restart, has not failed. A second interruption counts.
  const isResumed = latest?.state === "running" && previous?.error === interruptedError &&
    latest.startedAt - previous.seenAt <= silentMs;
  const last = runs.slice(isResumed ? 2 : 0).find(({ state }) => state !== "running");
  return last?.state === "done" && last.error === undefined ? undefined : last;
}

/** A backup is overdue when half of its period has passed once more. */
export function conditionOf(report: BackupReport, now: number): BackupCondition {
  // A new try is no cure yet. Else the warning would come and go with each one.
  if (lastFault(report, now) !== undefined) return "failed";
  if (runsAt(report, now)[0]?.state === "running") return "running";
  if (now - report.since > 1.5 * (report.everyMs ?? Infinity)) return "overdue";
  return report.hasSucceeded ? "ok" : "waiting";
}
