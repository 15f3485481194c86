// Measures whether forwarding pays: it compares the rate at which copies are stored with and
// without it. There is no gain if the owners' downlinks or disks are the limit. There is a loss if
// an owner is slower than its share of this node's uplink, and a write would leave it to repair.

import { backoffMs } from "../base/backoff.ts";
import { MiB } from "../base/limits.ts";

/** A rate covers about this many bytes. Fewer would be dominated by blocks that are in flight. */
const horizonBytes = 24 * MiB;
const sentBytesMin = 3 * MiB;
const gainMin = 1.1;
/** Forwarding is judged after fewer bytes if new blocks mostly wait for a slow owner. */
const throttledBytesMin = 6 * MiB;
const throttledShareMin = 0.5;
/** 200 Mbit/s. On faster uplinks, the sources' disks and processors would become the limit. */
const bytesPerMsMax = 25_000;
const restBackoff = { firstMs: 60_000, maxMs: 1_800_000 };

/** What this node's uploads were doing during some time. */
export interface Activity {
  readonly isForwarding: boolean;
  /** Whether some block was waiting for the uplink. */
  readonly hasBacklog: boolean;
  /** Whether new blocks were held until an owner has caught up. */
  readonly isThrottled: boolean;
}

/** The recent rate of stored copies. */
class Meter {
  bytes = 0;
  /** The part of `bytes` that this node sent itself. */
  #sentBytes = 0;
  #ms = 0;
  /** The time since the last copy was stored. It counts once the next one is. */
  #pendingMs = 0;
  #throttledMs = 0;

  get rate(): number {
    return this.bytes / Math.max(1, this.#ms);
  }

  /** Zero until enough has been sent. */
  get sentRate(): number {
    return this.#sentBytes < sentBytesMin ? 0 : this.#sentBytes / Math.max(1, this.#ms);
  }

  get throttledShare(): number {
    return this.#throttledMs / Math.max(1, this.#ms);
  }

  addTime(ms: number, { isThrottled }: Activity): void {
    this.#pendingMs += ms;
    if (isThrottled) this.#throttledMs += ms;
  }

  addCopy(bytes: number, { isSent }: { readonly isSent: boolean }): void {
    const kept = Math.min(1, (horizonBytes - bytes) / this.bytes);
    this.#ms = kept * this.#ms + this.#pendingMs;
    this.#throttledMs *= kept;
    this.#sentBytes = kept * this.#sentBytes + (isSent ? bytes : 0);
    this.bytes = Math.min(horizonBytes, this.bytes + bytes);
    this.#pendingMs = 0;
  }
}

/** The rates of one way of sending. */
function createMeters() {
  // `backlogged` omits the end of an upload, when only the slowest owner is still receiving.
  return { overall: new Meter(), backlogged: new Meter() };
}

/** The rates of one node's uploads. No method throws. */
export class ForwardGain {
  readonly #direct = createMeters();
  #forwarded = createMeters();
  #rests = 0;
  #restsUntil = -Infinity;

  /** The bytes per millisecond that this node can send to all owners together; 0 if unknown. */
  get uplinkRate(): number {
    const { overall, backlogged } = this.#direct;
    return Math.max(overall.sentRate, backlogged.sentRate, this.#forwarded.overall.sentRate);
  }

  mayForward(now: number): boolean {
    return now >= this.#restsUntil && this.uplinkRate > 0 && this.uplinkRate < bytesPerMsMax;
  }

  /** Records time in which copies were pending. */
  addTime(ms: number, activity: Activity): void {
    for (const meter of this.#metersOf(activity)) meter.addTime(ms, activity);
  }

  /** Records a stored copy. `isSent` is false if its owner fetched it from another one. */
  addCopy(copy: Activity & { bytes: number; isSent: boolean }, now: number): void {
    for (const meter of this.#metersOf(copy)) meter.addCopy(copy.bytes, copy);
    if (!copy.isForwarding) return;
    const [{ overall, backlogged }, { uplinkRate }] = [this.#forwarded, this];
    const isComplete = overall.bytes === horizonBytes;
    const isLoss = backlogged.bytes >= throttledBytesMin &&
      backlogged.throttledShare >= throttledShareMin && backlogged.rate < uplinkRate;
    if (isLoss || isComplete && overall.rate < gainMin * uplinkRate) {
      if (now >= this.#restsUntil) this.#restsUntil = now + backoffMs(this.#rests++, restBackoff);
      this.#forwarded = createMeters();
    } else if (isComplete) this.#rests = 0;
  }

  #metersOf({ isForwarding, hasBacklog }: Activity): Meter[] {
    const { overall, backlogged } = isForwarding ? this.#forwarded : this.#direct;
    return hasBacklog ? [overall, backlogged] : [overall];
  }
}
