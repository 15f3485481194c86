// Decides when scheduled maintenance may start, so that the disks of an idle node can spin down.
// Maintenance is allowed for a short period (the "window") whenever the disk is in use anyway, and
// once a day. The daily time is the same on all nodes, because one node's maintenance also wakes
// the disks of its peers.

import { isoTime, shownDate } from "./times.ts";

const [minuteMs, dayMs] = [60_000, 86_400_000];
/** The default time of daily maintenance, 03:00 UTC. */
export const defaultMaintenanceTime: TimeOfDay = { value: 180 * minuteMs };
/**
 * How long a maintenance window stays open: long enough for each background task to run, but
 * shorter than most disks' spin-down timeouts.
 */
export const maintenanceWindowMs = 300_000;

/** What a clock shows, in milliseconds since midnight. */
export interface TimeOfDay {
  readonly value: number;
  /** The clock's IANA time zone, whose daylight saving time applies. By default UTC. */
  readonly zone?: string | undefined;
}

/** The day that was last computed for a time. The catalog asks once for each tombstone. */
const lastDays = new WeakMap<TimeOfDay, readonly [from: number, until: number]>();

/**
 * The latest daily maintenance time at or before `wallMs`, in milliseconds since the epoch. A time
 * that a change of the clocks skips comes that much later, and one that it repeats comes once.
 */
export function dailyMaintenanceBefore(wallMs: number, time = defaultMaintenanceTime): number {
  const { value, zone } = time;
  if (zone === undefined) return Math.floor((wallMs - value) / dayMs) * dayMs + value;
  const [from = 0, until = 0] = lastDays.get(time) ?? [];
  if (from <= wallMs && wallMs < until) return from;
  // A node that is too old to know the zone still has a daily time.
  const knownAs = knownZone(zone) ?? "UTC";
  const today = Temporal.Instant.fromEpochMilliseconds(shownDate(wallMs).getTime())
    .toZonedDateTimeISO(knownAs).toPlainDate().toPlainDateTime();
  const times = [-2, -1, 0, 1].map((days) =>
    today.add({ days }).add({ milliseconds: Math.floor(value % dayMs) }).toZonedDateTime(knownAs)
      .epochMilliseconds
  );
  const last = times.findLast((at) => at <= wallMs) ?? wallMs;
  lastDays.set(time, [last, times.find((at) => at > wallMs) ?? last]);
  return last;
}

/** The first daily maintenance time after `wallMs`. */
export function dailyMaintenanceAfter(wallMs: number, time: TimeOfDay): number {
  // A day on which the clocks change is longer or shorter, but never by half.
  return dailyMaintenanceBefore(dailyMaintenanceBefore(wallMs, time) + 1.5 * dayMs, time);
}

/** Reads a time of day with its zone: `02:00 Europe/Berlin`, `18:00 UTC` or `03:00+09:00`. */
export function parseTimeOfDay(text: string): TimeOfDay | undefined {
  const pattern =
    /^([01]?\d|2[0-3]):([0-5]\d) *(?:Z|([+-])(0\d|1[0-4]):([0-5]\d)|([a-z][\w/+-]+))$/i;
  const [, hour, minute, sign, zoneHours = 0, zoneMinutes = 0, name = "UTC"] =
    pattern.exec(text.trim()) ?? [];
  const zone = knownZone(name);
  if (hour === undefined || zone === undefined) return undefined;
  const offset = (Number(zoneHours) * 60 + Number(zoneMinutes)) * (sign === "-" ? -1 : 1);
  const value = ((Number(hour) * 60 + Number(minute) - offset) * minuteMs + dayMs) % dayMs;
  return zone === "UTC" ? { value } : { value, zone };
}

/** The opposite: `02:00 Europe/Berlin`, or `18:00 UTC`. */
export function formatTimeOfDay({ value, zone = "UTC" }: TimeOfDay): string {
  return `${isoTime(value % dayMs).slice(11, 16)} ${zone}`;
}

/** Tracks the periods in which a node may start maintenance. The first begins at startup. */
export class MaintenanceWindow {
  #day: number | undefined;
  #openedAt = 0;

  /** Opens or extends the maintenance window. `now` is monotonic time in milliseconds. */
  open(now: number): void {
    this.#openedAt = now;
  }

  /** Whether maintenance may start now. A daily window missed during sleep opens on waking. */
  isOpen(
    { now, wallMs, time }: {
      readonly now: number;
      readonly wallMs: number;
      readonly time?: TimeOfDay;
    },
  ): boolean {
    const day = dailyMaintenanceBefore(wallMs, time);
    if (day !== this.#day) this.open(now);
    this.#day = day;
    return now - this.#openedAt < maintenanceWindowMs;
  }
}

/** A time zone's name in its usual spelling; undefined if this runtime does not know the zone. */
function knownZone(name: string): string | undefined {
  try {
    return new Temporal.ZonedDateTime(0n, name).timeZoneId;
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}
