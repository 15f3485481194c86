// Decides when scheduled maintenance may start, so that the disks of an idle node can spin down.
// The window opens whenever the disk is in use anyway, and once a day. The daily time is the same
// on all nodes, because one node's maintenance also wakes the disks of its peers.

const dayMs = 86_400_000;
/** 03:00 UTC. */
const dailyOffsetMs = 3 * 3_600_000;
/** Long enough for each background task to run, and shorter than most spin-down timeouts. */
export const maintenanceWindowMs = 300_000;

/** The latest daily maintenance time at or before `wallMs`, in milliseconds since the epoch. */
export function dailyMaintenanceBefore(wallMs: number): number {
  return Math.floor((wallMs - dailyOffsetMs) / dayMs) * dayMs + dailyOffsetMs;
}

/** The window of one node. It starts open. */
export class MaintenanceWindow {
  #day: number | undefined;
  #openedAt = 0;

  /** Opens or extends the window. `now` is monotonic, in milliseconds. */
  open(now: number): void {
    this.#openedAt = now;
  }

  /** A machine that was asleep at the daily time gets its window when it wakes. */
  isOpen({ now, wallMs }: { readonly now: number; readonly wallMs: number }): boolean {
    const day = dailyMaintenanceBefore(wallMs);
    if (day !== this.#day) this.open(now);
    this.#day = day;
    return now - this.#openedAt < maintenanceWindowMs;
  }
}
