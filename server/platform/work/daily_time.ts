// When a time of day occurs in its time zone, by the runtime's rules for daylight saving time.

import {
  dailyMaintenanceBefore,
  defaultMaintenanceTime,
  type TimeOfDay,
} from "../../../shared/base/maintenance_window.ts";
import { shownDate } from "../../../shared/base/times.ts";

const dayMs = 86_400_000;
/** The day that was last computed for a time. The catalog asks once for each tombstone. */
const lastDays = new WeakMap<TimeOfDay, readonly [from: number, until: number]>();

/**
 * The latest occurrence at or before `wallMs`, in milliseconds since the epoch. A time that a
 * change of the clocks skips comes that much later, and one that it repeats comes once.
 */
export function lastDailyTime(
  wallMs: number,
  time: TimeOfDay = { value: defaultMaintenanceTime },
): number {
  if (time.zone === undefined) return dailyMaintenanceBefore(wallMs, time.value);
  const [from = 0, until = 0] = lastDays.get(time) ?? [];
  if (from <= wallMs && wallMs < until) return from;
  // A node that is too old to know the zone still needs a daily time.
  const zone = knownZone(time.zone) ?? "UTC";
  const today = Temporal.Instant.fromEpochMilliseconds(shownDate(wallMs).getTime())
    .toZonedDateTimeISO(zone).toPlainDate().toPlainDateTime()
    .add({ milliseconds: Math.floor(time.value % dayMs) });
  const times = [-2, -1, 0, 1]
    .map((days) => today.add({ days }).toZonedDateTime(zone).epochMilliseconds);
  const last = times.findLast((at) => at <= wallMs) ?? wallMs;
  lastDays.set(time, [last, times.find((at) => at > wallMs) ?? last]);
  return last;
}

/** The first occurrence after `wallMs`. */
export function nextDailyTime(wallMs: number, time: TimeOfDay): number {
  // A day on which the clocks change is longer or shorter, but never by half.
  return lastDailyTime(lastDailyTime(wallMs, time) + 1.5 * dayMs, time);
}

/** A time zone's name in its usual spelling; undefined if this runtime does not know the zone. */
export function knownZone(name: string): string | undefined {
  try {
    return new Temporal.ZonedDateTime(0n, name).timeZoneId;
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}
