// Carries out the steps of one round of `sync`. step_transfers.ts has their requests to the pool.
// Every overwrite and deletion has a condition, so a file that has changed meanwhile waits for the
// next round. A local file is hashed just before it is replaced or deleted.

import { basename, dirname } from "node:path";
import { undefinedIf } from "../../shared/base/errors.ts";
import { kindOf } from "../../shared/files/file_attributes.ts";
import { renameKeys } from "../../shared/sync/folder_renames.ts";
import { bare, foldersAbove, isFolder } from "../../shared/base/paths.ts";
import type { Step } from "../../shared/sync/sides.ts";
import { changedMeanwhile, infoAt, requireAsFound } from "../transfer/local/local_entry.ts";
import { setAttributes, setMode } from "../transfer/local/local_files.ts";
import { clearIfUnused } from "../transfer/local/unsent_list.ts";
import type { PullOptions } from "../transfer/pull_file.ts";
import { freeConflictName } from "./local_folders.ts";
import { requirePresent } from "./sync_root.ts";
import type { Survey } from "./sync_survey.ts";
import type { SyncChange } from "./sync_context.ts";
import {
  newPlaceOf,
  note,
  noteNow,
  placeOf,
  requireSameFolders,
  type Round,
  sideOf,
  stored,
} from "./step_context.ts";
import {
  composedName,
  conditionOf,
  deleteInPool,
  fetchInto,
  modeToSend,
  pull,
  push,
  renameInPool,
  requireCommon,
  withholdIgnored,
} from "./step_transfers.ts";

/** What everybody may do with a folder that is no longer private. */
const permissionsOfPublic = 0o055;
/** The turn in which files are uploaded and downloaded. */
export const transferTurn = 4;

/**
 * Steps of one turn may run at once. Moves and deletions make place for what comes, a private
 * folder is closed before files lie in it, and no file is written through a new link.
 */
export function turnOf({ deed, name, followers = 0 }: Step, { there }: Survey): number {
  if (deed.startsWith("move") || deed === "respell") return -followers;
  if (deed.startsWith("delete")) return isFolder(name) ? 2 : 1;
  if (isFolder(name) || deed === "set aside") return 3;
  return deed !== "push" && kindOf(there.get(name) ?? {}) === "link"
    ? transferTurn + 1
    : transferTurn;
}

/** Carries out one step. @returns what to report, if anything */
export async function carryOut(
  round: Round,
  { fetched, ...step }: Step & Pick<PullOptions, "fetched">,
): Promise<SyncChange | undefined> {
  const { deed, name, from = name, to = name } = step;
  requireSameFolders(round, name);
  if (from !== name) requireSameFolders(round, from);
  if (deed === "push") {
    const text = `uploaded ${name}${to === name ? "" : ` as ${to}`}`;
    return { text, transfer: await push(round, name, { to }) };
  }
  if (deed === "pull") {
    return { text: `downloaded ${name}`, transfer: await pull(round, name, { fetched }) };
  }
  const text = await rearrange(round, { ...step, deed });
  return text === undefined ? undefined : { text };
}

/** Carries out any step other than a plain transfer. @returns its description */
async function rearrange(
  round: Round,
  step: Step & { readonly deed: Exclude<Step["deed"], "push" | "pull"> },
): Promise<string | undefined> {
  const { deed, name, from = name } = step;
  switch (deed) {
    case "keep both":
      return await keepBoth(round, name);
    case "set aside":
      return `kept both versions of ${bare(name)}; the local one is ${setAside(round, name)}`;
    case "delete here":
      return await deleteHere(round, name);
    case "delete there":
      return await deleteThere(round, name);
    case "move here":
      return await moveHere(round, { name, from });
    case "move there":
    case "move edited":
      return await moveThere(round, { name, from, isEdited: deed === "move edited" });
    case "move early":
      return await moveEarly(round, { ...step, from });
    case "respell":
      return respell(round, { name, from });
    case "set mode here":
      return setModeHere(round, name);
    case "set mode there":
    case "delete mark":
      return await setModeThere(round, step);
  }
}

async function keepBoth(round: Round, name: string): Promise<string> {
  let copy = "";
  await fetchInto(round, { name, onPlace: () => void (copy = setAside(round, name)) });
  return `kept both versions of ${name}; the local one is ${copy}`;
}

