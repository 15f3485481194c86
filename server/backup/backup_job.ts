// All that one `backup` does, in order: it opens the target, reads some of it back, copies the
// pool, extends object lock, prunes, and tells the pool how that went.

import { dirname } from "node:path";
import { healthApi } from "../../shared/api/endpoints/health_endpoints.ts";
import { nodeApi } from "../../shared/api/endpoints/node_endpoints.ts";
import { type MinAge, parseKeepRule } from "../../shared/backup/keep_rule.ts";
import {
  clockToleranceMs,
  lastCheckpointMsMax,
  runsUpTo,
  timeOfNewRun,
} from "../../shared/backup/run_times.ts";
import { hasCode, messageOf, SkyringError } from "../../shared/base/errors.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { shellCommand } from "../../shared/base/shell.ts";
import { formatSize } from "../../shared/base/units.ts";
import { counted, listed, sinceText } from "../../shared/base/words.ts";
import { checkAnswer } from "../../web/client/answer_shape.ts";
import { callApi, requestFor } from "../../web/client/api_call.ts";
import {
  type BackupWriter,
  type RunTotals,
  unlessDamaged,
} from "../engine/upkeep/rescue/backup_port.ts";
import { isDiskFull } from "../platform/disk/disk_errors.ts";
import { statIfThere } from "../platform/disk/durable_file.ts";
import { CliFailure, type ExitCode, exitCodes, failureOf } from "../command/cli_failure.ts";
import type { BackupPorts } from "./backup_ports.ts";
import { timeText } from "../command/terminal.ts";
import type { PackBackup } from "./packs/pack_backup.ts";
import type { Pruned } from "./packs/pack_prune.ts";
import { PackRun } from "./packs/pack_run.ts";
import { refusalCauseOf } from "../transfer/s3/store_errors.ts";
import { proxyWarning } from "../transfer/s3/store_proxy.ts";
import { isPlainBackup, writePlainBackup } from "./backup_folder.ts";
import { pruneBackup, PrunePostponed, updateMergedIndexes } from "./backup_prune.ts";
import { Reporter } from "./backup_reporter.ts";
import { compareWithPool, runBackup, type RunResult } from "./backup_run.ts";
import { lockBackup, readBackup, type Target, withCacheFallback } from "./backup_target.ts";
import { futureRunsText } from "./chosen_run.ts";
import { finishFullCheck, FullCheck } from "./packs/full_check.ts";
import { CacheFailure } from "./packs/index_database.ts";
import { NeededBlocks } from "./packs/needed_blocks.ts";
import { repairLostIndexes } from "./packs/index_repair.ts";
import { OwnSnapshot } from "./own_snapshot.ts";
import { fileCountOf } from "../engine/upkeep/rescue/run_totals.ts";

/** What to do, and where. */
export interface JobOrder {
  readonly target: Target;
  /** The retention rule, such as `7d,4w`. Without one, or with `all`, nothing is pruned. */
  readonly keep: string | undefined;
  readonly everyMs: number | undefined;
  /** How to start anew at a target that has lost its runs, if not on the command line. */
  readonly restartAdvice?: string;
  /** The part of the backup that is read back, from 0 to 1. */
  readonly checkedShare: number;
  /** Whether to write the target's key file if it is missing. */
  readonly createsKey?: boolean;
  /** Whether the user has asked for a backup without a key. */
  readonly isFilesOnly?: boolean;
  /** Whether to accept a target that has another pool's runs. */
  readonly isForced?: boolean;
  /** The minimum age at which a backup run may be pruned. */
  readonly minAge?: MinAge;
}

/** What a run needs to know of its pool. */
interface PoolFacts {
  /** About how many bytes the pool has. */
  readonly poolBytes: number;
  readonly lineage: string;
  /** The start of the run by the pool's clock or this computer's, whichever is later. */
  readonly latestTime: number;
}

interface Job extends BackupPorts, JobOrder, PoolFacts {
  readonly reporter: Reporter;
  readonly own: OwnSnapshot;
  /** The times of the runs that it has written: two if the cache failed after the first. */
  readonly addedRuns: number[];
  readonly onCheckpointFailure: (error: unknown) => void;
}

/** A run that was written. */
interface Written extends RunResult {
  readonly checkedBytes: number;
  readonly badBlocks: number;
  /** What went wrong after that. */
  readonly faults: CliFailure[];
  /** A warning about the backup for the pool's health report. It does not affect the exit code. */
  warning?: string | undefined;
  pruned?: Pruned;
  pruneFault?: CliFailure | undefined;
  postponed?: PrunePostponed;
}

