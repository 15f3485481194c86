// `sync --folders`: shows a pool folder's subfolders, their sizes, and which this computer syncs.

import { join } from "node:path";
import { formatSize } from "../../../shared/base/units.ts";
import { isInAny } from "../../../shared/sync/folder_selection.ts";
import { foldersAbove } from "../../../shared/sync/sides.ts";
import { CliFailure, exitCodes } from "../../command/cli_failure.ts";
import type { Command } from "../../command/command.ts";
import { tableLines } from "../../command/terminal.ts";
import { infoAt } from "../../transfer/local/local_entry.ts";
import { hasState, StateStore } from "../state_file.ts";
import { borrowFolder } from "../sync_controls.ts";
import { lockRoot } from "../sync_root.ts";
import { loadState, viewName } from "../sync_state.ts";
import { shareOf } from "./share_choices.ts";
import { readView } from "./share_folders.ts";

/** Prints a folder and its direct subfolders. It syncs nothing. @throws {CliFailure} */
export async function listFolders(
  command: Command,
  { root, folder }: { readonly root: string; readonly folder: string },
): Promise<void> {
  const sizes = new Map<string, number>();
  for await (const { name, size } of command.client.files.list(folder, { copies: false })) {
    const above = foldersAbove(`${name}.`).filter((one) => one.startsWith(folder));
    for (const one of above.slice(0, 2)) sizes.set(one, (sizes.get(one) ?? 0) + size);
  }
  if (sizes.size === 0) {
    throw new CliFailure(exitCodes.notFound, `Cannot list ${folder}: the pool has no such folder`);
  }
  const deselected = await readDeselected(command, { root, folder });
  const folders = [...sizes].map(([name, bytes]) => {
    const inner = deselected.some((one) => one.startsWith(name)) ? "partly selected" : "selected";
    return {
      name,
      bytes,
      state: isInAny(name.normalize("NFC"), deselected) ? "deselected" : inner,
    };
  });
  command.terminal.give({ folders });
  const rows = folders.map(({ name, bytes, state }) => [name, formatSize(bytes), state]);
  for (const line of tableLines([["FOLDER", "SIZE", "STATE"], ...rows])) command.terminal.say(line);
}

async function readDeselected(
  { signal }: Command,
  { root, folder }: { readonly root: string; readonly folder: string },
): Promise<string[]> {
  const view = infoAt(join(root, viewName)) && readView(root);
  const share = view && shareOf(view.shares, folder);
  if (share?.isSelected === false) return [share.folder];
  const path = view && share?.name ? join(root, view.container, share.name) : root;
  if (!hasState(path)) return [];
  using _turn = borrowFolder(root);
  using _lock = await lockRoot(path, signal);
  using opened = new StateStore(path).open();
  const state = loadState(opened.database);
  if (!folder.startsWith(`${state.folder}/`)) return [folder];
  return state.deselected.map((name) => `${state.folder}/${name}`);
}
