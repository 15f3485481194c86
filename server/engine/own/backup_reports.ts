// The reports that `backup` sends, as records of the pool. So every node can warn of a backup that
// has stopped, also when the computer that ran it is gone.

import {
  backupIdOf,
  type BackupNews,
  backupRecords,
  type BackupReport,
  withNews,
} from "../../../shared/backup/backup_report.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import type { OwnRecords } from "./own_records.ts";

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
  const records = await Array.fromAsync(own.all(backupRecords));
  return records.map(({ id, value }) => ({ id, ...value }))
    .sort((one, other) => one.target < other.target ? -1 : 1);
}

/** Removes a report. @throws {SkyringError} not_found, and as OwnRecords.remove() */
export async function removeBackupReport(own: OwnRecords, id: string): Promise<void> {
  if (/^[0-9a-f]+$/.test(id) && await own.get(backupRecords, id)) {
    return await own.remove(backupRecords, id);
  }
  throw new SkyringError("not_found", "Cannot find that backup: it has never reported to the pool");
}
