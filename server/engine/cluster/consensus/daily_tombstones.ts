// Consensus looks for removable registers every minute. This rounds its cutoff down to the daily
// maintenance time, so that a day's deletions expire together and wake the disk only once.

import type { TimeOfDay } from "../../../../shared/base/maintenance_window.ts";
import { lastDailyTime } from "../../../platform/work/daily_time.ts";
import type { RegisterRows } from "../../../../shared/cluster/consensus/consensus_port.ts";
import type { Database } from "../../../platform/disk/database.ts";

/** Wraps `rows` so that removable() rests for the day once a whole pass has found nothing. */
export function withDailyTombstones(
  rows: RegisterRows,
  { database, maintenanceTime }: {
    readonly database: Database;
    readonly maintenanceTime?: () => TimeOfDay;
  },
): RegisterRows {
  let preload: "none" | "running" | "done" = "none";
  let finishedCutoff: number | undefined;
  return {
    ...rows,
    removable({ beforeMs, after, limit }) {
      const cutoff = lastDailyTime(beforeMs, maintenanceTime?.());
      if (cutoff === finishedCutoff) return [];
      const read = () => rows.removable({ beforeMs: cutoff, after, limit });
      // Consensus must not block while a disk spins up, so load the batch in the background.
      if (preload === "none") {
        const loading = database.preload(
          [cutoff],
          () => read()?.map(({ slot, key }) => [rows.get(slot, key), rows.floor(slot)]),
        );
        if (loading !== undefined) preload = "running";
        void loading?.then(() => preload = "done");
      }
      if (preload === "running") return undefined;
      preload = "none";
      const found = read();
      if (after === undefined && found?.length === 0) finishedCutoff = cutoff;
      return found;
    },
  };
}
