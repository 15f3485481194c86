// Repeats the rename of a folder on the other side, before any of its files is compared. The state
// names each file as the pool does. So a rename in the pool is applied first, to the state and to
// the disk. That also completes an own rename after which `sync` was interrupted.

import { dirname } from "node:path";
import { hasCode, isRefusal, messageOf, SkyringError } from "../../../../shared/base/errors.ts";
import { renamed } from "../../../../shared/folders/attachment.ts";
import {
  type FolderRename,
  foldersOf,
  localRenames,
  nextRenames,
  renameKeys,
} from "../../../../shared/sync/folder_renames.ts";
import {
  bare,
  foldersAbove,
  type Hold,
  isFolder,
  isSameIdentity,
  topOf,
} from "../../../../shared/sync/sides.ts";
import { type Command, isFailureOfPool } from "../base/command.ts";
import { confirms, someOf } from "../base/question.ts";
import { ignoreRulesOf } from "../local/ignore_rules.ts";
import { pathFinder } from "../local/local_disk.ts";
import { infoAt } from "../local/local_entry.ts";
import { listIgnored } from "../local/pattern_changes.ts";
import { ifKnown } from "../verbs/folder_reports.ts";
import { moveSince } from "./sync_renames.ts";
import type { Questions } from "./sync_host.ts";
import type { SyncState } from "./sync_state.ts";
import type { SyncTally } from "./sync_summary.ts";
import type { Listing, SyncedFolder } from "./sync_survey.ts";
import { shellCommand } from "../../../../shared/base/shell.ts";

/** What the rounds of one run share. */
export interface RenameOptions extends SyncedFolder {
  readonly state: SyncState;
  readonly save: () => Promise<void>;
  readonly tally: SyncTally;
  readonly questions: Questions;
  /** Why the pool did not rename a folder, by its old name. "" lets its files move one by one. */
  readonly refused: Map<string, string>;
  readonly remarks: Set<string>;
  /** Whether local changes are held back after a restore. */
  readonly isHeld: boolean;
}

interface Work extends RenameOptions {
  readonly command: Command;
  readonly listing: Listing;
}

/** A round asks the pool about this many folders. The files of others move one by one. */
const askedMax = 64;

/**
 * Renames some folders. @returns undefined if it did, so that both sides must be listed again;
 * otherwise the listing, in which the folders that could not be renamed are held
 */
export async function renameFolders(
  command: Command,
  listing: Listing,
  options: RenameOptions,
): Promise<Listing | undefined> {
  // An encrypted name depends on its folder, so the pool cannot rename such folders.
  if (command.args.flags.has("hide-names")) return listing;
  const work = { ...options, command, listing };
  const { state, refused } = options;
  if (await followPool(work)) return undefined;
  if (options.isHeld) return listing;
  const held = new Map<string, Hold>(listing.held);
  const isFree = (name: string) => topOf(name, held) === undefined;
  let open = localRenames({ ...listing, folders: state.folders });
  // A rename that waits blocks those that involve its names, and these may block others.
  for (let count = -1; count !== open.length;) {
    count = open.length;
    open = open.filter(({ from, to }) => {
      const why = refused.get(from);
      if (!why && isFree(from) && isFree(to)) return why === undefined;
      if (isFree(to)) held.set(bare(to), { why, isFault: why !== undefined });
      if (isFree(from)) held.set(bare(from), {});
      return false;
    });
  }
  for (const rename of nextRenames(open)) await renameInPool(work, rename);
  if (open.length > 0) return undefined;
  await reportLeftAttachments(work, isFree);
  for (const name of state.folders.keys()) if (isFree(name)) state.folders.delete(name);
  for (const [name, { inode, born }] of listing.here) {
    if (isFolder(name) && isFree(name)) state.folders.set(name, { inode, born });
  }
  return { ...listing, held };
}

