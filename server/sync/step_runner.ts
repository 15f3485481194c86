// Runs planned sync steps, such as uploads, downloads and deletions, in a safe order and several at
// a time. It records the steps that fail.

import { backoffMs } from "../../shared/base/backoff.ts";
import { hasCode, SkyringError } from "../../shared/base/errors.ts";
import { MiB } from "../../shared/base/limits.ts";
import { counted } from "../../shared/base/words.ts";
import { bare, foldersAbove, foldersAboveAll, isFolder } from "../../shared/base/paths.ts";
import type { Step } from "../../shared/sync/sides.ts";
import { CliFailure } from "../command/cli_failure.ts";
import { isFailureOfPool, transferEach } from "../command/command.ts";
import type { Progress } from "../command/progress.ts";
import { ReaderGone } from "../command/terminal.ts";
import { pathFinder } from "../transfer/local/local_disk.ts";
import { entryAt, reasonOf } from "../transfer/local/local_entry.ts";
import { usableBytes } from "../transfer/local/space_budget.ts";
import { BatchedDownloads } from "./batched_downloads.ts";
import { recordPlan } from "./interrupted_steps.ts";
import { DownloadSources } from "./local_content.ts";
import { isInUse, isMeanwhile, lacksSpace } from "./step_failures.ts";
import type { Pass } from "./sync_pass.ts";
import { hasSameFolders, type Round } from "./step_context.ts";
import { carryOut, transferTurn, turnOf } from "./sync_steps.ts";
import type { Survey } from "./sync_survey.ts";
import { patternChanges } from "./sync_unsent.ts";
import { flushBeforeUpload } from "./sync_durability.ts";
import { openTransferLog } from "./transfer_log.ts";
import { randomBytes } from "../platform/work/random.ts";
import { isFrozenError } from "../../shared/files/frozen_rules.ts";

/** The bounds of the exponential backoff before a failed sync step is retried. */
const [retryMsMin, retryMsMax] = [60_000, 16 * 60_000];
/**
 * After this many failed preconditions for one file, sync assumes that its list of the pool's files
 * is wrong, and lists the pool again.
 */
const attemptsBeforeListing = 3;

/**
 * Returns a fingerprint of a sync step and of its file's local and remote state. If the fingerprint
 * of a failed step changes, the step is retried without delay.
 */
export function factsOf({ deed, name }: Step, { here, there }: Survey): string {
  const local = isFolder(name) ? undefined : here.get(name);
  return JSON.stringify([deed, there.get(name)?.cid, local?.mode, local?.size, local?.mtime]);
}

