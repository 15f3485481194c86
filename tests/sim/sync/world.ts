// What the actors of one simulated run share, and the facts from which its invariants are checked.
// Every text is written only once, so a text identifies one edit wherever it ends up.

import { createPrng, type Prng } from "../../../shared/base/prng.ts";
import { ModelPool } from "./pool.ts";
import { Scheduler } from "./scheduler.ts";

/** The pool folder that all computers sync. */
export const poolFolder = "home/";

export class World {
  readonly prng: Prng;
  readonly clock: Scheduler;
  readonly pool: ModelPool;
  readonly trace: (line: string) => void;
  readonly violations: string[] = [];
  readonly counts: Record<string, number> = {};
  /** The file contents that no user has overwritten or deleted, which sync must not lose. */
  readonly wanted = new Set<string>();
  /** The number of times that each computer has started `sync`. */
  readonly starts = new Map<string, number>();
  /** The kinds of faults that can happen now. */
  faults: readonly string[] = [];
  allowsTransfers = true;
  /** The path last touched by a user or a download. Simulated users favor it, to provoke races. */
  hotName = "";
  #texts = 0;

  constructor(seed: number, trace: (line: string) => void = () => {}) {
    this.prng = createPrng(seed);
    this.clock = new Scheduler(this.prng);
    this.pool = new ModelPool(this.clock);
    // Skip one number, so that the recorded seeds keep their runs.
    this.prng.chance(0.5);
    this.trace = trace;
    this.pool.onWrite = (name, text) => {
      const isShared = [...this.pool.shares].some((share) => name.startsWith(share));
      if (!isShared || !text.startsWith("secret")) return;
      this.violate(`audience: ${text} is readable as ${name}`);
    };
  }

  count(event: string): void {
    this.counts[event] = (this.counts[event] ?? 0) + 1;
  }

  violate(text: string): void {
    this.trace(`VIOLATION ${text}`);
    this.violations.push(text);
  }

  /** Decides whether a fault of this kind happens now. */
  fault(kind: string, probability: number): boolean {
    const happens = this.faults.includes(kind) && this.prng.chance(probability);
    if (happens) this.count(kind);
    return happens;
  }

  newText(isSecret: boolean): string {
    const text = `${isSecret ? "secret" : "public"} ${++this.#texts}`;
    this.wanted.add(text);
    return text;
  }

  noteTransfer(owner: string, { name, bytes }: { name: string; bytes: number }): void {
    if (bytes > 0 && !this.allowsTransfers) this.violate(`transfer: ${owner} transferred ${name}`);
  }
}