/** Backs the pool up once. @throws {CliFailure} if no run was written */
export async function backUp(ports: BackupPorts, order: JobOrder): Promise<ExitCode> {
  const { output } = ports;
  const { target, everyMs } = order;
  using reporter = new Reporter(ports, order);
  const warning = target.inBucket && proxyWarning(target.inBucket.url, Deno.env.get);
  if (warning) output.warn(warning);
  using own = new OwnSnapshot({ ...ports, isEncrypted: target.encrypted !== undefined });
  let written: Written;
  let checkpointFault: string | undefined;
  const onCheckpointFailure = (error: unknown): void => {
    checkpointFault = "Cannot write a final checkpoint, so the files copied last cannot be " +
      `restored yet: ${messageOf(error)}`;
  };
  try {
    // This also finds a pool that does not answer, before anything is made at the target.
    const facts = await readPoolFacts(ports);
    const job = { ...ports, ...order, ...facts, reporter, own, addedRuns: [], onCheckpointFailure };
    if (everyMs !== undefined || target.encrypted && !order.createsKey) {
      await requireTarget(job);
    }
    await own.authorize();
    written = await toTarget(job);
  } catch (error) {
    const failure = failureAt(target, error);
    // The run that has the lock tells its own outcome.
    const isNews = !ports.signal.aborted && (reporter.hasBegun || !hasCode(error, "locked"));
    if (checkpointFault !== undefined) output.warn(checkpointFault);
    const text = [failure.message, checkpointFault].filter(Boolean).join(". ");
    if (isNews) await reporter.end({ state: "failed", error: text });
    throw failure;
  }
  const { counts, totals: { bytes, failed }, fetched, badBlocks, faults, pruned } = written;
  const sums = { newBlocks: fetched.blocks, newBytes: fetched.bytes, badBlocks };
  output.give?.({ ...counts.json(), ...sums, checkedBytes: written.checkedBytes, pruned });
  // A scheduled backup prunes after a later run, but a single command has left work undone.
  const unfinished = faults[0] ?? (everyMs === undefined ? written.postponed : undefined);
  const code = counts.exitCode("backed up") || (unfinished?.exitCode ?? exitCodes.done);
  if (written.postponed) output.warn(written.postponed.message);
  for (const { message } of faults) output.warn(message);
  const error = failed > 0
    ? `${counted(failed, "name")} not copied completely`
    : faults[0]?.message ?? written.warning;
  const state = failed > 0 ? "incomplete" : "done";
  const step = faults.length > 0 && faults[0] === written.pruneFault && state === "done" &&
    { failedStep: "prune" } as const;
  await reporter.end({
    state,
    files: fileCountOf(written.totals),
    bytes,
    newBytes: fetched.bytes,
    ...error && { error },
    ...step,
  });
  return code;
}

/** An error of a target, in words that say what to do. */
export function failureAt(
  { name, inBucket, encrypted }: Omit<Target, "pace">,
  error: unknown,
): CliFailure {
  const cause = error instanceof Error ? error.cause : undefined;
  const refusal = refusalCauseOf(error);
  if (refusal !== undefined && refusal !== "full" && error instanceof SkyringError) {
    const code = error.code === "forbidden" ? exitCodes.notAllowed : failureOf(error).exitCode;
    return new CliFailure(code, `Cannot use ${name}: ${error.message}`, { cause: error });
  }
  const isOfTarget = hasCode(error, "full") && error.data["status"] === undefined;
  if (!isOfTarget && !isDiskFull(error) && !isDiskFull(cause)) return failureOf(error);
  const room = inBucket ? "Increase its quota" : "Free some space";
  const advice = encrypted ? `${room}, or drop old runs with --prune` : room;
  const text =
    `Cannot back up to ${name}: it is full${isOfTarget ? ` (${error.message})` : ""}. Earlier ` +
    `runs are intact. ${advice}. Then run the command again`;
  return new CliFailure(exitCodes.notEnough, text, { cause: error });
}

/** Identifies the pool. @throws as the client */
export async function readLineage({ client }: BackupPorts): Promise<string> {
  return (await callApi(client, nodeApi.getStatus)).roster
    .lineage;
}