/** Runs steps until all are done, or a folder is renamed in the pool. */
export async function runSteps(
  pass: Pass,
  { survey, steps, attempts, isNested = false, openLane }: {
    readonly survey: Survey;
    readonly steps: readonly Step[];
    readonly attempts: Map<string, number>;
    /** Whether another round is running its steps at the same time. */
    readonly isNested?: boolean;
    /** Starts work that runs beside the file transfers. @returns a function that stops it */
    readonly openLane?: ((unfinished: ReadonlySet<string>) => () => Promise<void>) | undefined;
  },
): Promise<void> {
  const { context, root, scanner, state: { database, common } } = pass;
  const sized = steps.map((step) => {
    const isFetched = step.deed === "pull" || step.deed === "keep both";
    const side = step.deed === "push" ? survey.here : isFetched ? survey.there : undefined;
    return { ...step, size: side?.get(step.name)?.size ?? 0, turn: turnOf(step, survey) };
  });
  const uploads = steps.filter(({ deed, name }) => deed === "push" && !isFolder(name))
    .flatMap(({ name }) => survey.here.get(name) ?? []);
  const flushes = await flushBeforeUpload(uploads, context.signal);
  const operation = randomBytes(8).toString("hex");
  const progress = trackProgress(pass, sized);
  using sources = new DownloadSources(steps, { root, database, survey, isNested });
  const tools = { progress, sources, claims: new Set<string>(), pathOf: pathFinder(root) };
  const round: Round = {
    ...pass,
    ...tools,
    survey,
    common,
    created: new Map(),
    flushes,
    operation,
    patternChanges: patternChanges(steps, survey),
  };
  const unfinished = new Set(steps.map(({ name }) => name));
  const planned = sized.toSorted((a, b) => a.turn - b.turn);
  const keepForRecovery = recordPlan(pass, planned, { survey, isNested, operation, flushes });
  using log = openTransferLog(root, { operation, state: pass.state });
  const work = async (step: Step, fetched?: Uint8Array) => {
    // Downloads do not wait for the check for folder renames, which would stall them for a round
    // trip every second. A download by name fails if the name no longer has the planned content.
    if (await pass.remote.hasNewRenames({ waits: step.deed !== "pull" })) return;
    const attempt = (attempts.get(step.name) ?? 0) + 1;
    attempts.set(step.name, attempt);
    log.start(step);
    try {
      const change = await carryOut(round, { ...step, fetched });
      log.add(step);
      pass.failures.delete(step.name);
      if (change === undefined) return;
      pass.tally.addChange();
      context.emit({ kind: "changed", ...change });
    } catch (cause) {
      if (cause instanceof ReaderGone) throw cause;
      if (!(cause instanceof SkyringError && isMeanwhile(cause))) {
        await keepForRecovery(step.name, cause);
      }
      // A transfer that a pause interrupts has not failed, and must resume without a retry delay.
      context.signal.throwIfAborted();
      if (isFrozenError(cause)) return void pass.frozen.add(String(cause.data["frozen"]));
      if (needsOtherName(step, { cause, survey })) return void pass.inUse.add(step.name);
      if ((isInUse(cause) || !isMeanwhile(cause)) && hasSameFolders(round, step.name)) {
        throw recordFailure(round, { step, cause });
      }
      if (cause instanceof SkyringError && attempt === attemptsBeforeListing) {
        pass.remote.distrust();
      }
    } finally {
      scanner.report([step.name, step.from ?? step.name]);
      unfinished.delete(step.name);
      progress.finishStep();
    }
  };
  try {
    // Save the sync state before changing files, so folder inodes and the user's answers survive a
    // crash. On a failing disk, a first sync skips this write and rescues the files instead.
    const isDiskFailing = flushes.values().some(({ flushError }) => flushError !== undefined);
    if (!isDiskFailing || database.synced.hasWithin("")) pass.commit();
    await runTurns(round, planned, { work, openLane: () => openLane?.(unfinished) });
  } finally {
    progress.end();
    scanner.report(survey.left.flatMap(({ kind, inner }) => kind === "own" ? [inner] : []));
  }
}

/** Whether the pool has refused an upload only because it would replace a file. */
function needsOtherName(
  { deed, to }: Step,
  { cause, survey }: { readonly cause: unknown; readonly survey: Survey },
): boolean {
  const isExtension = to !== undefined && survey.there.has(to);
  return deed === "push" && (isInUse(cause) || isExtension && hasCode(cause, "forbidden"));
}

/** Runs sorted steps turn by turn, and the steps of each turn concurrently. */
async function runTurns(
  round: Round,
  planned: readonly (Step & { readonly size: number; readonly turn: number })[],
  { work, openLane }: {
    readonly work: (step: Step, fetched?: Uint8Array) => Promise<void>;
    readonly openLane: () => (() => Promise<void>) | undefined;
  },
): Promise<void> {
  const downloads = new BatchedDownloads(round, planned);
  for (const [turn, some] of Map.groupBy(planned, ({ turn }) => turn)) {
    const { size } = round.created;
    createFolders(round, some);
    if (round.created.size > size) round.commit();
    // A folder is deleted after the folders in it.
    const ordered = some[0]?.deed.startsWith("delete") ? some.toReversed() : some;
    const isBatched = (step: Step) => step.deed === "push" || downloads.includes(step);
    const run = (step: Step) => downloads.run(step, work);
    const { signal } = round.context;
    const closeLane = turn === transferTurn ? openLane() : undefined;
    // Otherwise a few large files would take all transfer slots ahead of the small ones.
    if (closeLane) ordered.sort((a, b) => Math.floor(a.size / MiB) - Math.floor(b.size / MiB));
    const failed = await transferEach(ordered, { work: run, signal, isAlone: false, isBatched })
      .finally(closeLane);
    const gone = failed.find(({ error }) => error instanceof ReaderGone);
    if (gone !== undefined) throw gone.error;
  }
}

