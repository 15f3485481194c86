// Background loops. Each has a row in the API and the dashboard with its progress and last error,
// and can be paused. A loop is a `step` that does a limited piece of work. It runs again at once if
// there is more, else after `everyMs` or when woken. A step that throws is logged, shown, and tried
// again after a growing delay: no loop dies silently. On an idle node, loops poll less often.
// Idea: garage's worker table (src/util/background).
//
// A loop declares the conditions that it needs (worker_conditions.ts). While one is missing, its
// step is not called, and its row says why.
//
// A loop with `overdueMs` is a periodic task. Its last completion and position survive restarts
// (task_ledger.ts). If it cannot run in a maintenance window, the window stays open for it.

import { backoffMs } from "../../../shared/base/backoff.ts";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import {
  defaultMaintenanceTime,
  MaintenanceWindow,
  type TimeOfDay,
} from "../../../shared/base/maintenance_window.ts";
import { lastDailyTime } from "./daily_time.ts";
import type { WorkerSnapshot } from "../../../shared/cluster/membership/status.ts";
import { idlePollMs, IdleScheduler } from "./idle_scheduler.ts";
import { type SavedLedger, TaskLedger } from "../../../shared/base/task_ledger.ts";
import type { OverdueTask } from "../../../shared/cluster/membership/node_report.ts";
import { percent } from "../../../shared/base/words.ts";
import type {
  Condition,
  Conditions,
  MissingCondition,
} from "../../../shared/upkeep/worker_conditions.ts";

/** The result of one step. With `more`, the next step runs at once. */
export interface StepReport {
  readonly more: boolean;
  /** The delay until the next step, also on an idle node. It is at least the loop's interval. */
  readonly restMs?: number | undefined;
  /** Set if `restMs` is not a deadline, so that an idle node may rest longer. */
  readonly isPolling?: boolean;
  /** The progress in plain words, with numbers: "120 of 3,000 blocks". */
  readonly progress: string;
  /**
   * When a periodic task last had all its due work done, in milliseconds since the epoch. A task
   * that is blocked omits it.
   */
  readonly completedAt?: number | undefined;
  /** What blocks a periodic task, if `progress` says something else. */
  readonly obstacle?: string | undefined;
  /** The missing condition, if the step was skipped. */
  readonly waitsFor?: Condition;
}

/** The saved state of a periodic task. */
export interface TaskState {
  readonly completedAt: number;
  /** The last value given to savePosition(). Validate it, because it comes from the disk. */
  readonly position: unknown;
  /** Stores an immutable JSON value within a minute, and when the node stops. */
  savePosition(position: unknown): void;
  /** The share of recent weeks in which this node ran, up to 1. */
  readonly uptimeShare: number;
}

/** Where the state of periodic tasks is stored. */
export interface TaskStorage {
  readonly saved: SavedLedger | undefined;
  /** Must not reject. */
  readonly save: (ledger: SavedLedger) => Promise<void>;
}

/** The definition of a worker. */
export interface WorkerOptions {
  readonly name: string;
  /** The conditions under which `step` is called. */
  readonly needs: readonly Condition[];
  readonly everyMs: number;
  /** Makes the loop a periodic task, which is overdue after this long without a completion. */
  readonly overdueMs?: () => number;
  /**
   * Does one unit of work. If `isDiskResting` is set, it must not start periodic maintenance, so
   * that the disk can spin down.
   */
  readonly step: (
    signal: AbortSignal,
    isDiskResting?: boolean,
    task?: TaskState,
  ) => Promise<StepReport>;
  /** Called in place of `step` while a condition is missing. It must not delete anything. */
  readonly whileWaiting?: (waitsFor: Condition) => void | Promise<void>;
  /** Called once the loop runs. `wake` runs a step now, or once more if one is running. */
  readonly onStart?: (wake: () => void) => void;
}

/** Called for every failed step. */
export type WorkerFailed = (name: string, error: unknown) => void;

