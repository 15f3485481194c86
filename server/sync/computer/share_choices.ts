// Routes the folder choices of `sync --all`. A share's engine applies them while it keeps running.
// If the share is not synced, or a pending choice stops it, they are applied here, in their order.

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
    return share?.id === id && !(share && willStop(share, controls.choices));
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
    const isStopping = willStop(share, controls.choices);
    if (share.isSelected && isOffered && !isStopping) continue;
    const [path, key] = [join(root, container, share.name ?? ""), shareKey(share.folder)];
    let outcome: ChoiceOutcome = action === "free" ? { note: `${folder} has no local files` } : {};
    const refuse = (why: string) => ({ error: `Cannot ${action} ${folder}: ${why}` });
    try {
      if (!isOffered) outcome = refuse("it is no longer shared with you");
      else if (action === "select" && !isStopping) {
        if (inner === "" || await existsInPool(command, folder)) {
          await engines.stop((plan) => plan.root === path);
          const only = { id: crypto.randomUUID(), name: inner.normalize("NFC") };
          arrange({ key, isSelected: true, only });
          const note = `selected ${folder}, and any files directly in its parent folders`;
          if (inner !== "") outcome = { note };
        } else outcome = refuse("there is no such folder");
      } else if (action === "deselect" && !isStopping) {
        outcome = refuse(`select ${share.folder} first`);
      } else if (action === "free" && isShareFolder(path, share.id)) {
        await engines.stop((plan) => plan.root === path);
        const freed = { root: path, folder: share.folder.slice(0, -1), inner };
        outcome = await freeStoppedFolder(command, freed);
      }
    } catch (error) {
      if (command.signal.aborted || isFailureOfPool(error)) throw error;
      // Retrying a local failure forever would block later choices, and all other folders.
      outcome = refuse(reasonOf(error));
    }
    if (inner === "" && isOffered && action !== "select") {
      await engines.stop((plan) => plan.root === path);
      arrange({ key, isSelected: false });
    }
    controls.finish(choice, outcome);
  }
}

function willStop(share: LocalShare, choices: readonly FolderChoice[]): boolean {
  return choices.some(({ action, folder }) => folder === share.folder && action !== "select");
}

async function existsInPool({ client }: Command, folder: string): Promise<boolean> {
  for await (const _ of client.files.list(folder, { copies: false })) return true;
  return false;
}
