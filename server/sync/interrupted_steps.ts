// Recovers the results of steps that finished just before a crash. A round commits its plan before
// it starts, but its results only at the end. Without those results, a file that changes again
// before the next pass would look new on both sides, and become a duplicate or a conflict copy.
// Failed steps are recovered too, because the pool may have applied a request whose reply was lost.
// A transfer is recognized by transfer_log.ts, or else by the operation ID that the pool stored
// with it, even if someone has since replaced or deleted the file.
//
// Invariant: a result is recovered only if the local file still exists, was flushed, or was written
// since the last boot. A file that a power failure has lost must not count as deleted.

import * as v from "valibot";
import { kindOf } from "../../shared/files/file_attributes.ts";
import { isFolder } from "../../shared/base/paths.ts";
import {
  type CommonFile,
  type Content,
  isSameIdentity,
  type Step,
} from "../../shared/sync/sides.ts";
import { commonOf } from "../../shared/sync/sync_plan.ts";
import { mayHaveHappened } from "../../web/client/connection.ts";
import { CliFailure } from "../command/cli_failure.ts";
import { isFailureOfPool } from "../command/command.ts";
import { type LocalEntry, requireAsFound } from "../transfer/local/local_entry.ts";
import { hasContent } from "../transfer/same_content.ts";
import { isEvicted } from "./evicted_files.ts";
import { pathOfRow } from "./local_scanner.ts";
import { within } from "./state_database.ts";
import {
  type Flushes,
  flushFile,
  flushMovedFiles,
  storeSyncedVersions,
} from "./sync_durability.ts";
import type { Pass } from "./sync_pass.ts";
import type { Survey } from "./sync_survey.ts";
import { readTransferLog } from "./transfer_log.ts";
import { noteUnconfirmedUploads } from "./unconfirmed_uploads.ts";
import { forEachConcurrent } from "../platform/work/semaphore.ts";
import { isRefusal } from "../../shared/base/errors.ts";

const [text, number] = [v.optional(v.string()), v.optional(v.number())];
const attributes = { size: v.number(), mode: number };
const stepShape = v.object({
  name: v.string(),
  /** The old name of a moved file. For a transfer, it equals `name`. */
  from: v.string(),
  /** The synced content of `from` before the step. */
  baseCid: text,
  /** The local file, if the step changes the pool. */
  local: v.optional(v.object({ ...attributes, mtime: v.number(), inode: number, born: number })),
  /** The ID of the round, which its uploads carry. */
  operation: text,
  /** The pool's time when an upload was planned, unless it is known to have failed. */
  plannedAt: number,
  /** The name that the synced pool folder had when an upload was planned. */
  folder: text,
  /** Whether the local mtime is the time of the last write, and was not set by a program. */
  hasWriteTime: v.boolean(),
  /** Whether the local file was flushed, so that only the user can have removed or replaced it. */
  isFlushed: v.optional(v.boolean()),
  /** The pool's file, if the step changes the disk. */
  remote: v.optional(
    v.object({ ...attributes, id: text, cid: v.string(), chunkBytes: number, modifiedAt: number }),
  ),
});

type PlannedStep = v.InferOutput<typeof stepShape>;

/**
 * Key prefixes in the settings table. Each step has its own row, so that commits do not rewrite the
 * plan. They sort in the order of recovery: the outer round, the save lane, and failed steps.
 */
const prefixes = { all: "plan/", outer: "plan/0/", lane: "plan/1/", failed: "plan/2/" };
/** Deno truncates ctime to whole seconds. */
const ctimeStepMs = 1_000;
const askedAtOnce = 8;

/**
 * Adds transfers and moves of files to the state. `steps` must be in the order of execution.
 * @returns a function that keeps a failed step for recovery, even after clearPlan()
 */
