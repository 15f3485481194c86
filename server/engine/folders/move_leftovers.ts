// Moving files out of a shared folder leaves them in its trash. If that move only undoes a mistaken
// one, they should not stay readable there.

import { idOf } from "../../../shared/files/file_history.ts";
import { leftoversOf } from "../../../shared/files/move_leftovers.ts";
import { newTally } from "../../../shared/files/tally.ts";
import { type Purged, purgeFiles } from "../bulk/purges.ts";
import type { Pass } from "../bulk/runner.ts";
import { parseTrashCursor, trashCursorText } from "../bulk/trash_pages.ts";
import { changeEach, entryOf, type Pair } from "../bulk/work.ts";
import { authorOf } from "../people/guarded_pool.ts";
import type { FolderWork } from "./operation_kind.ts";

/**
 * Purges the trash entries that are left behind when a move is undone. `pairs` are the sources and
 * destinations of the move back.
 */
export function purgeLeftovers(work: FolderWork, pairs: readonly Pair[]): Pass {
  const [prefix, originOf] = [commonPrefix(pairs), newNames(pairs)];
  const read = (name: string) => entryOf(work.names, name);
  return {
    mustFinish: true,
    async page(cursor) {
      const { wholePool: pool, ports: purger, pageSize: limit } = work;
      const query = { prefix, limit, after: parseTrashCursor(cursor), fresh: true };
      const { items, next } = await pool.deleted(query);
      const lineage = await work.names.renames.lineage();
      const context = {
        user: authorOf(purger.caller),
        now: work.names.now(),
        lineage,
        entryOf: read,
      };
      const files: Purged[] = [];
      // A separate tally keeps purged files out of the job's count of moved files.
      const cleanup = { ...work, pool, tally: newTally(work.tally.begunAt) };
      await changeEach(cleanup, items, async ({ name, size }) => {
        const origin = originOf(name);
        const cids = origin === undefined ? [] : leftoversOf(name, { ...context, origin });
        if (cids.length === 0) return;
        for (const version of read(name).objectVersions) {
          if (version.kind !== "file" || !cids.includes(version.cid)) continue;
          await pool.kept.remove(name, { versionId: idOf(version) });
        }
        const { expiring } = read(name);
        const keeps = expiring.map(({ cid }) => cid).filter((cid) => !cids.includes(cid));
        files.push({ name, size, keeps, until: expiring[0]?.replacedAt ?? 0 });
      });
      await purgeFiles(cleanup, { purger, prefix, files, obeysHolds: false });
      return trashCursorText(next);
    },
  };
}

function newNames(pairs: readonly Pair[]): (name: string) => string | undefined {
  const targets = new Map(pairs.map(({ from, to }) => [from, to]));
  return (name) => {
    let from = name;
    while (from !== "" && !targets.has(from)) from = folderAbove(from);
    return from === "" ? undefined : targets.get(from) + name.slice(from.length);
  };
}

function commonPrefix(pairs: readonly Pair[]): string {
  let prefix = pairs[0]?.from ?? "";
  for (const { from } of pairs) while (!from.startsWith(prefix)) prefix = folderAbove(prefix);
  return prefix;
}

/** The folder that contains a file or a folder; "" at the top. */
export function folderAbove(name: string): string {
  return name.replace(/[^/]*\/?$/, "");
}
