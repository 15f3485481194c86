// Limits concurrent work: a semaphore, and a loop over many items.

/** A counting semaphore, first come, first served. */
export class Semaphore {
  readonly #places: () => number;
  readonly #queue: { readonly count: number; readonly start: () => void }[] = [];
  #held = 0;

  /** `places` is read at each step. After it shrinks, callers wait until enough are free. */
  constructor(places: () => number) {
    this.#places = places;
  }

  get held(): number {
    return this.#held;
  }

  /** How many callers wait. */
  get waiting(): number {
    return this.#queue.length;
  }

  /** Waits for `count` places. @returns a function that frees them; a second call does nothing */
  take(count = 1): Promise<() => void> {
    return new Promise((resolve) => {
      const start = () => {
        this.#held += count;
        resolve(() => {
          this.#held -= count;
          count = 0;
          this.#startNext();
        });
      };
      this.#queue.push({ count, start });
      this.#startNext();
    });
  }

  /** Runs `task` while holding `count` places. @throws what the task throws */
  async run<Result>(task: () => Result | Promise<Result>, count: number = 1): Promise<Result> {
    const release = await this.take(count);
    try {
      return await task();
    } finally {
      release();
    }
  }

  /** A caller that wants more places than exist starts when nobody else has any. */
  #startNext(): void {
    for (let next = this.#queue[0]; next !== undefined; next = this.#queue[0]) {
      if (this.#held > 0 && this.#held + next.count > this.#places()) return;
      this.#queue.shift();
      next.start();
    }
  }
}

/**
 * Runs `work` for each item in order, at most `atOnceMax` at a time. After a failure, no more
 * begin.
 * @throws the first failure, after all running ones have ended
 */
export async function forEachConcurrent<T>(
  items: Iterable<T>,
  atOnceMax: number,
  work: (item: T) => Promise<unknown>,
): Promise<void> {
  // All lanes share one generator. A lane that throws closes it for the others.
  const queue = (function* () {
    yield* items;
  })();
  const lanes = Array.from({ length: atOnceMax }, async () => {
    for (const item of queue) await work(item);
  });
  try {
    await Promise.all(lanes);
  } finally {
    await Promise.allSettled(lanes);
  }
}
