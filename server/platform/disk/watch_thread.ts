// Runs a process's file watchers in a worker. Deno's watcher opens each changed path, and so blocks
// on a FIFO. From then on, opening or closing any watcher blocks its caller too, which on the main
// thread would even stop signal handlers. A worker can be probed, and replaced.

import { idlePollMs, type IdleScheduler } from "../work/idle_scheduler.ts";
import type { WatchedTree, WatchNotice, WatchRequest } from "./watch_worker.ts";

/** Receives the events of one tree. */
export interface WatchListener {
  /** An event without paths means that anything may have changed. */
  onEvents(events: readonly Deno.FsEvent[]): void;
  /** Changes are not reported from now until the next onEvents(). */
  onFailure(reason: string): void;
}

const probeDelay = { ms: 5_000, idleMs: idlePollMs };
const missedProbesMax = 2;
/** A blocked worker keeps its memory and watches, so each replacement waits this much longer. */
const replacementBackoff = 8;

/** The worker runs only while a tree is watched. */
export class WatchThread {
  readonly #watches = new Map<WatchListener, { readonly id: number; readonly tree: WatchedTree }>();
  readonly #scheduler: IdleScheduler;
  #worker: Worker | undefined;
  #cancelProbes: (() => void) | undefined;
  #lastId = 0;
  /** The probes since the last answer. Counting them, unlike measuring time, tolerates sleep. */
  #probes = 0;
  #probesBeforeReplacement = replacementBackoff;

  constructor(scheduler: IdleScheduler) {
    this.#scheduler = scheduler;
  }

  /** Starts watching a tree, or changes its skipped folders. */
  watch(listener: WatchListener, tree: WatchedTree): void {
    const id = this.#watches.get(listener)?.id ?? ++this.#lastId;
    this.#watches.set(listener, { id, tree });
    if (this.#worker === undefined) this.#restart();
    else this.#post({ id, tree });
  }

  /** Stops watching, without waiting for the worker. */
  unwatch(listener: WatchListener): void {
    const id = this.#watches.get(listener)?.id;
    this.#watches.delete(listener);
    if (this.#watches.size === 0) this.#restart();
    else if (id !== undefined) this.#post({ id });
  }

  #post(request: WatchRequest): void {
    this.#worker?.postMessage(request);
  }

  #restart(): void {
    this.#worker?.terminate();
    this.#cancelProbes?.();
    [this.#worker, this.#cancelProbes, this.#probes] = [undefined, undefined, 0];
    if (this.#watches.size === 0) return;
    const worker = new Worker(new URL("./watch_worker.ts", import.meta.url), { type: "module" });
    worker.onmessage = ({ data }: MessageEvent<WatchNotice>) => {
      if (worker === this.#worker) this.#receive(data);
    };
    worker.onerror = (event) => {
      event.preventDefault();
      if (worker === this.#worker) this.#fail([...this.#watches.keys()], event.message);
    };
    this.#worker = worker;
    this.#post("ping");
    for (const request of this.#watches.values()) this.#post(request);
  }

  #receive(notice: WatchNotice): void {
    if (notice === "pong") {
      this.#cancelProbes ??= this.#scheduler.every(probeDelay, () => this.#probe());
      const recovered = this.#probes > missedProbesMax ? [...this.#watches.keys()] : [];
      this.#probes = 0;
      return recovered.forEach((listener) => listener.onEvents([]));
    }
    const listener = [...this.#watches].find(([, { id }]) => id === notice.id)?.[0];
    if ("events" in notice) listener?.onEvents(notice.events);
    else if (listener !== undefined) this.#fail([listener], notice.error);
  }

  #probe(): void {
    if (this.#probes++ === 0) this.#post("ping");
    else this.#scheduler.noteActivity();
    if (this.#probes <= missedProbesMax) return;
    for (const listener of this.#watches.keys()) {
      listener.onFailure("the watcher is not responding");
    }
    if (this.#probes < this.#probesBeforeReplacement) return;
    this.#probesBeforeReplacement *= replacementBackoff;
    this.#restart();
  }

  #fail(listeners: readonly WatchListener[], reason: string): void {
    for (const listener of listeners) {
      this.#watches.delete(listener);
      listener.onFailure(reason);
    }
    // Only ending the worker releases the watches that a failed watcher has already taken.
    this.#restart();
  }
}
