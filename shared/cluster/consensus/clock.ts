// The hybrid logical clock that dates records and file history. A change is never dated before an
// event that its node knows of. Consensus does not depend on it: ballots give that safety.
//
// Its time is the latest of three: the wall clock, the fastest wall clock among the other nodes,
// and the newest stamp, which keeps advancing at half speed. So a clock that is ahead does not give
// successive changes the same time, and a lead that no wall clock supports wears off.
//
// Source: Kulkarni, Demirbas, Madappa, Avva, Leone, "Logical Physical Clocks" (2014), figure 5.

import { stampAheadMsMax } from "../../base/limits.ts";
import type { Stamp } from "./value.ts";
import { asStrictTime, isClockSet, type TrustedTimes } from "../../base/trusted_time.ts";

/** How far the clock may lead the wall clock. The margin keeps voters from refusing its stamps. */
const leadMsMax = stampAheadMsMax - 5_000;

/** A time since the epoch, and the monotonic time at which it applied. Both are in ms. */
export interface ClockReading {
  readonly ms: number;
  readonly at: number;
}

const noReading: ClockReading = { ms: -Infinity, at: 0 };

/** The clock of one node. Times are whole milliseconds since the epoch. */
export class HybridClock {
  /** The machine's own time, for deadlines that other nodes must not bring forward. */
  readonly wall: () => number;
  /** The times by which something may be deleted, or a lock may end (trusted_time.ts). */
  readonly trusted: TrustedTimes["trusted"];
  readonly strict: TrustedTimes["strict"];
  readonly #monotonic: () => number;
  #last: Stamp = [0, 0];
  #floor = noReading;
  #fastestPeer = noReading;

  /**
   * Without `monotonic`, only the wall clock and events advance the time. Without `times`, the wall
   * clock is believed, which suits only a catalog that belongs to no node.
   */
  constructor({ wall, monotonic = () => 0, times }: {
    wall: () => number;
    monotonic?: () => number;
    times?: TrustedTimes;
  }) {
    this.wall = wall;
    this.strict = times?.strict ?? (() => asStrictTime(wall()));
    this.trusted = times?.trusted ?? this.strict;
    this.#monotonic = monotonic;
  }

  /** The time of the newest stamp that this clock has issued or observed. */
  get lastStampMs(): number {
    return this.#last[0];
  }

  /** Returns the current time. Changes just before and after the call may have the same time. */
  readonly now = (): number => {
    const wall = this.wall();
    const at = this.#monotonic();
    // Follow a clock that was set far back, but not to 1970: files that were deleted with such a
    // date would leave the trash as soon as the clock is set.
    if (isFromWrongClock(this.#floorMs(at), wall) && isClockSet(wall)) {
      [this.#floor, this.#last] = [noReading, [0, 0]];
    }
    if (isFromWrongClock(this.#peerMs(at), wall)) this.#fastestPeer = noReading;
    return Math.max(wall, this.#floorMs(at), this.#peerMs(at));
  };

  /** Issues the stamp of a local change. */
  stamp(): Stamp {
    const now = this.advanceTo(this.now());
    return this.#last = [now, now === this.#last[0] ? this.#last[1] + 1 : 0];
  }

  /** Returns a time `t` such that known changes are dated `<= t`, and all further ones `> t`. */
  cutoff(): number {
    return this.advanceTo(this.now() + 1) - 1;
  }

  /** Returns a time `t` such that known changes are dated `< t`, and all further ones `>= t`. */
  tick(): number {
    return this.advanceTo(Math.max(this.now(), this.#last[0] + 1));
  }

  /** Orders all further changes after `stamp`, unless it comes from a wrong clock. */
  observe(stamp: Stamp): void {
    if (compareStamps(stamp, this.#last) <= 0 || isFromWrongClock(stamp[0], this.wall())) return;
    this.#last = stamp;
    this.advanceTo(stamp[0]);
  }

  /**
   * Keeps up with another node's wall clock until the next call. It must not be a hybrid time, or
   * nodes would sustain each other's lead forever.
   */
  follow(peer: ClockReading = noReading): void {
    if (!isFromWrongClock(this.#peerMs(), this.wall())) this.advanceTo(this.#peerMs());
    this.#fastestPeer = peer;
  }

  /** Ensures that the time is at least `ms`, and returns `ms`. */
  advanceTo(ms: number): number {
    if (ms > this.#floorMs()) this.#floor = { ms, at: this.#monotonic() };
    return ms;
  }

  #floorMs(at: number = this.#monotonic()): number {
    return this.#floor.ms + Math.floor((at - this.#floor.at) / 2);
  }

  #peerMs(at: number = this.#monotonic()): number {
    return this.#fastestPeer.ms + Math.floor(at - this.#fastestPeer.at);
  }
}

/** Whether a time is so far in the future that the hybrid clock ignores it. */
export function isFromWrongClock(time: number, now: number): boolean {
  return time > now + leadMsMax;
}

/** Compares by time and then by counter. The result is negative if `left` is earlier. */
export function compareStamps(left: Stamp, right: Stamp): number {
  return left[0] - right[0] || left[1] - right[1];
}

/** Whether a time is so far after `now` that a member with a slightly late clock may refuse it. */
export function isFarAhead(wallMs: number, now: number): boolean {
  return wallMs - now > stampAheadMsMax / 2;
}

/** Whether this node accepts another node's stamp at wall time `now` (ms). */
export function stampIsPlausible(stamp: Stamp, now: number): boolean {
  return stamp[0] <= now + stampAheadMsMax;
}
