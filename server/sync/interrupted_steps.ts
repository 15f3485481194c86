// Recovers the results of steps that finished just before a crash. A round commits its plan before
// it starts, but its results only at the end. Without those results, a file that changes again
// before the next pass would look new on both sides, and become a duplicate or a conflict copy.
//
// Invariant: a result is recovered only if the local file still exists. A file that a power failure
// has lost must not count as deleted.

import { kindOf } from "../../shared/files/file_attributes.ts";
import {
  type CommonFile,
  type Content,
  isFolder,
  isSameIdentity,
  type Step,
} from "../../shared/sync/sides.ts";
import { commonOf } from "../../shared/sync/sync_plan.ts";
import { isFailureOfPool } from "../command/command.ts";
import { type LocalEntry, requireAsFound } from "../transfer/local/local_entry.ts";
import { hasContent } from "../transfer/same_content.ts";
import { pathOfRow } from "./local_scanner.ts";
import { flushMovedFiles, storeSyncedVersions } from "./sync_durability.ts";
import type { Pass } from "./sync_pass.ts";
import type { PlannedStep } from "./sync_state.ts";
import type { Survey } from "./sync_survey.ts";

/** Adds transfers and moves of files to the state. `steps` must be in the order of execution. */
export function recordPlan({ state }: Pass, steps: readonly Step[], survey: Survey): void {
  for (const { deed, name, from = name } of steps) {
    const isIncoming = deed === "pull" || deed === "keep both" || deed === "move here";
    if (isFolder(name) || !(isIncoming || deed === "push" || deed.startsWith("move"))) continue;
    const base = state.common.get(from);
    const source = isIncoming
      ? { remote: survey.there.get(name) }
      : { local: deed === "push" ? survey.here.get(name) : base };
    state.planned.push({ name, from, baseCid: base?.cid, ...source });
  }
}

/**
 * Records the finished steps of an interrupted round as synced. Call it after both trees are
 * updated, and before folder renames are applied. @throws as storeSyncedVersions()
 */
export async function recoverSteps(pass: Pass): Promise<void> {
  const { root, state, state: { database } } = pass;
  const steps = state.planned.splice(0);
  if (steps.length === 0 || state.isCopy || state.isUnbound || state.isUnproven) return;
  const names = JSON.stringify(steps.flatMap(({ name, from }) => [name, from]));
  const inodes = JSON.stringify(steps.flatMap(({ local }) => local?.inode || []));
  const isListed = "IN (SELECT value FROM json_each(?))";
  const entries = database.local
    .where(`skipped IS NULL AND (name ${isListed} OR inode ${isListed})`, names, inodes)
    .map(([inner, row]): LocalEntry => {
      const { isRecent = false, device = 0 } = row;
      return { ...row, inner, path: pathOfRow(root, [inner, row]), isRecent, device };
    });
  const byName = new Map(entries.map((entry) => [entry.inner, entry]));
  const byInode = new Map(entries.map((entry) => [entry.inode, entry]));
  const stored = new Map(database.synced.where(`name ${isListed}`, names));
  const common = state.common = new Map(stored);
  for (const step of steps) {
    const { name, from, local, remote } = step;
    const [base, found] = [
      common.get(from),
      local ? byInode.get(local.inode ?? 0) : byName.get(name),
    ];
    // The save lane may have stored this result already, or a later one.
    if (found === undefined || base?.cid !== step.baseCid || base?.isUnflushed) continue;
    const result = remote
      ? await matches(pass, found, remote) && commonOf(found, remote)
      : await sentVersion(pass, step, found);
    if (!result) continue;
    // A move to another disk downloads the file first, and may not have deleted the old one.
    if (local || !byName.has(from) || isSameIdentity(found, base)) common.delete(from);
    common.set(name, result);
  }
  await flushMovedFiles(pass, await storeSyncedVersions(pass, stored));
}

/** Returns the synced version after an upload or a move in the pool, if that has finished. */
async function sentVersion(
  pass: Pass,
  { name, from, local }: PlannedStep,
  found: LocalEntry,
): Promise<CommonFile | undefined> {
  const { common, database: { remote } } = pass.state;
  const [base, file] = [common.get(from), remote.get(name)];
  if (!file || !local || !isSameIdentity(found, local)) return undefined;
  if (from !== name) {
    if (!base?.id || file.id !== base.id || remote.get(from)?.id === base.id) return undefined;
    // A power failure may have undone the local rename.
    if (found.inner === from || file.cid !== base.cid) return undefined;
    return { ...base, ctime: undefined, modifiedAt: file.modifiedAt };
  }
  const isUploaded = file.cid !== base?.cid && file.size === local.size &&
    file.mtime === local.mtime;
  if (!isUploaded) return undefined;
  const isEdited = found.mtime > local.mtime && found.size > 0;
  return isEdited || await matches(pass, found, file) ? commonOf(local, file) : undefined;
}

async function matches({ command }: Pass, local: LocalEntry, content: Content): Promise<boolean> {
  if (local.size !== content.size || kindOf(local) !== kindOf(content)) return false;
  command.signal.throwIfAborted();
  try {
    const isSame = await hasContent(command, { local, content, hashes: new Map() });
    requireAsFound(local.path, local);
    return isSame;
  } catch (error) {
    if (isFailureOfPool(error) || command.signal.aborted) throw error;
    return false; // The next round handles a file that has changed or is unreadable.
  }
}
