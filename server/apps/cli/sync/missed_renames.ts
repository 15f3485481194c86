// Reconstructs the folder renames that the change feed could not report, because the cursor had
// expired or the node is of an earlier release. The pool remembers where each folder went.

import { renamed } from "../../../../shared/folders/attachment.ts";
import { type FolderRename, inSequence } from "../../../../shared/sync/folder_renames.ts";
import { bare, foldersAbove, parentFolder } from "../../../../shared/sync/sides.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import { ifKnown } from "../verbs/folder_reports.ts";
import type { Pass } from "./sync_pass.ts";

const askedAtOnce = 8;

/** Returns renames that, applied in order, give each synced folder its current name. */
export async function findMissedRenames(pass: Pass): Promise<FolderRename[]> {
  const { command, folder, state: { database, hidesNames } } = pass;
  // An encrypted name depends on its folder, so the pool cannot rename such folders.
  if (hidesNames) return [];
  const changed = database.rows(
    `SELECT name, modifiedAt FROM dirty CROSS JOIN synced USING (name)
    WHERE wasMoved IS NULL AND wasIgnored IS NULL AND NOT EXISTS (
      SELECT 1 FROM remote WHERE remote.name = synced.name AND remote.cid = synced.cid
      AND coalesce(remote.modifiedAt = synced.modifiedAt, 1))`,
  );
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
    const move = await ifKnown(command.client.folders.movedSince(`${folder}/${bare(asked)}`, at));
    const to = move?.to?.startsWith(`${folder}/`) ? move.to.slice(folder.length + 1) : "";
    if (to !== "") current.set(from, to);
    else if (move?.isMoved === false) current.set(from, asked);
  });
  const moves = [...current].filter(([from, to]) => {
    const parent = parentFolder(from);
    return to !== renamed(from, { from: parent, to: current.get(parent) ?? parent });
  });
  return inSequence(moves.map(([from, to]) => ({ from, to })));
}
