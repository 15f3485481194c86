// What `sync` reports about itself, and the state that the dashboard derives from a report.

import * as v from "valibot";
import { cappedCount as count } from "../../base/number_shapes.ts";
import { oneWayDirections } from "../../sync/direction.ts";

/** `sync` repeats an unchanged report this often, because nodes keep progress only in memory. */
export const syncReportEveryMs = 600_000;
/** A computer is offline after this long without a request, which is several long polls. */
const offlineMs = 180_000;
/** A scheduled `sync --once` usually runs at least weekly. */
const singlePassMsMax = 8 * 86_400_000;

/** Maximum lengths of a report's strings and lists, so that it fits in one request and record. */
export const reportLimits = {
  name: 120,
  line: 300,
  question: 900,
  lines: 8,
  questions: 3,
  finished: 200,
  deselected: 1_000,
  requests: 50,
} as const;

const text = (length: number) => v.pipe(v.string(), v.maxLength(length));
const list = <Item extends v.GenericSchema>(item: Item, length: number) =>
  v.pipe(v.array(item), v.maxLength(length));
const name = text(reportLimits.name);
const lines = list(text(reportLimits.line), reportLimits.lines);

/** A hexadecimal ID of a computer, a shared folder, or a question that `sync` asks the user. */
export const hexId = v.pipe(v.string(), v.regex(/^[0-9a-f]{1,32}$/));

const questionShape = v.object({
  id: hexId,
  folder: name,
  text: text(reportLimits.question),
  choices: list(v.object({ value: text(20), label: name }), 3),
  /** The number of files that are withheld because ransomware may have written them. */
  suspicious: v.optional(count),
});

const detailsShape = v.object({
  /** The local folder. */
  root: name,
  /** Absent for a two-way sync. */
  direction: v.optional(v.picklist(oneWayDirections)),
  removeAfterMs: v.optional(count),
  /** The progress of the running sync pass, if any. The totals are 0 while it is still scanning. */
  progress: v.optional(
    v.object({ files: count, filesTotal: count, bytes: count, bytesTotal: count }),
  ),
  /** True if the running sync pass has made no progress for a long time. */
  isStalled: v.optional(v.boolean()),
  /**
   * True until every folder has finished one sync pass. Until then, the report may not list all the
   * questions that `sync` has for the user.
   */
  isStarting: v.optional(v.boolean()),
  /** While `isStarting` is set, the shareKey() of each folder that has finished its first pass. */
  finished: v.optional(list(hexId, reportLimits.finished)),
  hasExited: v.optional(v.boolean()),
  /** True if an error has ended a sync that should keep running. It is the first of `errors`. */
  hasCrashed: v.optional(v.boolean()),
  /** How many of the failed files only wait for someone else to close them. */
  inUse: v.optional(count),
  /** True if a failure is due to a full local disk. */
  isDiskFull: v.optional(v.boolean()),
  /** Failures of whole folders, followed by those of single files. */
  errors: lines,
  failedFolders: count,
  conflicts: list(name, reportLimits.lines),
  conflictCount: count,
  notes: lines,
  /** True if an ignore pattern excludes previously synced files. The notes name the pattern. */
  hasStoppedFiles: v.optional(v.boolean()),
  questions: list(questionShape, reportLimits.questions),
  /** Without them, the dashboard cannot control the computer. */
  settings: v.optional(v.object({
    isPaused: v.boolean(),
    /** Bytes per second in each direction, or 0 for no limit. */
    rate: count,
    /** The IDs of the queued requests that the computer has finished. */
    applied: list(hexId, reportLimits.requests),
    /** The shareKey() of each deselected subfolder. Absent until every state has been read. */
    deselected: v.optional(list(hexId, reportLimits.deselected)),
    /** The first few deselected folders that exist only on the computer, by their pool names. */
    localOnly: v.optional(list(text(reportLimits.line), reportLimits.lines)),
  })),
  /** The computer's selection of shared folders. Only `sync --all` reports it. */
  shares: v.optional(v.object({
    /** The shareKey() of each shared folder that is not synced. */
    deselected: list(hexId, reportLimits.deselected),
    /** The computer ID under which this local folder was reported before it used `sync --all`. */
    replaces: hexId,
  })),
});

/** The body of a report. Without `details`, it is only a summary. */
export const syncReportShape = v.object({
  /** Identifies one local folder on one computer. */
  id: hexId,
  computer: name,
  /** The folder in the pool; "" if its name is encrypted. */
  folder: name,
  /** False for `sync --once`. */
  isContinuous: v.boolean(),
  /** The number of files that could not be synced. */
  failed: count,
  /** True if some changes need the user's confirmation. */
  isWaiting: v.optional(v.boolean()),
  details: v.optional(detailsShape),
});

export type SyncReport = v.InferOutput<typeof syncReportShape>;
export type SyncDetails = v.InferOutput<typeof detailsShape>;
export type ReportedQuestion = v.InferOutput<typeof questionShape>;

/** A computer's status in the dashboard. `silent` means crashed, or offline for too long. */
export type ComputerState =
  | "unauthorized"
  | "silent"
  | "offline"
  | "paused"
  | "waiting"
  | "stalled"
  | "syncing"
  | "failing"
  | "ignoring"
  | "synced";

/** The state to display for a computer. `seenAt` is the time of its last request. */
export function computerState(
  { report, seenAt, hasInvalidKey }: {
    readonly report: SyncReport;
    readonly seenAt: number;
    readonly hasInvalidKey?: boolean;
  },
  now: number,
): ComputerState {
  const { isContinuous, isWaiting, failed, details } = report;
  if (hasInvalidKey) return "unauthorized";
  const age = now - seenAt;
  if (details?.hasCrashed || age > (isContinuous ? 3 * syncReportEveryMs : singlePassMsMax)) {
    return "silent";
  }
  const isConnected = details !== undefined && (isContinuous || details.progress !== undefined);
  if (isConnected && (details.hasExited || age > offlineMs)) return "offline";
  if (details?.settings?.isPaused) return "paused";
  if (isWaiting) return "waiting";
  if (details?.progress) return details.isStalled ? "stalled" : "syncing";
  if (failed + (details?.failedFolders ?? 0) > 0) return "failing";
  return details?.hasStoppedFiles ? "ignoring" : "synced";
}