/** Gives a local file or folder the name of a conflict copy. @returns that name */
function setAside(round: Round, name: string): string {
  const { survey, common, pathOf, state, scanner } = round;
  withholdIgnored(round, name);
  const local = sideOf(survey.here, name);
  requireAsFound(local.path, local);
  const other = freeConflictName(name, { database: state.database, pathOf });
  scanner.report([other]);
  Deno.mkdirSync(dirname(pathOf(other)), { recursive: true });
  Deno.renameSync(local.path, pathOf(other));
  // If the pool's version does not arrive now, its absence here must not count as a deletion.
  common.delete(name);
  return other;
}

async function deleteHere(round: Round, name: string): Promise<string | undefined> {
  const { context, survey, common, folder } = round;
  const { path } = sideOf(survey.here, name);
  if (isFolder(name)) {
    // No wait comes before this, so the folders of a turn go in their order: the innermost first.
    const isEmpty = infoAt(path)?.isDirectory === true && clearIfUnused(path);
    if (isEmpty && !survey.mounts.has(name)) Deno.removeSync(path);
    return common.delete(name) && isEmpty ? `deleted ${name} locally` : undefined;
  }
  // A list may lack a name after a crash of the pool. "Not found" needs a majority.
  const found = await undefinedIf(
    "not_found",
    context.client.files.info(`${folder}/${name}`, { copies: false }),
  );
  if (found !== undefined) throw changedMeanwhile(stored(round, found).name);
  await requireCommon(round, name);
  withholdIgnored(round, name);
  requireSameFolders(round, name);
  Deno.removeSync(path);
  common.delete(name);
  return `deleted ${name} locally`;
}

async function deleteThere(round: Round, name: string): Promise<string> {
  const { survey } = round;
  requirePresent(round);
  const path = placeOf(round, name);
  // Check that the local file is still missing: a program that saves by renaming removes it
  // briefly.
  const isOtherKind = survey.here.has(isFolder(name) ? bare(name) : `${name}/`) ||
    foldersAbove(name).some((folder) => survey.here.has(bare(folder)));
  if (!isOtherKind && !hasOtherCase(round, name)) requireAsFound(path, undefined);
  return await moveToTrash(round, name);
}

async function moveToTrash(round: Round, name: string): Promise<string> {
  await deleteInPool(round, sideOf(round.survey.there, name));
  round.common.delete(name);
  return `moved ${name} to the pool's trash`;
}

/** Whether a case-insensitive disk has `name` only in another case, such as `A.txt` for `a.txt`. */
function hasOtherCase(round: Round, name: string): boolean {
  if (!round.survey.ignoresCase(name) || infoAt(placeOf(round, name)) === undefined) return false;
  return [...foldersAbove(name), name].map((one) => placeOf(round, one)).some((path) =>
    ![...Deno.readDirSync(dirname(path))].some((entry) => entry.name === basename(path))
  );
}

interface Move {
  readonly name: string;
  readonly from: string;
}

async function moveHere(round: Round, { name, from }: Move): Promise<string> {
  const { survey, common } = round;
  const [local, file] = [sideOf(survey.here, from), sideOf(survey.there, name)];
  withholdIgnored(round, name);
  const path = newPlaceOf(round, name);
  requireAsFound(local.path, local);
  requireAsFound(path, undefined);
  Deno.mkdirSync(dirname(path), { recursive: true });
  // A link must pass its check at the new place, and no rename leads to another disk.
  const isOnOneDisk = Deno.statSync(dirname(path)).dev === deviceOf(round, from);
  if (kindOf(local) === "link" || !isOnOneDisk || !tryRename({ from: local.path, to: path })) {
    await pull(round, name);
    await deleteHere(round, from);
  } else {
    common.set(name, sideOf(common, from));
    common.delete(from);
    setAttributes(path, file);
    noteNow(round, { name, file });
  }
  return `renamed ${from} to ${name} locally`;
}

/** On layered disks a file shows another device than its folder, so the folder is asked. */
function deviceOf({ survey }: Round, name: string): number {
  return survey.here.get(foldersAbove(name).at(-1) ?? "")?.device ?? survey.device;
}

