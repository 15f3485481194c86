// Empties the data folder of a node that has left for good. The leaver marks the folder as its last
// step. The next start removes identity, database and blocks before it opens anything, and begins
// as a new node. The group's secret and the token stay. The mark is removed last, so after a crash
// the next start repeats the work.

import { join } from "node:path";
import { SkyringError } from "../../../shared/base/errors.ts";
import {
  readIfThere,
  removeIfThere,
  syncFolder,
  writeDurably,
} from "../../platform/disk/durable_file.ts";

const markFile = "left";
const emptied = [
  "skyring.db",
  "skyring.db-wal",
  "skyring.db-shm",
  "blocks",
  "identity",
  "snapshots",
  "renewing",
  "collector.json",
];

/** Marks the folder: its node `id` has left. Durable once resolved. @throws {SkyringError} */
export async function markDeparted(folder: string, id: string): Promise<void> {
  const text = `${JSON.stringify({ version: 1, left: id })}\n`;
  await writeDurably(join(folder, markFile), new TextEncoder().encode(text), { mode: 0o600 });
}

/** Whether a folder is marked. @throws {SkyringError} disk_failed */
export async function hasDeparted(folder: string): Promise<boolean> {
  return await readIfThere(join(folder, markFile)) !== undefined;
}

/**
 * Empties a marked folder. The caller holds the folder's lock and has opened nothing.
 * @returns whether it was marked. @throws {SkyringError} disk_failed
 */
export async function emptyIfDeparted(folder: string): Promise<boolean> {
  if (!await hasDeparted(folder)) return false;
  try {
    for (const name of [...emptied, markFile]) {
      await removeIfThere(join(folder, name), { recursive: true });
      await syncFolder(folder);
    }
  } catch (cause) {
    throw new SkyringError("disk_failed", `Cannot empty ${folder}: the disk refused`, {
      cause,
      data: { folder },
    });
  }
  return true;
}
