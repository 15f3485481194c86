// Stores a backup's local state between commands: one folder for each target, with the cache of its
// index, the position of an interrupted check, and a count of crashed runs. Losing the folder costs
// only time, so errors here are ignored.

import { join } from "node:path";
import * as v from "valibot";
import { backupIdOf } from "../../shared/backup/backup_report.ts";
import type { Crashes } from "../../shared/backup/run_times.ts";
import { readIfThere, removeIfThere, writeDurably } from "../platform/disk/durable_file.ts";
import { parseJsonAs } from "../platform/work/json.ts";

const crashesFile = "unfinished";
const crashesShape = v.object({ count: v.number(), startedAt: v.number() });

/** The folder below `root` for the target with this path or URL. */
export function cacheFolderOf(root: string, target: string): string {
  return join(root, "backup-cache", backupIdOf(target));
}

/** Deletes a target's folder. @throws never */
export async function removeCacheFolder(folder: string): Promise<void> {
  await removeIfThere(folder, { recursive: true }).catch(() => false);
}

/** The consecutive runs whose process died. Call it only between runs. @throws never */
export async function readCrashes(folder: string | undefined): Promise<Crashes | undefined> {
  if (folder === undefined) return undefined;
  const bytes = await readIfThere(join(folder, crashesFile)).catch(() => undefined);
  return parseJsonAs(crashesShape, bytes);
}

/** Performs a run, which counts as crashed until it returns or throws. @throws as `run` */
export async function countingCrashes<Result>(
  folder: string | undefined,
  run: () => Promise<Result>,
): Promise<Result> {
  if (folder === undefined) return await run();
  const path = join(folder, crashesFile);
  const count = ((await readCrashes(folder))?.count ?? 0) + 1;
  await Deno.mkdir(folder, { recursive: true, mode: 0o700 })
    .then(() => writeDurably(path, JSON.stringify({ count, startedAt: Date.now() })))
    .catch(() => undefined);
  return await run().finally(() => removeIfThere(path).catch(() => false));
}
