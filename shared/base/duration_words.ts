// Writes durations with full unit names, for places where "6m" could be mistaken for months.

import { nounFor } from "./plurals.ts";

const secondMs = 1_000;
const unitsMs = { day: 86_400_000, hour: 3_600_000, minute: 60_000, second: secondMs };

/**
 * Splits a duration into a number and a unit, as someone probably typed it: 90 days, 36 hours or
 * 1.5 years. The result is exact.
 */
export function splitDuration(ms: number): { readonly count: number; readonly unit: string } {
  const { day } = unitsMs;
  const yearMs = 365 * day;
  if (ms >= yearMs && ms % (yearMs / 20) === 0) return { count: ms / yearMs, unit: "year" };
  if (ms > 2 * day && ms % (day / 4) === 0) return { count: ms / day, unit: "day" };
  const [unit, unitMs] = Object.entries(unitsMs).find(([, one]) => ms % one === 0) ??
    ["second", secondMs];
  return { count: ms / unitMs, unit };
}

/** The exact duration: `6 minutes`, `30 days 12 hours`. parseDuration() can read it. */
export function spellDuration(ms: number): string {
  const parts: string[] = [];
  let restMs = ms;
  for (const [unit, unitMs] of Object.entries(unitsMs)) {
    const count = unitMs === secondMs ? restMs / unitMs : Math.floor(restMs / unitMs);
    if (count > 0) parts.push(`${count} ${nounFor(count, unit)}`);
    restMs %= unitMs;
  }
  return parts.join(" ") || "0 seconds";
}
