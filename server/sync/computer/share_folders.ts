// The local layout of `sync --all`:
//
//   Skyring/                    the user's home folder, exactly as `sync Skyring USER` syncs it
//     .skyring-view             the user, the computer's id and the selection
//     Shared with me/           .skyring-sync-shares excludes it from the home folder's sync
//       trip (anna)/            .skyring-share has the id of its entry in .skyring-view
//
// A share's folder is identified by its marker and not by its name, so renaming, swapping or
// replacing local folders never connects files to the wrong share. No user file is deleted here.

import { existsSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { sha256Text, toHex } from "../../../shared/base/hash.ts";
import {
  enclosingShare,
  localShareName,
  selectShares,
  shareKey,
} from "../../../shared/team/computers/shares.ts";
import { hexId } from "../../../shared/team/computers/sync_report.ts";
import { CliFailure, exitCodes } from "../../command/cli_failure.ts";
import { parseJsonAs } from "../../platform/work/json.ts";
import { infoAt, isAbsence } from "../../transfer/local/local_entry.ts";
import { replaceText } from "../../transfer/local/local_files.ts";
import { hasState } from "../state_file.ts";
import { cannotSync } from "../sync_root.ts";
import { containerMarker, identityOf, shareMarker, viewName } from "../sync_state.ts";
import { randomBytes } from "../../platform/work/random.ts";
import { hostShape, isOtherHost, readHost } from "./machine_identity.ts";
import { lastingHostName } from "./lasting_name.ts";
import { viewStateFormat } from "../../../shared/formats/records/sync_state.ts";
import { storedObject } from "../../../shared/names/record_format.ts";

const containerName = "Shared with me";
const metadataNames = [".DS_Store", "desktop.ini", "Thumbs.db"];

const deletionsShape = storedObject({ operation: v.string(), firstAt: v.number(), at: v.number() });
const shareShape = storedObject({
  id: v.string(),
  folder: v.string(),
  /**
   * A time when `folder` was the share's path in the pool. Sync looks for renames after this time.
   */
  namedAt: v.number(),
  isSelected: v.boolean(),
  /** A selection that the share's sync has yet to save: one subfolder, or "" for all of them. */
  only: v.optional(storedObject({ id: v.string(), name: v.string() })),
  /** The name of the share's local folder, if it has one. */
  name: v.optional(v.string()),
  /** The local folder's inode and creation time, which distinguish a rename from a copy. */
  identity: v.optional(v.string()),
  /** Whether this share was left unselected because it is inside another synced share. */
  isCovered: v.optional(v.boolean()),
  /** The folders that the user can change, relative to the share; "" for the share itself. */
  writable: v.optional(v.array(v.string())),
  /**
   * Whether this shared folder was deselected or read-only, and has not completed a sync since.
   * While true, files that are missing locally are downloaded, not deleted from the pool.
   */
  wasSuspended: v.optional(v.boolean()),
  /** Deletions in the pool that may turn out to be part of removing the whole local folder. */
  recentDeletions: v.optional(deletionsShape),
  /** Deletions that must be undone, because the whole local folder was removed after them. */
  removals: v.optional(v.array(deletionsShape)),
});
const stateShape = storedObject({
  id: hexId,
  user: storedObject({ id: v.string(), name: v.string() }),
  /** The inode and creation time of the local top folder, used to detect a copy of the folder. */
  root: v.tuple([v.number(), v.number()]),
  /** Identifies the machine to which `id` belongs. */
  machine: v.optional(v.string()),
  /** Distinguishes machines that have the same `machine`, if the system reveals enough. */
  host: v.optional(hostShape),
  container: v.string(),
  shares: v.array(shareShape),
});
const stateFormat = viewStateFormat(stateShape);

/** The operation ID of a series of deletions, and the local times of its first and latest. */
export type ShareDeletions = v.InferOutput<typeof deletionsShape>;
export type LocalShare = v.InferOutput<typeof shareShape>;
export type ViewState = ReturnType<typeof stateFormat.upgrade>;

/**
 * The folders shared with the user at time `now` (by the pool's clock), and any change to
 * which of them this computer syncs.
 */
export interface Offer {
  readonly shares: readonly string[];
  /** The shares in which the user may delete files. */
  readonly writable: readonly string[];
  /** A change of the selection, for the share with this shareKey(). */
  readonly chosen?: { readonly key: string } & Pick<LocalShare, "isSelected" | "only"> | undefined;
  readonly now: number;
  /**
   * The new pool path of each renamed share, by share ID. The value is null if the share's local
   * folder must stop syncing.
   */
  readonly moves: ReadonlyMap<string, string | null>;
}

/**
 * Reads or creates the state file of `sync --all` in the local folder `root`.
 * @throws {CliFailure} if the folder is synced with another user's account, unless `resets` is set
 */
export function openView(
  root: string,
  { user, resets }: { readonly user: ViewState["user"]; readonly resets: boolean },
): ViewState {
  const { inode, born } = identityOf(root);
  const identity: ViewState["root"] = [inode, born];
  const old = infoAt(join(root, viewName)) && readView(root);
  const isOtherUser = old && old.user.id !== user.id;
  if (isOtherUser && !resets) {
    const message = `Cannot sync ${root} as ${user.name}: it is synced with another account ` +
      `(${old.user.name}); log in to that account, choose another folder, or run sync --all once with --reset`;
    throw new CliFailure(exitCodes.failed, message);
  }
  const machine = machineId();
  const host = readHost();
  if (!isOtherUser && old?.root.some((part, index) => part === identity[index])) {
    if (old.machine === null) return saveView(root, { ...old, machine, host });
    // A cloned disk keeps its inodes. The ID is derived instead of saved, so that a disk that moves
    // between two machines does not become a new computer each time.
    if (old.machine !== machine) return { ...old, id: shortHash(old.id + machine) };
    if (host === undefined) return old;
    if (old.host === undefined) return trySaveView(root, { ...old, host });
    return isOtherHost(host, old.host) ? { ...old, id: shortHash(old.id + host.name) } : old;
  }
  const state = { container: containerName, shares: [], ...old, id: newId(), user, root: identity };
  return saveView(root, { ...state, machine, host });
}

/** Whether `sync --all` has used a local folder. */
export function hasView(root: string): boolean {
  return existsSync(join(root, viewName));
}

/** Reads the state file of `sync --all` from disk. @throws {CliFailure} if missing or damaged */
export function readView(root: string): ViewState {
  const text = readIfThere(join(root, viewName));
  const state = parseJsonAs(stateShape, text);
  if (state) return stateFormat.upgrade(state);
  const why = text === undefined
    ? "it was replaced or unmounted; mount it again, or restart sync"
    : `its ${viewName} is damaged; delete that file to download the shared folders again`;
  throw cannotSync(root, why);
}

/** Whether the folder at a path is still the local folder of this share. */
export function isShareFolder(path: string, id: string): boolean {
  return readIfThere(join(path, shareMarker)) === id;
}

/** Saves the fields that `edit` returns for a share. @returns the share, if it still exists */
export function editShare(
  root: string,
  id: string,
  edit: (share: LocalShare) => Partial<LocalShare>,
): LocalShare | undefined {
  const state = readView(root);
  const share = state.shares.find((one) => one.id === id);
  if (share !== undefined) Object.assign(share, edit(share));
  saveView(root, state);
  return share;
}

/**
 * Updates the local share folders to match the pool's list of shares and the user's selection.
 * First stop the sync engines of shares that were renamed or revoked.
 */
export function arrangeShares(root: string, offer: Offer): ViewState {
  const state = readView(root);
  state.container = findContainer(root, state, offer);
  const container = join(root, state.container);
  const marked = Map.groupBy(
    namesIn(container) ?? [],
    (name) => readIfThere(join(container, name, shareMarker)),
  );
  const isEnclosed = ({ folder }: LocalShare) =>
    offer.shares.some((outer) => outer !== folder && folder.startsWith(outer));
  // If `a/b/` was left unselected because the share `a/` contained it, forget `a/b/` once `a/` is
  // revoked. It then counts as a new share, and is selected automatically.
  const known = state.shares.flatMap((share) => {
    const name = findLocalName(share, { container, marked: marked.get(share.id) ?? [] });
    return updateShare(share, { container, name, offer }) ?? [];
  }).filter((share) => !share.isCovered || isEnclosed(share));
  // Resume syncing a deselected share if the user creates an empty local folder with its name.
  const recreated = known.filter(({ name, folder }) =>
    name === undefined && isEmpty(join(container, localShareName(folder)))
  ).map(({ folder }) => shareKey(folder));
  const selection = { select: recreated, deselect: [] as string[] };
  if (offer.chosen) {
    selection[offer.chosen.isSelected ? "select" : "deselect"].push(offer.chosen.key);
  }
  const selected = selectShares(offer.shares, { known, selection });
  const offered = selected.map((share): LocalShare => {
    const old = known.find(({ folder }) => folder === share.folder);
    const isCovered = !share.isSelected &&
      (old ? old.isCovered : enclosingShare(selected, share.folder) !== undefined);
    const writable = offer.writable.filter((folder) => folder.startsWith(share.folder))
      .map((folder) => folder.slice(share.folder.length));
    const wasSuspended = old?.wasSuspended ||
      writable.some((folder) => old?.writable?.every((outer) => !folder.startsWith(outer)));
    const base = old ?? { id: newId(), namedAt: offer.now };
    const only = offer.chosen?.key === shareKey(share.folder) ? offer.chosen.only : old?.only;
    return { ...base, ...share, only, isCovered, writable, wasSuspended };
  });
  const revoked = known.filter(({ folder }) => !offer.shares.includes(folder));
  for (const share of [...revoked, ...offered.filter(({ isSelected }) => !isSelected)]) {
    share.wasSuspended = true;
  }
  state.shares = [...offered, ...revoked];
  // Save the share IDs before creating folders, so a crash leaves no folder with an unknown ID.
  saveView(root, state);
  for (const share of offered.filter(({ isSelected, name }) => isSelected && name === undefined)) {
    share.name = freeName(container, localShareName(share.folder));
    Deno.mkdirSync(join(container, share.name), { recursive: true });
    replaceText(join(container, share.name, shareMarker), share.id);
    share.identity = identityAt(join(container, share.name));
  }
  return saveView(root, state);
}

/** The entries of "Shared with me" that are not shares, and are therefore not synced. */
export function strayNames(root: string, { container, shares }: ViewState): string[] {
  const used = new Set(shares.map(({ name }) => name));
  return (namesIn(join(root, container)) ?? [])
    .filter((name) => !used.has(name) && !name.startsWith(".") && !metadataNames.includes(name))
    .sort();
}

/**
 * Finds a share's local folder among `marked`, the folders whose .skyring-share file has the
 * share's ID. It prefers the folder with the expected name, and then the renamed original. It
 * ignores copies under other names, which may contain edits that the user wants to keep private.
 */
function findLocalName(
  { name, folder, identity }: LocalShare,
  { container, marked }: { readonly container: string; readonly marked: readonly string[] },
): string | undefined {
  return marked.find((one) => one === (name ?? localShareName(folder))) ??
    marked.find((one) => identity === undefined || identityAt(join(container, one)) === identity);
}

function identityAt(path: string): string {
  const { inode, born } = identityOf(path);
  return `${inode} ${born}`;
}

/**
 * Updates a share's entry after its folder was renamed or removed, locally or in the pool.
 * @returns undefined if the entry should be dropped
 */
function updateShare(
  share: LocalShare,
  { container, name, offer }: {
    readonly container: string;
    readonly name: string | undefined;
    readonly offer: Offer;
  },
): LocalShare | undefined {
  const moved = offer.moves.get(share.id);
  if (moved === null) return undefined;
  if (!offer.shares.includes(moved ?? share.folder) && share.isSelected) {
    if (name === undefined || removeIfUnused(join(container, name))) return undefined;
  }
  const wasDeleted = share.name !== undefined && name === undefined;
  if (name === undefined && share.recentDeletions !== undefined) {
    const removals = [...share.removals ?? [], share.recentDeletions];
    share = { ...share, removals, recentDeletions: undefined };
  }
  const wasPutBack = share.name === undefined && name !== undefined;
  const isSelected = wasPutBack || (share.isSelected && !wasDeleted);
  const identity = name === undefined ? share.identity : identityAt(join(container, name));
  if (moved === undefined) return { ...share, name, identity, isSelected };
  if (name === localShareName(share.folder) && name !== localShareName(moved)) {
    try {
      const next = freeName(container, localShareName(moved));
      Deno.renameSync(join(container, name), join(container, next));
      name = next;
    } catch {
      // Keep syncing under the old local name: Windows cannot rename a folder that is in use.
    }
  }
  return { ...share, name, identity, isSelected, folder: moved, namedAt: offer.now };
}

/** Removes a folder that contains only sync state. @returns whether it did */
function removeIfUnused(path: string): boolean {
  const names = namesIn(path) ?? [];
  if (!names.every((name) => name === shareMarker || name.startsWith(".skyring-sync"))) {
    return false;
  }
  for (const name of names) Deno.removeSync(join(path, name), { recursive: true });
  Deno.removeSync(path);
  return true;
}

/** Finds the "Shared with me" folder, even if the user has renamed it, or else creates it. */
function findContainer(root: string, { container, shares }: ViewState, offer: Offer): string {
  const isMarked = (name: string) => readIfThere(join(root, name, containerMarker)) !== undefined;
  if (isMarked(container)) return container;
  const renamed = namesIn(root)?.find(isMarked);
  if (renamed !== undefined) return renamed;
  // No folder has the marker file that identifies "Shared with me", so create that file. If there
  // are known shares, put it in the folder used before, or the shared files would be uploaded to
  // the user's home folder. Otherwise pick an unused name, to leave the user's own folders alone.
  const name = shares.length > 0
    ? container
    : findRestoredContainer(root, offer) ?? freeName(root, containerName);
  Deno.mkdirSync(join(root, name), { recursive: true });
  replaceText(join(root, name, containerMarker), "");
  return name;
}

/**
 * Finds a "Shared with me" that was restored without hidden files. Its folders have lost their
 * markers, so they are reported as strays instead of being merged into the shares.
 */
function findRestoredContainer(root: string, { shares }: Offer): string | undefined {
  if (hasState(root)) return undefined;
  const expected = new Set(shares.map((folder) => localShareName(folder)));
  return namesIn(root)?.find((name) =>
    name.startsWith(containerName) && namesIn(join(root, name))?.some((one) => expected.has(one))
  );
}

function freeName(parent: string, wanted: string): string {
  for (let number = 1;; number++) {
    const name = number === 1 ? wanted : `${wanted} ${number}`;
    const path = join(parent, name);
    if (infoAt(path) === undefined || isEmpty(path)) return name;
  }
}

/** Whether a folder exists and contains nothing except a file manager's metadata. */
function isEmpty(path: string): boolean {
  return namesIn(path)?.every((name) => metadataNames.includes(name)) ?? false;
}

function saveView(root: string, state: ViewState): ViewState {
  const [path, text] = [
    join(root, viewName),
    JSON.stringify(v.parse(stateShape, stateFormat.toStored(state))),
  ];
  if (text !== readIfThere(path)) replaceText(path, text);
  return state;
}

function trySaveView(root: string, state: ViewState): ViewState {
  try {
    return saveView(root, state);
  } catch {
    return state; // Sync must start on a full disk, so that it can free up space.
  }
}

function namesIn(path: string): string[] | undefined {
  return unlessMissing(() => [...Deno.readDirSync(path)].map(({ name }) => name));
}

function readIfThere(path: string): string | undefined {
  return unlessMissing(() => Deno.readTextFileSync(path));
}

/** Runs `read`, and returns undefined if the path is missing or unreadable, like lost+found. */
function unlessMissing<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch (error) {
    const isUnreadable = error instanceof Deno.errors.PermissionDenied ||
      error instanceof Deno.errors.FilesystemLoop;
    if (isUnreadable || isAbsence(error)) return undefined;
    throw error;
  }
}

/** Only Windows has a stable host name. Elsewhere it can change with the network or container. */
function machineId(): string {
  const id = Deno.build.os === "windows" ? lastingHostName() : readIfThere("/etc/machine-id");
  return shortHash(id ?? "");
}

function shortHash(text: string): string {
  return toHex(sha256Text(text)).slice(0, 16);
}

function newId(): string {
  return randomBytes(8).toString("hex");
}
