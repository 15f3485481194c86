// Schedules and runs the backups that were set up on this node, one task per backup at a time. Each
// task is saved before it starts, so a backup resumes after a restart. The scheduler is separate
// from the node's other background workers, which anyone with the admin token can pause.

import type { CallInput, CallOutput } from "../../../shared/upkeep/admin/node_calls.ts";
import { type BackupTask, retentionAt } from "../../../shared/backup/backup_plan.ts";
import { pauseAfter, retryDelayMs } from "../../../shared/backup/run_times.ts";
import { messageOf, SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import type { NodeSnapshot } from "../../../shared/cluster/membership/status.ts";
import {
  announcePlan,
  noteFailedRun,
  removeBackupReport,
} from "../../engine/files/own/backup_reports.ts";
import type { OwnRecords } from "../../engine/files/own/own_records.ts";
import { within } from "../../platform/work/until_aborted.ts";
import type { BackupFolders } from "./backup_operations.ts";
import { BackupThread, type PoolFetch } from "./backup_thread.ts";
import { type Plan, PlanFile, type PlanFilePorts } from "./plan_file.ts";
import { cacheFolderOf, countingCrashes, readCrashes, removeCacheFolder } from "../local_state.ts";

interface BackupPorts
  extends Omit<PlanFilePorts, "trustedNow">, Pick<BackupFolders, "allowedFolder"> {
  readonly self: string;
  readonly own: OwnRecords;
  readonly nodes: () => readonly NodeSnapshot[];
  readonly isReady: () => boolean;
  readonly fetch: PoolFetch;
}

interface Running {
  readonly thread: BackupThread;
  ended?: Promise<void>;
  isCancelled?: boolean;
}

/** A backup that is open for browsing: its worker thread and its requested folder listings. */
interface Reader {
  readonly thread: BackupThread;
  readonly listings: Map<string, Promise<CallOutput<"backup.browse">>>;
  usedAt: number;
}

/** How often to check for due backups. One long timer would stop while the computer sleeps. */
const tickMs = 30_000;
const startingTickMs = 1_000;
const [browseWaitMs, readerIdleMs] = [2_000, 300_000];

/** The backups of one node. */
export class NodeBackups {
  readonly ports: BackupPorts;
  readonly plans: PlanFile;
  readonly folders: BackupFolders;
  readonly #running = new Map<string, Running>();
  readonly #readers = new Map<string, Reader>();
  readonly #failures = new Map<string, { readonly count: number; readonly retryAt: number }>();
  readonly #stopped = new AbortController();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #closingReaders: Promise<unknown> = Promise.resolve();
  #ticking: Promise<void> = Promise.resolve();

  constructor(ports: BackupPorts) {
    const { dataFolder, allowedFolder } = this.ports = ports;
    this.plans = new PlanFile({ ...ports, trustedNow: ports.own.clock.trusted });
    this.folders = { dataFolder, allowedFolder, lockFolder: this.plans.folder };
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    clearTimeout(this.#timer);
    const running = [...this.#running.values()];
    const stopping = [...running, ...this.#readers.values()].map(({ thread }) => thread.stop());
    await Promise.all([
      this.#ticking,
      this.#closingReaders,
      ...stopping,
      ...running.map(({ ended }) => ended),
    ]);
  }

  /** Starts due backups, sends notifications, and schedules the next check if one is needed. */
  wake(): void {
    const isIdle = (): boolean => this.#stopped.signal.aborted || this.plans.isEmpty;
    this.#ticking = this.#ticking.then(async () => {
      clearTimeout(this.#timer);
      const isReady = this.ports.isReady();
      if (isReady && !isIdle()) await this.#tick().catch(this.#warn);
      if (!isIdle()) this.#timer = setTimeout(() => this.wake(), isReady ? tickMs : startingTickMs);
    });
  }

  status(): CallOutput<"backup.status">["plans"] {
    return this.plans.all().map((plan) => {
      const { key: _, login, ...visible } = plan;
      const progress = this.#running.get(plan.id)?.thread.progress;
      const state = { isDisk: login === undefined, nextRunAt: this.#nextRunAt(plan), progress };
      return { ...visible, ...retentionAt(plan, this.ports.own.clock.trusted()), ...state };
    });
  }

  /**
   * Starts a task for a backup, and resolves without waiting for the task to finish.
   * @throws {SkyringError} conflict if the backup already has a running task
   */
  async begin(id: string, task: BackupTask): Promise<void> {
    const { name } = this.plans.get(id);
    if (this.#running.has(id) || this.#stopped.signal.aborted) {
      const text = `Cannot start now: ${name} is in use. Wait for its current task, or cancel that`;
      throw new SkyringError("conflict", text);
    }
    // Only one thread at a time can use the cache.
    this.#closeReader(id);
    const running: Running = { thread: new BackupThread(this.ports.fetch) };
    this.#running.set(id, running);
    // Run the task even if it cannot be saved: a failing data disk must not prevent a backup.
    const saved = this.#amend(id, { task }).catch(this.#warn);
    running.ended = Promise.all([saved, this.#closingReaders])
      .then(() => this.#perform(id, { task, running })).catch(this.#warn)
      .finally(() => {
        running.thread[Symbol.dispose]();
        this.#running.delete(id);
      });
    await saved;
  }

  async cancel(id: string): Promise<void> {
    const running = this.#running.get(id);
    if (running === undefined) return;
    running.isCancelled = true;
    await running.thread.stop("It was cancelled");
    await running.ended;
  }

  /** Deletes the plan with its key and credentials. The target is not touched. */
  async remove(id: string): Promise<void> {
    const { name, target } = this.plans.get(id);
    await this.plans.update(id, {
      edit: () => undefined,
      describe: () => `The backup to ${name} was turned off. Its existing runs were not deleted.`,
    });
    await this.cancel(id);
    this.reset(id);
    await this.#closingReaders;
    await removeCacheFolder(cacheFolderOf(this.plans.folder, target));
    await undefinedIf("not_found", removeBackupReport(this.ports.own, id));
  }

  /** Clears a backup's retry delay and stops its browsing worker, after its settings change. */
  reset(id: string): void {
    this.#failures.delete(id);
    this.#closeReader(id);
    this.wake();
  }

  /**
   * Lists a folder in a backup. Returns null while the backup is opening, which can take minutes.
   */
  async browse(place: CallInput<"backup.browse">): Promise<CallOutput<"backup.browse">> {
    const [plan, key] = [this.plans.get(place.id), JSON.stringify(place)];
    const reader: Reader = this.#readers.get(plan.id) ??
      { thread: new BackupThread(this.ports.fetch), listings: new Map(), usedAt: 0 };
    this.#readers.set(plan.id, reader);
    reader.usedAt = performance.now();
    const listing = reader.listings.get(key) ??
      reader.thread.run("browse", { ...this.folders, ...place, plan });
    reader.listings.set(key, listing);
    try {
      const page = await within(listing, browseWaitMs);
      if (page) reader.listings.delete(key);
      return page ?? null;
    } catch (error) {
      if (this.#readers.get(plan.id) !== reader) return null;
      this.#closeReader(plan.id);
      throw error;
    }
  }

  readonly #warn = (error: unknown): void => this.ports.log.warn("backup_failed", { error });

  async #tick(): Promise<void> {
    for (const [id, { usedAt }] of this.#readers) {
      if (performance.now() - usedAt > readerIdleMs) this.#closeReader(id);
    }
    for (const { id } of this.plans.all()) await this.#advance(id).catch(this.#warn);
    await this.plans.deliver(this.#stopped.signal);
  }

  async #advance(id: string): Promise<void> {
    const { own, nodes, self: node } = this.ports;
    await announcePlan(own, { ...this.plans.get(id), node, nodes, now: Date.now() }).catch(
      this.#warn,
    );
    const plan = this.plans.get(id);
    const { task } = plan;
    if (this.#running.has(id)) return;
    if (task !== undefined && task.kind !== "run") {
      // A restore that resumes days later could overwrite newer files. A verification can take
      // weeks, during which no run is added, so the user decides when it continues.
      const error = task.kind === "restore"
        ? "The node stopped during the restore. Start it again to continue"
        : "The node stopped before the verification finished. Start it again to continue";
      const now = Date.now();
      const result = { task, at: now, isOk: false, lines: [error] };
      await this.#amend(id, { task: undefined, result });
      if (task.kind === "verify") {
        await noteFailedRun(own, { id, error, startedAt: plan.lastRunAt, now });
      }
    } else if (task !== undefined || Date.now() >= this.#nextRunAt(plan)) {
      if (!await this.#pauseAfterCrashes(plan)) await this.begin(id, task ?? { kind: "run" });
    }
  }

  /** Reports a backup that may be crashing this node. @returns whether it must still wait */
  async #pauseAfterCrashes({ id, target, task }: Plan): Promise<boolean> {
    const crashes = await readCrashes(cacheFolderOf(this.plans.folder, target));
    const now = Date.now();
    const pause = pauseAfter(crashes, now);
    if (crashes === undefined || pause === undefined || this.#running.has(id)) return false;
    const { retryAt, error } = pause;
    const report = () =>
      noteFailedRun(this.ports.own, { id, error, startedAt: crashes.startedAt, now });
    if (retryAt <= now) {
      if (task !== undefined) await report().catch(this.#warn);
      return false;
    }
    this.#failures.set(id, { count: 0, retryAt });
    if (task === undefined) return true;
    // The task is cleared last, so that the next tick repeats a report that has failed.
    await report();
    const result = { task, at: now, isOk: false, lines: [error] };
    await this.#amend(id, { task: undefined, result });
    return true;
  }

  #nextRunAt(plan: Plan): number {
    return this.#failures.get(plan.id)?.retryAt ?? dueTimeOf(plan);
  }

  async #perform(
    id: string,
    { task, running }: { readonly task: BackupTask; readonly running: Running },
  ): Promise<void> {
    const [saved, startedAt] = [this.plans.get(id), Date.now()];
    const trusted = this.ports.own.clock.trusted();
    const plan = { ...saved, ...retentionAt(saved, trusted) };
    let error: string | undefined;
    const perform = () => running.thread.run("perform", { ...this.folders, plan, task, trusted });
    const cacheFolder = cacheFolderOf(this.plans.folder, plan.target);
    const outcome =
      await (task.kind === "restore" ? perform() : countingCrashes(cacheFolder, perform))
        .catch((cause) => ({ isOk: false, lines: [error = messageOf(cause)] }));
    await running.thread.stop();
    if (this.#stopped.signal.aborted || !this.plans.all().some((one) => one.id === id)) return;
    const [isRun, now] = [task.kind !== "restore", Date.now()];
    const mustRetry = error !== undefined && !running.isCancelled;
    if (isRun) {
      // Set the retry delay before saving the backup's result. If saving fails, the backup still
      // looks due, and would otherwise start again immediately.
      const count = (this.#failures.get(id)?.count ?? 0) + 1;
      this.#failures.set(id, { count, retryAt: now + retryDelayMs(count) });
      if (error === undefined) this.#closeReader(id);
      else await noteFailedRun(this.ports.own, { id, error, startedAt, now }).catch(this.#warn);
    }
    const fields = { target: plan.name, result: outcome.lines.join("; ") };
    this.ports.log[outcome.isOk ? "info" : "warn"](`backup_${task.kind}`, fields);
    // If the admin cancels a backup that was due, count it as the last run, so it does not restart
    // at once. Cancelling an extra, manual backup leaves the schedule unchanged.
    const isSkipped = running.isCancelled && startedAt >= dueTimeOf(plan);
    const lastRunAt = isRun && (error === undefined || isSkipped) ? startedAt : plan.lastRunAt;
    await this.#amend(id, { task: undefined, lastRunAt, result: { ...outcome, task, at: now } });
    if (isRun && !mustRetry) this.#failures.delete(id);
  }

  #amend(id: string, fields: Partial<Plan>): Promise<void> {
    return this.plans.update(id, { edit: () => ({ ...this.plans.get(id), ...fields }) });
  }

  #closeReader(id: string): void {
    const stopping = this.#readers.get(id)?.thread.stop();
    this.#closingReaders = this.#closingReaders.then(() => stopping);
    this.#readers.delete(id);
  }
}

function dueTimeOf({ lastRunAt, everyMs }: Plan): number {
  // If the last backup's time is in the future, the clock was wrong, so make the backup due now.
  return lastRunAt > Date.now() ? 0 : lastRunAt + everyMs;
}
