// Finds the interrupted uploads whose outcome the pool no longer records. Such a file may never
// have arrived, or may have been deleted or moved since. upload_question.ts asks the user.

import { settingApi } from "../../shared/api/endpoints/setting_endpoints.ts";
import { versionsShape } from "../../shared/api/file_answers.ts";
import { hasCode, isRefusal } from "../../shared/base/errors.ts";
import { tombstoneAgeMs } from "../../shared/base/limits.ts";
import { parseDuration } from "../../shared/base/units.ts";
import { movedName } from "../../shared/base/paths.ts";
import { readShape } from "../../web/client/answer_shape.ts";
import { callApi } from "../../web/client/api_call.ts";
import type { PastVersions } from "../../web/client/past_files.ts";
import { isFailureOfPool } from "../command/command.ts";
import { forEachConcurrent } from "../platform/work/semaphore.ts";
import type { StateDatabase } from "./state_database.ts";
import type { SyncContext } from "./sync_context.ts";
import type { Pass } from "./sync_pass.ts";

/** A step that may have started. Only an upload that may have succeeded has `plannedAt`. */
interface InterruptedStep {
  readonly name: string;
  readonly operation?: string | undefined;
  readonly plannedAt?: number | undefined;
  readonly folder?: string | undefined;
  readonly local?: StampedFile | undefined;
}

interface StampedFile {
  readonly inode?: number | undefined;
  readonly size: number;
  readonly mtime: number;
}

type Recovery = Pick<Pass, "context" | "folder" | "state">;

/** Without a minimum, a pool that keeps no trash would cause a question after every restart. */
const ageMsMin = 86_400_000;
/** How far the clocks of two nodes may differ. */
const clockSkewMs = 10 * 60_000;
const askedAtOnce = 8;

/** Adds the uploads that may have been removed after they arrived to `state.unconfirmed`. */
export async function noteUnconfirmedUploads(
  pass: Recovery,
  steps: readonly InterruptedStep[],
): Promise<void> {
  const { context: { client }, state } = pass;
  if (steps.every(({ plannedAt }) => plannedAt === undefined)) return;
  const now = await readPoolTime(pass);
  const ageOf = ({ plannedAt = Infinity }: InterruptedStep) => now - plannedAt;
  const hasOld = steps.some((step) => ageOf(step) > ageMsMin);
  const ageMsMax = hasOld ? Math.max(ageMsMin, await trashPeriodMs(client)) : Infinity;
  const names = new Set(state.unconfirmed);
  const stamps = new Set(state.unconfirmedStamps);
  await forEachConcurrent(steps, askedAtOnce, async (step) => {
    if (ageOf(step) <= ageMsMax && !await mayBeRemoved(pass, step)) return;
    names.add(step.name);
    if (step.local && !isOutcomeKnown(state.database, step.name)) stamps.add(stampOf(step.local));
  });
  [state.unconfirmed, state.unconfirmedStamps] = [[...names], [...stamps]];
}

/** Identifies an unchanged local file, whatever its name. */
export function stampOf({ inode = 0, size, mtime }: StampedFile): string {
  return `${inode} ${size} ${mtime}`;
}

/**
 * Whether the pool's file shows how an interrupted upload ended: it is either the last synced
 * version, or the upload itself. Any other file may have taken the name after a purge.
 */
export function isOutcomeKnown({ local, remote, synced }: StateDatabase, name: string): boolean {
  const [here, there, base] = [local.get(name), remote.get(name), synced.get(name)];
  if (there === undefined) return false;
  const isLastSynced = there.cid === base?.cid &&
    (base.wasMoved || there.modifiedAt === base.modifiedAt);
  return isLastSynced || there.size === here?.size && there.mtime === here.mtime;
}

/** Whether the upload was moved away, or its name has since lost a file that may be the upload. */
async function mayBeRemoved(pass: Recovery, step: InterruptedStep): Promise<boolean> {
  const { operation, plannedAt, local } = step;
  if (plannedAt === undefined) return false;
  const since = plannedAt - clockSkewMs;
  for (const path of pathsOf(pass, step)) {
    const past = await readPast(pass.context.client, path);
    const { cid, items, purgedUntil = 0, movedOperations = [] } = past;
    const isMoved = operation !== undefined && movedOperations.includes(operation);
    const isInTrash = cid === null &&
      items.some(({ size, mtime, writtenAt }) =>
        writtenAt >= since && size === local?.size && mtime === local.mtime
      );
    if (isMoved || isInTrash || purgedUntil >= since) return true;
  }
  return false;
}

/**
 * The paths that an upload may have had in the pool. A renamed folder takes its trash along, but
 * the record of a purge stays under the old name.
 */
function pathsOf({ folder, state }: Recovery, step: InterruptedStep): Set<string> {
  const names = [step.name];
  for (const { from, to, isCommitted } of state.renames) {
    if (!isCommitted || from === null || to === null) continue;
    names.push(movedName(names.at(-1) ?? step.name, { from, to }));
  }
  const roots = [folder, step.folder ?? folder];
  return new Set(roots.flatMap((root) => names.map((name) => `${root}/${name}`)));
}

/** Reads the pool's current time, or this computer's if the folder is inaccessible. */
async function readPoolTime({ context: { client }, folder }: Recovery): Promise<number> {
  const page = await client.files.changes(`${folder}/`).catch((error) => {
    if (!isRefusal(error) || isFailureOfPool(error)) throw error;
  });
  return page?.time ?? Date.now();
}

/** A name without any version is not found, but that error still says what became of its files. */
async function readPast(client: SyncContext["client"], name: string): Promise<PastVersions> {
  try {
    return await client.files.versions(name);
  } catch (error) {
    if (!isRefusal(error) || isFailureOfPool(error)) throw error;
    return readShape(versionsShape, { ...error.data, cid: null, writtenAt: null, items: [] });
  }
}

/** How long the trash lasts. For a caller who may not read the settings, it assumes the default. */
async function trashPeriodMs(client: SyncContext["client"]): Promise<number> {
  const answer = await callApi(client, settingApi.listSettings).catch((error) => {
    if (!hasCode(error, "forbidden")) throw error;
  });
  const { items } = answer ?? { items: [] };
  const retention = items.find(({ name }) => name === "keep-versions")?.value ?? "";
  return Math.min(tombstoneAgeMs, parseDuration(retention) ?? Infinity);
}
