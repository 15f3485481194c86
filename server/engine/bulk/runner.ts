// The loop of an operation on many files: a list of passes, each of which handles one page of names
// at a time. Memory does not grow with the folder.
//
// Invariants: running a page twice does no harm, so the checkpoint only saves time. No page begins
// unless the job may still continue.

import { isRefusal } from "../../../shared/base/errors.ts";
import type { Clock } from "../../platform/work/clock.ts";

/** One walk over the names of an operation. */
export interface Pass {
  /** Handles the page of names after `after`. @returns the next `after`, or null at the end */
  page(after: string | undefined): Promise<string | null>;
}

/** Where an operation resumes: the index of a pass, and the last name that it has handled. */
export interface Checkpoint {
  readonly pass: number;
  readonly after?: string | undefined;
}

/** How a job starts, checks and saves its passes. */
export interface RunOptions {
  readonly from: Checkpoint;
  /** Throws if the job must stop. */
  readonly assertActive: () => Promise<void>;
  readonly save: (checkpoint: Checkpoint) => Promise<void>;
}

/** A pool that has just started, or has lost a node, gets this long to recover. */
const retryMsMax = 60_000;
const retryPauseMs = 500;

/** Runs the passes in order. @throws what a pass or an option throws */
export async function runPasses(
  passes: readonly Pass[],
  { from, assertActive, save }: RunOptions,
): Promise<void> {
  let { pass: index, after } = from;
  for (let pass = passes[index]; pass !== undefined; pass = passes[index]) {
    await assertActive();
    const next = await pass.page(after);
    [index, after] = next === null ? [index + 1, undefined] : [index, next];
    await save({ pass: index, after });
  }
}

/** Repeats work while the pool is not ready for it. Missing blocks are not worth the wait. */
export async function retryUntilReady<Result>(
  work: () => Promise<Result>,
  { clock, signal }: { readonly clock: Pick<Clock, "sleep">; readonly signal: AbortSignal },
): Promise<Result> {
  for (let waitedMs = 0;; waitedMs += retryPauseMs) {
    try {
      return await work();
    } catch (error) {
      const isTemporary = isRefusal(error) && error.retriable && error.code !== "unavailable";
      if (!isTemporary || waitedMs >= retryMsMax) throw error;
      await clock.sleep(retryPauseMs, signal);
    }
  }
}
