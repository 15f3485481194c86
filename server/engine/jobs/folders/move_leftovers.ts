// Moving files out of a folder can leave them in its trash or kept versions. If that move only
// undoes a mistaken one, they should not stay readable there.

import { isFolder, movedName, parentOf } from "../../../../shared/base/paths.ts";
import { idOf } from "../../../../shared/files/file_history.ts";
import { fileKey } from "../../../../shared/files/file_record.ts";
import { leftoversOf } from "../../../../shared/files/move_leftovers.ts";
import { newTally } from "../../../../shared/files/tally.ts";
import { type Purged, purgeFiles } from "../bulk/purges.ts";
import { listPass, type Pass, step } from "../bulk/runner.ts";
import { changeEach, type Pair } from "../bulk/work.ts";
import { readRange } from "../../names/catalog_scan.ts";
import { authorOf } from "../../access/people/guarded_pool.ts";
import type { FolderWork } from "./operation_kind.ts";
import { entryOf } from "../../files/file_records.ts";

/**
 * Returns the job passes that purge the copies left behind when a move is undone. `pairs` are the
 * sources and destinations of the move back, and `since` is when the original move began.
 */
export function purgeLeftovers(
  work: FolderWork,
  { pairs, since }: { readonly pairs: readonly Pair[]; readonly since: number },
): Pass[] {
  const prefix = commonPrefix(pairs);
  const handle = (files: readonly Pair[]) => purgePage(work, { prefix, files, since });
  const { catalog } = work.names;
  // Scan the catalog, because the trash omits a name that has only kept versions.
  const folderPass = (pair: Pair): Pass => ({
    async page(cursor) {
      const after = cursor === undefined ? undefined : fileKey(cursor);
      const { entries, next } = await catalog.whenCached(() =>
        readRange(catalog, { kind: "file", prefix: pair.from, after })
      );
      const names = entries.filter(({ value }) => value.deleted).map(({ key }) => key.name);
      await handle(names.map((from) => ({ from, to: movedName(from, pair) })));
      return next?.name ?? null;
    },
  });
  return [
    // A fresh listing brings the other nodes' changes into this node's catalog.
    step(() => work.wholePool.entries({ prefix, limit: 1, fresh: true })),
    ...listPass(pairs.filter(({ from }) => !isFolder(from)), { pageSize: work.pageSize, handle }),
    ...pairs.filter(({ from }) => isFolder(from)).map(folderPass),
  ].map((pass) => ({ ...pass, mustFinish: true }));
}

async function purgePage(
  work: FolderWork,
  { prefix, files, since }: {
    readonly prefix: string;
    readonly since: number;
    readonly files: readonly Pair[];
  },
): Promise<void> {
  const { wholePool: pool, ports: purger, names } = work;
  const read = (name: string) => entryOf(names, name);
  const lineage = await names.renames.lineage();
  const context = { user: authorOf(purger.caller), now: names.now(), lineage, entryOf: read };
  const purged: Purged[] = [];
  // A separate tally keeps purged files out of the job's count of moved files.
  const cleanup = { ...work, pool, tally: newTally(work.tally.begunAt) };
  const items = files.map(({ from, to }) => ({ name: from, origin: to }));
  await changeEach(cleanup, items, async ({ name, origin }) => {
    const leftovers = leftoversOf(name, { ...context, origin, since });
    if (leftovers === undefined) return;
    const { cids, kept } = leftovers;
    if (kept !== undefined) await pool.kept.remove(name, { versionId: idOf(kept) });
    // A delete marker without versions would reveal the name, and block the bucket's deletion.
    const [marker, older] = read(name).objectVersions;
    if (marker?.kind === "marker" && older === undefined) {
      await pool.kept.remove(name, { versionId: idOf(marker) });
    }
    if (cids.length === 0) return;
    const { expiring } = read(name);
    const size = expiring.find(({ cid }) => cids.includes(cid))?.size ?? 0;
    const keeps = expiring.map(({ cid }) => cid).filter((cid) => !cids.includes(cid));
    purged.push({ name, size, keeps, until: expiring[0]?.replacedAt ?? 0 });
  });
  await purgeFiles(cleanup, { purger, prefix, files: purged, overridesHold: true });
}

function commonPrefix(pairs: readonly Pair[]): string {
  let prefix = pairs[0]?.from ?? "";
  for (const { from } of pairs) while (!from.startsWith(prefix)) prefix = parentOf(prefix);
  return prefix;
}
