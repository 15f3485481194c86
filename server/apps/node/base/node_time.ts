// Opens a node's trusted clock with the evidence in its data folder.

import * as v from "valibot";
import { firstEvidence, type TimeEvidence } from "../../../../shared/base/trusted_time.ts";
import { TrustedClock } from "../../../engine/cluster/consensus/trusted_clock.ts";
import {
  readWaitingEvidence,
  saveWaitingEvidence,
} from "../../../engine/cluster/consensus/waiting_evidence.ts";
import type { Netmap } from "../../../engine/cluster/membership/netmap.ts";
import { readComparedAt } from "../../../engine/names/catalog_table.ts";
import { readClockMark } from "../../../engine/names/records.ts";
import type { LiveSettings } from "../../../engine/upkeep/admin/live_settings.ts";
import type { HealthFile } from "../../../engine/upkeep/health/health_file.ts";
import type { Database } from "../../../platform/disk/database.ts";
import { uptimeMs } from "../../../platform/disk/last_run.ts";
import type { Log } from "../../../platform/work/log.ts";
import { machineBootId } from "../../launch/machine.ts";
import type { NodeDisk } from "./node_disk.ts";
import type { Seat } from "../seat/seat.ts";

/** Opens the trusted clock. Call it before this start saves any time in the folder. */
export async function openTrustedClock(
  { disk, seat, log, live }: {
    readonly disk: NodeDisk;
    readonly seat: Seat;
    readonly log: Log;
    readonly live: LiveSettings;
  },
  { healthFile, netmap }: { readonly healthFile: HealthFile; readonly netmap: Netmap },
): Promise<TrustedClock> {
  const { database, awake } = disk;
  const saved = healthFile.read().time ?? readWaitingEvidence(database);
  const clock = new TrustedClock({
    saved: saved ?? evidenceInFolder(database, healthFile),
    followsCrash: database.wasUnclean,
    async save(time) {
      const warn = (error: unknown): void => log.warn("health_not_saved", { error });
      await Promise.all([
        healthFile.save({ time }).catch(warn),
        saveWaitingEvidence(database, time).catch(warn),
      ]);
    },
    maintenanceTime: live.maintenanceTime,
    wall: Date.now,
    running: awake.now,
    uptime: uptimeMs,
    bootId: machineBootId(),
    shared() {
      const profiles = netmap.aliveOthers().map((id) => netmap.profileOf(id))
        .filter((profile) => profile?.zone === seat.zone);
      if (profiles.length === 0) return undefined;
      return profiles.map((profile) => profile?.report?.strictTime ?? 0);
    },
  });
  netmap.onEvent((event) => {
    if (event.kind === "profile" && event.profile.report) clock.observe(event.profile.report);
  });
  // Otherwise, a crash could leave only the times that this start saves, which may be wrong.
  if (saved === undefined && clock.report().timeGap !== undefined) await clock.save();
  return clock;
}

/** For a folder without saved evidence, such as a new one, or one whose health file is lost. */
function evidenceInFolder(database: Database, healthFile: HealthFile): TimeEvidence {
  const { ledger } = healthFile.read();
  const times = [ledger?.uptime.at, readComparedAt(database), readClockMark(database)];
  const newest = Math.max(...times.map((time) => time ?? 0));
  const days = v.parse(v.fallback(v.array(v.number()), []), ledger?.tasks["old records"]?.position);
  return firstEvidence(Math.min(newest, Date.now()), days);
}
