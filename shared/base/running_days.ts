// A time that has safely passed, for a node whose clock no other machine confirms. Such a node
// cannot tell a holiday from a clock that jumped ahead. So it lists the last days on which it ran,
// and trusts only the earliest. A jump of any size adds one day to the list, so a wrong clock is
// believed only after it has stayed wrong for a week.

import { dailyMaintenanceBefore } from "./maintenance_window.ts";

/** Seven whole days, and the partial ones before and after them. */
const listedDays = 9;

/** Adds the day of `wallMs`. Returns the same array if that day is already listed. */
export function addRunningDay(days: readonly number[], wallMs: number): readonly number[] {
  const today = dailyMaintenanceBefore(wallMs);
  return days.includes(today) ? days : [...days, today].slice(-listedDays);
}

/** In milliseconds since the epoch; undefined until the node has run on enough days. */
export function safelyPassedTime(days: readonly number[]): number | undefined {
  return days.length < listedDays ? undefined : Math.min(...days);
}
