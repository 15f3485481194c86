// The entry point of the sync engine. It runs a pass whenever either side changes, and reports each
// problem once.

import { waitFor } from "../../../../shared/peer/wait.ts";
import { CliFailure, type ExitCode, exitCodes, failureOf } from "../base/cli_failure.ts";
import { type Command, failureLine, isFailureOfPool, requireNoneFailed } from "../base/command.ts";
import { type LocalEntry, reasonOf } from "../local/local_entry.ts";
import { Questions, type SyncHost, type SyncStatus } from "./sync_host.ts";
import { requireItsDisk } from "./sync_root.ts";
import { type RunResult, runSync, type SyncSession } from "./sync_run.ts";
import { SyncTally } from "./sync_summary.ts";
import { watchSides } from "./sync_watch.ts";
import { ReaderGone } from "../base/terminal.ts";

/** Programs often write several files at once. */
const gatherMs = 500;
/** A file that changed within this time may still be written. */
const restMs = 2_000;
/** A file that never rests, such as a log, is sent after this time all the same. */
const restlessMsMax = 600_000;
/** The wait after a run that failed as a whole. */
const retryMs = 5_000;

/**
 * Syncs a folder until the command's signal aborts, or for one pass with --once.
 * @throws {CliFailure} with --once, if anything was not synced
 */
export async function syncFolder(
  command: Command,
  { root, folder, host = {} }: {
    readonly root: string;
    readonly folder: string;
    readonly host?: SyncHost;
  },
): Promise<ExitCode | void> {
  const { args: { flags }, terminal } = command;
  const memory = {
    host,
    status: { phase: "scanning", folder, failed: [], conflicts: [], questions: [] } as const,
    failures: new Map(),
    habits: new Map(),
    questions: new Questions(host),
    tally: new SyncTally({ showsSizes: terminal.outputIsTerminal }),
    resets: flags.has("reset"),
  };
  const session = { root, folder, givenFolder: folder, ...memory, isRestless: () => false };
  if (!flags.has("once")) return await keepInStep(command, session);
  makeRoot(session);
  const result = await runPass(command, session);
  terminal.give(session.tally.take(session.folder, result));
  const { failed, remarks, refusal, count } = result;
  for (const line of remarks) terminal.remark(line);
  if (refusal === undefined) return requireNoneFailed(command, { verb: "sync", failed, count });
  for (const file of failed) terminal.warn(failureLine(file));
  throw refusal;
}

async function runPass(command: Command, session: SyncSession): Promise<RunResult> {
  const report = (change: Partial<SyncStatus>) => {
    session.status = { ...session.status, folder: session.folder, error: undefined, ...change };
    return session.host.onStatus?.(session.status);
  };
  void report({ phase: "scanning" });
  session.questions.clear("rename");
  try {
    const result = await runSync(command, session);
    const { failed, conflicts } = result;
    await report({ phase: "idle", failed, conflicts, questions: session.questions.open });
    return result;
  } catch (error) {
    if (!command.signal.aborted) await report({ phase: "error", error });
    throw error;
  }
}

function makeRoot({ root, resets }: SyncSession): void {
  if (!resets) requireItsDisk(root);
  try {
    Deno.mkdirSync(root, { recursive: true });
  } catch (cause) {
    const why = cause instanceof Deno.errors.AlreadyExists ? "it is not a folder" : reasonOf(cause);
    throw new CliFailure(exitCodes.failed, `Cannot sync ${root}: ${why}`, { cause });
  }
}

async function keepInStep(command: Command, given: SyncSession): Promise<ExitCode> {
  const { signal, terminal } = command;
  const rest = restWatch(command.now);
  const session = { ...given, isRestless: rest.isRestless };
  let told = new Set<string>();
  const tell = (lines: readonly string[]) => {
    for (const line of lines) if (!told.has(line)) terminal.warn(line);
    told = new Set(lines);
  };
  terminal.say(`syncing ${session.root} with ${session.folder}/; press Ctrl-C to stop`);
  while (!signal.aborted && !hasRoot(session, tell)) await waitFor(retryMs, signal);
  if (signal.aborted) return exitCodes.interrupted;
  const watch = watchSides(command, session);
  let last: RunResult | undefined;
  const linesOf = (result: RunResult | undefined) => [
    ...result?.failed.map(failureLine) ?? [],
    ...result?.refusal === undefined ? [] : [result.refusal.message],
    ...terminal.quiet ? [] : result?.remarks ?? [],
  ];
  try {
    while (!signal.aborted) {
      let waitMsMax: number | undefined;
      try {
        last = await runPass(command, session);
        const isNews = linesOf(last).some((line) => !told.has(line));
        if (isNews || !session.tally.isEmpty) {
          terminal.give(session.tally.take(session.folder, last));
        }
        tell(linesOf(last));
        watch.follow(last);
        if (last.failed.some(({ error }) => isFailureOfPool(error))) waitMsMax = retryMs;
      } catch (error) {
        if (signal.aborted) break;
        if (error instanceof ReaderGone) throw error;
        tell([...linesOf(last), `${failureOf(error).message}; trying again`]);
        waitMsMax = retryMs;
      }
      await watch.changed(rest.endRun() ? restMs : waitMsMax);
      await waitFor(gatherMs, signal);
    }
  } finally {
    await watch.stop();
    const names = last?.failed.map(({ name }) => name) ?? [];
    if (names.length > 0) terminal.warn(`not synced: ${names.join(", ")}`);
  }
  return exitCodes.interrupted;
}

/** At the start of a system, `sync` may come before the folder's disk. Then it waits. */
function hasRoot(session: SyncSession, tell: (lines: readonly string[]) => void): boolean {
  try {
    if (!session.resets) requireItsDisk(session.root);
  } catch (error) {
    tell([`${failureOf(error).message}; trying again`]);
    return false;
  }
  makeRoot(session);
  return true;
}

/** Knows which files may still be written, and since when. */
function restWatch(now: () => number) {
  let [before, since] = [new Map<string, number>(), new Map<string, number>()];
  return {
    isRestless: ({ inner, mtime }: LocalEntry): boolean => {
      const age = Date.now() - mtime;
      // A date a little ahead comes from a coarse disk or a file server, and not from the future.
      if (Math.abs(age) >= restMs) return false;
      const first = before.get(inner) ?? now();
      if (now() - first > restlessMsMax && before.delete(inner)) return false;
      since.set(inner, first);
      return true;
    },
    /** @returns whether the run has left files for later */
    endRun: (): boolean => {
      [before, since] = [since, new Map()];
      return before.size > 0;
    },
  };
}
