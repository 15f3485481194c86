// Keeps a restore from the trash from mixing a data set with other files. A data set's name belongs
// to the folder that has it now, or else to the one that was deleted last.

import { hasCode, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { isImplied } from "../../../../shared/files/file_labels.ts";
import {
  dataSetOf,
  type FrozenFolder,
  type FrozenLabel,
  isPartOf,
  markerLabelOf,
} from "../../../../shared/files/frozen.ts";
import { rejoinedDataSet } from "../../../../shared/files/frozen_rules.ts";
import type { Pool } from "../../files/pool.ts";
import type { DeletedFile } from "../../files/version_queries.ts";

/** A deleted file under the name that the restore gives it. */
interface Returning extends Pick<DeletedFile, "name" | "headers" | "operation"> {
  readonly wholeFolder: string | undefined;
}

/**
 * Decides for one page of the trash, which lists the last deleted file first.
 * @returns for a file that must stay in the trash, the folder whose name is in use
 */
export async function findMixedFolders(
  pool: Pick<Pool, "frozenTally">,
  page: readonly Returning[],
): Promise<(file: Returning) => string | undefined> {
  const [seen, restored] = [new Set<string>(), new Array<FrozenFolder>()];
  for (const file of page) {
    const dataSet = rejoinedDataSet(file, file);
    if (dataSet === undefined || seen.has(dataSet.root)) continue;
    seen.add(dataSet.root);
    const last = page.find((one) => one.name.startsWith(dataSet.root) && !isImplied(one));
    if (last?.operation !== file.operation) continue;
    if (!(await pool.frozenTally(dataSet)).hasOthers) restored.push(dataSet);
  }
  return (file) => {
    if (isImplied(file)) return undefined;
    const around = restored.filter(({ root }) => file.name.startsWith(root));
    if (around.length === 0) return rejoinedDataSet(file, file)?.root;
    return around.find((dataSet) => !isPartOf(dataSet, file))?.root;
  };
}

/**
 * Finds the data sets of a page whose markers were purged, or were dropped by a later folder's
 * rename. Their files return as ordinary ones, since a label without a marker would only lock them.
 * @returns whether a deleted file is of such a data set
 */
export async function findUnmarkedFiles(
  pool: Pick<Pool, "peek" | "versions">,
  page: readonly DeletedFile[],
): Promise<(file: DeletedFile) => boolean> {
  const unmarked: FrozenFolder[] = [];
  const seen = new Set<string>();
  const isHidden = (error: unknown): boolean => hasCode(error, "not_found", "forbidden");
  for (const file of page) {
    const { id, root } = dataSetOf(file.name, file) ?? {};
    if (id === undefined || root === undefined || seen.has(id + root)) continue;
    seen.add(id + root);
    // A caller who may not read the marker cannot restore it, so their files become ordinary too.
    const markers = await undefinedIf(isHidden, markersAt(pool, root)) ?? [];
    if (!markers.some((label) => label?.id === id)) unmarked.push({ id, root });
  }
  return (file) => unmarked.some((dataSet) => isPartOf(dataSet, file));
}

/** The labels of a folder's current, earlier and deleted markers. */
async function markersAt(
  pool: Pick<Pool, "peek" | "versions">,
  root: string,
): Promise<(FrozenLabel | undefined)[]> {
  const { items, deleted = [] } = await pool.versions(root);
  return [await pool.peek(root), ...items, ...deleted].map(markerLabelOf);
}

/** The error for a restore that would merge a data set with another folder of the same name. */
export function folderTaken(name: string): SkyringError {
  const text = `Cannot restore ${name}: another folder has that name now, and one of the two is ` +
    "a data set. Restore it under another name";
  return new SkyringError("conflict", text, { data: { name } });
}