/** Removes the local folders above a name that are empty and that the pool does not have. */
export function removeEmptyParents(
  name: string,
  { here, mounts, inPool }: Pick<Listing, "here" | "mounts"> & { inPool: ReadonlySet<string> },
): void {
  for (const folder of foldersAbove(name).reverse()) {
    const path = here.get(folder)?.path;
    if (path === undefined || inPool.has(folder) || mounts.has(folder) || !infoAt(path)) return;
    if (!Deno.readDirSync(path).next().done) return;
    Deno.removeSync(path);
  }
}

/** Applies renames that were made in the pool. @returns whether there were any */
async function followPool(work: Work): Promise<boolean> {
  const { command, folder, listing: { there, held }, state: { common } } = work;
  const [known, inPool] = [foldersOf(common.keys()), foldersOf(there.keys())];
  const added = inPool.difference(known);
  if (added.size === 0) return false;
  const unchanged = [...common].filter(([name, { cid }]) => there.get(name)?.cid === cid);
  const vacated = known.difference(foldersOf(unchanged.map(([name]) => name)));
  const done = new Set<string>();
  for (const from of [...vacated].sort((a, b) => a.length - b.length).slice(0, askedMax)) {
    if (topOf(from, held) !== undefined || topOf(from, done) !== undefined) continue;
    const files = [...common].filter(([name]) => name.startsWith(from));
    const move = await moveSince(command, { folder: `${folder}/${bare(from)}`, files });
    const to = move?.to?.startsWith(`${folder}/`) ? move.to.slice(folder.length + 1) : "";
    if (!added.has(to) || topOf(to, held) !== undefined || topOf(to, done) !== undefined) continue;
    if (!renameOnDisk(work, { from, to, inPool })) continue;
    await noteRename(work, { from, to });
    done.add(bare(from)).add(bare(to));
  }
  return done.size > 0;
}

/** @returns false if the files of the folder have to move one by one */
function renameOnDisk(
  { command, listing, root, state }: Work,
  { inPool, ...rename }: FolderRename & { readonly inPool: ReadonlySet<string> },
): boolean {
  const { from, to } = rename;
  const { here, left, mounts } = listing;
  const known = state.folders.get(from);
  const wasRenamed = ([name, entry]: [string, { inode: number }]) =>
    name !== from && isSameIdentity(entry, known);
  if ([...here].some(wasRenamed)) return true;
  const local = here.get(from);
  if (local === undefined) return here.has(to);
  if (mounts.has(from) || foldersAbove(to).some((above) => here.has(bare(above)))) return false;
  const unlisted = left.filter(({ inner, kind }) => inner.startsWith(from) && kind !== "own");
  const excluded = ignoreRulesOf(command, { hasLitter: false });
  const losesExclusion = unlisted.map(({ inner, isDirectory }) => inner + (isDirectory ? "/" : ""))
    .some((name) => excluded.ignores(name) && !excluded.ignores(renamed(name, rename)));
  const away = [...state.mounts.keys()].filter((name) => listing.held.has(bare(name)));
  try {
    const path = pathFinder(root)(bare(to));
    if (losesExclusion || infoAt(path) !== undefined) return false;
    // Patterns that name the old folder no longer match its ignored files.
    if (unlisted.length + away.length > 0) listIgnored(command, { root, folders: [from], away });
    Deno.mkdirSync(dirname(path), { recursive: true });
    Deno.renameSync(local.path, path);
    removeEmptyParents(from, { here, mounts, inPool });
  } catch {
    // The steps for single files report what is wrong.
    if (infoAt(local.path) !== undefined) return false;
  }
  if (!command.terminal.quiet) command.terminal.say(`renamed ${from} to ${to} locally`);
  return true;
}

