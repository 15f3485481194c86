// Recognizes the pool's folders while they are deselected. A folder has no ID, so it is identified
// by its files. Those of a freed folder are not in the synced tree, so a sample is kept instead.
//
// Invariant: a sample is renewed only while it still matches the pool's folder. It therefore never
// describes another folder that has taken the name.

import { foldersAboveAll, parentOf } from "../../shared/base/paths.ts";
import { conditions, rangeOf, type StateDatabase } from "./state_database.ts";
import type { SyncState } from "./sync_state.ts";

type FolderSample = SyncState["folderSamples"][number];

const idsMax = 8;
const isInside = "name >= ?1 AND name < ?2";

/** Whether the pool's folder of this name still has a file that sync has seen in it. */
export function isRecognized(
  { database, filesBeforeGap, folderSamples }: SyncState,
  folder: string,
): boolean {
  if (hasSyncedFile(database, folder)) return true;
  const [{ remote }, range] = [database, rangeOf(folder)];
  const samples = folderSamples.filter(({ name }) => name.startsWith(folder));
  if (samples.length > 0) {
    const ids = JSON.stringify(samples.flatMap(({ ids }) => ids));
    const seenAt = samples.reduce((latest, one) => Math.max(latest, one.seenAt), 0);
    const isSampled = "(modifiedAt <= ?3 OR id IN (SELECT value FROM json_each(?4)))";
    if (remote.names(`${isInside} AND ${isSampled} LIMIT 1`, ...range, seenAt, ids).length > 0) {
      return true;
    }
  }
  return filesBeforeGap.some(({ name, id, modifiedAt }) => {
    const file = name.startsWith(folder) ? remote.get(name) : undefined;
    return file?.modifiedAt === modifiedAt || id !== undefined && file?.id === id;
  });
}

/** Whether the pool's folder of this name still has one of its synced files. */
export function hasSyncedFile({ synced }: StateDatabase, folder: string): boolean {
  return synced.names(
    `${isInside} AND (${conditions.isUntouched} OR EXISTS (
      SELECT 1 FROM remote WHERE id = synced.id AND +name >= ?1 AND +name < ?2)) LIMIT 1`,
    ...rangeOf(folder),
  ).length > 0;
}

/** Whether a folder has a sample, and none of its files exists in the pool under any name. */
export function isSampleGone({ database, folderSamples }: SyncState, folder: string): boolean {
  const ids = folderSamples.find(({ name }) => name === folder)?.ids;
  const isSampled = "id IN (SELECT value FROM json_each(?)) LIMIT 1";
  return ids !== undefined && database.remote.names(isSampled, JSON.stringify(ids)).length === 0;
}

/** Updates the samples in a deselected folder. Call it before its freed files are forgotten. */
export function sampleFolders(state: SyncState, deselected: string): void {
  const { database, database: { local, synced } } = state;
  const changedFolders = (condition: string) =>
    foldersAboveAll(database.names(
      `SELECT min(name) || '.' AS name FROM dirty WHERE ${isInside} AND ${condition}
      GROUP BY rtrim(name, replace(name, '/', ''))`,
      ...rangeOf(deselected),
    ));
  const freed = changedFolders(
    "name IN (SELECT name FROM synced) AND name NOT IN (SELECT name FROM local)",
  );
  const samples = new Map(state.folderSamples.map((sample) => [sample.name, sample]));
  for (const name of changedFolders("1")) {
    if (!name.startsWith(deselected)) continue;
    const old = samples.get(name);
    if (!local.has(name)) samples.delete(name);
    else if (old !== undefined || freed.has(name)) {
      const last = old ?? { name, ids: [], seenAt: 0 };
      samples.set(name, isRecognized(state, name) ? takeSample(database, last) : last);
    } else if (!synced.hasWithin(name)) {
      if (!isCovered(state, name)) samples.set(name, takeSample(database, { name, seenAt: 0 }));
    }
  }
  state.folderSamples = [...samples.values()];
}

/**
 * Samples the folders that were freed by a release without samples. Call it before the change feed
 * is read, since the next change may be a replacement.
 */
export function addMissingSamples(state: SyncState): void {
  if (state.hasSamples) return;
  state.hasSamples = true;
  const { database, database: { local, synced, folders } } = state;
  const sampled = new Set(state.folderSamples.map(({ name }) => name));
  const names = state.deselected
    .flatMap((name) => local.names(`${isInside} AND ${conditions.isFolder}`, ...rangeOf(name)));
  for (const name of new Set(names).difference(sampled)) {
    if (synced.hasWithin(name) || isCovered(state, name)) continue;
    const known = folders.get(name);
    // If the pool once lacked this folder, any files under its name belong to another one.
    if (known !== undefined && !known.isInPool) {
      state.folderSamples.push({ name, ids: [], seenAt: 0 });
    } else {
      const newest = `SELECT max(modifiedAt) FROM remote WHERE ${isInside}`;
      const seenAt = database.number(newest, ...rangeOf(name));
      state.folderSamples.push(takeSample(database, { name, seenAt }));
    }
  }
}

/** Whether a folder is inside a new local folder, whose sample also covers its subfolders. */
function isCovered({ deselected, database }: SyncState, name: string): boolean {
  return !deselected.includes(name) && !database.remote.hasWithin(parentOf(name));
}

function takeSample(
  database: StateDatabase,
  { name, seenAt }: Pick<FolderSample, "name" | "seenAt">,
): FolderSample {
  const range = rangeOf(name);
  const ids = database.remote.where(`${isInside} LIMIT ${idsMax}`, ...range)
    .flatMap(([, { id }]) => id ?? []);
  const changedAt = database.number(
    `SELECT max(modifiedAt) FROM dirty CROSS JOIN remote USING (name) WHERE ${isInside}`,
    ...range,
  );
  return { name, ids, seenAt: Math.max(seenAt, changedAt) };
}
