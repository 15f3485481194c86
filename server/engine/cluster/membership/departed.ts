// Empties the data folder of a node that has left for good. The leaver marks the folder as its last
// step. The next start removes identity, database and blocks before it opens anything, and begins
// as a new node. The group's secret and the token stay. The mark is removed last, so after a crash
// the next start repeats the work.

import { join } from "node:path";
import {
  namesIn,
  readIfThere,
  removeIfThere,
  statIfThere,
  writeDurably,
} from "../../../platform/disk/durable_file.ts";
import { diskFailure } from "../../../platform/disk/disk_failure.ts";
import { syncFolder } from "../../../platform/work/system.ts";

const markFile = "left";
const emptied = [
  "thumbnails",
  "skyring.db",
  "skyring.db-wal",
  "skyring.db-shm",
  "references.db-wal",
  "references.db-shm",
  "references.db",
  "index.db-wal",
  "index.db",
  "blocks",
  "identity",
  "snapshots",
  "renewing",
  "collector.json",
  "catalog-summary",
  "sweep.json",
  "last-run.json",
];
const blockPart = /^(?:segments|lists|quarantine|staging|reserve|checked|imported|\d{6,})$/;

/** Marks the folder: its node `id` has left. Durable once resolved. @throws {SkyringError} */
export async function markDeparted(folder: string, id: string): Promise<void> {
  const text = `${JSON.stringify({ version: 1, left: id })}\n`;
  await writeDurably(join(folder, markFile), text);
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
      const path = join(folder, name);
      if (name === "blocks" && await isElsewhere(path, folder)) await empty(path);
      else await removeIfThere(path, { recursive: true });
      await syncFolder(folder);
    }
  } catch (cause) {
    throw diskFailure(cause, { action: "empty", path: folder });
  }
  return true;
}

/** Whether a folder is a link or a mount point, which its owner has arranged and wants to keep. */
async function isElsewhere(path: string, parent: string): Promise<boolean> {
  const found = await statIfThere(path);
  if (found?.isDirectory !== true) return false;
  return (await Deno.lstat(path)).isSymlink || found.dev !== (await Deno.stat(parent)).dev;
}

/** Removes what a node has put there. The rest of that disk is not its own. */
async function empty(folder: string): Promise<void> {
  for (const name of namesIn(folder).filter((one) => blockPart.test(one))) {
    await removeIfThere(join(folder, name), { recursive: true });
  }
  await syncFolder(folder);
}
