// How much more time a member gets because its answers come late. A busy machine does answer,
// but slowly. With fixed time-outs its nodes would declare each other dead, and the repair that
// follows would make it busier still.
//
// The time follows the slowest recent round trip, and the longest wait of this node's own timer. It
// at most doubles in a period, so the late answers after a single hang change nothing, and a death
// after it is noticed as soon as ever.

import {
  swimPeriodMs,
  swimProbeTimeoutMs,
  swimStretchHalfMs,
  swimStretchMax,
} from "../../base/limits.ts";

/** The slowest recent round trip to a member, and when it was measured. */
export interface Pace {
  readonly roundTripMs: number;
  readonly at: number;
}

/** The pace of a member that has not answered yet. */
export const unknownPace: Pace = { roundTripMs: 0, at: -Infinity };

/** The pace after one more round trip. */
export function paceAfter(pace: Pace, { roundTripMs, at }: Pace): Pace {
  const known = fadedMs(pace, at);
  const most = at - pace.at < swimPeriodMs ? known : 2 * known;
  const counted = Math.min(
    roundTripMs,
    Math.max(swimProbeTimeoutMs, most),
    swimStretchMax * swimProbeTimeoutMs,
  );
  return counted > known ? { roundTripMs: counted, at } : pace;
}

/** The factor for a member's time-outs, from 1 to swimStretchMax. */
export function stretchAt(pace: Pace, now: number): number {
  return Math.max(1, fadedMs(pace, now) / swimProbeTimeoutMs);
}

function fadedMs({ roundTripMs, at }: Pace, now: number): number {
  return roundTripMs / 2 ** ((now - at) / swimStretchHalfMs);
}
