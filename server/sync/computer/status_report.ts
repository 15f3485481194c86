// Summarizes the states of all synced folders in one report, whose size is bounded however many
// folders and problems there are.

import { hostname } from "node:os";
import { isAbsolute } from "node:path";
import { sha256Text, toHex } from "../../../shared/base/hash.ts";
import { printable } from "../../../shared/base/visible.ts";
import type { FolderState } from "../../../shared/sync/local_status.ts";
import { shareKey } from "../../../shared/team/computers/shares.ts";
import {
  type ReportedQuestion,
  reportLimits,
  type SyncDetails,
  type SyncReport,
} from "../../../shared/team/computers/sync_report.ts";
import { failureOf } from "../../command/cli_failure.ts";
import { failureLine } from "../../command/command.ts";
import type { SyncProgress, SyncQuestion, SyncStatus } from "../sync_host.ts";
import type { SyncOptions } from "../sync_context.ts";
import { isInUse, lacksSpace } from "../step_failures.ts";
import { lastingHostName } from "./lasting_name.ts";

/** The part of a report that does not come from the sync engines. */
export interface Overview {
  readonly id: string;
  readonly root: string;
  /** The pool folder to show in the report; by default, the first synced folder. */
  readonly folder?: string;
  readonly shares?: SyncDetails["shares"];
  readonly settings?: SyncDetails["settings"];
  readonly errors?: readonly string[];
  readonly notes?: readonly string[];
  /** The error that is ending the command. */
  readonly crash?: unknown;
}

interface ReportFacts extends Overview {
  readonly options: Pick<SyncOptions, "isOnce">;
  readonly isStarting: boolean;
  /** The pool folders that have finished their first pass. */
  readonly finished?: readonly string[];
}

/**
 * Returns the ID under which a single-folder sync appears in the dashboard's list of computers. It
 * must never change, or the computer would be listed twice after an upgrade.
 */
export function syncIdOf(root: string): string {
  return toHex(sha256Text(`${lastingHostName()}:${root}`)).slice(0, 16);
}

/** A question ID that includes the folder, so that an answer never applies to another folder. */
export function questionIdOf(folder: string, { id }: SyncQuestion): string {
  return toHex(sha256Text(`${folder}\n${id}`)).slice(0, 32);
}

/** Builds a report that fits one request. */
export function reportOf(statuses: readonly SyncStatus[], facts: ReportFacts): SyncReport {
  const { id, root, folder, shares, settings, errors = [], notes = [], crash } = facts;
  const { options, isStarting, finished = [] } = facts;
  const name = (text: string) => shorten(text, reportLimits.name);
  const first = <Item>(all: readonly Item[]) => all.slice(0, reportLimits.lines);
  const lines = (all: string[]) => first(all).map((line) => shorten(line, reportLimits.line));
  const broken = statuses.flatMap(({ error }) => error ? [failureOf(error).message] : []);
  const fatal = crash === undefined ? [] : [failureOf(crash).message];
  const folderErrors = [...new Set([...fatal, ...errors, ...broken])];
  const failed = statuses.flatMap(({ failed }) => failed);
  // A state that could not be saved is listed under the synced folder's own path, and is no file.
  const files = failed.filter(({ name }) => !isAbsolute(name)).length;
  const inUse = failed.filter(({ error }) => isInUse(error)).length;
  const isDiskFull = [crash, ...[...statuses, ...failed].map(({ error }) => error)].some(
    lacksSpace,
  );
  const conflicts = statuses.flatMap((one) => one.conflicts.map((copy) => `${one.folder}/${copy}`));
  const questions = statuses.flatMap(({ folder, questions }) =>
    questions.map((question): ReportedQuestion => ({
      id: questionIdOf(folder, question),
      folder: name(folder),
      text: shorten(question.text, reportLimits.question),
      choices: question.choices
        .map(({ value, label }) => ({ value, label: shorten(label, reportLimits.name) })),
      suspicious: question.suspicious,
    }))
  ).sort((a, b) => (b.suspicious ?? 0) - (a.suspicious ?? 0));
  // The dashboard shows progress in preference to failures, which a postponed file must not hide.
  const isFailing = failed.length + folderErrors.length > 0;
  const postponed = isFailing ? 0 : statuses.reduce((sum, one) => sum + (one.postponed ?? 0), 0);
  const progress = totalProgress(statuses);
  const { direction = "two-way", removeAfterMs } = statuses.find(({ flow }) => flow)?.flow ?? {};
  const waiting = { files: 0, filesTotal: postponed, bytes: 0, bytesTotal: 0 };
  return {
    id,
    computer: shorten(hostname(), reportLimits.name),
    folder: name(folder ?? statuses[0]?.folder ?? ""),
    isContinuous: !options.isOnce,
    failed: files,
    isWaiting: questions.length > 0,
    details: {
      root: name(root),
      ...direction !== "two-way" && { direction, removeAfterMs },
      progress,
      ...!progress && postponed > 0 && { progress: waiting, isStalled: false },
      isStarting,
      finished: isStarting
        ? finished.slice(0, reportLimits.finished).map((one) => shareKey(name(one)))
        : undefined,
      errors: lines([...folderErrors, ...first(failed).map(failureLine)]),
      failedFolders: folderErrors.length + (files === 0 ? failed.length : 0),
      ...crash !== undefined && { hasCrashed: true },
      ...inUse > 0 && { inUse },
      ...isDiskFull && { isDiskFull },
      conflicts: first(conflicts).map(name),
      conflictCount: conflicts.length,
      notes: lines([...notes, ...statuses.flatMap(({ remarks }) => remarks)]),
      ...statuses.some((one) => one.hasStoppedFiles) && { hasStoppedFiles: true },
      questions: questions.slice(0, reportLimits.questions),
      settings,
      shares,
    },
  };
}

/** Describes a folder for `skyring status`. It stays on this computer, so it has all names. */
export function folderStateOf(status: SyncStatus): FolderState {
  const { folder, phase, progress, failed, error, postponed = 0 } = status;
  const broken = error ? [failureOf(error).message] : [];
  return {
    folder,
    ...status.flow,
    isBusy: phase === "scanning" || phase === "transferring" || postponed > 0,
    progress: phase === "transferring" && progress
      ? { files: progress.files, filesTotal: progress.filesTotal }
      : undefined,
    errors: [...broken, ...failed.slice(0, reportLimits.lines).map(failureLine)],
    errorCount: broken.length + failed.length,
    conflicts: [...status.conflicts],
    questions: status.questions.map(({ text }) => text),
    notes: status.remarks.slice(0, reportLimits.lines),
    hasStoppedFiles: status.hasStoppedFiles === true,
  };
}

function totalProgress(statuses: readonly SyncStatus[]): SyncProgress | undefined {
  const busy = statuses.filter(({ phase }) => phase === "scanning" || phase === "transferring");
  if (busy.length === 0) return undefined;
  const sum = (field: keyof SyncProgress): number =>
    Math.max(0, Math.round(busy.reduce((total, one) => total + (one.progress?.[field] ?? 0), 0)));
  return {
    files: sum("files"),
    filesTotal: sum("filesTotal"),
    bytes: sum("bytes"),
    bytesTotal: sum("bytesTotal"),
  };
}

/** Shortens a message by removing its middle, because the end usually gives the reason. */
function shorten(given: string, length: number): string {
  const [text, half] = [printable(given), Math.floor((length - 1) / 2)];
  if (text.length <= length) return text;
  return `${text.slice(0, half)}…${text.slice(-half)}`.toWellFormed();
}
