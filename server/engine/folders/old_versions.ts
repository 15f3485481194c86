// The kept versions below the old name of a renamed folder. A version never changes its name: a
// rename stores the present one under the new name, and puts a delete marker on the old one.

import { undefinedIf } from "../../../shared/base/errors.ts";
import { isLocked } from "../../../shared/files/object_lock.ts";
import { renamed } from "../../../shared/folders/attachment.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import type { Order, Pair } from "../files/moves.ts";
import type { Pool, VersionInfo } from "../files/pool.ts";
import { versionPages } from "../files/version_lists.ts";

const removedAtOnce = 16;

/** A folder whose files have all been given their new names. */
export interface MovedFolder extends Pair {
  readonly goesOn: Order["goesOn"] | undefined;
}

/** dropMovedVersions(), bound to a node's pool. */
export type DropMovedVersions = (folder: MovedFolder) => Promise<boolean>;

/**
 * Purges each deleted old name whose only version is now stored under the new name. Otherwise the
 * old bucket would keep every file forever. `pool` must reach every name, because the caller has
 * already lost access to the old folder. @returns false if the time budget ran out first
 */
export async function dropMovedVersions(
  { pool, now }: { readonly pool: Pool; readonly now: () => number },
  { goesOn = () => true, ...pair }: MovedFolder,
): Promise<boolean> {
  let isDone = true;
  const clear = async (versions: readonly VersionInfo[]): Promise<void> => {
    const [latest] = versions;
    if (latest === undefined || latest.file !== undefined) return;
    const { name } = latest;
    const contents = versions.flatMap(({ file }) => file ?? []);
    const moved = await pool.peek(renamed(name, pair).normalize("NFC"));
    const hasMoved = name.endsWith("/") ||
      contents.length <= 1 && contents.every(({ cid }) => cid === moved?.cid);
    if (!hasMoved || contents.some((file) => isLocked(file, now()))) return;
    if (!(isDone &&= goesOn())) return;
    // The marker goes last, or the file would be there again.
    for (const { versionId } of versions.toReversed()) {
      await undefinedIf("not_found", pool.kept.remove(name, { versionId }));
    }
    if (contents.length > 0) await undefinedIf("not_found", pool.giveUp(name, now()));
  };
  let unfinished: readonly VersionInfo[] = [];
  for await (const page of versionPages(pool.kept, { prefix: pair.from, fresh: true })) {
    const byName = [...Map.groupBy([...unfinished, ...page], ({ name }) => name).values()];
    unfinished = byName.pop() ?? []; // The next page may have more versions of the last name.
    await forEachConcurrent(byName, removedAtOnce, clear);
    if (!isDone) return false;
  }
  await clear(unfinished);
  return isDone;
}
