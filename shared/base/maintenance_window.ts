// Decides when scheduled maintenance may start, so that the disks of an idle node can spin down.
// Maintenance is allowed for a short period (the "window") whenever the disk is in use anyway, and
// once a day. The daily time is the same on all nodes, because one node's maintenance also wakes
// the disks of its peers.

const dayMs = 86_400_000;
/** The start of daily maintenance, 03:00 UTC, as an offset from midnight. */
const dailyOffsetMs = 3 * 3_600_000;
/**
 * How long a maintenance window stays open: long enough for each background task to run, but
 * shorter than most disks' spin-down timeouts.
 */
export const maintenanceWindowMs = 300_000;

/** The latest daily maintenance time at or before `wallMs`, in milliseconds since the epoch. */
export function dailyMaintenanceBefore(wallMs: number): number {
  return Math.floor((wallMs - dailyOffsetMs) / dayMs) * dayMs + dailyOffsetMs;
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
  isOpen({ now, wallMs }: { readonly now: number; readonly wallMs: number }): boolean {
    const day = dailyMaintenanceBefore(wallMs);
    if (day !== this.#day) this.open(now);
    this.#day = day;
    return now - this.#openedAt < maintenanceWindowMs;
  }
}
