// All that one `backup` does, in order: it opens the target, reads some of it back, copies the
// pool, extends object lock, prunes, and tells the pool how that went.

import { dirname } from "node:path";
import * as v from "valibot";
import { hasCode, messageOf } from "../../../../shared/base/errors.ts";
import { formatCount, formatSize } from "../../../../shared/base/units.ts";
import { readShape } from "../../../../web/client/answer_shape.ts";
import { type BackupWriter, isDamage } from "../../../engine/rescue/backup_port.ts";
import { isDiskFull } from "../../../platform/disk/disk_errors.ts";
import { statIfThere } from "../../../platform/disk/durable_file.ts";
import { CliFailure, type ExitCode, exitCodes, failureOf } from "../base/cli_failure.ts";
import type { Command } from "../base/command.ts";
import { startProgress } from "../base/progress.ts";
import { timeText } from "../base/terminal.ts";
import type { PackBackup } from "../packs/pack_backup.ts";
import type { Pruned } from "../packs/pack_prune.ts";
import { PackRun } from "../packs/pack_run.ts";
import type { BackupWish } from "./backup_flags.ts";
import { writePlainBackup } from "./backup_folder.ts";
import { pruneBackup } from "./backup_prune.ts";
import { Reporter } from "./backup_reporter.ts";
import { runBackup, type RunResult } from "./backup_run.ts";
import { lockBackup, readBackup, type Target } from "./backup_target.ts";

/** What to do, and where. */
export interface JobOrder extends BackupWish {
  readonly target: Target;
}

interface Job extends Command, JobOrder {
  readonly reporter: Reporter;
  /** About how many bytes the pool has. */
  readonly poolBytes: number;
}

/** A run that was written. */
interface Written extends RunResult {
  readonly checkedBytes: number;
  readonly badBlocks: number;
  /** What went wrong after that. */
  readonly faults: CliFailure[];
  pruned?: Pruned;
}

const roomShape = v.object({ room: v.optional(v.object({ used: v.number() })) });

/** Backs the pool up once. @throws {CliFailure} if no run was written */
export async function backUp(command: Command, order: JobOrder): Promise<ExitCode> {
  const { client, terminal } = command;
  const { target, everyMs } = order;
  using reporter = new Reporter(command, { place: target, everyMs });
  let written: Written;
  try {
    // This also finds a pool that does not answer, before anything is made at the target.
    const { room } = readShape(roomShape, await client.json("GET", "/api/health"));
    const job = { ...command, ...order, reporter, poolBytes: room?.used ?? 0 };
    if (everyMs !== undefined || target.encrypted && !command.args.flags.has("new-key")) {
      await requireTarget(job);
    }
    written = target.encrypted ? await toEncrypted(job, target.encrypted) : await toFolder(job);
  } catch (error) {
    const failure = failureAt(target, error);
    // The run that has the lock tells its own outcome.
    const isNews = !command.signal.aborted && (reporter.hasBegun || !hasCode(error, "locked"));
    if (isNews) await reporter.end({ state: "failed", error: failure.message });
    throw failure;
  }
  const { counts, totals: { files, bytes, failed }, fetched, badBlocks, faults, pruned } = written;
  const sums = { newBlocks: fetched.blocks, newBytes: fetched.bytes, badBlocks };
  terminal.give({ ...counts.json(), ...sums, checkedBytes: written.checkedBytes, pruned });
  const code = counts.exitCode("backed up") || (faults[0]?.exitCode ?? exitCodes.done);
  for (const { message } of faults) terminal.warn(message);
  const error = failed > 0
    ? `${formatCount(failed, "name")} not copied completely`
    : faults[0]?.message;
  const state = failed > 0 ? "incomplete" : "done";
  await reporter.end({ state, files, bytes, newBytes: fetched.bytes, ...error && { error } });
  return code;
}

/** An error of a target, in words that say what to do. */
export function failureAt({ name, inBucket, encrypted }: Target, error: unknown): CliFailure {
  const cause = error instanceof Error ? error.cause : undefined;
  const isOfTarget = hasCode(error, "full", "forbidden") && error.data["status"] === undefined;
  if (isOfTarget && error.code === "forbidden") {
    const text = `Cannot use ${name}: ${error.message}. Check the bucket's name and the access key`;
    return new CliFailure(exitCodes.notAllowed, text);
  }
  if (!isOfTarget && !isDiskFull(error) && !isDiskFull(cause)) return failureOf(error);
  const room = inBucket ? "Increase its quota" : "Make room";
  const advice = encrypted ? `${room}, or drop old runs with --prune` : room;
  const text =
    `Cannot back up to ${name}: it is full${isOfTarget ? ` (${error.message})` : ""}. Earlier ` +
    `runs are intact. ${advice}. Then run the command again`;
  return new CliFailure(exitCodes.notEnough, text, { cause: error });
}

