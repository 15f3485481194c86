// Hybrid logical clock. Its stamps follow the wall clock and grow, so that people see changes in
// order. Safety never depends on it: ballots give that.
//
// Three rules limit the harm of a wrong clock. A node refuses a stamp that is more than
// `stampAheadMsMax` ahead of its own clock. It reserves stamps on disk before it uses them, so they
// grow over restarts even if its clock went back a little. And after a clock was set far back, the
// stamps go back with it, since all other nodes would refuse them. Source: Kulkarni, Demirbas,
// Madappa, Avva, Leone, "Logical Physical Clocks" (2014), figure 5.

import { stampAheadMsMax } from "../../base/limits.ts";
import type { Stamp } from "./value.ts";

/** 2020-01-01. A machine without a battery shows an earlier time until it has asked a server. */
const setClockMsMin = 1_577_836_800_000;

/** The last stamp given or seen. */
export interface ClockState {
  readonly last: Stamp;
}

/** Order of two stamps: negative when `left` is earlier. @throws never */
export function compareStamps(left: Stamp, right: Stamp): number {
  return left[0] - right[0] || left[1] - right[1];
}

/** A clock whose stamps are all above `highWaterMs`, the mark of the start before. */
export function createClock(highWaterMs: number): ClockState {
  return { last: [highWaterMs, 0] };
}

/** The next stamp for a local change at wall time `now` (ms), and the clock after it. */
export function nextStamp(clock: ClockState, now: number): { stamp: Stamp; clock: ClockState } {
  const [wall, counter] = clock.last;
  // With stamps of 1970, deleted files would leave the trash as soon as the clock is set.
  const wasSetBack = isFarAhead(wall, now) && isClockSet(now);
  const stamp: Stamp = now > wall || wasSetBack ? [now, 0] : [wall, counter + 1];
  return { stamp, clock: { last: stamp } };
}

/** Whether a time is so far after `now` that a member with a slightly late clock may refuse it. */
export function isFarAhead(wallMs: number, now: number): boolean {
  return wallMs - now > stampAheadMsMax / 2;
}

/** Whether a wall time (ms) can be the present time. */
export function isClockSet(now: number): boolean {
  return now >= setClockMsMin;
}

/** Whether this node accepts another node's stamp at wall time `now` (ms). */
export function stampIsPlausible(stamp: Stamp, now: number): boolean {
  return stamp[0] <= now + stampAheadMsMax;
}

/** The clock after seeing `stamp`; unchanged when the stamp is implausible or older. */
export function observeStamp(clock: ClockState, stamp: Stamp, now: number): ClockState {
  if (!stampIsPlausible(stamp, now)) return clock;
  return compareStamps(stamp, clock.last) > 0 ? { last: stamp } : clock;
}
