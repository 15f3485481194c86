// Returns the memory of a busy period to the system once the node is idle. V8 collects garbage only
// while a program allocates, so it would keep that period's pages and dead buffers for minutes.

import { MiB } from "../../../shared/base/limits.ts";
import { activeMs, idlePollMs, type IdleScheduler } from "./idle_scheduler.ts";

/** A collection stops the main thread, so the few requests of a quiet node must not cause one. */
const growthBytesMin = 24 * MiB;

export interface IdleMemoryOptions {
  readonly scheduler: Pick<IdleScheduler, "every" | "isIdle">;
  /** The scheduler hears only of a request's start, so it is idle during a long transfer. */
  readonly activity: { isTransferring(lingerMs: number): boolean };
  /** Drops what is kept only to be used again, and collects garbage. */
  readonly release: () => void;
  readonly residentBytes: () => number;
}

/** Calls `release` when the node is idle and its process has grown. @returns a cancel function */
export function releaseWhenIdle(options: IdleMemoryOptions): () => void {
  const { scheduler, activity, release, residentBytes } = options;
  let lowestBytes = residentBytes();
  let hasReleased = false;
  return scheduler.every({ ms: idlePollMs, idleMs: idlePollMs }, () => {
    if (!scheduler.isIdle || activity.isTransferring(activeMs.routine)) {
      // Otherwise the memory of this load would be taken for what the last release has left.
      hasReleased = false;
      return;
    }
    const bytes = residentBytes();
    // Pages return in the background, so the result of a release shows only at the next poll.
    lowestBytes = hasReleased ? bytes : Math.min(lowestBytes, bytes);
    hasReleased = bytes - lowestBytes >= growthBytesMin;
    if (hasReleased) release();
  });
}

/** Collects all garbage and shrinks the heap. It does nothing without V8's flag --expose-gc. */
export function collectGarbage(): void {
  const { gc } = globalThis as { gc?: (options: object) => void };
  gc?.({ type: "major", execution: "sync", flavor: "last-resort" });
}

/** Its result collects garbage if the process has grown by `bytes` since the last collection. */
export function growthCollector(bytes: number): () => void {
  let lowestBytes = Deno.memoryUsage().rss;
  return () => {
    const { rss } = Deno.memoryUsage();
    lowestBytes = Math.min(lowestBytes, rss);
    if (rss - lowestBytes < bytes) return;
    collectGarbage();
    lowestBytes = Deno.memoryUsage().rss;
  };
}
