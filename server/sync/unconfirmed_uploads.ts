// Asks about uploads that were interrupted so long ago that the pool would no longer remember them.
// Such a file may never have arrived, or may have been deleted and have left the trash since.

import { settingsAnswer } from "../../shared/api/setting_answers.ts";
import { hasCode } from "../../shared/base/errors.ts";
import { tombstoneAgeMs } from "../../shared/base/limits.ts";
import { formatCount, parseDuration } from "../../shared/base/units.ts";
import { readShape } from "../../web/client/answer_shape.ts";
import { CliFailure, exitCodes } from "../command/cli_failure.ts";
import { someOf } from "../command/question.ts";
import type { SyncContext } from "./sync_context.ts";
import type { Pass } from "./sync_pass.ts";
import type { Listing } from "./sync_survey.ts";

/** Without a minimum, a pool that keeps no trash would cause a question after every restart. */
const ageMsMin = 86_400_000;
const choices = [{ value: "upload", label: "Upload them" }];

/** Adds the interrupted uploads that are older than the trash to `state.unconfirmed`. */
export async function noteUnconfirmedUploads(
  { context: { client }, state }: Pass,
  steps: readonly { readonly name: string; readonly plannedAt?: number | undefined }[],
): Promise<void> {
  const olderThan = (ms: number) =>
    steps.filter(({ plannedAt = Infinity }) => Date.now() - plannedAt > ms).map(({ name }) => name);
  if (olderThan(ageMsMin).length === 0) return;
  const names = olderThan(Math.max(ageMsMin, await trashPeriodMs(client)));
  state.unconfirmed = [...new Set([...state.unconfirmed, ...names])];
}

/** Keeps a round from uploading those files. */
export function holdUnconfirmed({ state }: Pass, { here, there, held }: Listing): void {
  for (const name of state.unconfirmed) {
    if (!here.has(name) || there.has(name)) continue;
    held.set(name, { why: "it may have been uploaded and deleted long ago", isFault: true });
  }
}

/**
 * Asks whether to upload those files. It never offers to delete them, as no other copy may exist.
 * @returns "answered" if the files must be planned again, or the failure to report while they wait
 */
export async function askAboutUnconfirmed(
  { context, folder, questions, state, state: { database } }: Pass,
): Promise<"answered" | CliFailure | undefined> {
  questions.clear("upload");
  const names = state.unconfirmed
    .filter((name) => database.local.has(name) && !database.remote.has(name)).sort();
  state.unconfirmed = names;
  if (names.length === 0) return undefined;
  const text = `The upload of ${formatCount(names.length, "file")} to ${folder}/ was interrupted ` +
    `long ago: ${someOf(names)}. Either they never arrived, or someone has deleted them since`;
  const answer = await questions.ask(
    { kind: "upload", text: `${text}.`, names, choices },
    async () => await questions.confirms(context, `${text}. Upload them?`) ? "upload" : undefined,
  );
  if (answer === undefined) {
    const advice = "To decide, use the dashboard, or run sync again at a terminal. In a script, " +
      "move those files out of the folder, or upload them with --reset";
    return new CliFailure(exitCodes.failed, `${text}. ${advice}`);
  }
  for (const name of state.unconfirmed.splice(0)) database.markDirty(name);
  return "answered";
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
