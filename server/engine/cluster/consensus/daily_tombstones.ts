// Consensus looks for expired tombstones every minute. This rounds its cutoff down to the daily
// maintenance time, so that a day's deletions expire together and wake the disk only once.

import { dailyMaintenanceBefore } from "../../../../shared/base/maintenance_window.ts";
import type { RegisterRows } from "../../../../shared/cluster/consensus/consensus_port.ts";
import type { Database } from "../../../platform/disk/database.ts";

/** Wraps `rows` so that tombstones() looks for newly expired tombstones only once a day. */
export function withDailyTombstones(rows: RegisterRows, database: Database): RegisterRows {
  let preloadedCutoff: number | undefined;
  let finishedCutoff: number | undefined;
  return {
    ...rows,
    tombstones({ beforeMs, limit }) {
      const cutoff = dailyMaintenanceBefore(beforeMs);
      if (cutoff === finishedCutoff) return [];
      const read = () => rows.tombstones({ beforeMs: cutoff, limit });
      // Consensus must not block while a disk spins up. If the rows must first be loaded, do that
      // in the background and return none for now. A later call returns them.
      const loading = cutoff === preloadedCutoff ? undefined : database.preload([cutoff], read);
      void loading?.then(() => preloadedCutoff = cutoff);
      if (loading !== undefined) return [];
      const found = read();
      if (found.length === 0) finishedCutoff = cutoff;
      return found;
    },
  };
}
