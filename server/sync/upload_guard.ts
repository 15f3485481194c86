// Decides whether a local file or folder may be sent to the pool. A plan can be hours old when one
// of its steps runs, so these checks do not trust it: they read the disk and the current state.
//
// Invariant: every upload and every move in the pool calls requireSendable() immediately before it
// starts. An upload calls isExcluded() again before it is committed. A refusal changes nothing, and
// makes sync scan the name and plan it again.

import { foldersAbove, isFolder, isInAny } from "../../shared/base/paths.ts";
import type { Step } from "../../shared/sync/sides.ts";
import { changedMeanwhile } from "../transfer/local/local_entry.ts";
import { pendingDeselections } from "./deselected_folders.ts";
import { isReplaced } from "./local_folders.ts";
import { undecidedFolders } from "./replaced_folders.ts";
import type { Pass } from "./sync_pass.ts";
import { requirePresent, requireSameRoot } from "./sync_root.ts";
import type { Survey } from "./sync_survey.ts";
import { awaitsMissedRenames } from "./sync_state.ts";

/** A local name that is about to be written in the pool. */
interface Outgoing extends Pick<Step, "name" | "from"> {
  /** The local entries as they were when the change was planned. */
  readonly here: Survey["here"];
  /** Whether a whole folder is renamed, which is allowed even if it is deselected. */
  readonly isFolderRename?: boolean;
}

/**
 * Checks that a name is selected, that no pattern excludes it, and that each of its local folders
 * is the one that has the same path in the pool.
 * @throws {ChangedMeanwhile}; {CliFailure} if the whole synced folder was replaced or deselected
 */
export function requireSendable(pass: Pass, outgoing: Outgoing): void {
  requirePresent(pass);
  requireSameRoot(pass.root, pass.seen);
  const isSendable = isSelected(pass, outgoing) && hasPlannedFolders(outgoing) &&
    matchesPoolFolders(pass, outgoing) && !isExcluded(pass, outgoing);
  if (!isSendable) throw changedMeanwhile(outgoing.name);
}

/** Whether the ignore files or the lists of withheld files on the disk exclude a name now. */
export function isExcluded({ scanner }: Pass, { name, here }: Outgoing): boolean {
  // The temporary name of a swap exists only in the pool.
  const entry = here.get(name);
  if (entry === undefined) return false;
  return scanner.ignoresNow(entry) || !isFolder(name) && scanner.withholdsNow(entry);
}

function isSelected(pass: Pass, { name, from = name, isFolderRename }: Outgoing): boolean {
  const deselected = [...pass.state.deselected, ...pendingDeselections(pass)];
  return isFolderRename || !isInAny(name, deselected) && !isInAny(from, deselected);
}

/** Whether each folder on the path is still the one that was scanned. */
function hasPlannedFolders({ name, here }: Outgoing): boolean {
  return foldersAbove(`${name}.`).every((above) => {
    const folder = here.get(above);
    return folder === undefined || !isReplaced(folder);
  });
}

/** Whether no folder on the path may have been replaced, or was renamed on only one side. */
function matchesPoolFolders({ state }: Pass, { name, here, isFolderRename }: Outgoing): boolean {
  if (state.isUnapproved || awaitsMissedRenames(state)) return false;
  const renaming = state.renames.flatMap(({ from, to }) => [from ?? [], to ?? []].flat());
  if (isInAny(name, [...renaming, ...undecidedFolders(state)])) return false;
  // Small saves overtake a running pass, without checking who can read a folder that was emptied
  // and refilled in the pool. New files in such a folder must wait for that check.
  const isNew = !isFolder(name) && !state.database.remote.has(name);
  if (isNew && isInAny(name, state.refilledFolders)) return false;
  return isFolderRename || foldersAbove(name).every((above) => {
    const local = here.get(above);
    const known = state.database.folders.get(above);
    return !local?.born || local.inode === known?.inode && local.born === known.born;
  });
}