interface WorkersOptions {
  readonly conditions: Conditions;
  readonly onFailed: WorkerFailed;
  readonly scheduler?: IdleScheduler;
  readonly storage?: TaskStorage;
  /** The pool's time of daily maintenance. */
  readonly maintenanceTime?: () => TimeOfDay;
}

/** A loop whose last step failed. */
export interface WorkerFailure {
  readonly name: string;
  readonly error: unknown;
  /** When that step began, in milliseconds since the epoch. */
  readonly beganAt: number;
  readonly inARow: number;
}

const errorDelayMsMax = 60_000;
/** A step that runs this long has got past whatever blocked the previous one. */
const longStepMs = 60_000;
const saveIntervalMsMin = 60_000;
/** Below this share of uptime, the hours in which a node is off explain an unfinished task. */
const partTimeShare = 0.9;

/** All loops of one node. They start after the parts that they use, and stop before them. */
export class Workers {
  readonly #loops = new Map<string, Loop>();
  readonly #maintenance = new MaintenanceWindow();
  readonly #maintenanceTime: () => TimeOfDay;
  readonly #conditions: Conditions;
  readonly #onFailed: WorkerFailed;
  readonly #scheduler: IdleScheduler;
  readonly #storage: TaskStorage;
  readonly #ledger: TaskLedger;
  #reviewedAt: number | undefined;
  #savedAt = -Infinity;

  constructor({
    conditions,
    onFailed,
    scheduler = new IdleScheduler(),
    storage = { saved: undefined, save: () => Promise.resolve() },
    maintenanceTime = () => ({ value: defaultMaintenanceTime }),
  }: WorkersOptions) {
    this.#maintenanceTime = maintenanceTime;
    this.#conditions = conditions;
    this.#storage = storage;
    this.#ledger = new TaskLedger(storage.saved, Date.now());
    this.#scheduler = scheduler;
    this.#onFailed = onFailed;
  }

