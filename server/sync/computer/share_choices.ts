// Routes the folder choices of `sync --all`. A running engine applies those about its subfolders.
// Choices about a whole share, or about a share that is not synced, are applied here.

import { join } from "node:path";
import { shareKey } from "../../../shared/team/computers/shares.ts";
import type { FolderChoice } from "../../../shared/team/computers/sync_settings.ts";
import { type Command, isFailureOfPool } from "../../command/command.ts";
import { reasonOf } from "../../transfer/local/local_entry.ts";
import { freeStoppedFolder } from "../free_space.ts";
import type { ChoiceOutcome, SyncControls } from "../sync_controls.ts";
import type { FolderEngines } from "./folder_engines.ts";
import { isShareFolder, type LocalShare, type Offer, readView } from "./share_folders.ts";

interface ChoicePorts {
  readonly command: Command;
  readonly root: string;
  readonly controls: SyncControls;
  readonly engines: FolderEngines;
}

/** Finds the innermost synced share that contains a pool folder, or else a share that is not. */
export function shareOf(shares: readonly LocalShare[], folder: string): LocalShare | undefined {
  const around = shares.filter((share) => folder.startsWith(share.folder))
    .sort((a, b) => b.folder.length - a.folder.length);
  return around.find(({ isSelected }) => isSelected) ?? around[0];
}

/** The pending choices for the engine of a share, or without `id` for that of the home folder. */
export function choicesFor({ root, controls }: ChoicePorts, id?: string): FolderChoice[] {
  return controls.choices.filter(({ folder }) => {
    const share = shareOf(readView(root).shares, folder);
    return share?.id === id && share?.folder !== folder;
  });
}

/**
 * Applies the choices that no engine handles. `arrange` saves a change of the selected shares. It
 * is called after files are freed, because a full disk cannot save anything.
 */
export async function applyShareChoices(
  { command, root, controls, engines }: ChoicePorts,
  { offered, arrange }: { offered: readonly string[]; arrange: (chosen: Offer["chosen"]) => void },
): Promise<void> {
  for (const choice of controls.choices) {
    const [{ action, folder }, { shares, container }] = [choice, readView(root)];
    const share = shareOf(shares, folder);
    if (share === undefined) continue;
    const [inner, isOffered] = [folder.slice(share.folder.length), offered.includes(share.folder)];
    // Left pending, this choice would undo a later deselection of its share.
    const isOverridden = action === "select" && inner !== "" &&
      controls.choices.slice(controls.choices.indexOf(choice))
        .some((one) => one.folder === share.folder && one.action !== "select");
    if (isOverridden) controls.finish(choice, {});
    if (isOverridden || inner !== "" && share.isSelected && isOffered) continue;
    const path = join(root, container, share.name ?? "");
    let outcome: ChoiceOutcome = action === "free" ? { note: `${folder} has no local files` } : {};
    if (isOffered && inner !== "" && action === "select") {
      if (await existsInPool(command, folder)) {
        await engines.stop((plan) => plan.root === path);
        arrange({ key: shareKey(share.folder), isSelected: true, only: inner.normalize("NFC") });
        outcome = { note: `selected ${folder}, and any files directly in its parent folders` };
      } else outcome = { error: `Cannot select ${folder}: there is no such folder` };
    } else if (!isOffered || inner !== "" && action !== "free") {
      const why = isOffered ? `select ${share.folder} first` : "it is no longer shared with you";
      outcome = { error: `Cannot ${action} ${folder}: ${why}` };
    } else if (action === "free" && isShareFolder(path, share.id)) {
      await engines.stop((plan) => plan.root === path);
      const freed = { root: path, folder: share.folder.slice(0, -1), inner };
      outcome = await freeStoppedFolder(command, freed).catch((error) => {
        if (command.signal.aborted || isFailureOfPool(error)) throw error;
        // Retrying a local failure forever would keep all other folders from starting.
        return { error: `Cannot free ${folder}: ${reasonOf(error)}` };
      });
    }
    if (inner === "" && isOffered) {
      const isSelected = action === "select";
      await engines.stop((plan) => plan.root === path);
      // As with any folder, selecting a share also selects its deselected subfolders.
      arrange({ key: shareKey(folder), isSelected, only: isSelected ? "" : undefined });
    }
    controls.finish(choice, outcome);
  }
}

async function existsInPool({ client }: Command, folder: string): Promise<boolean> {
  for await (const _ of client.files.list(folder, { copies: false })) return true;
  return false;
}
