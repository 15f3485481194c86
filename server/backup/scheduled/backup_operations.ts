// The operations of a node's backup worker thread. They use the same code as `skyring backup`, so a
// backup made in the dashboard can also be restored or continued from the command line.

import type { CallInput, CallOutput } from "../../../shared/upkeep/admin/node_calls.ts";
import { type BackupTask, retentionDelayMs } from "../../../shared/backup/backup_plan.ts";
import { hasCode, SkyringError } from "../../../shared/base/errors.ts";
import { parseRate } from "../../../shared/base/units.ts";
import { counted } from "../../../shared/base/words.ts";
import { SkyringClient } from "../../../web/client/skyring_client.ts";
import type { Backup } from "../../engine/upkeep/rescue/backup_port.ts";
import { Semaphore } from "../../platform/work/semaphore.ts";
import { backUp, failureAt, readLineage } from "../backup_job.ts";
import { noBackupAt } from "../chosen_run.ts";
import { reportedName } from "../backup_reporter.ts";
import { countedSubjects } from "../../../shared/names/own_subjects.ts";
import { restoreBackup } from "../backup_restore.ts";
import {
  findOutsidePool,
  placeOf,
  readBackup,
  storeAt,
  type Target,
  withCacheFallback,
} from "../backup_target.ts";
import { type ExitCode, misuse } from "../../command/cli_failure.ts";
import type { BackupPorts, BackupProgress } from "../backup_ports.ts";
import { BackupKey } from "../packs/backup_key.ts";
import { paceOf } from "../../platform/work/pace.ts";
import { PackBackup } from "../packs/pack_backup.ts";
import { isStoreUrl, loginFrom } from "../../transfer/s3/store_login.ts";
import type { Plan } from "./plan_file.ts";
import { TaskLines } from "./task_lines.ts";
import { RunListing } from "./run_listing.ts";
import { allowedPath, probeBucket, probeFolder } from "./target_probe.ts";
import { cacheFolderOf } from "../local_state.ts";
import type { TrustedTime } from "../../../shared/base/trusted_time.ts";

/** The local paths that backups need: the node's data folder, a lock folder, --backup-folder. */
export interface BackupFolders {
  readonly dataFolder: string;
  readonly lockFolder: string;
  readonly allowedFolder: string | undefined;
}

/** A backup destination that passed the access test. `exists` is true if it contains a backup. */
export interface TestedTarget extends Pick<Plan, "name" | "target" | "key" | "login" | "found"> {
  readonly exists: boolean;
  readonly notes: string[];
}

/** How far a transfer is, in bytes. */
export interface ProgressState {
  readonly label: string;
  readonly done: number;
  readonly total: number | undefined;
}

type OnPlan = BackupFolders & { readonly plan: Plan };
type TaskRequest = OnPlan & { readonly task: BackupTask; readonly trusted: TrustedTime };
type TaskOutcome = { isOk: boolean; lines: string[] };

const progressMs = 100;
const testMsMax = 20_000;
/** How long a backup waits for an unavailable pool, for example during a rolling restart. */
const patienceMs = 60_000;
const runsMax = 5_000;

/** The operations that a worker thread performs for one configured backup. */
export class BackupOperations {
  readonly #onProgress: (progress: ProgressState) => void;
  readonly #turn = new Semaphore(() => 1);
  readonly #stopping = new AbortController();
  #browsed: { readonly backup: Backup; readonly listing: RunListing } | undefined;

  constructor(onProgress: (progress: ProgressState) => void) {
    this.#onProgress = onProgress;
  }

