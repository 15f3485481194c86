// Virtual time for the sync simulator. Every asynchronous disk or pool operation waits here, and a
// seeded generator decides which one continues, so a seed always gives the same interleaving.

import { setImmediate } from "node:timers/promises";
import type { Prng } from "../../../shared/base/prng.ts";

export class Scheduler {
  /** The virtual time, in ms since the epoch. */
  now = 1_800_000_000_000;
  readonly #prng: Prng;
  #waiting: { readonly owner: string; readonly resume: () => void }[] = [];

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  /** Waits until the scheduler resumes the caller. Never resolves if `owner` is killed first. */
  turn(owner: string): Promise<void> {
    return new Promise((resume) => this.#waiting.push({ owner, resume }));
  }

  kill(owner: string): void {
    this.#waiting = this.#waiting.filter((one) => one.owner !== owner);
  }

  /**
   * Resumes one random waiting operation, and lets it run until it blocks or ends.
   * @returns whether any operation is still waiting
   */
  async step(): Promise<boolean> {
    this.now += 1 + this.#prng.int(20);
    this.#waiting.splice(this.#prng.int(this.#waiting.length), 1)[0]?.resume();
    await setImmediate();
    return this.#waiting.length > 0;
  }
}
