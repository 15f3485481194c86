// Applies the user's requests to select, deselect or free a subfolder during a sync pass.

import { isInAny } from "../../shared/base/paths.ts";
import { deselectFolder, selectFolder } from "../../shared/sync/folder_selection.ts";
import {
  flagMissingFiles,
  innerName,
  isBeingRenamed,
  pendingDeselections,
  settleDeselected,
} from "./deselected_folders.ts";
import { freeFolder } from "./free_space.ts";
import { rangeOf } from "./state_database.ts";
import type { Pass } from "./sync_pass.ts";
import type { SyncState } from "./sync_state.ts";
import type { Survey } from "./sync_survey.ts";

/** Ends a pass whose state was moved from memory back to disk. The caller starts another. */
export class StateReopened extends Error {}

/**
 * Protects the files that are missing from deselected folders. It includes the folders whose
 * deselection is still pending, because a rename that is applied first would change their names.
 */
export function protectMissingFiles(pass: Pass): void {
  const pending = pendingDeselections(pass);
  flagMissingFiles({ ...pass.state, deselected: [...pass.state.deselected, ...pending] });
}

/**
 * Applies the pending choices in order, and reports the outcome of each to the host.
 * @returns whether both sides must be checked again, since folders were freed or selected
 */
export async function applyChoices(
  pass: Pass,
  { held, isHolding }: { readonly held: Survey["held"]; readonly isHolding: boolean },
): Promise<boolean> {
  const { host, state, state: { database } } = pass;
  // Forget the files that have left a deselected folder, before it can be selected again.
  if (!isHolding) settleDeselected(state, held);
  const before = state.deselected;
  const only = host.onlyFolder?.read();
  // A full disk keeps the request pending. Applying it twice would undo later choices.
  if (only !== undefined && only.id !== state.selectionId) {
    changeSelection(state, { name: only.name, isSelected: true, isOnly: true });
    state.selectionId = only.id;
    pass.commit();
  }
  if (only !== undefined && !pass.store.isUnsaved) host.onlyFolder?.clear();
  protectMissingFiles(pass);
  for (const choice of host.choices?.() ?? []) {
    const [{ action, folder }, name] = [choice, innerName(pass, choice)];
    const refuse = (why: string) =>
      host.controls?.finish(choice, { error: `Cannot ${action} ${folder}: ${why}` });
    if (name === undefined || name === "" && action !== "select") {
      refuse(`expected a synced subfolder's full name in the pool, as in ${pass.folder}/NAME`);
    } else if (name !== "" && !database.remote.hasWithin(name) && !database.local.hasWithin(name)) {
      refuse("there is no such folder; it may have been renamed");
    } else if (name !== "" && isBeingRenamed(name, held)) {
      refuse("it is being renamed; try again afterwards");
    } else if (action === "free" && (isHolding || state.suspects.length > 0)) {
      refuse("sync is holding back local changes; answer its question first");
    } else {
      const addsParents = action === "select" && isInAny(name.slice(0, -1), state.deselected);
      changeSelection(state, { name, isSelected: action === "select" });
      pass.commit();
      if (action === "free") {
        const wasUnsaved = pass.store.isUnsaved;
        host.controls?.finish(choice, await freeFolder(pass, name));
        if (wasUnsaved) throw new StateReopened();
        return true;
      }
      host.controls?.finish(choice, addsParents ? { note: selectedWithParents(folder) } : {});
    }
  }
  const hasSelected = before.some((name) => !isInAny(name, state.deselected));
  if (!isHolding) settleDeselected(state, held);
  return hasSelected;
}

/** The message for selecting a folder inside a deselected one. */
export function selectedWithParents(folder: string): string {
  return `selected ${folder}, and its parent folders' own files and future subfolders`;
}

function changeSelection(
  state: SyncState,
  { name, isSelected, isOnly }: { name: string; isSelected: boolean; isOnly?: boolean },
): void {
  const { database, deselected: before } = state;
  const subfoldersOf = (parent: string) =>
    database.names(
      `SELECT DISTINCT
        substr(name, 1, length(?1) + instr(substr(name, length(?1) + 1), '/')) AS name
      FROM (SELECT name FROM remote UNION ALL SELECT name FROM local)
      WHERE name > ?1 AND name < ?2`,
      ...rangeOf(parent),
    );
  const after = isSelected
    ? selectFolder(isOnly ? subfoldersOf("") : before, { folder: name, subfoldersOf })
    : deselectFolder(before, name);
  for (const one of new Set(before).symmetricDifference(new Set(after))) database.markAllDirty(one);
  state.deselected = after;
  if (!isSelected || before.every((one) => after.includes(one))) return;
  state.needsSpaceCheck = true;
  // The pool may have been rolled back while nobody compared this folder with it.
  state.bootId = undefined;
  state.hasUncheckedListing = true;
}
