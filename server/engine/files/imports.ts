// The import of a CAR and the restore of a backup store blocks in some requests, and name them in
// later ones. No push runs in between, so a collection would take the blocks. Therefore such work
// counts as one push, from its first block until it has been silent for a while.

import type { TimeFile } from "../../platform/disk/time_file.ts";

export interface ImportsOptions {
  /** Wall time in milliseconds. */
  readonly now: () => number;
  /** How long unused blocks stay anyway. An import does not keep them longer. */
  readonly keepMs: number;
  /** Keeps the beginning over a restart, after which the client goes on. */
  readonly mark?: TimeFile;
}

/** Through a gateway and on a slow line, minutes lie between two requests to the same node. */
export const importSilenceMsMax = 900_000;

/** The imports through one node. Those that overlap count as one. */
export class Imports {
  readonly #options: ImportsOptions;
  #beganAt = -Infinity;
  #storedAt = -Infinity;
  #heardAt = -Infinity;
  #running = 0;

  constructor(options: ImportsOptions) {
    this.#options = options;
    const [beganAt, now] = [options.mark?.lastAt() ?? -Infinity, options.now()];
    if (now - beganAt >= options.keepMs) return;
    [this.#beganAt, this.#storedAt, this.#heardAt] = [beganAt, now, now];
  }

  /** Runs work whose blocks get their names in later requests. @throws as the work */
  store<T>(work: () => Promise<T>): Promise<T> {
    const { now, mark } = this.#options;
    const isFirst = !this.#isUnderWay();
    if (isFirst) this.#beganAt = now();
    return this.#count(async () => {
      if (isFirst) await mark?.note(this.#beganAt);
      return await work().finally(() => this.#storedAt = now());
    });
  }

  /** Runs work that may name such blocks. It begins no import. @throws as the work */
  name<T>(work: () => Promise<T>): Promise<T> {
    const { now, keepMs } = this.#options;
    // Other clients name content too, and must not prolong an import for ever.
    return this.#isUnderWay() && now() - this.#storedAt < keepMs ? this.#count(work) : work();
  }

  /** The age of the oldest blocks that may wait for a name; 0 without an import. */
  ageMs(): number {
    const { now, keepMs } = this.#options;
    return this.#isUnderWay() ? Math.max(0, Math.min(keepMs, now() - this.#beganAt)) : 0;
  }

  #isUnderWay(): boolean {
    return this.#running > 0 || this.#options.now() - this.#heardAt < importSilenceMsMax;
  }

  async #count<T>(work: () => Promise<T>): Promise<T> {
    this.#running++;
    try {
      return await work();
    } finally {
      this.#running--;
      this.#heardAt = this.#options.now();
    }
  }
}
