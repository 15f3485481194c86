// Limits the repair bytes in flight from one peer, so that repair adds little queueing delay. On an
// idle connection, this limit (the congestion window) grows until repair uses all the bandwidth.
// When other traffic builds a queue, response times rise and the limit shrinks. The limit never
// reaches zero, so repair always completes.
// Source: LEDBAT, RFC 6817, with round trips in place of one-way delays.

import { creditWindowBytes, KiB } from "../../base/limits.ts";

/** The queueing delay that repair may cause. */
const targetDelayMs = 50;
/** The smallest part in which repair fetches a block. It is the size of one TLS record. */
const partBytesMin = 16 * KiB;
/** Blocks up to this size are fetched whole, and in batches. */
export const smallBlockBytesMax = 32 * KiB;
const windowBytesMin = 2 * partBytesMin;
const partsPerWindow = 32;
const burstMs = 5;
/**
 * The period for measuring the base delay (the round trip without queueing). Only the last two
 * periods count, so the estimate adapts when the network route changes.
 */
const basePeriodMs = 300_000;

/** The size and timing of a received part of a block. Both times are in ms, from the same clock. */
export interface ReceivedPart {
  readonly bytes: number;
  readonly startedAt: number;
  readonly now: number;
  /** Whether the limit on bytes in flight is delaying requests. The limit grows only if so. */
  readonly isWindowFull: boolean;
}

/** The congestion window that limits repair bytes in flight from one peer. No method throws. */
export class RepairWindow {
  #bytes = windowBytesMin;
  /**
   * True during slow start, in which the congestion window doubles until queueing delay appears.
   */
  #isStarting = true;
  #base = { currentMs: Infinity, previousMs: Infinity, smallMs: Infinity, since: -Infinity };
  /**
   * Measurements since the congestion window was last resized. Only the fastest response time is
   * kept, because slower responses may include a disk seek.
   */
  #round = { fastestMs: Infinity, bytes: 0, since: -Infinity };

  /** How many bytes may be in flight. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The number of bytes that the next repair request should fetch. */
  get partBytes(): number {
    return Math.max(1, Math.floor(this.#bytes / partsPerWindow / partBytesMin)) * partBytesMin;
  }

  /**
   * Records a response's timing. Resizes the congestion window once enough responses have been
   * measured at its current size.
   */
  received({ bytes, startedAt, now, isWindowFull }: ReceivedPart): void {
    if (now - this.#base.since >= basePeriodMs) {
      this.#base = {
        currentMs: Infinity,
        previousMs: this.#base.currentMs,
        smallMs: Infinity,
        since: now,
      };
      // Shrink the congestion window so that repair's queue drains. Otherwise, the next measurement
      // of the idle round trip would include that queue.
      this.#bytes = partBytesMin;
      this.#isStarting = true;
      this.#round = { fastestMs: Infinity, bytes: 0, since: now };
    }
    // Small responses arrive faster, and would make full-size parts look delayed. So their round
    // trip is the base only while there are no full-size parts.
    const kind = bytes >= partBytesMin ? "currentMs" : "smallMs";
    this.#base[kind] = Math.min(this.#base[kind], now - startedAt);
    const round = this.#round;
    // Ignore requests sent just after the congestion window was resized: their response times do
    // not reflect the new size yet.
    if (startedAt < round.since + burstMs) return;
    round.fastestMs = Math.min(round.fastestMs, now - startedAt);
    round.bytes += bytes;
    if (round.bytes < this.#bytes / 4) return;
    const fullSizeMs = Math.min(this.#base.currentMs, this.#base.previousMs);
    const baseMs = fullSizeMs < Infinity ? fullSizeMs : this.#base.smallMs;
    this.#isStarting &&= round.fastestMs - baseMs < targetDelayMs / 2;
    const factor = this.#isStarting ? 2 : (baseMs + targetDelayMs) / round.fastestMs;
    this.#resize(Math.max(1 / 2, Math.min(factor, isWindowFull ? 2 : 1)), now);
  }

  #resize(factor: number, now: number): void {
    this.#bytes = Math.min(creditWindowBytes, Math.max(windowBytesMin, this.#bytes * factor));
    this.#round = { fastestMs: Infinity, bytes: 0, since: now };
  }
}