/** The pool's clock minus this computer's, in ms; 0 if the pool does not tell. */
function skewIn({ headers }: Pick<Response, "headers">): number {
  return Date.parse(headers.get("date") ?? "") - Date.now() || 0;
}

/** @throws {CliFailure} if this computer's clock is ahead, and as the client */
async function readPoolFacts({ client, output }: BackupPorts): Promise<PoolFacts> {
  const { room } = await callApi(client, healthApi.getHealth);
  const status = await client.request(...requestFor(nodeApi.getStatus));
  const skewMs = skewIn(status);
  const { roster: { lineage } } = checkAnswer(nodeApi.getStatus.gives, await status.json());
  if (skewMs > clockToleranceMs) {
    output.warn(`this computer's clock is ${sinceText(skewMs)} behind the pool's`);
  }
  const latestTime = Date.now() + Math.max(0, skewMs);
  if (skewMs >= -clockToleranceMs) return { poolBytes: room?.used ?? 0, lineage, latestTime };
  const text = `Cannot back up: this computer's clock is ${sinceText(-skewMs)} ahead of the ` +
    "pool's, so the run could be dated in the future. Correct whichever clock is wrong";
  throw new CliFailure(exitCodes.failed, text);
}

/** A new backup must not fill the place of a disk that is not mounted, or hide a loss. */
async function requireTarget({ target, reporter, everyMs, restartAdvice }: Job): Promise<void> {
  const { name, inBucket } = target;
  const question = inBucket ? "" : " Is its disk mounted?";
  const refusal = (why: string) =>
    new CliFailure(exitCodes.notFound, `Cannot back up to ${name}: ${why}`);
  const folder = everyMs === undefined ? dirname(name) : name;
  if (!inBucket && !await statIfThere(folder)) {
    const advice = everyMs === undefined
      ? ""
      : ` To start a new backup, ${restartAdvice ?? "run once without --every"}`;
    throw refusal(`there is no folder ${folder}.${question}${advice}`);
  }
  if (!await reporter.hasSucceeded()) return;
  using backup = await readBackup(target);
  if (backup.runs.length > 0) return;
  throw refusal(
    `its earlier backup runs are missing.${question} To start a new backup there, ` +
      (restartAdvice ?? "first run backup --forget"),
  );
}

async function toTarget(job: Job): Promise<Written> {
  const { encrypted, cacheFolder } = job.target;
  if (!encrypted) return await toPlainFolder(job);
  const written = await withCacheFallback(
    job,
    (target) => toEncrypted({ ...job, target }, encrypted),
  );
  if (job.checkedShare === 1 && cacheFolder !== undefined) await finishFullCheck(cacheFolder);
  return written;
}

/** Refuses to start an unencrypted backup that nobody has asked for. @throws {CliFailure} usage */
export function assertMayStartPlain(folder: string, isFilesOnly: boolean | undefined): void {
  if (isFilesOnly || isPlainBackup(folder)) return;
  const text = `Cannot start a backup in ${folder} without a key: it could not restore users, ` +
    `permissions, keys or links. ${keyAdvice(folder)}`;
  // This is no bad_setting, which would end a service whose disk is only unmounted.
  throw new CliFailure(exitCodes.usage, text);
}

function keyAdvice(folder: string): string {
  const keyFlags = ["--new-key", "--key-file", "backup.key"];
  return `Run \`${
    shellCommand("skyring backup", [folder], keyFlags)
  }\`, and keep a copy of that key ` +
    "elsewhere. To save only the files, without encryption, add --files-only";
}

async function toPlainFolder(job: Job): Promise<Written> {
  const { target: { name, pace }, latestTime: now, checkedShare, isFilesOnly } = job;
  assertMayStartPlain(name, isFilesOnly);
  const writer = await writePlainBackup(name, { pace, now, readsHeaders: checkedShare === 1 });
  const written = await copyPool(job, writer);
  if (isFilesOnly) return written;
  // The run is made first, because nobody may read this error.
  const text = "The files were saved, but a backup without a key cannot restore users, " +
    `permissions, keys or links. ${keyAdvice("NEW_FOLDER")}`;
  return { ...written, faults: [new CliFailure(exitCodes.failed, text)] };
}

