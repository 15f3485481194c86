// Repeats local folder renames in the pool, so that each folder keeps its shares, links and
// settings. The sync state is updated only when the pool reports the rename back (pool_renames.ts),
// so a `sync` that is interrupted in between needs no special recovery.

import { hasCode, isRefusal, messageOf, SkyringError } from "../../shared/base/errors.ts";
import { shellCommand } from "../../shared/base/shell.ts";
import {
  bare,
  foldersAbove,
  foldersOfAll,
  isFolder,
  outermostIn,
} from "../../shared/base/paths.ts";
import {
  type FolderRename,
  nextRenames,
  renamesByContent,
  temporaryName,
} from "../../shared/sync/folder_renames.ts";
import type { Hold } from "../../shared/sync/sides.ts";
import { isFailureOfPool } from "../command/command.ts";
import { someOf } from "../command/question.ts";
import { ifKnown } from "../command/folder_reports.ts";
import { namesOfFolder, takenInPool } from "./local_folders.ts";
import { undecidedFolders } from "./replaced_folders.ts";
import { conditions, type StateDatabase, within } from "./state_database.ts";
import { readOnlyReason } from "./sync_host.ts";
import type { Pass } from "./sync_pass.ts";
import { loadSides, type Survey } from "./sync_survey.ts";
import { recordAbsentFolders } from "./absent_folders.ts";
import { awaitsMissedRenames } from "./sync_state.ts";
import { requireSendable } from "./upload_guard.ts";
import { unapprovedReason } from "./upload_question.ts";
import { noteStoredTimes, storedAt } from "./upload_readers.ts";
import { ChangedMeanwhile } from "../transfer/local/local_entry.ts";
import type { SyncContext } from "./sync_context.ts";

/**
 * Applies local folder renames to the pool.
 * @returns undefined if a folder was renamed, so both sides must be read again; otherwise the names
 * to skip, because their rename was refused or is still running
 */
export async function sendLocalRenames(
  pass: Pass,
  { isPaused }: { readonly isPaused: boolean },
): Promise<Map<string, Hold> | undefined> {
  const { state, refused } = pass;
  const running = state.renames.flatMap(({ from, to }) => [from ?? [], to ?? []].flat());
  const held = new Map<string, Hold>(
    [...running, ...undecidedFolders(state)].map((name) => [bare(name), {}]),
  );
  for (const { from, to, isBlocked } of state.renames) {
    const why = `${from ?? "another folder"} was given this name in the pool, but a local folder ` +
      "is busy or cannot be moved out of the way; close the programs that use it, or rename it";
    if (isBlocked && to !== null) held.set(bare(to), { why, isFault: true });
  }
  let open = isPaused || state.direction !== "two-way" ? [] : findLocalRenames(state.database);
  if (open.length === 0) return held;
  const sides = loadSides(pass, open.flatMap(({ from, to }) => [from, to]));
  const isFree = (name: string) =>
    (outermostIn(name, held) ?? outermostIn(name, sides.held)) === undefined;
  // A rename that waits blocks those that involve its names, and these may block others.
  for (let count = -1; count !== open.length;) {
    count = open.length;
    open = open.filter(({ from, to }) => {
      const why = state.isUnapproved ? unapprovedReason : refused.get(from);
      const isBusy = awaitsMissedRenames(state) ||
        running.some((name) => name.startsWith(from) || name.startsWith(to));
      if (!why && !isBusy && isFree(from) && isFree(to)) return why === undefined;
      if (isFree(to)) held.set(bare(to), { why: why || undefined, isFault: Boolean(why) });
      if (isFree(from)) held.set(bare(from), {});
      return false;
    });
  }
  for (const rename of nextRenames(open, takenInPool(state.database))) {
    if (!await pass.remote.hasNewRenames()) await renameInPool(pass, rename, sides);
  }
  return open.length > 0 ? undefined : held;
}

/**
 * Saves each local folder's inode and creation time, so that a later rename can be recognized. It
 * omits folders that sync is currently skipping, such as those with a pending rename.
 */
export async function recordFolders(pass: Pass, survey: Survey): Promise<void> {
  const { state, state: { database: { folders, remote } } } = pass;
  const isFree = (name: string) => outermostIn(name, survey.held) === undefined;
  if (state.direction === "two-way") await recordAbsentFolders(pass, survey);
  const times = state.direction === "upload-only" ? noteStoredTimes(state, survey) : undefined;
  for (const name of survey.scope) {
    if (!isFolder(name) || !isFree(name)) continue;
    const entry = survey.here.get(name);
    const formerAt = times && (times.get(name) ?? storedAt(state, name));
    if (entry === undefined) folders.delete(name);
    else folders.set(name, { ...entry, isInPool: remote.hasWithin(name), formerAt });
  }
}

/** Lists the old and new names of the folders that only one side has renamed so far. */
export function renamedFolders({ database, renames }: Pass["state"]): string[] {
  // findLocalRenames() omits a folder whose name the pool does not have at the moment.
  const moved = database.folders.where("name IN dirty").flatMap(([from, known]) => {
    const names = namesOfFolder(database, known);
    return names.includes(from) ? [] : names.map((to) => ({ from, to }));
  });
  return [...renames, ...moved, ...findLocalRenames(database)]
    .flatMap(({ from, to }) => [from ?? [], to ?? []].flat());
}