export function recordPlan(
  pass: Pass,
  steps: readonly Step[],
  { survey, isNested, operation, flushes }: {
    readonly survey: Survey;
    readonly isNested: boolean;
    readonly operation: string;
    readonly flushes: Flushes;
  },
): (name: string, error: unknown) => Promise<void> {
  const [{ state }, outgoing] = [pass, new Map<string, PlannedStep>()];
  const save = (key: string, step: PlannedStep) =>
    state.database.settings.set(key, { json: JSON.stringify(step) });
  // An upload-only sync repeats a doubtful upload instead of asking, since it replaces nothing.
  const plannedAt = state.direction === "upload-only" ? undefined : pass.remote.poolTime;
  const upload = { operation, plannedAt, folder: pass.folder };
  state.hasPlan = true;
  for (const [at, { deed, name, from = name }] of steps.entries()) {
    const isIncoming = deed === "pull" || deed === "keep both" || deed === "move here";
    if (isFolder(name) || !(isIncoming || deed === "push" || deed.startsWith("move"))) continue;
    const [base, file] = [state.common.get(from), survey.here.get(name)];
    const source = isIncoming
      ? { remote: survey.there.get(name), operation }
      : deed === "push"
      ? { ...upload, local: file, isFlushed: flushes.get(name)?.isFlushed }
      : { local: base };
    const hasWriteTime = file !== undefined && file.mtime !== base?.mtime &&
      Math.abs(file.ctime - file.mtime) <= ctimeStepMs;
    const step = v.parse(stepShape, { name, from, baseCid: base?.cid, hasWriteTime, ...source });
    save(prefixes[isNested ? "lane" : "outer"] + String(at).padStart(9, "0"), step);
    if (!isIncoming) outgoing.set(name, step);
  }
  return async (name, error) => {
    const [step, file] = [outgoing.get(name), survey.here.get(name)];
    if (step === undefined || file === undefined) return;
    const isFlushed = flushes.has(name)
      ? step.isFlushed
      : await flushFile(pass, [name, file]).then(() => true, () => false);
    const isRefused = isRefusal(error) && !error.retriable && !mayHaveHappened(error);
    const hasFailed = isRefused || error instanceof CliFailure;
    save(prefixes.failed + name, { ...step, isFlushed, ...hasFailed && { plannedAt: undefined } });
  };
}

/** Removes the plan of a round whose results are stored. */
export function clearPlan({ state }: Pass, { isNested }: { readonly isNested: boolean }): void {
  state.database.settings.deleteWhere(...within(prefixes[isNested ? "lane" : "outer"]));
}

/** Returns the saved steps with a key prefix, unless they are outdated or damaged. */
function readPlan({ hasPlan, database }: Pass["state"], prefix: string): PlannedStep[] {
  const [range, ...bounds] = within(prefix);
  const rows = hasPlan ? database.settings.where(`${range} ORDER BY name`, ...bounds) : [];
  try {
    return rows.map(([, { json }]) => v.parse(stepShape, JSON.parse(json)));
  } catch {
    return []; // Without a plan, sync keeps both copies of a file that has changed again.
  }
}

/** Invalidates the saved plan without recovering its results. */
export async function discardPlan(pass: Pick<Pass, "context" | "folder" | "state">): Promise<void> {
  await noteUnconfirmedUploads(pass, readPlan(pass.state, prefixes.all));
  pass.state.hasPlan = false;
}

/**
 * Records the finished steps of an interrupted round as synced. Call it after both trees are
 * updated, and before folder renames are applied. @throws as storeSyncedVersions()
 */
export async function recoverSteps(pass: Pass, { isNested = false } = {}): Promise<void> {
  const { root, state, state: { database } } = pass;
  const steps = readPlan(state, isNested ? prefixes.failed : prefixes.all);
  // The save lane removes nothing, since a step may have failed after it read the change feed.
  if (!isNested) database.settings.deleteWhere(...within(prefixes.all));
  if (steps.length === 0) return;
  // The saved plan may belong to another folder or disk, so none of its steps counts as finished.
  // Its uploads may still have reached the pool, and been deleted there.
  if (state.isUnbound || state.isUnproven || state.isCopy) {
    return await noteUnconfirmedUploads(pass, steps);
  }
  const names = JSON.stringify(steps.flatMap(({ name, from }) => [name, from]));
  const inodes = JSON.stringify(steps.flatMap(({ local }) => local?.inode || []));
  const isListed = "IN (SELECT value FROM json_each(?))";
  const entries = database.local
    .where(`skipped IS NULL AND (name ${isListed} OR inode ${isListed})`, names, inodes)
    .map(([inner, row]): LocalEntry => {
      const { isRecent = false, device = 0 } = row;
      return { ...row, inner, path: pathOfRow(root, [inner, row]), isRecent, device };
    });
  const byName = new Map(entries.map((entry) => [entry.inner, entry]));
  const byInode = new Map(entries.map((entry) => [entry.inode, entry]));
  const stored = new Map(database.synced.where(`name ${isListed}`, names));
  const common = state.common = new Map(stored);
  const log = readTransferLog(root);
  const loggedFor = ({ name, operation }: PlannedStep) =>
    log.byName.get(name)?.findLast((one) => one.operation === operation);
  const uploads = await findUploads(pass, steps.filter((step) => !loggedFor(step)?.uploaded));
  const unrecognized: PlannedStep[] = [];
  for (const step of steps) {
    const { name, from, local, remote } = step;
    const [base, found] = [
      common.get(from),
      local ? byInode.get(local.inode ?? 0) : byName.get(name),
    ];
    // The save lane may have stored this result already, or a later one.
    if (base?.cid !== step.baseCid || base?.isUnflushed) continue;
    const { downloaded, uploaded = uploads.get(step) } = loggedFor(step) ?? {};
    const placed = remote && found && await matches(pass, found, remote) ? found : downloaded;
    const result = remote
      ? placed && commonOf(placed, remote)
      : await sentVersion(pass, step, { candidate: found, uploaded });
    if (!result) {
      const mayHaveStarted = loggedFor(step) || !log.wholeRounds.has(step.operation ?? "");
      if (mayHaveStarted) unrecognized.push(step);
      continue;
    }
    // A move to another disk downloads the file first, and may not have deleted the old one.
    if (local || !byName.has(from) || isSameIdentity(result, base)) common.delete(from);
    common.set(name, result);
  }
  await noteUnconfirmedUploads(pass, unrecognized);
  await flushMovedFiles(pass, await storeSyncedVersions(pass, stored));
}

