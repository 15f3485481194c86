// Limits the block bytes that are on their way over one line, in one direction. Votes share the
// connection with blocks, and wait behind all that has been sent. So only about half a second of
// bytes may be on the way, by the rate at which blocks arrived lately, and always one block.
//
// On a fast line that is more than the peer's credit, from the first answer on. On a slow line it
// may be less than two blocks. There the next block starts just before the last one should have
// arrived, so that the line is not idle while the answer comes back.
//
// A fast line may have slow answers, from a far peer or a slow disk. Those bytes wait in no queue,
// so the window also covers the time that a single block takes. To measure that time again, a line
// with slow answers runs empty now and then.
// Source: the delivery rate and ProbeRTT of BBR; Cardwell et al., ACM Queue 14(5), 2016.

import { blockBytesMax, KiB } from "../base/limits.ts";

const windowMs = 500;
/** A block that should be through within this time does not hold up the next one. */
const leadMs = 160;
/** A quicker answer may only raise the rate: the sender may have had no more to send. */
const slowAnswerMs = windowMs / 2;
/** Peers share the line to their relay. One that does not answer holds the others up so long. */
const overdueMs = 2_000;
const measureEveryMs = 10_000;
/**
 * The minimum interval between bandwidth measurements, in round trips. Each measurement leaves the
 * connection idle for one round trip.
 */
const measureEveryRoundTrips = 200;
/** Fewer bytes tell nothing about a line: providers let short bursts through at any speed. */
const measuredBytesMin = 256 * KiB;

/** A block on its way. */
export interface Transfer {
  readonly peer: string;
  readonly bytes: number;
  readonly startedAt: number;
  /** The bytes that had arrived over the line when it started. */
  readonly arrivedBefore: number;
  /** When the line began with the bytes after those. They include blocks that were on their way. */
  readonly measuredFrom: number;
  /** Whether no other block was on its way when it started. */
  readonly isAlone: boolean;
}

/** The window of one line. Times are milliseconds of one clock. */
export class LineWindow {
  readonly #transfers = new Set<Transfer>();
  #bytes = 0;
  #bytesPerMs = 0;
  #arrived = 0;
  #arrivedAt = -Infinity;
  /** The quickest answer since the line was empty, and when it was empty. */
  #quickestMs = 0;
  #emptyAt = 0;
  #isSlow = false;
  readonly #roundTripMs: () => number;

  /** @param roundTripMs returns the connection's round trip without queueing */
  constructor(roundTripMs: () => number = () => 0) {
    this.#roundTripMs = roundTripMs;
  }

  /** How long a block must wait; 0 if it may start. Ask again after each end(). */
  waitMs(block: Pick<Transfer, "peer" | "bytes">, now: number): number {
    const waitMs = this.#untilRoomMs(block, now);
    const everyMs = Math.max(measureEveryMs, measureEveryRoundTrips * this.#roundTripMs());
    if (!this.#isSlow || now - this.#emptyAt < everyMs) return waitMs;
    const newest = [...this.#transfers].at(-1);
    return Math.max(waitMs, newest === undefined ? 0 : newest.startedAt + overdueMs - now);
  }

  #untilRoomMs({ peer, bytes }: Pick<Transfer, "peer" | "bytes">, now: number): number {
    const [oldest] = this.#transfers;
    // Queue a few extra round trips of data, because TCP only grows a fully used congestion window.
    const aheadMs = leadMs + 3 * this.#roundTripMs();
    const coveredMs = Math.max(windowMs, this.#quickestMs + aheadMs);
    const window = Math.max(blockBytesMax, this.#bytesPerMs * coveredMs);
    if (oldest === undefined || this.#bytes + bytes <= window) return 0;
    const others = [...this.#transfers];
    const untilOverdue = others.some((other) => other.peer === peer)
      ? Infinity
      : (others.at(-1) ?? oldest).startedAt + overdueMs - now;
    // Only the oldest is taken for sent without an answer, so a line that stalls gets no more.
    const excess = this.#bytes - Math.max(window - bytes, this.#bytesPerMs * aheadMs);
    const untilSent = excess > oldest.bytes || this.#bytesPerMs === 0
      ? Infinity
      : Math.max(oldest.startedAt, this.#arrivedAt) + excess / this.#bytesPerMs - now;
    return Math.max(0, Math.min(untilOverdue, untilSent));
  }

  start({ peer, bytes }: Pick<Transfer, "peer" | "bytes">, now: number): Transfer {
    const [oldest] = this.#transfers;
    const measuredFrom = Math.max(oldest?.startedAt ?? now, this.#arrivedAt);
    const [arrivedBefore, isAlone] = [this.#arrived, oldest === undefined];
    if (isAlone) this.#emptyAt = now;
    const transfer = { peer, bytes, startedAt: now, arrivedBefore, measuredFrom, isAlone };
    this.#transfers.add(transfer);
    this.#bytes += bytes;
    return transfer;
  }

  /** Ends a transfer. `bytes` have crossed the line for it: 0 if it failed. */
  end(transfer: Transfer, { bytes, now }: { readonly bytes: number; readonly now: number }): void {
    if (!this.#transfers.delete(transfer)) return;
    this.#bytes -= transfer.bytes;
    if (bytes === 0) return;
    this.#arrived += bytes;
    this.#arrivedAt = now;
    if (this.#arrived - transfer.arrivedBefore < measuredBytesMin) return;
    const answerMs = now - transfer.startedAt;
    const tookMs = Math.max(1, now - transfer.measuredFrom);
    const rate = (this.#arrived - transfer.arrivedBefore) / tookMs;
    const isFirst = this.#bytesPerMs === 0;
    const hasWaited = answerMs > this.#quickestMs + leadMs / 2;
    if (isFirst || rate > (hasWaited ? 2 : 1) * this.#bytesPerMs) this.#bytesPerMs = rate;
    else if (hasWaited && (rate > this.#bytesPerMs || tookMs >= slowAnswerMs)) {
      // A mean of rates would forget a fast line only after many blocks.
      this.#bytesPerMs = 2 / (1 / rate + 1 / this.#bytesPerMs);
    }
    this.#isSlow = answerMs >= windowMs;
    // One late answer may be a hiccup, so the time at most doubles.
    const limitMs = transfer.isAlone ? Math.max(windowMs, 2 * this.#quickestMs) : this.#quickestMs;
    this.#quickestMs = isFirst ? answerMs : Math.min(answerMs, limitMs);
  }
}
