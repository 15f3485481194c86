// Carries out the steps of one round of `sync`, and notes what both sides have in common then.
// Every overwrite and deletion has a condition, so a file that has changed meanwhile waits for the
// next round. A local file is hashed just before it is replaced or deleted.

import { basename, dirname, relative, sep } from "node:path";
import { undefinedIf } from "../../shared/base/errors.ts";
import { chunkBytesOf } from "../../shared/blocks/file_layout.ts";
import { kindOf } from "../../shared/files/file_attributes.ts";
import { renameKeys } from "../../shared/sync/folder_renames.ts";
import { bare, foldersAbove, isFolder } from "../../shared/base/paths.ts";
import { isSameIdentity, isSameStamp, type Step } from "../../shared/sync/sides.ts";
import { commonOf } from "../../shared/sync/sync_plan.ts";
import type { KnownFile } from "../../web/client/file_info.ts";
import {
  changedMeanwhile,
  entryAt,
  infoAt,
  type LocalEntry,
  requireAsFound,
} from "../transfer/local/local_entry.ts";
import { setAttributes, setMode } from "../transfer/local/local_files.ts";
import type { Claims } from "../transfer/local/part_file.ts";
import { listIgnored } from "../transfer/local/pattern_changes.ts";
import { clearIfUnused } from "../transfer/local/unsent_list.ts";
import type { Progress } from "../command/progress.ts";
import { pullFile, type PullOptions } from "../transfer/pull_file.ts";
import { pushFile, pushLatest } from "../transfer/push_file.ts";
import { requireContent } from "../transfer/same_content.ts";
import { type DownloadSources, syncedCidOf } from "./local_content.ts";
import { freeConflictName, isReplaced } from "./local_folders.ts";
import { type Flushes, isDurableDownload } from "./sync_durability.ts";
import type { Pass } from "./sync_pass.ts";
import { requirePresent, requireSameRoot } from "./sync_root.ts";
import { isSmallIgnoreFile } from "./sync_unsent.ts";
import type { SyncState } from "./sync_state.ts";
import type { Survey } from "./sync_survey.ts";
import type { LinkOptions } from "../../web/client/file_writes.ts";
import { isExcluded, requireSendable } from "./upload_guard.ts";
import type { SyncChange } from "./sync_context.ts";
import type { Transfer } from "./sync_summary.ts";

/** What all steps of a round share. */
export interface Round extends Pass {
  readonly survey: Survey;
  readonly common: SyncState["common"];
  readonly progress: Progress;
  readonly sources: DownloadSources;
  /** The local folders that sync has created since it planned the current steps. */
  readonly created: Map<string, LocalEntry>;
  readonly claims: Claims;
  /** The ID that the pool records with each upload of this round. */
  readonly operation: string;
  readonly flushes: Flushes;
  /** The folders whose ignore patterns a step may change, by the name of the step. */
  readonly patternChanges: ReadonlyMap<string, readonly string[]>;
  /** The local path for a name without a slash at its end. */
  readonly pathOf: (name: string) => string;
}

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

/** Notes a name that needs no step. */
export function noteSettled(
  name: string,
  { survey, common }: Pick<Round, "survey" | "common">,
): void {
  const [local, file, old] = [survey.here.get(name), survey.there.get(name), common.get(name)];
  if (local === undefined || file === undefined) return void common.delete(name);
  // A file that was not read again is no better known than before.
  const isRecent = old !== undefined && isSameStamp(local, old) ? old.isRecent : local.isRecent;
  note({ survey, common }, { name, local: { ...local, isRecent: isRecent === true }, file });
}