async function toEncrypted(job: Job, encrypted: Required<Target>["encrypted"]): Promise<Written> {
  const { output, target, signal, createsKey, minAge, lineage, latestTime: now } = job;
  const keep = parseKeepRule(job.keep ?? "");
  const [repeatedRun] = job.addedRuns;
  const { cacheFolder, stopping } = target;
  const options = { isForPrune: false, createsKey, now, lineage, cacheFolder, stopping };
  await using locked = await lockBackup(job, { ...encrypted, ...options });
  const { backup, lock } = locked;
  await backup.loadIndex(job.checkedShare > 0 ? "check" : "write");
  for (const fault of backup.index.faults) output.warn(`in ${backup.name}, ${fault}`);
  const reopenStore = () =>
    encrypted.store({ signal: AbortSignal.timeout(lastCheckpointMsMax), pace: undefined });
  const fullCheck = await openFullCheck(job, backup);
  const writer = new PackRun(backup, {
    lock,
    stop: { signal, reopenStore },
    hasContent: await hadFiles(backup),
    fullCheck,
    onCheckpointFailure: job.onCheckpointFailure,
  });
  const isFaulty = backup.index.faults.length > 0;
  const written = await copyPool(job, writer, { isFaulty });
  if (writer.archived !== undefined) {
    output.warn(
      `older backup data cannot be checked or restored now: ${messageOf(writer.archived)}`,
    );
  }
  const attempt = (work: Promise<unknown>) =>
    work.then(() => undefined, (error) => {
      signal.throwIfAborted();
      if (error instanceof CacheFailure) throw error;
      return written.faults[written.faults.length] = failureAt(target, error);
    });
  await attempt(extendLocks(backup, writer).then((warning) => written.warning = warning));
  if (written.warning !== undefined) output.warn(written.warning);
  await attempt(repairLostIndexes(backup));
  const hasDamage = isFaulty || writer.badCopies > 0;
  if (job.checkedShare > 0 || hasDamage) await attempt(requireWholeRuns(backup));
  if (writer.archived === undefined && written.totals.failed === 0) await fullCheck?.markRepaired();
  await updateMergedIndexes(job, backup);
  if (keep === undefined) return written;
  if (written.totals.failed > 0) output.warn("skipped pruning because this run is incomplete");
  else {
    const request = { backup, lock, keep, now, minAge, repeatedRun, followsRun: true };
    const pruning = pruneBackup(job, request);
    written.pruneFault = await attempt(
      pruning.then((pruned) => written.pruned = pruned, (error) => {
        if (!(error instanceof PrunePostponed)) throw error;
        written.postponed = error;
      }),
    );
  }
  return written;
}

/** Opens the state of an interrupted check, and resumes it if the job reads every pack. */
async function openFullCheck(
  { checkedShare, output, target: { cacheFolder } }: Job,
  backup: PackBackup,
): Promise<FullCheck | undefined> {
  if (cacheFolder === undefined) return undefined;
  const check = new FullCheck(backup, cacheFolder);
  const startedAt = checkedShare === 1 ? await check.resume() : undefined;
  if (startedAt !== undefined) {
    output.warn(`resuming the check that began at ${timeText(startedAt)}`);
  }
  return check;
}

/**
 * Extends the object locks on older backup data.
 * @returns a warning if the access key cannot read lock settings or list versions
 * @throws {CliFailure}
 */
async function extendLocks({ store, name }: PackBackup, run: PackRun): Promise<string | undefined> {
  await run.extendLocks().catch((error) => {
    if (error instanceof CacheFailure) throw error;
    const text = `Cannot extend the object lock of older backup data: ${messageOf(error)}`;
    const code = hasCode(error, "forbidden") ? exitCodes.notAllowed : exitCodes.failed;
    throw new CliFailure(code, text);
  });
  const { versions, objectLock } = await store.blindSpots();
  const lacks = [
    objectLock && "s3:GetBucketObjectLockConfiguration, so object locks cannot be extended",
    versions && "s3:ListBucketVersions, so delete markers can hide the backup",
  ].filter(Boolean).join(". The key also lacks ");
  if (lacks === "") return;
  return `Cannot protect ${name}: its bucket has versioning, and the access key lacks ` +
    `${lacks}. See Backup > Permissions in the manual for a suitable policy`;
}

/** The time of a new run, and the last run's totals if that run is of another pool. */
async function placeAmong(
  job: Job,
  earlier: BackupWriter["earlier"],
): Promise<{ readonly at: number; readonly foreign: RunTotals | undefined }> {
  const { latestTime: now, output } = job;
  const at = timeOfNewRun(earlier.runs, { startedAt: Date.now(), now });
  const dated = runsUpTo(earlier.runs, now);
  if (dated.length < earlier.runs.length) output.warn(futureRunsText(earlier.runs, dated));
  return { at, foreign: job.isForced ? undefined : await foreignRun(job, earlier) };
}

