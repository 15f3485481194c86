// The entry point of the sync engine. It runs a pass whenever either side changes, and reports each
// problem once.

import { counted } from "../../shared/base/words.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { type ExitCode, exitCodes, retryMessageOf } from "../command/cli_failure.ts";
import { failureLine, isFailureOfPool, reportFailures } from "../command/command.ts";
import type { LocalEntry } from "../transfer/local/local_entry.ts";
import { OutwardLink } from "../transfer/local/local_files.ts";
import { DocumentLocks } from "./document_locks.ts";
import { PoolUnconfirmed } from "./state_binding.ts";
import { retryWhatFits } from "./step_runner.ts";
import type { SyncHost, SyncStatus } from "./sync_host.ts";
import { createSession, type SyncedFolder, type SyncSession } from "./sync_pass.ts";
import { createRoot, requireItsDisk, requirePresent } from "./sync_root.ts";
import type { RunResult } from "./sync_rounds.ts";
import { runSync, scanForChanges } from "./sync_run.ts";
import { pollMs, restMs, SyncWatch, wasJustWritten } from "./sync_watch.ts";
import { ReaderGone } from "../command/terminal.ts";
import { pausedText } from "./sync_controls.ts";
import type { SyncContext } from "./sync_context.ts";

/** Programs often write several files at once. */
const gatherMs = 500;
/** A two-way sync sends a file that never rests, such as a log, after this time all the same. */
const restlessMsMax = 600_000;
/** Instruments pause while they write, and an upload-only sync keeps every state that it sends. */
const uploadRestMs = 10_000;
/** The wait after a run that failed as a whole. */
const retryMs = 5_000;
/** The fraction of time spent on full scans, which find changes that the file watcher missed. */
const scanShare = 1 / 4_000;
/** The same after events that may have overflowed the watcher. */
const overflowScanShare = 1 / 20;
const [scanEveryMsMin, scanEveryMsMax] = [60_000, 3_600_000];
/** The longest time between sync passes, so an idle folder's change feed cursor does not expire. */
const passEveryMsMax = 6 * 3_600_000;

/**
 * Syncs a folder until the signal aborts, or for one pass with --once.
 * @throws {CliFailure} with --once, if anything was not synced
 */
export async function syncFolder(
  context: SyncContext,
  synced: SyncedFolder & { readonly host?: SyncHost },
): Promise<ExitCode | void> {
  const { options, emit } = context;
  const session = createSession(context, synced);
  using _store = { [Symbol.dispose]: () => session.store.close() };
  if (!options.isOnce) return await keepInStep(context, session);
  session.host.controls?.requireResumed();
  requireAvailable(session);
  createRoot(session.root);
  let result = await runRestedPass(context, session);
  if (result.awaitsRename) {
    emit({ kind: "note", text: "waiting for the pool to finish renaming a folder" });
  }
  while (result.awaitsRename) {
    await waitFor(gatherMs, context.signal);
    context.signal.throwIfAborted();
    result = await runRestedPass(context, session);
  }
  emit({ kind: "summary", summary: session.tally.take(session.folder, result) });
  const { failed, remarks, refusal, count } = result;
  for (const line of remarks) emit({ kind: "note", text: line });
  const warn = (text: string) => emit({ kind: "warning", text });
  if (refusal === undefined) return reportFailures(warn, { verb: "sync", failed, count });
  for (const file of failed) warn(failureLine(file));
  throw refusal;
}

/** Runs the pass of --once. With --upload-only, a second one sends the files that have rested. */
async function runRestedPass(context: SyncContext, session: SyncSession): Promise<RunResult> {
  const restless = new Map<string, number>();
  const isRestless: SyncSession["isRestless"] = ({ inner, mtime }) => {
    const waits = isUploadOnly(session) && wasJustWritten(mtime, uploadRestMs);
    if (waits) restless.set(inner, mtime);
    return waits;
  };
  const first = await runPass(context, Object.assign(session, { isRestless }));
  if (restless.size === 0) return first;
  const text = `waiting for ${counted(restless.size, "file")} to stop changing`;
  context.emit({ kind: "note", text });
  const newest = restless.values().reduce((one, other) => Math.max(one, other));
  await waitFor(newest + uploadRestMs + gatherMs - Date.now(), context.signal);
  context.signal.throwIfAborted();
  restless.clear();
  session.scanner.invalidate();
  const result = await runPass(context, session);
  const error = new Error("it is still being written");
  const late = [...restless.keys()].map((name) => ({ name: `${session.folder}/${name}`, error }));
  const failed = [...result.failed, ...late];
  return { ...result, failed, count: Math.max(result.count, failed.length) };
}

