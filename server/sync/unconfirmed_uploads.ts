// Finds the interrupted uploads whose outcome the pool no longer records. Such a file may never
// have arrived, or may have been deleted since. upload_question.ts asks the user about them.

import { settingsAnswer } from "../../shared/api/setting_answers.ts";
import { hasCode, isRefusal } from "../../shared/base/errors.ts";
import { tombstoneAgeMs } from "../../shared/base/limits.ts";
import { parseDuration } from "../../shared/base/units.ts";
import { renamed } from "../../shared/jobs/folders/attachment.ts";
import { readShape } from "../../web/client/answer_shape.ts";
import { isFailureOfPool } from "../command/command.ts";
import { forEachConcurrent } from "../platform/work/semaphore.ts";
import type { SyncContext } from "./sync_context.ts";
import type { Pass } from "./sync_pass.ts";

/** A step that may have started. Only an upload that may have succeeded has `plannedAt`. */
interface InterruptedStep {
  readonly name: string;
  readonly plannedAt?: number | undefined;
  readonly local?: { readonly size: number; readonly mtime: number } | undefined;
}

type Recovery = Pick<Pass, "context" | "folder" | "state">;

/** Without a minimum, a pool that keeps no trash would cause a question after every restart. */
const ageMsMin = 86_400_000;
/** How far this computer's clock may be ahead of the pool's. */
const clockSkewMs = 10 * 60_000;
const askedAtOnce = 8;

/** Adds the uploads that may have been deleted after they arrived to `state.unconfirmed`. */
export async function noteUnconfirmedUploads(
  pass: Recovery,
  steps: readonly InterruptedStep[],
): Promise<void> {
  const { context: { client }, state } = pass;
  const ageOf = ({ plannedAt = Infinity }: InterruptedStep) => Date.now() - plannedAt;
  const hasOld = steps.some((step) => ageOf(step) > ageMsMin);
  const ageMsMax = hasOld ? Math.max(ageMsMin, await trashPeriodMs(client)) : Infinity;
  const names = new Set(state.unconfirmed);
  await forEachConcurrent(steps, askedAtOnce, async (step) => {
    if (ageOf(step) > ageMsMax || await mayBeDeleted(pass, step)) names.add(step.name);
  });
  state.unconfirmed = [...names];
}

/** Whether the name has since lost a file that was purged, or that resembles the upload. */
async function mayBeDeleted(
  { context: { client }, folder, state: { renames } }: Recovery,
  { name, plannedAt, local }: InterruptedStep,
): Promise<boolean> {
  if (plannedAt === undefined) return false;
  // A renamed folder takes its trash along.
  for (const { from, to, isCommitted } of renames) {
    if (isCommitted && from !== null && to !== null) name = renamed(name, { from, to });
  }
  const since = plannedAt - clockSkewMs;
  try {
    const { cid, items, purgedUntil = 0 } = await client.files.versions(`${folder}/${name}`);
    const isInTrash = items.some(({ size, mtime, writtenAt }) =>
      writtenAt >= since && size === local?.size && mtime === local.mtime
    );
    return cid === null && (isInTrash || purgedUntil >= since);
  } catch (error) {
    if (!isRefusal(error) || isFailureOfPool(error)) throw error;
    return Number(error.data["purgedUntil"]) >= since;
  }
}

/** How long the trash lasts. For a caller who may not read the settings, it assumes the default. */
async function trashPeriodMs(client: SyncContext["client"]): Promise<number> {
  const answer = await client.json("GET", "/api/settings").catch((error) => {
    if (!hasCode(error, "forbidden", "not_found")) throw error;
  });
  const { items } = readShape(settingsAnswer, answer ?? { items: [] });
  const retention = items.find(({ name }) => name === "keep-versions")?.value ?? "";
  return Math.min(tombstoneAgeMs, parseDuration(retention) ?? Infinity);
}
