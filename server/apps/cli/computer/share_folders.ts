// The local layout of `sync --all`:
//
//   Skyring/                    the user's home folder, exactly as `sync Skyring USER` syncs it
//     .skyring-view             the user, the computer's id and the selection
//     Shared with me/           .skyring-sync-shares keeps every sync of the home folder out
//       trip (anna)/            .skyring-sync-share has the id of its entry in .skyring-view
//
// A share's folder is identified by its marker and not by its name, so renaming, swapping or
// replacing local folders never connects files to the wrong share. No user file is deleted here.

import { randomBytes } from "node:crypto";
import { join } from "node:path";
import * as v from "valibot";
import {
  localShareName,
  type Selection,
  selectShares,
  shareKey,
} from "../../../../shared/computers/shares.ts";
import { hexId } from "../../../../shared/computers/sync_report.ts";
import { CliFailure, exitCodes } from "../base/cli_failure.ts";
import { infoAt, isAbsence } from "../local/local_entry.ts";
import { replaceText } from "../local/local_files.ts";

const [stateName, containerName] = [".skyring-view", "Shared with me"];
const [containerMarker, shareMarker] = [".skyring-sync-shares", ".skyring-sync-share"];

const shareShape = v.object({
  id: v.string(),
  folder: v.string(),
  /** A time at which the pool folder had this name, for following its renames. */
  namedAt: v.number(),
  isSelected: v.boolean(),
  /** The name of its local folder, if it has one. */
  name: v.optional(v.string()),
  /** Syncing was suspended, so files that are missing locally must not be deleted in the pool. */
  wasSuspended: v.optional(v.boolean()),
});
const stateShape = v.object({
  id: hexId,
  user: v.object({ id: v.string(), name: v.string() }),
  /** The root's inode and creation time. A copy on another computer differs in both. */
  root: v.tuple([v.number(), v.number()]),
  container: v.string(),
  selectionId: v.optional(v.string()),
  shares: v.array(shareShape),
});

export type LocalShare = v.InferOutput<typeof shareShape>;
export type ViewState = v.InferOutput<typeof stateShape>;

/** What the pool says about the user's shares. */
export interface Offer {
  readonly shares: readonly string[];
  readonly selection?: Selection | undefined;
  readonly now: number;
  /** New pool names by share id; null if the local folder no longer corresponds to any share. */
  readonly moves: ReadonlyMap<string, string | null>;
}

/** Reads or creates the state. @throws {CliFailure} if the folder belongs to another user */
export function openView(root: string, user: ViewState["user"]): ViewState {
  const { ino, birthtime } = Deno.statSync(root);
  const identity: ViewState["root"] = [ino ?? 0, birthtime?.getTime() ?? 0];
  const old = infoAt(join(root, stateName)) && readView(root);
  if (old && old.user.id !== user.id) {
    const message = `Cannot sync ${root} as ${user.name}: it is synced with another account ` +
      `(${old.user.name}); log in to that account, or choose another folder`;
    throw new CliFailure(exitCodes.failed, message);
  }
  if (old?.root.some((part, index) => part === identity[index])) return old;
  const state = { container: containerName, shares: [], ...old, id: newId(), user, root: identity };
  return saveView(root, state);
}

/** Reads the state, which another process may have changed. @throws {CliFailure} */
export function readView(root: string): ViewState {
  const text = readIfThere(join(root, stateName));
  const read = v.safeParse(v.pipe(v.string(), v.parseJson(), stateShape), text);
  if (read.success) return read.output;
  const why = text === undefined
    ? "it was replaced or unmounted; mount it again, or restart sync"
    : `its ${stateName} is damaged; delete that file to download the shared folders again`;
  throw new CliFailure(exitCodes.failed, `Cannot sync ${root}: ${why}`);
}

/** Whether the folder at a path is still the local folder of this share. */
export function isShareFolder(path: string, id: string): boolean {
  return readIfThere(join(path, shareMarker)) === id;
}

/** Records that a suspended share has caught up, so that local deletions count again. */
export function markResumed(root: string, id: string): void {
  const state = readView(root);
  for (const share of state.shares) if (share.id === id) share.wasSuspended = false;
  saveView(root, state);
}

/**
 * Applies an offer and the user's local changes, and creates the folders of selected shares. The
 * engines of shares that have moved or are no longer offered must be stopped first.
 */
