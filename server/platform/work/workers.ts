// Background loops. Each has a row in the API and the dashboard with its progress and last error,
// and can be paused. A loop is a `step` that does a limited piece of work. It runs again at once if
// there is more, else after `everyMs` or when woken. A step that throws is logged, shown, and tried
// again after a growing delay: no loop dies silently. On an idle node, loops poll less often.
// Idea: garage's worker table (src/util/background).

import { backoffMs } from "../../../shared/base/backoff.ts";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import { MaintenanceWindow } from "../../../shared/base/maintenance_window.ts";
import type { WorkerSnapshot } from "../../../shared/cluster/membership/status.ts";
import { idlePollMs, IdleScheduler } from "./idle_scheduler.ts";

/** The result of one step. With `more`, the next step runs at once. */
export interface StepReport {
  readonly more: boolean;
  /** The delay until the next step, also on an idle node. It is at least the loop's interval. */
  readonly restMs?: number | undefined;
  /** Set if `restMs` is not a deadline, so that an idle node may rest longer. */
  readonly isPolling?: boolean;
  /** The progress in plain words, with numbers: "120 of 3,000 blocks". */
  readonly progress: string;
}

export interface WorkerOptions {
  readonly name: string;
  readonly everyMs: number;
  /**
   * Does one unit of work. If `isDiskResting` is set, it must not start periodic maintenance, so
   * that the disk can spin down.
   */
  readonly step: (signal: AbortSignal, isDiskResting?: boolean) => Promise<StepReport>;
}

/** A running loop. */
export interface WorkerHandle {
  /** Runs a step now, or once more when one is running. */
  wake(): void;
}

/** Called for every failed step. */
export type WorkerFailed = (name: string, error: unknown) => void;

/** A loop whose last step failed. */
export interface WorkerFailure {
  readonly name: string;
  readonly error: unknown;
  /** When that step began, in milliseconds since the epoch. */
  readonly beganAt: number;
  readonly inARow: number;
}

const errorDelayMsMax = 60_000;

/** All loops of one node. They start after the parts that they use, and stop before them. */
export class Workers {
  readonly #loops = new Map<string, Loop>();
  readonly #maintenance = new MaintenanceWindow();
  readonly #onFailed: WorkerFailed;
  readonly #scheduler: IdleScheduler;

  constructor(onFailed: WorkerFailed, scheduler: IdleScheduler = new IdleScheduler()) {
    this.#scheduler = scheduler;
    this.#onFailed = onFailed;
  }

  /** Starts a loop. Names are unique. */
  start(options: WorkerOptions): WorkerHandle {
    if (this.#loops.has(options.name)) {
      throw new SkyringError(
        "internal",
        `Cannot start worker ${options.name}: it is already running`,
      );
    }
    const step = (signal: AbortSignal) =>
      options.step(
        signal,
        !this.#maintenance.isOpen({ now: performance.now(), wallMs: Date.now() }),
      );
    const loop = new Loop({ ...options, step, scheduler: this.#scheduler }, this.#onFailed);
    this.#loops.set(options.name, loop);
    return { wake: () => loop.wake() };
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
  }
}

type LoopOptions = WorkerOptions & { readonly scheduler: IdleScheduler };

class Loop {
  readonly #options: LoopOptions;
  readonly #onFailed: WorkerFailed;
  readonly #abort = new AbortController();
  readonly #ended: Promise<void>;
  #paused = false;
  #running = false;
  #woken = false;
  #progress = "not run yet";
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

  snapshot(): WorkerSnapshot {
    const state = this.#paused
      ? "paused"
      : this.#failures > 0
      ? "failed"
      : this.#running
      ? "running"
      : "idle";
    return {
      name: this.#options.name,
      state,
      progress: this.#progress,
      lastError: this.#failure === undefined ? null : messageOf(this.#failure.error),
      lastErrorAt: this.#lastErrorAt,
    };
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
    const beganAt = Date.now();
    try {
      const report = await this.#options.step(signal);
      this.#progress = report.progress;
      this.#report = report;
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
    const cancel = scheduler.after({ ms, idleMs: isPolling ? idlePollMs : undefined }, resolve);
    this.#ring = resolve;
    await rung;
    cancel();
  }
}