  /** Starts a loop. Names are unique. */
  start(options: WorkerOptions): void {
    if (this.#loops.has(options.name)) {
      throw new SkyringError(
        "internal",
        `Cannot start worker ${options.name}: it is already running`,
      );
    }
    const guarded = guardedStep(options, this.#conditions);
    const step = options.overdueMs === undefined
      ? (signal: AbortSignal) => guarded(signal, this.#isDiskResting())
      : this.#addTask(options.name, guarded);
    const loop = new Loop({
      ...options,
      step,
      scheduler: this.#scheduler,
      conditions: this.#conditions,
    }, this.#onFailed);
    this.#loops.set(options.name, loop);
    options.onStart?.(() => loop.wake());
  }

  /** Registers a periodic task. @returns its step, which keeps the ledger up to date */
  #addTask(name: string, step: WorkerOptions["step"]): WorkerOptions["step"] {
    const ledger = this.#ledger;
    ledger.add(name, Date.now());
    const savePosition = (position: unknown): void => ledger.update(name, { position });
    let isPending = false;
    let steppedAt = Date.now();
    return async (signal) => {
      // A task that was paused, or busy with one long step, can miss a whole window.
      const missedWindow = steppedAt < lastDailyTime(Date.now(), this.#maintenanceTime());
      steppedAt = Date.now();
      if (!this.#isDiskResting() || missedWindow) isPending = true;
      const { completedAt = 0, position } = ledger.get(name) ?? {};
      const task = { completedAt, position, savePosition, uptimeShare: ledger.uptimeShare };
      const report = await step(signal, !isPending, task);
      if (report.completedAt !== undefined) {
        isPending = false;
        // A date in the future was stored under a wrong clock.
        if (report.completedAt <= Date.now()) {
          ledger.update(name, { completedAt: report.completedAt });
        }
      }
      return report;
    };
  }

  #isDiskResting(): boolean {
    return !this.#maintenance.isOpen({
      now: performance.now(),
      day: lastDailyTime(Date.now(), this.#maintenanceTime()),
    });
  }

  /**
   * Checks the deadlines of periodic tasks, and saves their state if necessary. Call it every few
   * seconds, with the milliseconds that this process has run.
   */
  reviewTasks(now: number): void {
    const ranMs = now - (this.#reviewedAt ?? now);
    this.#reviewedAt = now;
    const overdueMsOf = (name: string): number => this.#loops.get(name)?.overdueMs ?? Infinity;
    this.#ledger.advance({ wallMs: Date.now(), ranMs }, overdueMsOf);
    if (now - this.#savedAt < saveIntervalMsMin) return;
    if (!this.#ledger.needsSaving({ isDiskResting: this.#isDiskResting() })) return;
    this.#savedAt = now;
    void this.#storage.save(this.#ledger.checkpoint());
  }

  /** The periodic tasks that were overdue at the last review, each with the reason. */
  overdueTasks(): OverdueTask[] {
    return this.#ledger.overdue().map(({ name, completedAt }) => {
      const { uptimeShare } = this.#ledger;
      const unfinished = uptimeShare < partTimeShare
        ? `the node runs ${percent(uptimeShare)} of the time`
        : "the work is still in progress";
      return { name, completedAt, reason: this.#loops.get(name)?.obstacle ?? unfinished };
    });
  }

  /** When a periodic task last had no due work left; undefined for other loops. */
  completedAt(name: string): number | undefined {
    return this.#ledger.get(name)?.completedAt;
  }

  /** Lets maintenance run for a while, because the disk is in use anyway. */
  noteDiskUse(): void {
    this.#maintenance.open(performance.now());
  }

  /** Pauses or resumes a loop; false when no loop has this name. */
  setPaused(name: string, paused: boolean): boolean {
    const loop = this.#loops.get(name);
    loop?.setPaused(paused);
    return loop !== undefined;
  }

  snapshot(): WorkerSnapshot[] {
    return [...this.#loops.values()].map((loop) => loop.snapshot());
  }

  failures(): WorkerFailure[] {
    return [...this.#loops.values()].flatMap((loop) => loop.failure ?? []);
  }

  /** Ends all loops. Resolves when the running steps have ended. */
  async stop(): Promise<void> {
    await Promise.all([...this.#loops.values()].map((loop) => loop.stop()));
    await this.#storage.save(this.#ledger.checkpoint());
  }
}

/** Returns a step that runs the worker's own step only if all its conditions hold. */
export function guardedStep(
  { needs, step, whileWaiting }: WorkerOptions,
  conditions: Conditions,
): WorkerOptions["step"] {
  return async (signal, isDiskResting, task) => {
    const missing = conditions.missing(needs);
    if (missing === undefined) return await step(signal, isDiskResting, task);
    await whileWaiting?.(missing.name);
    return skippedStep(missing);
  };
}

function skippedStep({ name: waitsFor, reason }: MissingCondition): StepReport {
  // Only the member on duty can be late with a task that the pool needs once.
  return waitsFor === "isOnDuty"
    ? { more: false, waitsFor, progress: reason, completedAt: Date.now() }
    : { more: false, waitsFor, progress: `waiting: ${reason}`, obstacle: reason };
}

type LoopOptions = WorkerOptions & {
  readonly scheduler: IdleScheduler;
  readonly conditions: Conditions;
};

class Loop {
  readonly #options: LoopOptions;
  readonly #onFailed: WorkerFailed;
  readonly #abort = new AbortController();
  readonly #ended: Promise<void>;
  #paused = false;
  #running = false;
  #woken = false;
  #progress = "not run yet";
  #obstacle: string | undefined;
  #waitsFor: Condition | undefined;
  #stepBeganAt = 0;
  #failures = 0;
  #failure: WorkerFailure | undefined;
  /** Undefined if the last step failed or was skipped. */
  #report: StepReport | undefined;
  #lastErrorAt: number | null = null;
  #ring: () => void = () => undefined;

  constructor(options: LoopOptions, onFailed: WorkerFailed) {
    this.#options = options;
    this.#onFailed = onFailed;
    this.#ended = this.#run();
  }

  wake(): void {
    this.#woken = true;
    this.#ring();
  }

  setPaused(paused: boolean): void {
    this.#paused = paused;
    if (!paused) this.wake();
  }

  get failure(): WorkerFailure | undefined {
    return this.#failures > 0 ? this.#failure : undefined;
  }

  get overdueMs(): number | undefined {
    return this.#options.overdueMs?.();
  }

  /** What keeps a periodic task from working; undefined if it only needs more time. */
  get obstacle(): string | undefined {
    if (this.#paused) return "the worker is paused";
    const isWorking = this.#running && performance.now() - this.#stepBeganAt > longStepMs;
    if (isWorking) return undefined;
    return this.failure === undefined ? this.#obstacle : messageOf(this.failure.error);
  }

  snapshot(): WorkerSnapshot {
    const state = this.#paused
      ? "paused"
      : this.#failures > 0
      ? "failed"
      : this.#running
      ? "running"
      : "idle";
    const { progress, waitsFor } = this.#currentProgress();
    return {
      name: this.#options.name,
      state,
      progress,
      ...waitsFor && { waitsFor },
      lastError: this.#failure === undefined ? null : messageOf(this.#failure.error),
      lastErrorAt: this.#lastErrorAt,
    };
  }

  /** Checks a waiting loop's conditions again, because its last step may be long ago. */
  #currentProgress(): Pick<StepReport, "progress" | "waitsFor"> {
    if (this.#waitsFor === undefined) return { progress: this.#progress };
    const missing = this.#options.conditions.missing(this.#options.needs);
    return missing === undefined ? { progress: "ready for its next run" } : skippedStep(missing);
  }

  async stop(): Promise<void> {
    this.#abort.abort();
    this.#ring();
    await this.#ended;
  }

  async #run(): Promise<void> {
    const { signal } = this.#abort;
    while (!signal.aborted) {
      this.#report = undefined;
      const more = this.#paused ? false : await this.#step(signal);
      if (more) this.#options.scheduler.noteActivity("routine");
      else if (!signal.aborted) await this.#rest();
    }
  }

  async #step(signal: AbortSignal): Promise<boolean> {
    this.#running = true;
    this.#woken = false;
    if (this.#waitsFor !== undefined) [this.#waitsFor, this.#progress] = [undefined, "starting"];
    this.#stepBeganAt = performance.now();
    const beganAt = Date.now();
    try {
      const report = await this.#options.step(signal);
      this.#progress = report.progress;
      this.#waitsFor = report.waitsFor;
      this.#report = report;
      const isBlocked = report.completedAt === undefined;
      this.#obstacle = isBlocked ? report.obstacle ?? report.progress : undefined;
      this.#failures = 0;
      return report.more || this.#woken;
    } catch (error) {
      if (signal.aborted) return false;
      this.#failures++;
      this.#failure = { name: this.#options.name, error, beganAt, inARow: this.#failures };
      this.#lastErrorAt = Date.now();
      this.#onFailed(this.#options.name, error);
      return false;
    } finally {
      this.#running = false;
    }
  }

  /** Waits for the interval, longer after failures, or until wake(). */
  async #rest(): Promise<void> {
    if (this.#woken && this.#failures === 0 && !this.#paused) return;
    const { everyMs, scheduler } = this.#options;
    const restMs = this.#report?.restMs;
    const isPolling = this.#report?.isPolling ?? (restMs === undefined && this.#failures === 0);
    const backoff = { firstMs: Math.max(everyMs, restMs ?? 0), maxMs: errorDelayMsMax };
    const ms = backoffMs(Math.min(this.#failures, 6), backoff);
    const { promise: rung, resolve } = Promise.withResolvers<void>();
    const delay = isPolling ? { ms, idleMs: idlePollMs, isGradual: true } : { ms };
    const cancel = scheduler.after(delay, resolve);
    this.#ring = resolve;
    await rung;
    cancel();
  }
}