export function arrangeShares(root: string, offer: Offer): ViewState {
  const state = readView(root);
  state.container = findContainer(root, state);
  const container = join(root, state.container);
  const known = state.shares.flatMap((share) => updateShare(share, { container, offer }) ?? []);
  const change = offer.selection?.id === state.selectionId ? undefined : offer.selection;
  // Creating an empty folder selects a share again, which also works without the dashboard.
  const recreated = known.filter(({ name, folder }) =>
    name === undefined && namesIn(join(container, localShareName(folder)))?.length === 0
  ).map(({ folder }) => shareKey(folder));
  const select = [...change?.select ?? [], ...recreated];
  const selection = { select, deselect: change?.deselect ?? [] };
  const offered = selectShares(offer.shares, { known, selection }).map((share): LocalShare => ({
    ...known.find(({ folder }) => folder === share.folder) ?? { id: newId(), namedAt: offer.now },
    ...share,
  }));
  const revoked = known.filter(({ folder }) => !offer.shares.includes(folder));
  for (const share of [...revoked, ...offered.filter(({ isSelected }) => !isSelected)]) {
    share.wasSuspended = true;
  }
  state.shares = [...offered, ...revoked];
  state.selectionId = offer.selection?.id ?? state.selectionId;
  // The ids are saved before their markers, so that a crash leaves no unknown folder behind.
  saveView(root, state);
  for (const share of offered.filter(({ isSelected, name }) => isSelected && name === undefined)) {
    share.name = freeName(container, localShareName(share.folder));
    Deno.mkdirSync(join(container, share.name), { recursive: true });
    replaceText(join(container, share.name, shareMarker), share.id);
  }
  return saveView(root, state);
}

/** The entries beside the shares' folders, which belong to no synced folder. */
export function strayNames(root: string, { container, shares }: ViewState): string[] {
  const used = new Set(shares.map(({ name }) => name));
  return (namesIn(join(root, container)) ?? [])
    .filter((name) => !used.has(name) && !/^(\.|desktop\.ini$|Thumbs\.db$)/.test(name)).sort();
}

/** Follows a share's renames on both sides. @returns undefined if the share can be forgotten */
function updateShare(
  share: LocalShare,
  { container, offer }: { readonly container: string; readonly offer: Offer },
): LocalShare | undefined {
  const moved = offer.moves.get(share.id);
  if (moved === null) return undefined;
  const isHere = (name: string) => isShareFolder(join(container, name), share.id);
  const isExpected = share.isSelected || share.name !== undefined || offer.selection !== undefined;
  let name = share.name !== undefined && isHere(share.name)
    ? share.name
    : (isExpected ? namesIn(container) : [])?.find(isHere);
  if (!offer.shares.includes(moved ?? share.folder) && share.isSelected) {
    if (name === undefined || removeIfUnused(join(container, name))) return undefined;
  }
  const wasDeleted = share.name !== undefined && name === undefined;
  const isSelected = share.isSelected && !wasDeleted;
  if (moved === undefined) return { ...share, name, isSelected };
  if (name === localShareName(share.folder) && name !== localShareName(moved)) {
    try {
      const next = freeName(container, localShareName(moved));
      Deno.renameSync(join(container, name), join(container, next));
      name = next;
    } catch {
      // Windows cannot rename a folder that is in use. It syncs equally well under its old name.
    }
  }
  return { ...share, name, isSelected, folder: moved, namedAt: offer.now };
}

/** Removes a folder that contains only sync state. @returns whether it did */
function removeIfUnused(path: string): boolean {
  const names = namesIn(path) ?? [];
  if (!names.every((name) => name.startsWith(".skyring-sync"))) return false;
  for (const name of names) Deno.removeSync(join(path, name), { recursive: true });
  Deno.removeSync(path);
  return true;
}

/** Finds the folder of the shares, even if the user has renamed it, or else creates it. */
function findContainer(root: string, { container, shares }: ViewState): string {
  const isMarked = (name: string) => readIfThere(join(root, name, containerMarker)) !== undefined;
  if (isMarked(container)) return container;
  const renamed = namesIn(root)?.find(isMarked);
  if (renamed !== undefined) return renamed;
  // A folder that has lost its marker may still have other people's files, which must not be
  // uploaded to the home folder. On the first run, a folder of that name is the user's own.
  const name = shares.length > 0 ? container : freeName(root, containerName);
  Deno.mkdirSync(join(root, name), { recursive: true });
  replaceText(join(root, name, containerMarker), "");
  return name;
}

function freeName(parent: string, wanted: string): string {
  for (let number = 1;; number++) {
    const name = number === 1 ? wanted : `${wanted} ${number}`;
    const path = join(parent, name);
    if (infoAt(path) === undefined || namesIn(path)?.length === 0) return name;
  }
}

function saveView(root: string, state: ViewState): ViewState {
  const [path, text] = [join(root, stateName), JSON.stringify(v.parse(stateShape, state))];
  if (text !== readIfThere(path)) replaceText(path, text);
  return state;
}

function namesIn(path: string): string[] | undefined {
  return unlessMissing(() => [...Deno.readDirSync(path)].map(({ name }) => name));
}

function readIfThere(path: string): string | undefined {
  return unlessMissing(() => Deno.readTextFileSync(path));
}

/** An unreadable folder such as lost+found must not stop the search for a marker. */
function unlessMissing<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch (error) {
    if (isAbsence(error) || error instanceof Deno.errors.PermissionDenied) return undefined;
    throw error;
  }
}

function newId(): string {
  return randomBytes(8).toString("hex");
}
