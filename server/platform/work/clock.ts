// The clock of the engines: time and waiting. Tests have their own clock.

import { waitFor } from "../../../shared/peer/wait.ts";
import { beatMs, idleBeatMs, IdleScheduler, toBeat } from "./idle_scheduler.ts";

/** The time in milliseconds, and waiting. */
export interface Clock {
  /** Milliseconds since the epoch. It may jump after the process was stopped. */
  now(): number;
  /** Waits `ms`, or less if `signal` aborts. @throws never */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
}

/** Milliseconds of a clock that never goes back, for deadlines and pacing. */
export interface SteadyClock {
  now(): number;
  /** How many of these milliseconds the process or its machine slept. */
  sleptMs(): number;
}

/** After a longer gap between two readings, the process was asleep. */
const sleptMsMin = 2_000;

/**
 * The clock must be read at least every second. A monotonic clock stops while the machine sleeps,
 * so the wall clock adds that time.
 */
export function createSteadyClock(
  { wall, monotonic }: { readonly wall: () => number; readonly monotonic: () => number },
): SteadyClock {
  const last = { wall: wall(), monotonic: monotonic(), steady: 0, slept: 0 };
  const read = () => {
    const wallNow = wall();
    const monotonicNow = monotonic();
    const ranMs = monotonicNow - last.monotonic;
    const wallMs = wallNow - last.wall;
    const passedMs = wallMs - ranMs > sleptMsMin ? wallMs : ranMs;
    if (passedMs > sleptMsMin) last.slept += passedMs;
    last.steady += passedMs;
    last.wall = wallNow;
    last.monotonic = monotonicNow;
    return last;
  };
  return { now: () => read().steady, sleptMs: () => read().slept };
}

/** Resolves after pending I/O and timers have run, so that a long loop does not delay them. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** Runs `action` about every `ms`, even on an idle node. @returns a cancel function */
export function every(ms: number, action: () => void): () => void {
  return new IdleScheduler().every({ ms }, action);
}

/**
 * A clock that stands still while the process does not run: it hangs, or waits for a processor.
 * Such time is no evidence against a disk, a link or another node.
 */
export interface AwakeClock {
  /** Milliseconds that never go back. */
  now(): number;
  /** The milliseconds that it has left out. */
  lateMs(): number;
  /** Starts the timer whose delays it leaves out. @returns a function that ends it */
  watch(scheduler?: IdleScheduler): () => void;
}

/** Until watch() is called, it leaves nothing out. */
export function createAwakeClock(): AwakeClock {
  let [late, dueAt] = [0, Infinity];
  const lateAt = (now: number) => late + Math.max(0, now - dueAt);
  return {
    now: () => Math.min(performance.now(), dueAt) - late,
    lateMs: () => lateAt(performance.now()),
    watch(scheduler = new IdleScheduler()) {
      const plan = () => {
        const [now, waitMs] = [performance.now(), scheduler.isIdle ? idleBeatMs : toBeat(beatMs)];
        [late, dueAt] = [lateAt(now), now + waitMs];
      };
      const cancel = scheduler.every({ ms: beatMs, idleMs: idleBeatMs }, plan);
      plan();
      return () => {
        cancel();
        [late, dueAt] = [lateAt(performance.now()), Infinity];
      };
    },
  };
}

/** A smaller step only delays some work by as much. */
const setBackMsMin = 60_000;

/**
 * Tells whether the wall clock was set far back.
 * @returns a function that gives the step in ms since its last call; undefined without one
 */
export function createSetBackCheck(
  { wall, monotonic }: { readonly wall: () => number; readonly monotonic: () => number },
): () => number | undefined {
  let drift = wall() - monotonic();
  return () => {
    const before = drift;
    drift = wall() - monotonic();
    return before - drift >= setBackMsMin ? Math.round(before - drift) : undefined;
  };
}

/** The clock of this process. */
export const systemClock: Clock = {
  now: () => Date.now(),
  sleep: waitFor,
};