async function renameInPool(work: Work, rename: FolderRename): Promise<void> {
  const { command, folder, listing: { there }, refused } = work;
  const [from, to] = [`${folder}/${rename.from}`, `${folder}/${rename.to}`];
  const move = async (confirm: boolean) => {
    if ([...foldersAbove(rename.to), rename.to].some((name) => there.has(bare(name)))) {
      throw new SkyringError("exists", "the pool has a file in its place");
    }
    const { stayed: [stayed], carried = [], ended = [] } = await command.client.files
      .move(from, to, { confirm });
    if (stayed !== undefined) throw new SkyringError("conflict", stayed.detail);
    await noteRename(work, rename);
    for (const line of ended) command.terminal.warn(`revoked: ${line}`);
    if (command.terminal.quiet) return;
    command.terminal.say(`renamed ${rename.from} to ${rename.to} in the pool`);
    for (const line of carried) command.terminal.say(`  moved with it: ${line}`);
  };
  try {
    await move(false).catch(async (error) => {
      const obstacles = obstaclesIn(error);
      if (!obstacles) throw error;
      const text = `${obstacles}. Rename ${from} to ${to} anyway?`;
      const choices = [{ value: "rename", label: "Rename it anyway" }];
      const answer = await work.questions.ask(
        { kind: "rename", text, names: [text], choices },
        async () => await confirms(command, text, work.questions.declined) ? "rename" : undefined,
      );
      if (answer === undefined) throw error;
      await move(true);
    });
  } catch (error) {
    if (!isRefusal(error) || isFailureOfPool(error)) throw error;
    const isReplaced = foldersOf(work.state.common.keys()).has(rename.to);
    refused.set(rename.from, await reasonToWait(command, { from, to, error, isReplaced }));
  }
}

/** @returns "" if nothing is lost when the files move one by one */
async function reasonToWait(
  command: Command,
  { from, to, error, isReplaced }: FolderRename & {
    readonly error: SkyringError;
    /** Whether the user has removed a synced folder of the new name to make way. */
    readonly isReplaced: boolean;
  },
): Promise<string> {
  const obstacles = obstaclesIn(error);
  const advice = (why: string, flag?: string) =>
    `it was renamed from ${from}, and neither name is synced, because ${why}. Rename it back` +
    (flag ? `, or run: ${shellCommand(`skyring mv ${flag}`, [from, to])}` : "");
  if (obstacles) return advice(`the rename needs confirmation: ${obstacles}`, "--yes");
  if (hasCode(error, "not_found")) return "";
  if (!hasCode(error, "exists")) return advice(`the pool refused the rename: ${messageOf(error)}`);
  const opened = isReplaced ? "" : await attachedTo(command, to);
  if (opened) {
    return advice(
      `the new name is taken, and its access and settings would apply to the moved files: ` +
        opened,
      "--force",
    );
  }
  const attached = await attachedTo(command, from);
  return attached &&
    advice(
      `the new name is taken, and the old name's access and settings would not move: ${attached}`,
      "--force",
    );
}

function obstaclesIn(error: unknown): string {
  const obstacles = hasCode(error, "conflict") ? error.data["obstacles"] : undefined;
  return Array.isArray(obstacles) ? obstacles.join("; ") : "";
}

async function attachedTo({ client }: Command, folder: string): Promise<string> {
  const { attached = [] } = await ifKnown(client.folders.info(folder)) ?? {};
  return someOf(attached.filter((one) => one.folder.startsWith(folder)).map(({ text }) => text));
}

/** Permissions outlive a folder that is deleted, or whose files are moved out one by one. */
async function reportLeftAttachments(work: Work, isFree: (name: string) => boolean): Promise<void> {
  const { command, folder, listing: { here, there, common }, remarks } = work;
  const gone = [...foldersOf([...common.keys()].filter((name) => there.has(name)))]
    .filter((name) => !here.has(name) && foldersAbove(name).every((above) => here.has(above)));
  for (const name of gone.filter(isFree).slice(0, askedMax)) {
    const attached = await attachedTo(command, `${folder}/${name}`);
    if (attached === "") continue;
    remarks.add(
      `${folder}/${name} was deleted locally, but its access and settings remain: ${attached}. ` +
        "`skyring rm -r --detach` removes them",
    );
  }
}

async function noteRename({ state, save, tally }: Work, rename: FolderRename): Promise<void> {
  tally.addChange();
  const mounts = new Map(state.mounts);
  renameKeys(state.common, rename);
  renameKeys(state.folders, rename);
  renameKeys(mounts, rename);
  state.mounts = mounts;
  await save();
}
