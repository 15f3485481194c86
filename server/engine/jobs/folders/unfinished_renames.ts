// The folder renames that have begun and not ended, as this node's catalog shows them.

import { unlessDamaged } from "../../names/catalog_damage.ts";
import type { UnfinishedRename } from "../../../../shared/upkeep/admin/pool_job.ts";
import { decodeEntry } from "../../../../shared/files/file_entry.ts";
import { moveHeader } from "../../../../shared/files/file_labels.ts";
import { fileKey } from "../../../../shared/files/file_record.ts";
import type { Catalog } from "../../names/catalog.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { renameRecords } from "./rename_records.ts";
import type { CatalogEntry } from "../../../../shared/names/catalog_entry.ts";

/**
 * Returns a function that lists unfinished renames. Only its first call scans all rename records.
 */
export function followUnfinishedRenames(
  { catalog, own }: {
    readonly catalog: Pick<Catalog, "get" | "onChange">;
    readonly own: OwnRecords;
  },
): () => UnfinishedRename[] {
  const index = own.localIndex(renameRecords);
  const moveIdIn = (entry: CatalogEntry | undefined): string | undefined =>
    decodeEntry(entry?.value).current?.headers?.[moveHeader];
  const moveIdOf = (folder: string): string | undefined =>
    moveIdIn(unlessDamaged(() => catalog.get(fileKey(folder))));
  /** Folders whose catalog entry may have the move-in-progress header. Each call rechecks them. */
  let marked: Set<string> | undefined;
  catalog.onChange((changes) => {
    for (const { entry } of changes) {
      const { kind, name } = entry.key;
      if (kind === "file" && name.endsWith("/") && moveIdIn(entry) !== undefined) marked?.add(name);
    }
  });
  return () => {
    marked ??= new Set(index.all().map(({ value }) => value.from));
    const unfinished: UnfinishedRename[] = [];
    for (const folder of marked) {
      const id = moveIdOf(folder);
      if (id === undefined) marked.delete(folder);
      for (const { value } of id === undefined ? [] : index.at(folder)) {
        if (value.from === folder && id === moveIdOf(value.to)) unfinished.push(value);
      }
    }
    return unfinished;
  };
}