function isUploadOnly({ status }: SyncSession): boolean {
  return status.flow?.direction === "upload-only";
}

async function runPass(context: SyncContext, session: SyncSession): Promise<RunResult> {
  const report = (change: Partial<SyncStatus>) => {
    session.status = { ...session.status, folder: session.folder, error: undefined, ...change };
    return session.host.onStatus?.(session.status);
  };
  void report({ phase: "scanning" });
  session.questions.clear("rename");
  const limited = session.host.controls?.throttle.bind(context) ?? context;
  try {
    const result = await runSync(limited, session);
    const { failed, conflicts, remarks, hasStoppedFiles } = result;
    const postponed = session.countRestless() +
      Number(result.awaitsRename || result.nextPassInMs === 0);
    const questions = session.questions.open;
    await report({
      phase: "idle",
      failed,
      conflicts,
      remarks,
      hasStoppedFiles,
      postponed,
      questions,
    });
    return result;
  } catch (error) {
    const asked = error instanceof PoolUnconfirmed && { questions: session.questions.open };
    if (!limited.signal.aborted) await report({ phase: "error", error, ...asked });
    throw error;
  }
}

function requireAvailable(session: SyncSession): void {
  requirePresent(session);
  if (!session.resets) requireItsDisk(session.root);
}

async function keepInStep(context: SyncContext, given: SyncSession): Promise<ExitCode> {
  const { signal, emit } = context;
  const { endRun, isPostponed, ...rest } = restWatch(context.now, () => isUploadOnly(session));
  const awaitRemovals = () => watch.awaitRemovals();
  const scheduleScan = (): void => {
    if (watch.hasLostEvents || context.now() >= nextScanAt(given, watch)) {
      given.scanner.invalidate();
    }
    watch.hasLostEvents = false;
  };
  const onDownload: SyncSession["onDownload"] = (name, file) => watch.noteDownload(name, file);
  const session: SyncSession = { ...given, ...rest, awaitRemovals, scheduleScan, onDownload };
  let last: RunResult | undefined;
  let told = new Set<string>();
  const tell = (lines: readonly string[]) => {
    for (const text of lines.filter((line) => !told.has(line))) {
      emit({ kind: last?.remarks.includes(text) ? "skipped" : "warning", text });
    }
    told = new Set(lines);
  };
  emit({ kind: "started", root: session.root, folder: session.folder });
  while (!signal.aborted && !hasRoot(session, tell)) await waitFor(retryMs, signal);
  if (signal.aborted) return exitCodes.interrupted;
  const watch = new SyncWatch(context, session);
  await using locks = new DocumentLocks(context, session);
  try {
    await watch.start();
    while (!signal.aborted) {
      await awaitResume(context, session);
      const interrupt = session.host.controls?.throttle.signal;
      let waitMsMax = retryMs;
      try {
        last = await runPass(context, session);
        locks.update(isPostponed);
        const isNews = linesOf(last).some((line) => !told.has(line));
        if (isNews || !session.tally.isEmpty) {
          emit({ kind: "summary", summary: session.tally.take(session.folder, last) });
        }
        tell(linesOf(last));
        watch.follow({ ...last, rules: session.scanner.rules });
        waitMsMax = pauseAfter(last, { session, now: context.now() });
      } catch (error) {
        if (signal.aborted) break;
        if (error instanceof ReaderGone) throw error;
        if (interrupt?.aborted) continue;
        tell([...linesOf(last), retryMessageOf(error)]);
      }
      await awaitChange(context, { session, watch, msMax: endRun() ? restMs : waitMsMax });
    }
  } finally {
    await watch.stop();
    const names = last?.failed.map(({ name }) => name) ?? [];
    if (names.length > 0) emit({ kind: "warning", text: `not synced: ${names.join(", ")}` });
  }
  return exitCodes.interrupted;
}

function linesOf(result: RunResult | undefined): string[] {
  return [
    ...result?.failed.map(failureLine) ?? [],
    ...result?.refusal === undefined ? [] : [result.refusal.message],
    ...result?.remarks ?? [],
  ];
}

