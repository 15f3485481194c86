// Timers for work that polls a node's state. While nothing happens, that state does not change, so
// they run less often, and share one wake-up per second. Any activity restores their normal
// intervals, and runs the overdue ones at once. Gradual timers begin to slow down before the node
// is idle, since most effects of a change follow it closely.
//
// Invariant: every timer runs within its idle interval, so activity that nobody reports only
// delays work.

/** Timers expire together, because a wake-up costs more CPU time than most of their work. */
export const beatMs = 125;
/** An idle node wakes up this often. Idle intervals are multiples of it. */
export const idleBeatMs = 1_000;
/** The idle interval of work that only reacts to changes. */
export const idlePollMs = 10_000;
/** How long a node stays active. A change has delayed effects, which routine work has not. */
export const activeMs = { change: 30_000, routine: 3_000 } as const;
/** A gradual timer waits at least this share of the time since the last activity. */
const quietShare = 1 / 4;

/** A delay on an active node, and the longest delay on an idle one, by default the same. */
export interface Delay {
  readonly ms: number;
  readonly idleMs?: number | undefined;
  /** Whether the delay grows toward `idleMs` with the time since the last activity. */
  readonly isGradual?: boolean;
}

interface Timer {
  readonly action: () => void;
  timeout?: ReturnType<typeof setTimeout>;
}

/** The polling timers of one node or command. It counts as active until allowIdle() is called. */
export class IdleScheduler {
  readonly #idleBeatMs: number;
  readonly #sleeping = new Map<Timer, { readonly dueAt: number; readonly beats: number }>();
  /** Gradual timers that wait longer than their normal delay, with the time when that ends. */
  readonly #slowed = new Map<Timer, { readonly dueAt: number }>();
  #activeUntil = Infinity;
  #quietSince = Infinity;
  #beats = 0;
  #nextBeat: ReturnType<typeof setTimeout> | undefined;

  /** While idle, it wakes up every `everyMs`. All idle intervals must be multiples of that. */
  constructor(everyMs: number = idleBeatMs) {
    this.#idleBeatMs = everyMs;
  }

  get isIdle(): boolean {
    return performance.now() >= this.#activeUntil;
  }

  /** Call it once all sources of activity are connected. */
  allowIdle(): void {
    this.#quietSince = performance.now();
    this.#activeUntil = this.#quietSince + activeMs.change;
  }

  /** Keeps the node active for a while. It runs no action synchronously. */
  noteActivity(kind: keyof typeof activeMs = "change"): void {
    const now = performance.now();
    this.#activeUntil = Math.max(this.#activeUntil, now + activeMs[kind]);
    this.#quietSince = Math.max(this.#quietSince, now);
    if (this.#sleeping.size + this.#slowed.size === 0) return;
    for (const [timer, { dueAt }] of [...this.#sleeping, ...this.#slowed]) {
      this.#cancel(timer);
      timer.timeout = setTimeout(timer.action, toBeat(Math.max(0, dueAt - now)));
    }
  }

  /** Runs `action` once. On an idle node that may be before `ms`. @returns a cancel function */
  after({ ms, idleMs = 0, isGradual = false }: Delay, action: () => void): () => void {
    const timer: Timer = { action };
    const now = performance.now();
    const slowedMs = isGradual ? Math.min(idleMs, quietShare * (now - this.#quietSince)) : 0;
    if (idleMs > 0 && idleMs >= ms && this.isIdle) {
      const beats = idleMs / this.#idleBeatMs;
      this.#sleeping.set(timer, { dueAt: now + ms, beats });
      this.#nextBeat ??= setTimeout(() => this.#beat(), this.#idleBeatMs);
    } else if (slowedMs > ms) {
      this.#slowed.set(timer, { dueAt: now + ms });
      timer.timeout = setTimeout(() => {
        this.#slowed.delete(timer);
        action();
      }, toBeat(slowedMs));
    } else timer.timeout = setTimeout(action, toBeat(ms));
    return () => this.#cancel(timer);
  }

  /** Waits for a delay, or less if `signal` aborts. @throws never */
  wait(delay: Delay, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      if (signal.aborted) return resolve();
      const end = () => {
        cancel();
        signal.removeEventListener("abort", end);
        resolve();
      };
      const cancel = this.after(delay, end);
      signal.addEventListener("abort", end);
    });
  }

  /** Runs `action` repeatedly. @returns a cancel function */
  every(delay: Delay, action: () => void): () => void {
    const run = () => {
      cancel = this.after(delay, run); // before `action`, which may cancel it
      action();
    };
    let cancel = this.after(delay, run);
    return () => cancel();
  }

  #cancel(timer: Timer): void {
    clearTimeout(timer.timeout);
    this.#slowed.delete(timer);
    if (!this.#sleeping.delete(timer) || this.#sleeping.size > 0) return;
    clearTimeout(this.#nextBeat);
    this.#nextBeat = undefined;
  }

  #beat(): void {
    this.#nextBeat = setTimeout(() => this.#beat(), this.#idleBeatMs);
    this.#beats++;
    for (const [timer, { beats }] of [...this.#sleeping]) {
      // An earlier action may have cancelled or rescheduled this timer.
      if (this.#beats % beats !== 0 || !this.#sleeping.has(timer)) continue;
      this.#cancel(timer);
      timer.action();
    }
  }
}

/**
 * The wait that takes about `ms` and ends at a multiple of beatMs, as those of other timers do.
 * Shorter waits stay as they are.
 */
export function toBeat(ms: number): number {
  const now = performance.now();
  return ms < beatMs ? ms : Math.ceil(Math.round((now + ms) / beatMs) * beatMs - now);
}
