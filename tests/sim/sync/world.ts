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
  /** Whether the pool has a change feed and file IDs. False simulates nodes of 0.6.0. */
  readonly hasFeed: boolean;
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
  /**
   * For each computer, the index in the pool's change log from which it may have missed renames.
   * This is the log's length when the computer last listed the pool. If a folder rename was running
   * during that listing, it is the index at which that rename began.
   */
  readonly #reads = new Map<string, number>();
  readonly #raced = new Set<string>();
  #texts = 0;

  constructor(seed: number, trace: (line: string) => void = () => {}) {
    this.prng = createPrng(seed);
    this.clock = new Scheduler(this.prng);
    this.pool = new ModelPool(this.clock);
    this.hasFeed = this.prng.chance(0.85);
    this.trace = trace;
    this.pool.onWrite = (name, text) => {
      const isShared = [...this.pool.shares].some((share) => name.startsWith(share));
      if (!isShared || !text.startsWith("secret")) return;
      if (this.#raced.has(text)) this.count("write that raced a rename on 0.6.0");
      else this.violate(`audience: ${text} is readable as ${name}`);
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

  noteRead(owner: string): void {
    const unfinished = [...this.pool.jobs].map((job) =>
      this.pool.log.findLastIndex((one) => typeof one !== "string" && one.to === job.to)
    );
    this.#reads.set(owner, Math.min(this.pool.log.length, ...unfinished));
  }

  /**
   * Exempts a write from the check for leaked secrets if it raced with a folder rename. For
   * example, a computer lists the pool, a shared folder is renamed to `b/`, and the computer then
   * uploads `b/secret`. This applies only to nodes of 0.6.0, which cannot reject such a write.
   */
  noteWrite(owner: string, { name, texts }: { name: string; texts: readonly string[] }): void {
    const isRaced = !this.hasFeed && this.pool.log.slice(this.#reads.get(owner))
      .some((one) => typeof one !== "string" && name.startsWith(one.to));
    if (isRaced) { for (const text of texts) this.#raced.add(text); }
  }

  noteTransfer(owner: string, { name, bytes }: { name: string; bytes: number }): void {
    if (bytes > 0 && !this.allowsTransfers) this.violate(`transfer: ${owner} transferred ${name}`);
  }
}
