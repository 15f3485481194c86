// Decides when scheduled maintenance may start, so that the disks of an idle node can spin down.
// Maintenance is allowed for a short period (the "window") whenever the disk is in use anyway, and
// once a day. The daily time is the same on all nodes, because one node's maintenance also wakes
// the disks of its peers.

import { isoTime } from "./times.ts";

const [minuteMs, dayMs] = [60_000, 86_400_000];
/** The default time of daily maintenance, 03:00 UTC, as an offset from midnight. */
export const defaultMaintenanceTime = 180 * minuteMs;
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

/** The latest daily `time` of UTC at or before `wallMs`, in milliseconds since the epoch. */
export function dailyMaintenanceBefore(wallMs: number, time = defaultMaintenanceTime): number {
  return Math.floor((wallMs - time) / dayMs) * dayMs + time;
}

/** Reads a time of day with its zone: `02:00 Europe/Berlin`, `18:00 UTC` or `03:00+09:00`. */
export function parseTimeOfDay(text: string): TimeOfDay | undefined {
  const pattern =
    /^([01]?\d|2[0-3]):([0-5]\d) *(?:Z|UTC|([+-])(0\d|1[0-4]):([0-5]\d)|([a-z][\w/+-]+))$/i;
  const [, hour, minute, sign, zoneHours = 0, zoneMinutes = 0, zone] = pattern.exec(text.trim()) ??
    [];
  if (hour === undefined) return undefined;
  const offset = (Number(zoneHours) * 60 + Number(zoneMinutes)) * (sign === "-" ? -1 : 1);
  const value = ((Number(hour) * 60 + Number(minute) - offset) * minuteMs + dayMs) % dayMs;
  return { value, zone };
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

  /**
   * Whether maintenance may start now. `day` is the latest daily maintenance time, so a window
   * that was missed during sleep opens on waking.
   */
  isOpen({ now, day }: Readonly<Record<"now" | "day", number>>): boolean {
    if (day !== this.#day) this.open(now);
    this.#day = day;
    return now - this.#openedAt < maintenanceWindowMs;
  }
}
