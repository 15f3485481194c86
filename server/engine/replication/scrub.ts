// Reads every block back at a set pace and compares it with its CID. A bad block goes to
// quarantine, and repair fetches it again. Each round follows the order of the CIDs and skips
// recently verified blocks, so a restart does not read them twice. The next round begins when the
// oldest verification of the last one is due again: every newer block was verified later.

import { hasCode } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import {
  collectPageBlocks,
  scrubAgainMs,
  scrubBytesPerSecond,
} from "../../../shared/base/limits.ts";
import type { HeldBlock, VerifiableStore } from "../../../shared/blocks/block_store.ts";
import type { BufferPool } from "../blocks/buffer_pool.ts";
import { isIntact } from "../blocks/store/verified_store.ts";
import type { Activity } from "../files/activity.ts";
import type { Clock } from "../../platform/work/clock.ts";
import type { StepReport, Workers } from "../../platform/work/workers.ts";

export interface ScrubOptions {
  /** Must report quarantined blocks (repair_service.ts), so that repair fetches them again. */
  readonly store: VerifiableStore;
  readonly buffers?: BufferPool;
  readonly activity: Pick<Activity, "busy">;
  readonly workers: Pick<Workers, "start">;
  readonly clock: Clock;
}

const everyMs = 60_000;
/** After so many blocks, the results are saved and other work gets its turn. */
const stepBlocks = 16;
const busyPauseMs = 500;

/** The loop that reads blocks back. */
export class Scrub {
  readonly #options: ScrubOptions;
  #after: Cid | undefined;
  #oldest = Infinity;
  /** The oldest verification of any block in the last round, ms since the epoch. */
  #verifiedSince: number | undefined;
  #read = 0;
  #bad = 0;

  constructor(options: ScrubOptions) {
    this.#options = options;
  }

  start(): void {
    const step = (signal: AbortSignal) => this.#step(signal);
    this.#options.workers.start({ name: "scrubber", everyMs, step });
  }

  async #step(signal: AbortSignal): Promise<StepReport> {
    const { store, clock, activity } = this.#options;
    const again = clock.now() - scrubAgainMs;
    if (this.#after === undefined && (this.#verifiedSince ?? -Infinity) > again) {
      return { more: false, progress: this.#progress() };
    }
    if (activity.busy) await clock.sleep(busyPauseMs, signal);
    const page = store.list(this.#after, collectPageBlocks);
    const verified: Cid[] = [];
    let bytes = 0;
    for (const held of page) {
      if (signal.aborted || verified.length >= stepBlocks) break;
      this.#after = held.cid;
      if (held.verifiedAt >= again) {
        this.#oldest = Math.min(this.#oldest, held.verifiedAt);
        continue;
      }
      bytes += held.bytes;
      this.#oldest = Math.min(this.#oldest, clock.now());
      if (await this.#check(held)) verified.push(held.cid);
    }
    await store.markVerified(verified);
    const last = page.at(-1)?.cid;
    const ended = page.length < collectPageBlocks && (last === undefined || this.#after === last);
    if (ended) this.#endRound();
    // Even without bytes to wait for, other work gets its turn here.
    await this.#pace(bytes, signal);
    return { more: !ended && !signal.aborted, progress: this.#progress() };
  }

  async #check({ cid }: HeldBlock): Promise<boolean> {
    this.#read++;
    try {
      return await isIntact(this.#options, cid);
    } catch (error) {
      if (!hasCode(error, "corrupt")) throw error;
      this.#bad++; // in quarantine: repair fetches it again
      return false;
    }
  }

  #endRound(): void {
    this.#verifiedSince = Math.min(this.#options.clock.now(), this.#oldest);
    this.#after = undefined;
    this.#oldest = Infinity;
  }

  async #pace(bytes: number, signal: AbortSignal): Promise<void> {
    await this.#options.clock.sleep(bytes / scrubBytesPerSecond * 1_000, signal);
  }

  #progress(): string {
    const oldest = this.#verifiedSince === undefined
      ? "first round under way"
      : `all verified since ${new Date(this.#verifiedSince).toISOString()}`;
    return `${oldest}; ${this.#read} blocks read back, ${this.#bad} bad`;
  }
}
