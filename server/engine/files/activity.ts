// Counts running pushes and pulls on this node. Repair is slow while there are any. The collector
// never removes blocks that a running push has stored.

import { Imports } from "./imports.ts";

/** A pull counts as running for this long after its last byte. */
const readLingerMs = 500;

/** Running pushes and pulls. No method throws. */
export class Activity {
  /** Pushes that take several requests. */
  readonly imports: Imports;
  readonly #now: () => number;
  readonly #pushes = new Set<{ readonly startedAt: number }>();
  #lastReadAt = -Infinity;

  /** @param now ms of a clock that does not go back */
  constructor(now: () => number, imports: Imports = new Imports({ now, keepMs: Infinity })) {
    this.imports = imports;
    this.#now = now;
  }

  /** Whether pushes or pulls run. */
  get busy(): boolean {
    return this.isTransferring(readLingerMs);
  }

  /** Whether a push is running, or a reader got bytes within the last `lingerMs`. */
  isTransferring(lingerMs: number): boolean {
    return this.#pushes.size > 0 || this.#now() - this.#lastReadAt < lingerMs;
  }

  /** Notes a new push. Call the returned function when the push has ended. */
  pushBegan(): () => void {
    const push = { startedAt: this.#now() };
    this.#pushes.add(push);
    return () => this.#pushes.delete(push);
  }

  /** Runs work that stores blocks before a record names them. @throws as the work */
  async countPush<T>(work: () => Promise<T>): Promise<T> {
    const end = this.pushBegan();
    try {
      return await work();
    } finally {
      end();
    }
  }

  /** Notes that a reader got bytes. */
  readOn(): void {
    this.#lastReadAt = this.#now();
  }

  /** Milliseconds since the oldest running push or import began; 0 when there is none. */
  oldestPushMs(): number {
    let oldest = this.#now();
    for (const { startedAt } of this.#pushes) oldest = Math.min(oldest, startedAt);
    return Math.max(this.#now() - oldest, this.imports.ageMs());
  }
}

/** The same bytes; each piece counts as activity. @throws as the bytes */
export async function* readCounted(
  bytes: AsyncIterable<Uint8Array>,
  activity: Activity,
): AsyncGenerator<Uint8Array, void, void> {
  for await (const piece of bytes) {
    activity.readOn();
    yield piece;
  }
}