/** Waits while sync is paused, or another command is using the folder. */
async function awaitResume({ signal, emit }: SyncContext, session: SyncSession): Promise<void> {
  const { host, host: { controls }, scanner } = session;
  controls?.reload();
  while (controls?.isSuspended && !signal.aborted) {
    if (controls.report.isPaused && host.deselect === undefined) {
      emit({ kind: "note", text: pausedText });
    }
    // A suspended sync misses changes, so it must not report that it is up to date.
    void host.onStatus?.({ ...session.status, phase: "scanning" });
    scanner.invalidate();
    await waitFor(passEveryMsMax, AbortSignal.any([signal, controls.throttle.signal]));
  }
}

/** Returns how long to wait before the next sync pass if no change is detected. */
function pauseAfter(
  { failed, awaitsRename, nextPassInMs }: RunResult,
  { session, now }: { readonly session: SyncSession; readonly now: number },
): number {
  if (awaitsRename || failed.some(({ error }) => isFailureOfPool(error))) return retryMs;
  const failingMs = session.store.isUnsaved ? scanEveryMsMin : scanEveryMsMax;
  const idleMs = Math.min(nextPassInMs, failed.length > 0 ? failingMs : passEveryMsMax);
  return session.failures.values().filter(({ error }) => !(error instanceof OutwardLink))
    .reduce((ms, { retryAt }) => Math.min(ms, Math.max(retryMs, retryAt - now)), idleMs);
}

/** Waits until an event or a periodic scan shows a change, for at most `msMax`. */
async function awaitChange(
  context: SyncContext,
  { session, watch, msMax }: { session: SyncSession; watch: SyncWatch; msMax: number },
): Promise<void> {
  const { now, signal } = context;
  const scanAt = () => nextScanAt(session, watch);
  // No event reports that space was freed, so it is polled while a download is waiting for it.
  const needsSpace = session.failures.values().some((one) => one.neededBytes !== undefined);
  const reportSave = (): void => {
    const { status, host } = session;
    if (status.phase !== "idle" || status.postponed) return;
    void host.onStatus?.(session.status = { ...status, postponed: 1 });
  };
  for (const end = now() + msMax; !signal.aborted;) {
    if (needsSpace && retryWhatFits(session)) break;
    const waitMs = needsSpace ? retryMs : Math.max(retryMs, scanAt() - now());
    if (await watch.changed(Math.min(end - now(), waitMs), reportSave)) break;
    if (signal.aborted || now() + gatherMs >= end) break;
    if (needsSpace && now() < scanAt()) continue;
    watch.mayHaveOverflowed = false;
    if (await scanForChanges(context, session)) break;
  }
  await waitFor(gatherMs, signal);
  session.scheduleScan?.();
}

function nextScanAt({ scanner }: SyncSession, watch: SyncWatch): number {
  const { at, ms } = scanner.lastFullScan;
  const share = watch.mayHaveOverflowed ? overflowScanShare : scanShare;
  const everyMs = Math.min(scanEveryMsMax, Math.max(scanEveryMsMin, ms / share));
  return at + (watch.isWatchingDisk ? everyMs : pollMs);
}

/** At the start of a system, `sync` may come before the folder's disk. Then it waits. */
function hasRoot(session: SyncSession, tell: (lines: readonly string[]) => void): boolean {
  try {
    requireAvailable(session);
  } catch (error) {
    tell([retryMessageOf(error)]);
    return false;
  }
  createRoot(session.root);
  return true;
}

/** Knows which files may still be written, and since when. */
function restWatch(now: () => number, needsRest: () => boolean) {
  let [before, since] = [new Map<string, number>(), new Map<string, number>()];
  return {
    isRestless: ({ inner, mtime }: Pick<LocalEntry, "inner" | "mtime">): boolean => {
      if (!wasJustWritten(mtime, needsRest() ? uploadRestMs : restMs)) return false;
      const first = before.get(inner) ?? now();
      if (!needsRest() && now() - first > restlessMsMax && before.delete(inner)) return false;
      since.set(inner, first);
      return true;
    },
    isPostponed: (name: string): boolean => since.has(name) || before.has(name),
    countRestless: (): number => since.size,
    listOverdue: (): string[] =>
      [...since].filter(([, at]) => needsRest() && now() - at > restlessMsMax).map(([one]) => one),
    /** @returns whether the run has left files for later */
    endRun: (): boolean => {
      [before, since] = [since, new Map()];
      return before.size > 0;
    },
  };
}
