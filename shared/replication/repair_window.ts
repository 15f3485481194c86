// Limits the repair bytes in flight from one peer, so that repair adds little queueing delay. It
// fills an idle connection. When other traffic builds a queue, response times rise and the window
// shrinks, leaving the connection to that traffic. It never reaches zero, so repair completes.
// Source: LEDBAT, RFC 6817, with round trips in place of one-way delays.

import { creditWindowBytes, KiB } from "../base/limits.ts";

/** The queueing delay that repair may cause. */
const targetDelayMs = 50;
/** One TLS record. A block of at most this size is not split. */
export const partBytesMin = 16 * KiB;
const windowBytesMin = 2 * partBytesMin;
const partsPerWindow = 32;
const burstMs = 5;
/** The base delay is the minimum of two such periods, so that it follows a change of route. */
const basePeriodMs = 300_000;

/** A part that has arrived. Times are milliseconds of one clock. */
export interface ReceivedPart {
  readonly bytes: number;
  readonly startedAt: number;
  readonly now: number;
  /** Whether more parts are waiting. A window that is not used up must not grow. */
  readonly isWindowFull: boolean;
}

/** The window for one peer. No method throws. */
export class RepairWindow {
  #bytes = windowBytesMin;
  /** The window doubles until it first causes a queue, as in TCP's slow start. */
  #isStarting = true;
  #base = { currentMs: Infinity, previousMs: Infinity, since: -Infinity };
  /** The fastest response since the last adjustment. Slower ones may be due to a disk seek. */
  #round = { fastestMs: Infinity, bytes: 0, since: -Infinity };

  /** How many bytes may be in flight. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The size of the next request. */
  get partBytes(): number {
    return Math.max(1, Math.floor(this.#bytes / partsPerWindow / partBytesMin)) * partBytesMin;
  }

  /** Records a response, and adjusts the window once the last adjustment has had its effect. */
  received({ bytes, startedAt, now, isWindowFull }: ReceivedPart): void {
    if (now - this.#base.since >= basePeriodMs) {
      this.#base = { currentMs: Infinity, previousMs: this.#base.currentMs, since: now };
      // Repair's own queue must drain, or it would become part of the base delay.
      this.#bytes = partBytesMin;
      this.#isStarting = true;
      this.#round = { fastestMs: Infinity, bytes: 0, since: now };
    }
    // Exclude short parts from the base delay: they arrive faster, so full parts would seem queued.
    if (bytes >= partBytesMin) {
      this.#base.currentMs = Math.min(this.#base.currentMs, now - startedAt);
    }
    const round = this.#round;
    // Ignore the first requests after a window change, which do not yet see its queueing delay.
    if (startedAt < round.since + burstMs) return;
    round.fastestMs = Math.min(round.fastestMs, now - startedAt);
    round.bytes += bytes;
    if (round.bytes < this.#bytes / 4) return;
    const baseMs = Math.min(this.#base.currentMs, this.#base.previousMs);
    this.#isStarting &&= round.fastestMs - baseMs < targetDelayMs / 2;
    const factor = this.#isStarting ? 2 : (baseMs + targetDelayMs) / round.fastestMs;
    this.#resize(Math.max(1 / 2, Math.min(factor, isWindowFull ? 2 : 1)), now);
  }

  #resize(factor: number, now: number): void {
    this.#bytes = Math.min(creditWindowBytes, Math.max(windowBytesMin, this.#bytes * factor));
    this.#round = { fastestMs: Infinity, bytes: 0, since: now };
  }
}
