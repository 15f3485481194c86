// Lets concurrent collections share walks, so that a node runs only one at a time. A caller cannot
// join a walk that has begun, because it would miss what the caller has just deleted. So callers
// that arrive during a walk share the next one, which reads no file if no unused block is left.

import type { Progress } from "../../../../shared/upkeep/admin/job.ts";
import { Semaphore } from "../../../platform/work/semaphore.ts";
import { orAborted } from "../../../../shared/peer/wait.ts";

type OnProgress = (records: Progress) => void;
type Walk<Result> = (signal: AbortSignal, onProgress: OnProgress) => Promise<Result>;

interface Round<Result> {
  readonly result: Promise<Result>;
  readonly abort: AbortController;
  callers: number;
}

/** The walks of one node. */
export class SharedWalks<Result> {
  readonly #walk: Walk<Result>;
  readonly #turn = new Semaphore(() => 1);
  readonly #listeners = new Set<OnProgress>();
  #next: Round<Result> | undefined;

  constructor(walk: Walk<Result>) {
    this.#walk = walk;
  }

  /**
   * Returns the result of a walk that begins after this call. It stops when its last caller leaves.
   * @throws as the walk; the signal's reason
   */
  async join(signal: AbortSignal, onProgress: OnProgress): Promise<Result> {
    const round = this.#next ??= this.#enqueue();
    round.callers++;
    this.#listeners.add(onProgress);
    try {
      return await orAborted(round.result, signal);
    } finally {
      this.#listeners.delete(onProgress);
      if (--round.callers === 0) {
        round.abort.abort();
        if (this.#next === round) this.#next = undefined;
        // A node that stops closes its store once all callers have returned.
        else await Promise.allSettled([round.result]);
      }
    }
  }

  /** Runs other work while no walk is running. @throws as the work; the signal's reason */
  async runAlone(signal: AbortSignal, work: () => Promise<unknown>): Promise<void> {
    const turn = this.#turn.take();
    try {
      await orAborted(turn, signal);
      await work();
    } finally {
      void turn.then((release) => release());
    }
  }

  #enqueue(): Round<Result> {
    const abort = new AbortController();
    const result = this.#turn.run(() => {
      abort.signal.throwIfAborted();
      this.#next = undefined;
      return this.#walk(abort.signal, (records) => {
        for (const listener of this.#listeners) listener(records);
      });
    });
    return { result, abort, callers: 0 };
  }
}