/** Asks the pool which of the planned uploads it has stored. */
async function findUploads(
  { context: { client }, folder, state: { common, database } }: Pass,
  steps: readonly PlannedStep[],
): Promise<Map<PlannedStep, Content>> {
  const uploads = new Map<PlannedStep, Content>();
  await forEachConcurrent(steps, askedAtOnce, async (step) => {
    const { name, operation, baseCid, local } = step;
    const current = database.remote.get(name);
    if (!operation || !local || current && current.cid === baseCid) return;
    const past = await client.files.versions(`${folder}/${name}`).catch((error) => {
      if (!isRefusal(error) || isFailureOfPool(error)) throw error;
    });
    const cid = past?.operations?.[operation];
    const earlier = [...past?.items ?? [], ...past?.deleted ?? []].find((version) =>
      version.cid === cid
    );
    // The remote tree must be at least as new as the upload, or the file would look deleted.
    if ((past?.cid ?? undefined) !== current?.cid) return;
    const file = cid === current?.cid
      ? current
      : earlier && { ...earlier, id: common.get(name)?.id, modifiedAt: earlier.writtenAt };
    if (file) uploads.set(step, file);
  });
  return uploads;
}

/** Returns the synced version after an upload or a move in the pool, if that has finished. */
async function sentVersion(
  pass: Pass,
  { name, from, local, hasWriteTime, isFlushed }: PlannedStep,
  { candidate, uploaded }: { candidate: LocalEntry | undefined; uploaded: Content | undefined },
): Promise<CommonFile | undefined> {
  const { common, direction, database: { remote, local: scanned } } = pass.state;
  const base = common.get(from);
  // After an upload under a numbered name, the pool's file of this name is another one.
  const file = uploaded ?? (direction === "upload-only" ? undefined : remote.get(name));
  if (!file || !local || !uploaded && !(local.inode && local.born)) return undefined;
  const found = isSameIdentity(local, candidate) ? candidate : undefined;
  if (found === undefined && !isFlushed) return undefined;
  if (from !== name) {
    if (!base?.id || file.id !== base.id || remote.get(from)?.id === base.id) return undefined;
    // A power failure may have undone the local rename.
    if (found?.inner === from || file.cid !== base.cid) return undefined;
    return { ...base, ctime: undefined, modifiedAt: file.modifiedAt };
  }
  // A file that changed after it was planned was sent in a state that was never flushed.
  const isUploaded = file.cid !== base?.cid && file.size === local.size &&
    file.mtime === local.mtime;
  if (!isUploaded) return undefined;
  // A power failure may have undone the rename with which an editor replaced the synced file.
  if (found?.inner !== name && base && isSameIdentity(base, scanned.get(name))) return undefined;
  if (uploaded && isFlushed) return commonOf(local, uploaded);
  // If the plan has no operation ID, only size and mtime identify the upload.
  // If a program preserves the mtime, another user's version can match both, and must be kept.
  if (found === undefined) return hasWriteTime ? commonOf(local, file) : undefined;
  const isEdited = hasWriteTime && found.mtime > local.mtime && found.size > 0;
  return isEdited || await matches(pass, found, file) ? commonOf(local, file) : undefined;
}

async function matches({ context }: Pass, local: LocalEntry, content: Content): Promise<boolean> {
  if (local.size !== content.size || kindOf(local) !== kindOf(content)) return false;
  if (isEvicted(local.path)) return false;
  context.signal.throwIfAborted();
  try {
    const isSame = await hasContent(context, { local, content, hashes: new Map() });
    requireAsFound(local.path, local);
    return isSame;
  } catch (error) {
    if (isFailureOfPool(error) || context.signal.aborted) throw error;
    return false; // The next round handles a file that has changed or is unreadable.
  }
}
