// Routes the folder choices of `sync --all`. A share's engine applies them while it keeps running.
// If the share is not synced, or a pending choice stops it, they are applied here, in their order.

import { join } from "node:path";
import { shareKey } from "../../../shared/team/computers/shares.ts";
import type { FolderChoice } from "../../../shared/team/computers/sync_settings.ts";
import { isFailureOfPool } from "../../command/command.ts";
import { reasonOf } from "../../transfer/local/local_entry.ts";
import { selectedWithParents } from "../folder_choices.ts";
import { freeStoppedFolder } from "../free_space.ts";
import type { ChoiceOutcome, SyncControls } from "../sync_controls.ts";
import { lockRoot } from "../sync_root.ts";
import type { FolderEngines } from "./folder_engines.ts";
import { isShareFolder, type LocalShare, type Offer, readView } from "./share_folders.ts";
import type { SyncContext } from "../sync_context.ts";

interface ChoicePorts {
  readonly context: SyncContext;
  readonly root: string;
  readonly controls: SyncControls;
  readonly engines: FolderEngines;
}

interface ShareList {
  readonly offered: readonly string[];
  /** Saves a change of the selected shares. */
  readonly arrange: (chosen: Offer["chosen"]) => void;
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
 * Applies the choices that no engine handles. A deselection that cannot be saved stays pending,
 * because the user may already be deleting the local copy.
 * @returns an error message for each such deselection
 */
export async function applyShareChoices(ports: ChoicePorts, list: ShareList): Promise<string[]> {
  const { context, root, controls, engines } = ports;
  const unsaved = new Map<string, string>();
  for (const choice of controls.choices) {
    const [{ action, folder }, { shares, container }] = [choice, readView(root)];
    const share = shareOf(shares, folder);
    // While a deselection is unsaved, run only --free, which frees space to save it.
    if (share === undefined || unsaved.has(share.id) && action !== "free") continue;
    const isOffered = list.offered.includes(share.folder);
    if (share.isSelected && isOffered && !willStop(share, controls.choices)) continue;
    const path = join(root, container, share.name ?? "");
    await engines.stop((plan) => plan.root === path);
    // Retrying a local failure forever would block later choices.
    const refuse = (error: unknown) => {
      if (context.signal.aborted || isFailureOfPool(error)) throw error;
      return { error: `Cannot ${action} ${folder}: ${reasonOf(error)}` };
    };
    let outcome = await applyChoice(ports, choice, { ...list, share, path }).catch(refuse);
    if (folder === share.folder && isOffered && action !== "select") {
      try {
        list.arrange({ key: shareKey(folder), isSelected: false });
      } catch (error) {
        unsaved.set(share.id, `Cannot save the deselection of ${folder}: ${reasonOf(error)}`);
        continue;
      }
      // Wait for another process to end its pass, which could still send local changes.
      try {
        if (isShareFolder(path, share.id)) (await lockRoot(path, context.signal))[Symbol.dispose]();
      } catch {
        context.signal.throwIfAborted();
        const error = `${folder} is deselected, but still being synced; stop the other process`;
        outcome = { error, ...outcome };
      }
    }
    controls.finish(choice, outcome);
  }
  return [...unsaved.values()];
}

/** Whether a pending choice deselects the whole share. */
export function willStop(share: LocalShare, choices: readonly FolderChoice[]): boolean {
  return choices.some(({ action, folder }) => folder === share.folder && action !== "select");
}

/** Selects or frees all or part of a stopped share. @throws the reason for a refusal */
async function applyChoice(
  { context, controls }: ChoicePorts,
  { action, folder }: FolderChoice,
  { offered, arrange, share, path }: ShareList & { share: LocalShare; path: string },
): Promise<ChoiceOutcome> {
  const [inner, hasCopy] = [folder.slice(share.folder.length), isShareFolder(path, share.id)];
  if (!offered.includes(share.folder)) throw new Error("it is no longer shared with you");
  if (inner !== "" && !await existsInPool(context, folder)) {
    throw new Error("there is no such folder in the pool");
  }
  if (action !== "free" && willStop(share, controls.choices)) return {};
  if (action === "deselect") throw new Error(`select ${share.folder} first`);
  const name = inner.normalize("NFC");
  if (action === "free") {
    const freed = { root: path, folder: share.folder.slice(0, -1), inner: name };
    return hasCopy
      ? await freeStoppedFolder(context, freed)
      : { note: `${folder} has no local files` };
  }
  const only = { id: crypto.randomUUID(), name };
  arrange({ key: shareKey(share.folder), isSelected: true, only });
  return inner === "" ? {} : { note: selectedWithParents(folder) };
}

async function existsInPool({ client }: SyncContext, folder: string): Promise<boolean> {
  for await (const _ of client.files.list(folder, { copies: false })) return true;
  return false;
}