/** Carries out one step. @returns what to report, if anything */
export async function carryOut(
  round: Round,
  { fetched, ...step }: Step & Pick<PullOptions, "fetched">,
): Promise<SyncChange | undefined> {
  const { deed, name, from = name } = step;
  requireSameFolders(round, name);
  if (from !== name) requireSameFolders(round, from);
  if (deed === "push") return { text: `uploaded ${name}`, transfer: await push(round, name) };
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

function note(
  { survey, common }: Pick<Round, "survey" | "common">,
  { name, local, file, hash }: { name: string; local: LocalEntry; file: KnownFile; hash?: string },
): void {
  const [old, chunkBytes] = [common.get(name), file.chunkBytes || chunkBytesOf(file.size)];
  const isChecked = survey.cids.get(name)?.includes(file.cid) === true;
  const known = hash ?? (isChecked ? survey.hashes.get(name)?.get(chunkBytes) : undefined) ??
    (old?.cid === file.cid ? old.hash : undefined);
  // The stamp of a folder tells nothing, and would change the state with each file in it.
  const stamp = isFolder(name) ? { mtime: -1, mode: local.mode } : local;
  common.set(name, commonOf(stamp, { ...file, chunkBytes, hash: known }));
}

/** Notes a name after a change here. */
function noteNow(round: Round, { name, file }: { name: string; file: KnownFile }): void {
  const local = entryAt(placeOf(round, name));
  if (local !== undefined) note(round, { name, local: { ...local, isRecent: true }, file });
}

function placeOf({ survey, pathOf }: Round, name: string): string {
  return survey.here.get(name)?.path ?? pathOf(bare(name));
}

function sideOf<T>(side: ReadonlyMap<string, T>, name: string): T {
  const found = side.get(name);
  if (found === undefined) {
    throw new Error(`Cannot sync ${name}: the sync plan is inconsistent (internal error)`);
  }
  return found;
}

/** Whether no local parent folder of `name` was replaced since the sync steps were planned. */
export function hasSameFolders({ survey, created }: Round, name: string): boolean {
  return foldersAbove(name).every((above) => {
    const folder = created.get(above) ?? survey.here.get(above);
    try {
      return folder === undefined || !isReplaced(folder);
    } catch {
      return false; // The next scan reports why the folder is unreadable.
    }
  });
}

function requireSameFolders(round: Round, name: string): void {
  requireSameRoot(round.root, round.seen);
  if (!hasSameFolders(round, name)) throw changedMeanwhile(name);
}

/**
 * Returns the local path for an incoming file. Throws if a parent path exists that sync has neither
 * scanned as a folder nor created, since it could be a symbolic link.
 */
function newPlaceOf(round: Round, name: string): string {
  for (const folder of foldersAbove(`${name}.`)) {
    if (round.survey.here.has(folder) || round.created.has(folder)) continue;
    const path = placeOf(round, folder);
    if (infoAt(path) !== undefined) throw changedMeanwhile(path);
  }
  return placeOf(round, name);
}

/** Adds a file that sync has just stored to its cached listing of the pool. */
function stored({ remote }: Round, file: KnownFile): KnownFile {
  remote.record({ name: file.name, file });
  return file;
}

/** The preconditions of every change of a file in the pool. */
function conditionOf({ remote, host }: Pick<Round, "remote" | "host">) {
  return { ...remote.condition, unlessLocked: host.lockHolder };
}

async function deleteInPool(
  { context, remote, host }: Round,
  { name, cid, moved = false }: Pick<KnownFile, "name" | "cid"> & { moved?: boolean | string },
): Promise<void> {
  const operation = moved ? undefined : host.tagDeletion?.();
  const options = { cid, moved, ...operation && { operation }, ...conditionOf({ remote, host }) };
  await context.client.files.delete(name, { ...options, mayBeSave: !moved });
  remote.record({ name, file: null });
}

/** The mode to send. A disk that keeps no permissions must not take them from the others. */
function modeToSend({ survey, common }: Round, step: { name: string; from: string }) {
  const [local, file] = [sideOf(survey.here, step.name), survey.there.get(step.from)];
  const isOwn = local.mode !== undefined && local.mode !== common.get(step.from)?.mode;
  return isOwn || file === undefined || kindOf(file) !== kindOf(local)
    ? local.mode
    : file.mode ?? local.mode;
}

/** New content goes to names in NFC, so a file in another form is renamed before it is changed. */
async function composedName(round: Round, name: string): Promise<string> {
  const { folder, survey } = round;
  const [whole, file] = [`${folder}/${name}`, survey.there.get(name)];
  if (file === undefined || file.name === whole) return whole;
  await renameInPool(round, file, { to: whole, onlyIf: "absent", mode: file.mode });
  return whole;
}

/** Renames a file atomically, unless its content has changed since it was listed. */
async function renameInPool(
  round: Round,
  { name: formerly, cid }: KnownFile,
  { to, ...options }: LinkOptions & { readonly to: string },
): Promise<KnownFile> {
  const { context: { client }, remote, folder, survey: { here } } = round;
  const innerOf = (name: string) => name.slice(folder.length + 1).normalize("NFC");
  requireSendable(round, { name: innerOf(to), from: innerOf(formerly), here });
  const move = { ...options, ...conditionOf(round), formerly, move: true };
  const file = stored(round, await client.files.link(to, cid, move));
  remote.record({ name: formerly, file: null });
  return file;
}

async function push(round: Round, name: string): Promise<Transfer> {
  const { context, survey, progress } = round;
  const [found, old] = [sideOf(survey.here, name), survey.there.get(name)];
  // A log may never be as it was found. Any other file that has changed can wait for its rest.
  const send = found.isRecent ? pushLatest : pushFile;
  if (!found.isRecent) requireAsFound(found.path, found);
  const local = { ...found, mode: modeToSend(round, { name, from: name }) };
  const source = { name: await composedName(round, name), local };
  const hashes = survey.hashes.get(name) ?? new Map();
  const cid = await syncedCidOf(context, found, { database: round.state.database, hashes });
  const outgoing = { name, here: survey.here };
  const beforeSending = () => {
    requireSendable(round, outgoing);
    // The planned file may have been renamed, and its successor must not get its ID.
    const isOther = found.inode && found.born && !isSameIdentity(found, entryAt(found.path));
    if (old !== undefined && isOther) throw changedMeanwhile(found.path);
  };
  // A folder that was renamed locally during the upload is renamed in the pool afterwards.
  const beforeCommit = () => {
    if (isExcluded(round, outgoing)) throw changedMeanwhile(found.path);
  };
  const deed = cid === undefined ? { deed: "send" } as const : { deed: "name", cid } as const;
  const task = { source, name: source.name, size: local.size, ...deed };
  const onlyIf = old === undefined ? "absent" as const : { cid: old.cid };
  let keptBytes = 0;
  const onKept = (bytes: number) => void (keptBytes = bytes);
  const counting = { progress, onKept, onUnsent: () => onKept(local.size) };
  const upload = {
    task,
    encrypt: undefined,
    onlyIf,
    hashes,
    guard: { beforeSending, beforeCommit },
    isBatched: true,
    partBytes: context.options.partBytes,
    operation: round.operation,
  };
  const file = await send(context, { ...upload, ...counting, ...conditionOf(round) }).catch(
    (error) => {
      throw infoAt(found.path) === undefined ? changedMeanwhile(found.path) : error;
    },
  );
  note(round, { name, local: found, file: stored(round, file), hash: file.cid });
  // A recent file may have been written again since its flush.
  const { isFlushed, flushError } = round.flushes.get(name) ?? {};
  const flush = { isFlushed: isFlushed && !found.isRecent, flushError };
  round.common.set(name, { ...sideOf(round.common, name), ...flush });
  if (!isFolder(name)) round.host.onUploaded?.(found.mtime);
  const transfer = { bytes: file.size, keptBytes };
  round.tally.addTransfer("uploaded", transfer);
  return transfer;
}

async function fetchInto(
  round: Round,
  { name, fetched, onPlace }: Pick<PullOptions, "name" | "fetched"> & {
    readonly onPlace: (path: string) => Promise<void> | void;
  },
): Promise<Transfer> {
  const { context, survey, progress, claims, root } = round;
  const [file, path] = [sideOf(survey.there, name), newPlaceOf(round, name)];
  if (isFolder(name) && infoAt(path)?.isDirectory === false) throw changedMeanwhile(path);
  const { size: bytes, resumed, unchanged = 0 } = await pullFile(context, {
    file,
    name: file.name,
    size: file.size,
    path,
    progress,
    claims,
    root,
    fetched,
    space: isSmallIgnoreFile(name, file.size) ? undefined : round.space,
    pace: round.host.controls?.throttle.downloads,
    source: round.sources.pathFor(name),
    expectsFolder: (target) =>
      round.state.database.remote.hasWithin(`${relative(root, target).replaceAll(sep, "/")}/`),
    onAnswer: ({ cid }) => {
      if (cid !== file.cid) throw changedMeanwhile(file.name);
    },
    onPlace: () => {
      requireSameFolders(round, name);
      return onPlace(path);
    },
  });
  // The user may already have edited or moved the downloaded file. Record its metadata as
  // unreliable, so that sync hashes the file before treating it as unchanged.
  const placed = hasSameFolders(round, name) ? entryAt(path) : undefined;
  if (placed === undefined) round.common.set(name, commonOf({ mtime: -1 }, file));
  else note(round, { name, local: { ...placed, isRecent: true }, file });
  if (placed?.size === file.size && placed.mtime === file.mtime) round.onDownload?.(name, placed);
  if (placed !== undefined && kindOf(file) === "file" && isDurableDownload(round, placed)) {
    round.common.set(name, { ...sideOf(round.common, name), isFlushed: true });
  }
  const transfer = { bytes, keptBytes: resumed + unchanged };
  round.tally.addTransfer("downloaded", transfer);
  return transfer;
}

async function pull(
  round: Round,
  name: string,
  { fetched }: Pick<PullOptions, "fetched"> = {},
): Promise<Transfer> {
  const onPlace = (path: string) => {
    if (round.survey.here.has(name)) {
      return requireCommon(round, name).then(() => withholdIgnored(round, name));
    }
    withholdIgnored(round, name);
    return requireAsFound(path, undefined);
  };
  return await fetchInto(round, { name, fetched, onPlace });
}

/** Requires that a local file has the common content, whatever its stamp says. */
async function requireCommon({ context, survey, common }: Round, name: string): Promise<void> {
  const content = sideOf(common, name);
  try {
    await requireContent(context, { path: sideOf(survey.here, name).path, content });
  } catch (error) {
    common.set(name, { ...content, ctime: undefined });
    throw error;
  }
}

/**
 * Keeps ignored files out of the pool although the step for `name` changes their patterns. Call it
 * right before the change, because the user may save such a file during a download.
 */
function withholdIgnored(round: Round, name: string): void {
  const { scanner, root, survey: { away, rules } } = round;
  const folders = round.patternChanges.get(name);
  if (folders === undefined) return;
  const found = entryAt(placeOf(round, name));
  listIgnored(scanner.excludes, {
    root,
    folders,
    away,
    earlierRules: rules,
    synced: scanner.spared,
  });
  // The caller may have checked the file already, and a large folder takes time to read.
  requireSameFolders(round, name);
  if (found !== undefined && kindOf(found) !== "folder") requireAsFound(found.path, found);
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
