// Moving files out of a shared folder leaves them in its trash. If that move only undoes a mistaken
// one, they should not stay readable there.

import { undefinedIf } from "../../../shared/base/errors.ts";
import { isLeftoverOf } from "../../../shared/files/move_leftovers.ts";
import { mayPurge } from "../../../shared/files/purge_rights.ts";
import { newTally } from "../../../shared/files/tally.ts";
import { trashFilter } from "../../../shared/files/trash_level.ts";
import { purgeFiles } from "../bulk/purges.ts";
import type { Pass } from "../bulk/runner.ts";
import { parseTrashCursor, trashCursorText, trashPages } from "../bulk/trash_pages.ts";
import { entryOf, isFolder, type Pair } from "../bulk/work.ts";
import type { Pool } from "../files/pool.ts";
import { authorOf } from "../people/guarded_pool.ts";
import type { FolderWork } from "./operation_kind.ts";

/** Purges the old names of moved files, as far as holds and the caller's permissions allow. */
export function purgeLeftovers(work: FolderWork, pairs: readonly Pair[]): Pass {
  const prefix = commonPrefix(pairs);
  const targets = new Map(pairs.map(({ from, to }) => [from, to]));
  const newEntryOf = (name: string) => {
    let from = name;
    while (from !== "" && !targets.has(from)) from = folderAbove(from);
    return from === ""
      ? undefined
      : entryOf(work.names, targets.get(from) + name.slice(from.length));
  };
  return {
    async page(cursor) {
      const { pool, ports: purger, pageSize: limit } = work;
      const query = { prefix, limit, after: parseTrashCursor(cursor), fresh: true };
      // The caller's permission may have moved with the folder.
      const page = await undefinedIf("forbidden", pool.deleted(query));
      const user = authorOf(purger.caller);
      const files = (page?.items ?? []).filter((file) => {
        const target = newEntryOf(file.name);
        return target !== undefined && mayPurge(purger.caller, file) &&
          isLeftoverOf(entryOf(work.names, file.name), { target, user });
      }).map(({ name, size, deletedAt }) => ({ name, size, until: deletedAt }));
      // The job's own tally counts moved files.
      const tally = newTally(work.tally.begunAt);
      await purgeFiles({ ...work, tally }, { purger, prefix, files, obeysHolds: true });
      return trashCursorText(page?.next ?? null);
    },
  };
}

/** How many files the caller sees in the trash under the old names. */
export async function countLeftovers(pool: Pool, pairs: readonly Pair[]): Promise<number> {
  const isOldName = trashFilter({ picks: pairs.map(({ from }) => from) });
  let count = 0;
  for await (const { items } of trashPages(pool, commonPrefix(pairs))) {
    count += items.filter((file) => !isFolder(file.name) && isOldName(file)).length;
  }
  return count;
}

function commonPrefix(pairs: readonly Pair[]): string {
  let prefix = pairs[0]?.from ?? "";
  for (const { from } of pairs) while (!from.startsWith(prefix)) prefix = folderAbove(prefix);
  return prefix;
}

/** The folder that contains a file or a folder; "" at the top. */
function folderAbove(name: string): string {
  return name.replace(/[^/]*\/?$/, "");
}