/** The last run's totals if another pool made that run. */
async function foreignRun(
  { reporter, latestTime, lineage }: Pick<Job, "reporter" | "latestTime" | "lineage">,
  earlier: BackupWriter["earlier"],
): Promise<RunTotals | undefined> {
  const [last = earlier.checkpoint] = runsUpTo(earlier.runs, latestTime);
  if (last === undefined) return undefined;
  // A pool that has backed up here before is not new, even if its lineage has changed.
  if (await reporter.hasSucceeded()) return undefined;
  const totals = await unlessDamaged(earlier.totalsOf(last));
  return totals && totals.pool !== lineage ? totals : undefined;
}

/** Refuses a prune by a pool whose run would be refused as another pool's. @throws {CliFailure} */
export async function requireOwnRuns(
  ports: BackupPorts,
  { backup, reporter, now }: { backup: PackBackup; reporter: Reporter; now: number },
): Promise<void> {
  const { client } = ports;
  const { lineage } = (await callApi(client, nodeApi.getStatus)).roster;
  const foreign = await foreignRun({ reporter, lineage, latestTime: now }, backup);
  if (foreign === undefined) return;
  await backup.loadIndex();
  const has = (cid: Cid) => backup.index.packOf(cid) !== undefined;
  const { doubt } = await compareWithPool(ports, { foreign, has });
  if (doubt === undefined) return;
  const text = `Cannot prune ${backup.name}: its last run ${doubt}. To recover those files, use ` +
    "--restore. To prune the other pool's runs anyway, add --force";
  throw new CliFailure(exitCodes.failed, text);
}

async function hadFiles(backup: PackBackup): Promise<boolean> {
  const [last = backup.checkpoint] = backup.runs;
  if (last === undefined) return false;
  const totals = await unlessDamaged(backup.totalsOf(last));
  return totals === undefined || totals.files > 0;
}

/** Reads back, copies, and closes the writer. `isFaulty`: damage was found before. */
async function copyPool(
  job: Job,
  writer: BackupWriter,
  { isFaulty = false } = {},
): Promise<Written> {
  const { output, checkedShare, target: { name }, own, poolBytes, lineage, signal } = job;
  let checkedBytes = 0;
  let result: RunResult;
  try {
    const place = await placeAmong(job, writer.earlier);
    await job.reporter.begin();
    const progress = job.startProgress("reading back");
    await writer.check(checkedShare, (bytes) => {
      signal.throwIfAborted();
      checkedBytes += bytes;
      progress.add(bytes);
    }).finally(progress.end);
    result = await runBackup(job, { ...place, writer, name, own, poolBytes, lineage });
    job.addedRuns.push(place.at);
  } catch (error) {
    // The first failure is the one that tells what happened.
    await writer.close().catch(() => undefined);
    throw error;
  }
  await writer.close();
  const { counts, fetched } = result;
  const news = `${counted(fetched.blocks, "new block")} (${formatSize(fetched.bytes)})`;
  const sound = writer.badCopies === 0 && !isFaulty ? " without damage" : "";
  const checked = checkedShare === 0 ? "" : `; read back ${formatSize(checkedBytes)}${sound}`;
  output.say(`backed up ${counts.text()} to ${name}: ${news}${checked}`);
  if (writer.badCopies > 0) {
    const found = `found ${counted(writer.badCopies, "damaged block")} in ${name}`;
    output.warn(`${found}; those still in the pool were copied again`);
  }
  return { ...result, checkedBytes, badBlocks: writer.badCopies, faults: [] };
}

/** @throws {CliFailure} that names the runs which lack something */
async function requireWholeRuns(backup: PackBackup): Promise<void> {
  const damaged = (await new NeededBlocks(backup).mark(backup.runs)).map(timeText);
  if (damaged.length === 0) return;
  const text =
    `Cannot repair ${counted(damaged.length, "run")} in ${backup.name} (${listed(damaged)}): ` +
    "the pool no longer has the data to replace the damaged blocks. To list the affected " +
    "files, use rescue --list --at TIME";
  throw new CliFailure(exitCodes.notEnough, text);
}
