// The folder renames that have begun and not ended, as this node's catalog shows them.

import type { UnfinishedRename } from "../../../shared/admin/pool_job.ts";
import { decodeEntry } from "../../../shared/files/file_entry.ts";
import { moveHeader } from "../../../shared/files/file_labels.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import type { Catalog } from "../names/catalog.ts";
import { type FollowedCatalog, followRecords } from "../own/followed_records.ts";
import { renameRecords } from "./rename_records.ts";

/** The markers of a rename are written after its record, and reach every node within this time. */
const markedWithinMs = 600_000;

/** Returns the unfinished renames. It reads the markers of an old, finished one only once. */
export function followUnfinishedRenames(
  { catalog, now }: {
    readonly catalog: FollowedCatalog & Pick<Catalog, "get">;
    readonly now: () => number;
  },
): () => UnfinishedRename[] {
  const records = followRecords(catalog, renameRecords);
  const finished = new WeakSet<UnfinishedRename>();
  const moveIdOf = (folder: string): string | undefined =>
    decodeEntry(catalog.get(fileKey(folder))?.value).current?.headers?.[moveHeader];
  return () =>
    records().map(({ value }) => value).filter((rename) => {
      if (finished.has(rename)) return false;
      const id = moveIdOf(rename.from);
      if (id !== undefined && id === moveIdOf(rename.to)) return true;
      if (now() - rename.begunAt > markedWithinMs) finished.add(rename);
      return false;
    });
}