  /**
   * Tests access to a backup destination, and creates its folder or bucket. If `form.key` is empty,
   * it generates a new encryption key.
   */
  async test(form: BackupFolders & CallInput<"backup.test">): Promise<TestedTarget> {
    if (!form.isDisk && !isStoreUrl(form.target)) {
      throw misuse("Cannot use this address: write https://HOST/BUCKET/PREFIX");
    }
    const given = form.isDisk ? await allowedPath(form.target, form.allowedFolder) : form.target;
    const place = placeOf(given, form.dataFolder);
    const login = place.inBucket && loginFrom(form.credentials, {
      origin: place.inBucket.url.origin,
      id: form.keyId || undefined,
      region: form.region || undefined,
      source: "the credentials text",
    });
    const key = form.key === "" ? new BackupKey() : BackupKey.parse(form.key);
    const lineage = place.inBucket && await readLineage(this.#ports());
    const signal = AbortSignal.timeout(testMsMax);
    using backup = new PackBackup(storeAt(place, { login, signal, pace: undefined }), key);
    try {
      const exists = await findOutsidePool(backup, { lineage });
      if (!exists && form.key !== "") {
        // A new backup in the place of an unplugged disk would look as if the old one were lost.
        const advice = "To start a new backup, leave the recovery key empty";
        throw misuse(`${noBackupAt(place.name).message}. ${advice}`);
      }
      if (!exists) await backup.store.prepare();
      const notes = form.isDisk
        ? await probeFolder(backup, form.dataFolder)
        : await probeBucket(backup, { mustDelete: form.keep !== "all" });
      const [lastAt] = backup.runs;
      const found = lastAt === undefined ? undefined : { runs: backup.runs.length, lastAt };
      const [name, target] = [reportedName(place), place.name];
      return { name, target, key: key.hex, login, exists, found, notes };
    } catch (error) {
      if (signal.aborted) {
        const why = "it did not respond. Check the address, and that this node can reach it";
        throw misuse(`Cannot use ${place.name}: ${why}`);
      }
      if (!hasCode(error, "cannot_decrypt") || form.key !== "") throw failureAt(place, error);
      const why = "it already has a backup. Enter its recovery key, or choose another folder";
      const data = { needs: "key" };
      throw new SkyringError("bad_setting", `Cannot use ${place.name}: ${why}`, { data });
    }
  }

  /**
   * Runs a backup, verification or restore.
   * @returns whether the task succeeded, and its output lines
   * @throws if a backup could not be saved
   */
  perform(request: TaskRequest): Promise<TaskOutcome> {
    return this.#turn.run(() => this.#perform(request));
  }

  async #perform({ task, trusted, ...on }: TaskRequest): Promise<TaskOutcome> {
    const { everyMs, keep } = on.plan;
    const target = await targetOf(on, this.#stopping.signal);
    const output = new TaskLines(task.kind);
    const ports = this.#ports(output);
    if (task.kind !== "restore") {
      const code = await backUp(ports, {
        target,
        everyMs,
        keep,
        restartAdvice: "turn this one off in its settings, and set it up again",
        minAge: { ms: retentionDelayMs, now: trusted },
        checkedShare: task.kind === "verify" ? 1 : 0,
      });
      return { isOk: code === 0, lines: output.lines };
    }
    const code = await withCacheFallback(
      { ...ports, target },
      (target) => restore(ports, { target, task }),
    );
    return { isOk: code === 0, lines: output.lines };
  }

  /** Lists a folder as it was saved by one backup run, by default the newest run. */
  async browse(place: OnPlan & CallInput<"backup.browse">): Promise<CallOutput<"backup.browse">> {
    const target = await targetOf(place, this.#stopping.signal);
    const list = (target: Target) => this.#list(target, place);
    return await this.#turn.run(() => withCacheFallback({ target }, list));
  }

  /** Aborts the current operation, and waits until it has saved its checkpoint and its cache. */
  stop(): Promise<void> {
    this.#stopping.abort();
    return this.#turn.run(() => this.#browsed?.backup[Symbol.dispose]());
  }

  async #list(
    target: Target,
    place: CallInput<"backup.browse">,
  ): Promise<CallOutput<"backup.browse">> {
    const { backup, listing } = this.#browsed ??= {
      backup: await readBackup(target),
      listing: new RunListing(),
    };
    try {
      const at = requireRun(backup, place.at ?? backup.runs[0]);
      const isCheckpoint = at === backup.checkpoint;
      const runs = isCheckpoint ? [at] : backup.runs.slice(0, runsMax);
      return { ...await listing.list(backup, { ...place, at }), runs, isCheckpoint };
    } catch (error) {
      this.#browsed = undefined;
      backup[Symbol.dispose]();
      throw error;
    }
  }

  #ports({ say, warn }: TaskLines = new TaskLines("run")): BackupPorts {
    const { signal } = this.#stopping;
    return {
      client: new SkyringClient("http://127.0.0.1", { patienceMs, signal }),
      signal,
      output: { say, warn },
      startProgress: (label, total) => this.#startProgress(label, total),
    };
  }

  #startProgress(label: string, total: number | undefined): BackupProgress {
    const state = { label, total, done: 0 };
    const add = (bytes: number): void => void (state.done += bytes);
    const timer = setInterval(this.#onProgress, progressMs, state);
    this.#onProgress(state);
    return { add, skip: add, label: (text) => state.label = text, end: () => clearInterval(timer) };
  }
}

async function restore(
  ports: BackupPorts,
  { target, task }: { readonly target: Target; readonly task: BackupTask & { kind: "restore" } },
): Promise<ExitCode> {
  using backup = await readBackup(target);
  // A whole pool also has key-value entries and sets.
  const noun = task.name === "" ? "item" : "file";
  return await restoreBackup(ports, {
    backup,
    until: requireRun(backup, task.at),
    replaces: true,
    folder: task.name === "" ? undefined : task.name,
    now: Date.now(),
    keepsChanged: !task.replaces,
    summarize: ({ restored, added, equal, changed }) =>
      [
        `restored ${restored}`,
        equal > 0 && `${counted(equal, noun)} already matched the backup`,
        changed > 0 && !task.replaces && `kept ${counted(changed, noun)} with newer changes`,
        added.length > 0 && `added ${countedSubjects(added)}`,
      ].filter(Boolean).join("; "),
  });
}

async function targetOf(
  { plan, dataFolder, lockFolder, allowedFolder }: OnPlan,
  signal: AbortSignal,
): Promise<Target> {
  const { login, target, name } = plan;
  // Check a disk target again, since --backup-folder may have changed after the plan was saved.
  const place = placeOf(login ? target : await allowedPath(target, allowedFolder), dataFolder);
  const rate = parseRate(plan.rate);
  const pace = rate === undefined ? undefined : paceOf(rate, signal);
  const store = (limits = { pace, signal }) => storeAt(place, { login, lockFolder, ...limits });
  const encrypted = { key: BackupKey.parse(plan.key), store };
  const cacheFolder = cacheFolderOf(lockFolder, target);
  return { ...place, reportedAs: name, pace, cacheFolder, stopping: signal, encrypted };
}

function requireRun({ runs, name, checkpoint, isAbsent }: Backup, at: number | undefined): number {
  if (isAbsent) throw noBackupAt(name);
  // Each checkpoint replaces the one before it, and includes its files.
  if (checkpoint !== undefined) return checkpoint;
  if (at !== undefined && runs.includes(at)) return at;
  const why = runs.length === 0 ? "it has no finished run" : "that run has been pruned";
  throw misuse(`Cannot read ${name}: ${why}`);
}