/**
 * Creates the folders for incoming files, and records their identities before anything is in them.
 * A rename of such a folder is then recognized even during its download, or after a crash.
 */
function createFolders(round: Round, steps: readonly Step[]): void {
  const { survey: { here }, created, state: { database } } = round;
  const incoming = steps.filter(({ deed }) => deed === "pull" || deed === "move here");
  const exists = (name: string) => here.has(name) || created.has(name);
  for (const name of foldersAboveAll(incoming.map((step) => `${step.name}.`))) {
    if (exists(name) || !foldersAbove(name).every(exists)) continue;
    round.scanner.report([name]);
    try {
      if (!hasSameFolders(round, name)) continue;
      const path = round.pathOf(bare(name));
      Deno.mkdirSync(path);
      const entry = entryAt(path);
      if (entry === undefined) continue;
      created.set(name, entry);
      database.folders.set(name, { ...entry, isInPool: true });
    } catch {
      // Ignore the failure to create the folder: downloading its files will report the error.
    }
  }
}

function recordFailure(round: Round, { step, cause }: { step: Step; cause: unknown }): unknown {
  const isOwn = cause instanceof CliFailure || cause instanceof SkyringError;
  const error = isOwn ? cause : new Error(reasonOf(cause), { cause });
  const count = isFailureOfPool(error) ? 0 : (round.failures.get(step.name)?.count ?? 0) + 1;
  const waitMs = count === 0 ? 0 : backoffMs(count - 1, { firstMs: retryMsMin, maxMs: retryMsMax });
  const retryAt = round.context.now() + waitMs;
  let neededBytes: number | undefined;
  if (lacksSpace(cause)) {
    const [size, usable] = [round.survey.there.get(step.name)?.size ?? 0, knownSpace(round.root)];
    // A file that seems to fit but fails repeatedly, as on an inner disk, must not retry in a loop.
    neededBytes = count === 1 || usable <= size ? size : usable + size;
  }
  const facts = factsOf(step, round.survey);
  round.failures.set(step.name, { error, facts, retryAt, count, neededBytes });
  return error;
}

/** Cancels the retry delay of the downloads that now fit. @returns whether there are any */
export function retryWhatFits({ root, failures }: Pick<Pass, "root" | "failures">): boolean {
  const usable = knownSpace(root);
  const fitting = [...failures].filter(([, { neededBytes = Infinity }]) => neededBytes < usable);
  for (const [name, failure] of fitting) {
    failures.set(name, { ...failure, retryAt: -Infinity, neededBytes: undefined });
  }
  return fitting.length > 0;
}

/** Like usableBytes(), but a disk that reports no size counts as full. */
function knownSpace(root: string): number {
  const usable = usableBytes(root);
  return usable === Infinity ? 0 : usable;
}

/** Reports transfer progress to the caller, and through `host.onStatus`. */
function trackProgress(
  { context: { startProgress }, host, status }: Pass,
  steps: readonly { readonly size: number }[],
): Progress & { finishStep(): void } {
  const total = steps.reduce((sum, { size }) => sum + size, 0);
  const label = counted(steps.length, "file");
  const bar = startProgress({ label, total });
  const done = { files: 0, filesTotal: steps.length, bytes: 0, bytesTotal: total };
  const report = () =>
    void host.onStatus?.({ ...status, phase: "transferring", progress: { ...done } });
  const counting = (method: "add" | "skip" | "keep") => (bytes: number) => {
    bar[method](bytes);
    done.bytes += bytes;
    report();
  };
  const finishStep = () => {
    bar.label(label, { done: ++done.files, total: steps.length });
    report();
  };
  report();
  return {
    ...bar,
    add: counting("add"),
    skip: counting("skip"),
    keep: counting("keep"),
    finishStep,
  };
}