/** @returns false between two mounts of one disk, where no rename leads either */
function tryRename({ from, to }: { readonly from: string; readonly to: string }): boolean {
  try {
    Deno.renameSync(from, to);
    return true;
  } catch (error) {
    if (/\(os error 18\)/.test(String(error))) return false;
    throw error;
  }
}

async function moveThere(
  round: Round,
  { name, from, isEdited }: Move & { readonly isEdited: boolean },
): Promise<string> {
  const { survey, common, folder } = round;
  const [local, old] = [sideOf(survey.here, name), sideOf(survey.there, from)];
  const { cid } = old;
  const base = sideOf(common, from);
  const attributes = isEdited
    ? { mtime: old.mtime, mode: old.mode }
    : { mtime: local.mtime, mode: modeToSend(round, { name, from }) };
  const options = { ...attributes, to: `${folder}/${name}`, onlyIf: "absent" } as const;
  const file = await undefinedIf("unavailable", renameInPool(round, old, options));
  if (file === undefined) {
    // The pool has lost blocks of the content, so the file is sent again.
    await push(round, name);
    await deleteInPool(round, old);
  } else if (isEdited) common.set(name, { ...base, ctime: undefined, modifiedAt: file.modifiedAt });
  else note(round, { name, local, file, hash: base.hash ?? cid });
  common.delete(from);
  return `renamed ${from} to ${name} in the pool`;
}

/** Renames a file in the pool, or finishes an interrupted rename, and transfers its sync state. */
async function moveEarly(round: Round, { name, from, replaces }: Step & Move): Promise<string> {
  const { survey: { there }, common, folder } = round;
  const [base, report] = [sideOf(common, from), `renamed ${from} to ${name} in the pool`];
  const old = there.get(from);
  let file = there.get(name);
  if (file === undefined || file.id !== base.id || file.cid !== base.cid) {
    const isTaken = replaces === undefined && round.state.database.remote.has(name);
    if (isTaken) throw changedMeanwhile(name);
    const to = replaces ? await composedName(round, name) : `${folder}/${name}`;
    const onlyIf = replaces ? { cid: replaces } : "absent" as const;
    const options = { to, onlyIf, mtime: old?.mtime, mode: old?.mode };
    file = await undefinedIf("unavailable", renameInPool(round, sideOf(there, from), options));
    // If the pool has lost blocks of the content, the next round sends the file again.
    if (file === undefined) return await moveToTrash(round, from);
  } else if (old?.cid === base.cid) await deleteInPool(round, { ...old, moved: file.name });
  common.set(name, { ...base, ctime: undefined, id: file.id, modifiedAt: file.modifiedAt });
  common.delete(from);
  return report;
}

function respell(round: Round, { name, from }: Move): string {
  const { survey, common, pathOf } = round;
  withholdIgnored(round, name);
  const { path } = survey.here.get(from) ?? sideOf(survey.here, `${from}/`);
  Deno.renameSync(path, pathOf(name));
  const base = common.get(from);
  if (base !== undefined) common.set(name, base).delete(from);
  renameKeys(common, { from: `${from}/`, to: `${name}/` });
  return `renamed ${from} to ${name} locally`;
}

function setModeHere(round: Round, name: string): string {
  const [local, file] = [sideOf(round.survey.here, name), round.survey.there.get(name)];
  requireAsFound(local.path, local);
  setMode(local.path, file?.mode ?? (local.mode ?? 0) | permissionsOfPublic);
  if (file === undefined) round.common.delete(name);
  else noteNow(round, { name, file });
  return `changed the permissions of ${name} locally`;
}

async function setModeThere(round: Round, { deed, name }: Step): Promise<string> {
  const { context: { client }, survey, common } = round;
  const [local, { cid, name: known }] = [sideOf(survey.here, name), sideOf(survey.there, name)];
  if (deed === "delete mark") {
    await deleteInPool(round, { name: known, cid, moved: true });
    common.delete(name);
  } else {
    const [whole, { mtime, mode }] = [await composedName(round, name), local];
    // With its own name as the old one, the file keeps the headers that S3 clients gave.
    const same = { formerly: whole, onlyIf: { cid }, ...conditionOf(round) };
    const file = await client.files.link(whole, cid, { ...same, mtime, mode });
    note(round, { name, local, file: stored(round, file) });
  }
  return `changed the permissions of ${name} in the pool`;
}