/** A new backup must not fill the place of a disk that is not mounted, or hide a loss. */
async function requireTarget({ target, reporter, everyMs }: Job): Promise<void> {
  const { name, inBucket } = target;
  const question = inBucket ? "" : " Is its disk mounted?";
  const refusal = (why: string) =>
    new CliFailure(exitCodes.notFound, `Cannot back up to ${name}: ${why}`);
  const folder = everyMs === undefined ? dirname(name) : name;
  if (!inBucket && !await statIfThere(folder)) {
    throw refusal(`there is no folder ${folder}.${question}`);
  }
  if (!await reporter.hasSucceeded()) return;
  using backup = await readBackup(target);
  if (backup.runs.length > 0) return;
  throw refusal(
    `its runs are missing.${question} To start a new backup there, first run backup --forget`,
  );
}

async function toFolder(job: Job): Promise<Written> {
  return await copyPool(job, await writePlainBackup(job.target.name, job.target.pace));
}

async function toEncrypted(job: Job, encrypted: Required<Target>["encrypted"]): Promise<Written> {
  const { keep, terminal, target, signal } = job;
  await using locked = await lockBackup(job, { ...encrypted, isForPrune: false });
  const { backup, lock } = locked;
  await backup.loadIndex();
  for (const fault of backup.index.faults) terminal.warn(`in ${backup.name}, ${fault}`);
  const writer = new PackRun(backup, { lock, hasContent: await hadFiles(backup) });
  const isFaulty = backup.index.faults.length > 0;
  const written = await copyPool(job, writer, { isFaulty });
  const attempt = (work: Promise<unknown>) =>
    work.catch((error) => {
      signal.throwIfAborted();
      written.faults.push(failureAt(target, error));
    });
  await attempt(
    writer.extendLocks().catch((error) => {
      const text = `Cannot extend the object lock of older packs: ${messageOf(error)}`;
      throw new CliFailure(exitCodes.failed, text);
    }),
  );
  const hasDamage = isFaulty || written.badBlocks > 0;
  if (job.checkedShare > 0 || hasDamage) await attempt(requireWholeRuns(backup));
  if (keep === undefined) return written;
  if (written.totals.failed > 0) terminal.warn("skipped pruning because this run is incomplete");
  else await attempt(pruneBackup(job, { backup, lock, keep }).then((one) => written.pruned = one));
  return written;
}

async function hadFiles(backup: PackBackup): Promise<boolean> {
  const [last] = backup.runs;
  try {
    return last !== undefined && (await backup.totalsOf(last)).files > 0;
  } catch (error) {
    if (isDamage(error)) return true;
    throw error;
  }
}

/** Reads back, copies, and closes the writer. `isFaulty`: damage was found before. */
async function copyPool(
  job: Job,
  writer: BackupWriter,
  { isFaulty = false } = {},
): Promise<Written> {
  const { terminal, checkedShare, target: { name, encrypted }, poolBytes, signal } = job;
  let checkedBytes = 0;
  let result: RunResult;
  try {
    await job.reporter.begin();
    const progress = startProgress({ ...job, label: "reading back", total: undefined });
    await writer.check(checkedShare, (bytes) => {
      signal.throwIfAborted();
      checkedBytes += bytes;
      progress.add(bytes);
    }).finally(progress.end);
    result = await runBackup(job, { writer, name, isEncrypted: !!encrypted, poolBytes });
  } catch (error) {
    // The first failure is the one that tells what happened.
    await writer.close().catch(() => undefined);
    throw error;
  }
  await writer.close();
  const { counts, fetched } = result;
  const news = `${formatCount(fetched.blocks, "new block")} (${formatSize(fetched.bytes)})`;
  const sound = writer.badCopies === 0 && !isFaulty ? " without damage" : "";
  const checked = checkedShare === 0 ? "" : `; read back ${formatSize(checkedBytes)}${sound}`;
  if (!terminal.quiet) terminal.say(`backed up ${counts.text()} to ${name}: ${news}${checked}`);
  if (writer.badCopies > 0) {
    const found = `found ${formatCount(writer.badCopies, "damaged block")} in ${name}`;
    terminal.warn(`${found}; those that the pool has were copied again`);
  }
  return { ...result, checkedBytes, badBlocks: writer.badCopies, faults: [] };
}

/** @throws {CliFailure} that names the runs which lack something */
async function requireWholeRuns(backup: PackBackup): Promise<void> {
  const damaged = (await backup.markNeeded(backup.runs)).map(timeText);
  if (damaged.length === 0) return;
  const text =
    `Cannot repair ${formatCount(damaged.length, "run")} in ${backup.name}, since the pool no ` +
    `longer has the damaged data: ${damaged.join(", ")}. rescue --list --at lists the files`;
  throw new CliFailure(exitCodes.notEnough, text);
}
