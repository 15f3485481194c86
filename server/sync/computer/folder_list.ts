// Lists a pool folder's subfolders with their sizes and selection, and maps local paths to them.

import { isAbsolute, join, relative, resolve, sep } from "node:path";
import { foldersAbove, isInAny } from "../../../shared/base/paths.ts";
import { infoAt } from "../../transfer/local/local_entry.ts";
import { conditions } from "../state_database.ts";
import { hasState, StateStore } from "../state_file.ts";
import type { SyncedFolder } from "../sync_pass.ts";
import { lockRoot } from "../sync_root.ts";
import { loadState, viewName } from "../sync_state.ts";
import { shareOf } from "./share_choices.ts";
import { readView } from "./share_folders.ts";
import type { SyncContext } from "../sync_context.ts";

interface ListedFolder {
  readonly name: string;
  /** The size in the pool. */
  readonly bytes: number;
  readonly state: "selected" | "partly selected" | "deselected";
  readonly isLocalOnly?: true;
}

/** Lists a folder and its direct subfolders, including those that exist only on this computer. */
export async function listFolders(
  { client, signal }: Pick<SyncContext, "client" | "signal">,
  { root, folder: typed }: SyncedFolder,
): Promise<ListedFolder[]> {
  const folder = typed.normalize("NFC");
  const listedAbove = (name: string) =>
    foldersAbove(`${name}.`).filter((one) => one.normalize("NFC").startsWith(folder)).slice(0, 2);
  const sizes = new Map<string, number>();
  for (const prefix of new Set([typed, folder, typed.normalize("NFD")])) {
    for await (const { name, size } of client.files.list(prefix, { copies: false })) {
      for (const one of listedAbove(name)) sizes.set(one, (sizes.get(one) ?? 0) + size);
    }
    if (sizes.size > 0) break;
  }
  const { deselected, local } = await readLocalFolders({ root, folder }, signal);
  const inPool = new Set(sizes.keys().map((name) => name.normalize("NFC")));
  const localOnly = new Set(local.flatMap(listedAbove)).difference(inPool);
  const stateOf = (name: string): ListedFolder["state"] => {
    if (isInAny(name, deselected)) return "deselected";
    return deselected.some((one) => one.startsWith(name)) ? "partly selected" : "selected";
  };
  return [...sizes.keys(), ...localOnly].map((name) => ({
    name,
    bytes: sizes.get(name) ?? 0,
    state: stateOf(name.normalize("NFC")),
    ...localOnly.has(name) && { isLocalOnly: true },
  }));
}

/**
 * Returns the pool name, with a trailing slash, for a folder that the user has typed. A name inside
 * a synced pool folder stays as it is. Any other may be a local path, relative to `userFolder`.
 */
export function poolNameOf(
  typed: string,
  { root, folder, userFolder }: SyncedFolder & { readonly userFolder: string },
): string {
  const asFolder = (name: string) => name.replace(/\/*$/, "/");
  const view = infoAt(join(root, viewName)) && readView(root);
  const home = asFolder(view?.user.name ?? folder);
  const shares = view?.shares ?? [];
  const name = asFolder(typed);
  if (isInAny(name.normalize("NFC"), [home, ...shares.map((share) => share.folder)])) return name;
  const path = resolve(userFolder, typed);
  const inner = asFolder(relative(root, path).replaceAll(sep, "/")).normalize("NFC");
  const isPath = isAbsolute(typed) || typed.startsWith(".") || infoAt(path) !== undefined;
  if (typed === "" || !isPath || !join(path, sep).startsWith(join(root, sep))) return name;
  for (const share of shares) {
    const place = `${view?.container}/${share.name}/`.normalize("NFC");
    if (share.name && inner.startsWith(place)) return share.folder + inner.slice(place.length);
  }
  return path === root ? home : home + inner;
}

/** Reads the deselected and the scanned folders from the state that covers `folder`. */
async function readLocalFolders(
  { root, folder }: SyncedFolder,
  signal: AbortSignal,
): Promise<Record<"deselected" | "local", string[]>> {
  const view = infoAt(join(root, viewName)) && readView(root);
  const share = view && shareOf(view.shares, folder);
  if (share?.isSelected === false) return { deselected: [share.folder], local: [] };
  const path = view && share?.name ? join(root, view.container, share.name) : root;
  if (!hasState(path)) return { deselected: [], local: [] };
  using _lock = await lockRoot(path, signal);
  using opened = new StateStore(path).open();
  const state = loadState(opened.database);
  if (!folder.startsWith(`${state.folder}/`)) return { deselected: [folder], local: [] };
  const inPool = (name: string) => `${state.folder}/${name}`;
  const local = state.database.local.names(conditions.isFolder).sort();
  return { deselected: state.deselected.map(inPool), local: local.map(inPool) };
}
