// The requests of sync's steps to the pool: uploads, downloads, renames and deletions. Each has a
// precondition, so a file that has changed meanwhile waits for the next round.

import { relative, sep } from "node:path";
import { kindOf } from "../../shared/files/file_attributes.ts";
import { isFolder } from "../../shared/base/paths.ts";
import { isSameIdentity } from "../../shared/sync/sides.ts";
import { commonOf } from "../../shared/sync/sync_plan.ts";
import type { KnownFile } from "../../web/client/file_info.ts";
import {
  changedMeanwhile,
  entryAt,
  infoAt,
  requireAsFound,
} from "../transfer/local/local_entry.ts";
import { listIgnored } from "../transfer/local/pattern_changes.ts";
import { pullFile, type PullOptions } from "../transfer/pull_file.ts";
import { pushFile, pushLatest } from "../transfer/push_file.ts";
import { requireContent } from "../transfer/same_content.ts";
import { syncedCidOf } from "./local_content.ts";
import { isDurableDownload } from "./sync_durability.ts";
import { isSmallIgnoreFile } from "./sync_unsent.ts";
import type { LinkOptions } from "../../web/client/file_writes.ts";
import { isExcluded, requireSendable } from "./upload_guard.ts";
import type { Transfer } from "./sync_summary.ts";
import {
  hasSameFolders,
  newPlaceOf,
  note,
  placeOf,
  requireSameFolders,
  type Round,
  sideOf,
  stored,
} from "./step_context.ts";

/** The preconditions of every change of a file in the pool. */
export function conditionOf({ remote, host }: Pick<Round, "remote" | "host">) {
  return { ...remote.condition, unlessLocked: host.lockHolder };
}

/** Deletes a file in the pool, if it is still the listed version. */
export async function deleteInPool(
  { context, remote, host }: Round,
  { name, cid, moved = false }: Pick<KnownFile, "name" | "cid"> & { moved?: boolean | string },
): Promise<void> {
  const operation = moved ? undefined : host.tagDeletion?.();
  const options = { cid, moved, ...operation && { operation }, ...conditionOf({ remote, host }) };
  await context.client.files.delete(name, { ...options, mayBeSave: !moved });
  remote.record({ name, file: null });
}

/** The mode to send. A disk that keeps no permissions must not take them from the others. */
export function modeToSend({ survey, common }: Round, step: { name: string; from: string }) {
  const [local, file] = [sideOf(survey.here, step.name), survey.there.get(step.from)];
  const isOwn = local.mode !== undefined && local.mode !== common.get(step.from)?.mode;
  return isOwn || file === undefined || kindOf(file) !== kindOf(local)
    ? local.mode
    : file.mode ?? local.mode;
}

/** New content goes to names in NFC, so a file in another form is renamed before it is changed. */
export async function composedName(round: Round, name: string): Promise<string> {
  const { folder, survey } = round;
  const [whole, file] = [`${folder}/${name}`, survey.there.get(name)];
  if (file === undefined || file.name === whole) return whole;
  await renameInPool(round, file, { to: whole, onlyIf: "absent", mode: file.mode });
  return whole;
}

/** Renames a file atomically, unless its content has changed since it was listed. */
export async function renameInPool(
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

/** Uploads a file, or creates a folder or link in the pool. */
export async function push(round: Round, name: string, { to = name } = {}): Promise<Transfer> {
  const { context, survey, progress } = round;
  const [found, old] = [sideOf(survey.here, name), survey.there.get(to)];
  // A log may never be as it was found. Any other file that has changed can wait for its rest.
  // With --upload-only, the name was chosen for exactly the content that was found.
  const sendsLatest = found.isRecent && round.state.direction !== "upload-only";
  const send = sendsLatest ? pushLatest : pushFile;
  if (!sendsLatest) requireAsFound(found.path, found);
  const local = { ...found, mode: modeToSend(round, { name, from: to }) };
  const source = { name: await composedName(round, to), local };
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

/** Downloads a file. `onPlace` runs just before the file takes its local path. */
export async function fetchInto(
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

/** Downloads a file, or creates a local folder or link. */
export async function pull(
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
export async function requireCommon(
  { context, survey, common }: Round,
  name: string,
): Promise<void> {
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
export function withholdIgnored(round: Round, name: string): void {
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
