// The kept versions below the old name of a renamed folder. A version never changes its name: a
// rename stores the present one under the new name, and puts a delete marker on the old one.

import type { HybridClock } from "../../../../shared/cluster/consensus/clock.ts";
import { undefinedIf } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { isLocked } from "../../../../shared/files/object_lock.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import { newNameOf, type Pair } from "../bulk/work.ts";
import type { VersionInfo } from "../../files/version_queries.ts";
import type { Pool } from "../../files/pool.ts";
import { versionPages } from "../../files/version_lists.ts";

const removedAtOnce = 16;

/**
 * Purges each deleted old name whose only version is now stored under the new name. Otherwise the
 * old bucket would keep every file forever. `pool` must reach every name, because the caller has
 * already lost access to the old folder. @returns the next `after`
 */
export async function dropMovedVersions(
  { pool, clock }: { readonly pool: Pool; readonly clock: HybridClock },
  { after, pageSize, ...pair }: Pair & {
    readonly after: string | undefined;
    readonly pageSize: number;
  },
): Promise<string | null> {
  const clear = async (versions: readonly VersionInfo[]): Promise<void> => {
    const [latest] = versions;
    if (latest === undefined || latest.file !== undefined) return;
    const { name } = latest;
    const contents = versions.flatMap(({ file }) => file ?? []);
    const to = newNameOf(name, pair);
    const moved = await pool.peek(to);
    const hasMoved = name.endsWith("/") ||
      contents.length <= 1 && contents.every(({ cid }) => cid === moved?.cid);
    if (!hasMoved || contents.some((file) => isLocked(file, clock.trusted()))) return;
    // The marker goes last, or the file would be there again.
    for (const { versionId } of versions.toReversed()) {
      await undefinedIf("not_found", pool.kept.remove(name, { versionId }));
    }
    if (contents.length === 0) return;
    // While versioning is suspended, a delete marker replaces the version whose id is "null", which
    // goes to the trash. The new name may lack that version, so it must not be purged.
    const left = (await earlierCids(pool, name)).filter((cid) => cid !== moved?.cid);
    const brought = left.length === 0 ? [] : await earlierCids(pool, to);
    const keeps = left.filter((cid) => !brought.includes(cid));
    await undefinedIf("not_found", pool.giveUp(name, clock.now(), keeps));
  };
  const names: VersionInfo[][] = [];
  const cursor = after === undefined ? undefined : { name: after };
  for await (
    const page of versionPages(pool.kept, { prefix: pair.from, fresh: true, after: cursor })
  ) {
    for (const version of page) {
      if (names.at(-1)?.[0]?.name !== version.name) names.push([]);
      names.at(-1)?.push(version);
    }
    // One more name shows that the list has all versions of those before it.
    if (names.length > pageSize) break;
  }
  const page = names.slice(0, pageSize);
  await forEachConcurrent(page, removedAtOnce, clear);
  return names.length > pageSize ? page.at(-1)?.[0]?.name ?? null : null;
}

async function earlierCids(pool: Pool, name: string): Promise<Cid[]> {
  const { items = [] } = await undefinedIf("not_found", pool.versions(name)) ?? {};
  return items.map(({ cid }) => cid);
}