/**
 * Finds folders that were renamed locally but not yet in the pool. The result is sorted by the
 * depth of the new path, so parents come first.
 */
function findLocalRenames(database: StateDatabase): FolderRename[] {
  const { local, remote, synced, folders } = database;
  const candidates = foldersOfAll(database.names(
    `SELECT name FROM dirty WHERE ${conditions.isFolder} OR
    name IN (SELECT name FROM synced) AND name NOT IN (SELECT name FROM local)`,
  ));
  const births = new Set(candidates.values().map((name) => local.get(name)?.born));
  const renames: FolderRename[] = [];
  const missing: string[] = [];
  for (const from of candidates) {
    const known = folders.get(from);
    const names = namesOfFolder(database, known);
    if (names.includes(from) || !remote.hasWithin(from)) continue;
    if (!known?.isInPool && !synced.hasWithin(from)) continue;
    if (names[0] !== undefined) renames.push({ from, to: names[0] });
    else if (!local.has(from) && (!known?.born || births.has(known.born))) missing.push(from);
  }
  const guessed = missing.length === 0 ? [] : renamesByContent(new Set(missing), {
    here: new Map(local.where("name IN dirty AND name NOT IN (SELECT name FROM synced)")),
    common: new Map(missing.flatMap((name) => synced.where(...within(name)))),
    folders: new Map(missing.flatMap((name) => folders.where("name = ?", name))),
  });
  return [
    ...renames,
    ...guessed.filter(({ to }) => !synced.hasWithin(to) && !folders.get(to)?.isInPool),
  ]
    .sort((one, other) => foldersAbove(one.to).length - foldersAbove(other.to).length);
}

async function renameInPool(
  pass: Pass,
  rename: FolderRename,
  { here }: Pick<Survey, "here">,
): Promise<void> {
  const { context, folder, refused, state, state: { database } } = pass;
  const [from, to] = [`${folder}/${rename.from}`, `${folder}/${rename.to}`];
  if ([from, to].some((name) => pass.host.isReadOnly?.(name))) {
    return void refused.set(rename.from, readOnlyReason);
  }
  state.requested.push(rename);
  pass.commit();
  const move = async (confirm: boolean) => {
    if ([...foldersAbove(rename.to), rename.to].some((name) => database.remote.has(bare(name)))) {
      throw new SkyringError("exists", "the pool has a file in its place");
    }
    requireSendable(pass, { name: rename.to, from: rename.from, here, isFolderRename: true });
    const { stayed: [stayed], carried = [], ended = [] } = await context.client.files
      .move(from, to, { confirm, ...pass.remote.condition });
    if (stayed !== undefined) throw new SkyringError("conflict", stayed.detail);
    pass.tally.addChange();
    for (const line of ended) context.emit({ kind: "warning", text: `revoked: ${line}` });
    context.emit({ kind: "changed", text: `renamed ${rename.from} to ${rename.to} in the pool` });
    for (const line of carried) context.emit({ kind: "changed", text: `  moved with it: ${line}` });
  };
  try {
    await move(false).catch(async (error) => {
      const obstacles = obstaclesIn(error);
      if (!obstacles) throw error;
      const text = `${obstacles}. Rename ${from} to ${to} anyway?`;
      const choices = [{ value: "rename", label: "Rename it anyway" }];
      const answer = await pass.questions.ask(
        { kind: "rename", text, names: [text], choices },
        async () => await pass.questions.confirms(context, text) ? "rename" : undefined,
      );
      if (answer === undefined) throw error;
      await move(true);
    });
  } catch (error) {
    // A folder on this path has changed on either side. Abandon this rename, so sync plans again.
    const isOvertaken = hasCode(error, "precondition_failed") && error.data["renamed"];
    if (isOvertaken || error instanceof ChangedMeanwhile) {
      pass.scanner.report([rename.from, rename.to]);
      return void state.requested.pop();
    }
    if (!isRefusal(error) || isFailureOfPool(error)) throw error;
    state.requested.pop();
    // The pool cannot move `a/b/` onto `a/` in one step if `a/b/b/` exists.
    if (hasCode(error, "bad_request") && from.startsWith(to)) {
      const between = temporaryName(rename.to, takenInPool(database));
      return await renameInPool(pass, { ...rename, to: between }, { here });
    }
    // A freed folder is missing locally too, but the user has not removed it to make way.
    const [isInside, ...bounds] = within(rename.to);
    const isReplaced =
      database.synced.names(`${isInside} AND wasIgnored IS NULL LIMIT 1`, ...bounds).length > 0;
    refused.set(rename.from, await reasonToWait(context, { from, to, error, isReplaced }));
  }
}

/** @returns "" if nothing is lost when the files move one by one */
async function reasonToWait(
  context: SyncContext,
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
  const opened = isReplaced ? "" : await attachedTo(context, to);
  if (opened) {
    return advice(
      `the new name is taken, and its access and settings would apply to the moved files: ` +
        opened,
      "--force",
    );
  }
  const attached = await attachedTo(context, from);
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

async function attachedTo({ client }: SyncContext, folder: string): Promise<string> {
  const { attached = [] } = await ifKnown(client.folders.info(folder)) ?? {};
  return someOf(attached.filter((one) => one.folder.startsWith(folder)).map(({ text }) => text));
}
