// The reports that `backup` sends, as records of the pool. So every node can warn of a backup that
// has stopped, also when the computer that ran it is gone.

import * as v from "valibot";
import {
  backupIdOf,
  type BackupNews,
  backupRecords,
  type BackupReport,
  reportTextMax,
  withNews,
} from "../../../../shared/backup/backup_report.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { OwnRecords } from "./own_records.ts";
import { ownFolders } from "../../../../shared/names/own_names.ts";

/**
 * Like `backupRecords`, but a write waits until every reachable node has it, so that all dashboards
 * show the change at once.
 */
const urgentRecords = { ...backupRecords, isUrgent: true } as const;

/** Advice that an admin has dismissed for the whole pool. */
export const dismissals = {
  folder: `${ownFolders.records}dismissed/`,
  shape: v.object({}),
  isUrgent: true,
} as const;

/** Adds news to the report of its target. @throws as OwnRecords.change() */
export async function noteBackup(
  own: OwnRecords,
  heard: { readonly news: BackupNews; readonly now: number },
): Promise<void> {
  const id = backupIdOf(heard.news.target);
  const change = { id, edit: (before: BackupReport | undefined) => withNews(before, heard) };
  if (heard.news.onlyIfKnown) await own.changeIfThere(backupRecords, change);
  else await own.change(backupRecords, change);
}

/** All reports, in the order of their targets. @throws as OwnRecords.all() */
export async function listBackups(own: OwnRecords): Promise<(BackupReport & { id: string })[]> {
  const records = await Array.fromAsync(own.all(backupRecords, { tolerate: true }));
  return records.map(({ id, value }) => ({ id, ...value }))
    .sort((one, other) => one.target < other.target ? -1 : 1);
}

/** Removes a report. @throws {SkyringError} not_found, and as OwnRecords.remove() */
export async function removeBackupReport(own: OwnRecords, id: string): Promise<void> {
  if (/^[0-9a-f]+$/.test(id) && await own.get(backupRecords, id)) {
    return await own.remove(urgentRecords, id);
  }
  throw new SkyringError("not_found", "Cannot find that backup: it has never reported to the pool");
}

/**
 * Records in a backup's status report which node runs the backup, and how often. A deleted report
 * is recreated, so that a scheduled backup cannot be hidden. If the report names another node of
 * the pool, it is changed only if `claim` is set. `claim: "new"` also clears the run history.
 */
export async function announcePlan(own: OwnRecords, { name, node, nodes, everyMs, now, claim }: {
  readonly name: string;
  readonly node: string;
  readonly nodes: () => readonly { readonly id: string }[];
  readonly everyMs: number;
  readonly now: number;
  readonly claim?: "new" | "existing";
}): Promise<void> {
  const id = backupIdOf(name);
  const known = own.localIndex(backupRecords).all().find((one) => one.id === id)?.value;
  // If the report names a node that is no longer in the pool, assign it to this node. The old ID
  // may have been this node's own, since backup plans survive a change of node ID.
  const isSettled = known?.node === node
    ? known.everyMs === everyMs
    : nodes().some((one) => one.id === known?.node);
  if (isSettled && !claim) return;
  const heard = { news: { target: name, everyMs }, now };
  await own.change(urgentRecords, {
    id,
    edit: (before) => ({ ...withNews(claim === "new" ? undefined : before, heard), node }),
  });
}

/** Marks a backup run as failed, in case the run was stopped before it could report the failure. */
export async function noteFailedRun(
  own: OwnRecords,
  { id, error, startedAt, now }: { id: string; error: string; startedAt: number; now: number },
): Promise<void> {
  await own.changeIfThere(backupRecords, {
    id,
    edit(report) {
      const [last] = report.runs;
      const run = {
        id: last && last.state !== "done" && last.seenAt >= startedAt ? last.id : String(startedAt),
        state: "failed",
        error: error.slice(0, reportTextMax),
      } as const;
      return withNews(report, { news: { target: report.target, run }, now });
    },
  });
}

/** Whether the pool has no backup, and no admin has dismissed the reminder. */
export function needsBackupReminder(own: OwnRecords): boolean {
  return [...own.localIndex(backupRecords).all()].length === 0 &&
    !own.localIndex(dismissals).all().some(({ id }) => id === "backup");
}

/** Hides the reminder to set up a backup, on every node's dashboard. */
export async function dismissBackupReminder(own: OwnRecords): Promise<void> {
  await own.change(dismissals, { id: "backup", edit: () => ({}) });
}
