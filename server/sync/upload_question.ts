// Holds back the uploads that could bring back a deleted file (unconfirmed_uploads.ts) or expose a
// private one (replaced_folders.ts), until the user agrees. It never offers to delete the files, as
// no other copy may exist.

import { messageOf } from "../../shared/base/errors.ts";
import { counted } from "../../shared/base/words.ts";
import { bare, foldersAbove } from "../../shared/base/paths.ts";
import type { SyncPlan } from "../../shared/sync/sync_plan.ts";
import { CliFailure, exitCodes } from "../command/cli_failure.ts";
import { someOf } from "../command/question.ts";
import { hasPrivateFiles } from "./replaced_folders.ts";
import type { Pass } from "./sync_pass.ts";
import { sendingDeeds } from "./sync_restores.ts";
import type { Listing } from "./sync_survey.ts";
import { isOutcomeKnown, stampOf } from "./unconfirmed_uploads.ts";

/** The error message for a local change that waits because `state.isUnapproved` is set. */
export const unapprovedReason = "the pool's folder may now have other readers";

const choices = [{ value: "upload", label: "Upload anyway" }];

/** Keeps a round from uploading the files that may have been uploaded before. */
export function holdUnconfirmedUploads({ state }: Pass, { scope, here, held }: Listing): void {
  const why = "it may have been uploaded and then deleted or moved";
  // A file that is later downloaded under such a name must not be held.
  const names = new Set(state.unconfirmed.filter((name) => here.has(name) || !scope.has(name)));
  const stamps = new Set(state.unconfirmedStamps);
  for (const [name, file] of stamps.size > 0 ? here : []) {
    if (stamps.has(stampOf(file))) names.add(name);
  }
  state.unconfirmed = [...names];
  for (const name of state.unconfirmed) {
    if (!here.has(name) || isOutcomeKnown(state.database, name)) continue;
    held.set(name, { why, isFault: true });
  }
}

/** Turns every local change into a fault while the pool's folder may be another one. */
export function withoutUnapproved({ state }: Pass, plan: SyncPlan): SyncPlan {
  if (!state.isUnapproved) return plan;
  const faults = plan.steps.filter(({ deed }) => sendingDeeds.has(deed))
    .map(({ name }) => ({ name, why: unapprovedReason }));
  const steps = plan.steps.filter(({ deed }) => !sendingDeeds.has(deed));
  return { ...plan, steps, faults: [...plan.faults, ...faults] };
}

/**
 * Asks whether to upload the held changes, for one reason at a time.
 * @param pass with the errors of this pass, by full path in the pool
 * @returns "answered" if the files must be planned again, or the failure to report while they wait
 */
export async function askAboutUploads(
  pass: Pass & { readonly failed: ReadonlyMap<string, unknown> },
): Promise<"answered" | CliFailure | undefined> {
  const { folder, failed, questions, state, state: { database } } = pass;
  questions.clear("upload");
  const unapproved = [...failed].filter(([, error]) => messageOf(error) === unapprovedReason)
    .map(([name]) => name.slice(folder.length + 1)).sort();
  if (unapproved.length > 0) {
    const text = `The folder ${folder}/${state.unapprovedFolder ?? ""} may have been replaced by ` +
      "one with other readers. Your copy has " +
      `${counted(unapproved.length, "unsent change")}: ${someOf(unapproved)}`;
    const refusal = await askForConsent(pass, { text, names: unapproved });
    state.isUnapproved = refusal !== undefined;
    state.unapprovedNames = refusal ? [...new Set([...state.unapprovedNames, ...unapproved])] : [];
    return refusal ?? "answered";
  }
  // A held file that is only excluded would be uploaded once its pattern is removed.
  const isExcluded = (name: string) =>
    [name, ...foldersAbove(name)].some((one) => database.local.get(bare(one))?.skipped);
  // The folder of an upload-only sync never shows that it now leads to other readers.
  state.isUnapproved &&= state.direction === "upload-only" ||
    state.unapprovedNames.some(isExcluded) || hasPrivateFiles(database);
  if (!state.isUnapproved) state.unapprovedNames = [];
  const names = state.unconfirmed = state.unconfirmed
    .filter((name) => database.local.has(name) && !isOutcomeKnown(database, name)).sort();
  state.unconfirmedStamps = names.flatMap((name) => database.local.get(name) ?? []).map(stampOf);
  if (names.length === 0) return undefined;
  const text = `The upload of ${counted(names.length, "file")} to ${folder}/ was interrupted: ` +
    `${someOf(names)}. Either it never arrived, or someone has since deleted or moved its content`;
  const refusal = await askForConsent(pass, { text, names });
  if (refusal !== undefined) return refusal;
  for (const name of state.unconfirmed.splice(0)) database.markDirty(name);
  state.unconfirmedStamps = [];
  return "answered";
}

/** @returns the failure to report, unless the user agrees to the uploads */
async function askForConsent(
  { context, questions }: Pass,
  { text, names }: { readonly text: string; readonly names: readonly string[] },
): Promise<CliFailure | undefined> {
  const alternative = "To keep a file out of the pool, first move it out of the local folder.";
  const answer = await questions.ask(
    { kind: "upload", text: `${text}. ${alternative}`, names, choices },
    async () => await questions.confirms(context, `${text}. Upload anyway?`) ? "upload" : undefined,
  );
  if (answer !== undefined) return undefined;
  const advice = "To decide, use the dashboard, or run sync again at a terminal. In a script, " +
    "move those files out of the folder, or upload them with --reset";
  return new CliFailure(exitCodes.failed, `${text}. ${advice}`);
}
