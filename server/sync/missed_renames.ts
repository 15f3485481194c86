// Infers the folder renames in a gap of the change feed, if the pool cannot replay them: the
// checkpoint is missing or invalid, or the records have expired. Inference can
// miss a rename, so replaced_folders.ts checks the folders that seem to have stayed.

import {
  bare,
  foldersAbove,
  isInAny,
  movedName,
  outermostIn,
  parentOf,
} from "../../shared/base/paths.ts";
import { type FolderRename, inSequence } from "../../shared/sync/folder_renames.ts";
import { forEachConcurrent } from "../platform/work/semaphore.ts";
import { ifKnown } from "../command/folder_reports.ts";
import { takenInPool } from "./local_folders.ts";
import { conditions, rangeOf, type StateDatabase } from "./state_database.ts";
import type { Pass } from "./sync_pass.ts";
import { isStalled } from "./sync_state.ts";
import { doubtFolders } from "./replaced_folders.ts";

const askedAtOnce = 8;
const lookupsMax = 5;

/**
 * Asks the pool which synced folders were renamed, and queues the same renames for the local disk.
 * @returns false if the pool is still renaming a folder; all renames then wait for a later pass
 */
export async function queueMissedRenames(pass: Pass): Promise<boolean> {
  const { state } = pass;
  // Check whether the cached pool listing shows synced files at new paths. If so, refresh it below
  // even if no rename is found: the folder may have been renamed back since it was listed.
  const hasMovedFiles = state.database.number(
    `SELECT 1 FROM dirty CROSS JOIN synced USING (name) WHERE size > 0 AND wasIgnored IS NULL
    AND NOT EXISTS (SELECT 1 FROM remote WHERE name = synced.name AND cid = synced.cid)
    AND EXISTS (SELECT 1 FROM remote WHERE cid = synced.cid) LIMIT 1`,
  ) > 0;
  let moves = await lookUpMoves(pass);
  // Folders are looked up separately, so a concurrent rename can make the results inconsistent.
  // Refresh the pool's file list and look them up again, until two results in a row agree.
  for (
    let count = 1, previous = hasMovedFiles ? "" : "[]";
    JSON.stringify(moves) !== previous && count < lookupsMax;
    count++
  ) {
    previous = JSON.stringify(moves);
    await pass.remote.update();
    moves = await lookUpMoves(pass);
  }
  const times = state.renames.flatMap(({ isInferred, activeAt }) => isInferred ? [activeAt] : []);
  const activeAt = times.length === 0 ? Date.now() : Math.max(...times);
  const waiting = moves.map((one) => ({ ...one, isCommitted: false, isInferred: true, activeAt }));
  state.hasFeedGap = waiting.some((one) => !isStalled(one) && hasOldNames(state.database, one));
  state.renames = [
    ...state.renames.filter(({ isInferred }) => !isInferred),
    ...state.hasFeedGap ? waiting : inSequence(moves, takenInPool(state.database)).map((one) => ({
      ...one,
      isCommitted: true,
      activeAt: 0,
    })),
  ];
  if (!state.hasFeedGap) {
    const followed = moves.flatMap(({ from, to }) => [from, to]);
    doubtFolders(
      state,
      state.database.folders.names("isInPool").filter((name) => !isInAny(name, followed)),
    );
    state.filesBeforeGap = [];
  }
  return !state.hasFeedGap;
}

/**
 * Whether the pool's rename of folder `from` to `to` looks unfinished, because a synced file exists
 * in both folders. It compares paths and content, so it also works without file IDs.
 */
function hasOldNames(database: StateDatabase, { from, to }: FolderRename): boolean {
  return database.synced.names(
    `name >= ?1 AND name < ?2 AND ${conditions.isUntouched} AND ${conditions.hasNewName} LIMIT 1`,
    ...rangeOf(from),
    to,
  ).length > 0;
}

/**
 * Asks the pool which synced folders were renamed, and returns the renames sorted by old name. It
 * omits subfolders that only moved along with their parent.
 */
async function lookUpMoves(pass: Pass): Promise<FolderRename[]> {
  const { context, folder, state: { database, filesBeforeGap } } = pass;
  // The entry of an ignored file may be long outdated. A freed file has the same flag, but counts.
  const skipped = new Set(database.local.names("skipped IS NOT NULL"));
  const changed = database.rows(
    `SELECT name, modifiedAt, wasIgnored FROM dirty CROSS JOIN synced USING (name)
    WHERE wasMoved IS NULL AND NOT EXISTS (
      SELECT 1 FROM remote WHERE remote.name = synced.name AND remote.cid = synced.cid
      AND coalesce(remote.modifiedAt = synced.modifiedAt, 1))`,
  ).filter(({ name, wasIgnored }) =>
    !wasIgnored || outermostIn(String(name), skipped) === undefined
  );
  for (const { name, modifiedAt } of filesBeforeGap) {
    if (database.remote.get(name)?.modifiedAt !== modifiedAt) changed.push({ name, modifiedAt });
  }
  const lastWrites = new Map<string, number>();
  for (const { name, modifiedAt } of changed) {
    for (const above of foldersAbove(`${name}.`)) {
      lastWrites.set(above, Math.max(lastWrites.get(above) ?? 0, Number(modifiedAt)));
    }
  }
  const moved = new Map(database.folders.where("formerAt IS NOT NULL"));
  for (const [name, { formerAt = 0 }] of moved) lastWrites.set(name, formerAt);
  const current = new Map<string, string>();
  await forEachConcurrent([...lastWrites], askedAtOnce, async ([from, at]) => {
    const asked = moved.get(from)?.formerName ?? from;
    const move = await ifKnown(context.client.folders.movedSince(`${folder}/${bare(asked)}`, at));
    const to = move?.to?.startsWith(`${folder}/`) ? move.to.slice(folder.length + 1) : "";
    if (to !== "") current.set(from, to);
    else if (move?.isMoved === false) current.set(from, asked);
  });
  const moves = [...current].filter(([from, to]) => {
    const parent = parentOf(from);
    return to !== movedName(from, { from: parent, to: current.get(parent) ?? parent });
  });
  return moves.sort().map(([from, to]) => ({ from, to }));
}
