// Asks before `sync` repeats a mass deletion on the other side, and counts the other deletions.

import { agreeing } from "../../shared/base/plurals.ts";
import { counted } from "../../shared/base/words.ts";
import { isInAny } from "../../shared/base/paths.ts";
import {
  type Loss,
  lossesIn,
  type MassDeletion,
  massDeletion,
  oldNameOf,
  openWindows,
  replacementsOf,
  withLosses,
  withoutDeletions,
} from "../../shared/sync/mass_deletion.ts";
import type { Sides, Step } from "../../shared/sync/sides.ts";
import { isConversionName } from "../../shared/jobs/undo/file_evidence.ts";
import { CliFailure, exitCodes } from "../command/cli_failure.ts";
import { someOf } from "../command/question.ts";
import { holdForNewReaders } from "./replaced_folders.ts";
import type { RestoreGuard } from "./sync_restores.ts";
import type { Pass } from "./sync_pass.ts";
import type { SyncState } from "./sync_state.ts";

interface Guarded extends Pass {
  readonly restores: RestoreGuard;
}

interface Consent {
  readonly allowed: readonly Step[];
  /** The allowed deletions that nobody has confirmed. */
  readonly losses: readonly Loss[];
  readonly refusal?: CliFailure;
}

const choices = [
  { value: "restore", label: "Restore the files" },
  { value: "delete", label: "Delete them everywhere" },
];
const mirrorChoices = [
  { value: "restore", label: "Keep them on this computer" },
  { value: "delete", label: "Delete them on this computer" },
];

/**
 * Removes a mass deletion, which may be a mistake, from the sync plan until the user confirms it.
 * @returns undefined if the user's answer changed the sync state, so the caller must plan again
 */
export async function withConsent(
  pass: Guarded,
  { steps, survey: { unplanned } }: { readonly steps: readonly Step[]; readonly survey: Sides },
): Promise<Consent | undefined> {
  const { context, folder, questions, state, restores } = pass;
  const { options } = context;
  const doubted = steps.filter((step) => !restores.explains(step));
  const mass = massDeletion(doubted, { ...state, unplanned, now: Date.now() });
  if (mass === undefined) {
    if (state.wereRefused) [state.wereRefused, state.windows] = [false, []];
    // Each run of a script is judged by itself, since it cannot answer for earlier ones.
    const isCounted = !options.isOnce && !options.isForced;
    const losses = isCounted ? lossesIn(doubted, state.common) : [];
    return { ...await withoutSuspects(pass, steps), losses };
  }
  const { gone } = mass;
  const waiting = new Set(replacementsOf(steps, { gone, common: state.common }));
  const isFromPool = gone.some(({ deed }) => deed === "delete here");
  const renamed = gone.filter(({ deed }) => deed === "move edited");
  const suspects = [...waiting, ...renamed].map(({ name }) => name).filter((name) =>
    !isConversionName(name)
  );
  const warning = deletionWarning({ isFromPool, similar: suspects.length });
  const what = deletionWords(mass, folder);
  const isMirror = state.direction === "download-only";
  const prompt = `${what}${warning}. Delete them on the other side, too?`;
  const answer = options.isForced ? "delete" : await questions.ask(
    {
      kind: "deletion",
      text: what + warning,
      names: gone.map((step) => `${step.deed} ${oldNameOf(step)}`),
      choices: isMirror ? mirrorChoices : choices,
      suspicious: suspects.length,
    },
    async () => await questions.confirms(context, prompt) ? "delete" : undefined,
  );
  state.wereRefused = answer === undefined;
  if (answer !== undefined) state.windows = [];
  state.suspects = answer === "delete" ? [] : [...new Set([...state.suspects, ...suspects])];
  if (answer === "delete") return { allowed: steps, losses: [] };
  if (answer === "restore") {
    await holdForNewReaders(pass, gone.filter(({ deed }) => deed === "delete here").map(oldNameOf));
    return void gone.forEach((step) => state.common.delete(oldNameOf(step)));
  }
  // --reset would upload without asking, even to the readers of a replaced folder.
  const isRisky = suspects.length > 0 || state.isUnapproved ||
    gone.some(({ name }) => isInAny(name, state.refilledFolders));
  const advice = isRisky ? "" : `, and --reset ${isMirror ? "keeps" : "restores"} them`;
  const message = `${what}; --force deletes them on the other side, too${advice}`;
  const held = new Set(state.suspects);
  const isHeld = (step: Step) => waiting.has(step) || step.deed === "push" && held.has(step.name);
  return {
    allowed: withoutDeletions(steps, gone).filter((step) => !isHeld(step)),
    losses: [],
    refusal: new CliFailure(exitCodes.failed, message + warning),
  };
}

/**
 * Withholds the upload of files that ransomware may have written, until the user confirms it. The
 * files stay withheld even after --reset, or after the files that they replaced are restored.
 */
async function withoutSuspects(
  { context, questions, state }: Pass,
  steps: readonly Step[],
): Promise<Omit<Consent, "losses">> {
  const { local, remote } = state.database;
  const names = state.suspects = state.suspects.filter((name) =>
    local.has(name) && !remote.has(name)
  );
  if (names.length === 0 || state.direction === "download-only") return { allowed: steps };
  const text = `Ransomware may have written ${counted(names.length, "file")}, which sync has ` +
    `not uploaded: ${someOf(names)}. If so, remove the malware, and delete those files`;
  const prompt = () => questions.confirms(context, `${text}. Upload them anyway?`);
  const answer = context.options.isForced || await questions.ask({
    kind: "deletion",
    text,
    names,
    choices: [{ value: "upload", label: "Upload them anyway" }],
    suspicious: names.length,
  }, async () => await prompt() ? "upload" : undefined);
  if (answer) {
    state.suspects = [];
    return { allowed: steps };
  }
  const held = new Set(names);
  const refusal = new CliFailure(exitCodes.failed, `${text}. Otherwise, --force uploads them`);
  return { allowed: steps.filter(({ name }) => !held.has(name)), refusal };
}

/** Runs the steps of a round, and records which of these losses they have caused. */
export async function countingLosses(
  { state, survey: { unplanned }, losses }: {
    readonly state: SyncState;
    readonly survey: Sides;
    readonly losses: readonly Loss[];
  },
  work: () => Promise<void>,
): Promise<void> {
  if (losses.length === 0) return await work();
  state.windows = openWindows({ ...state, unplanned }, Date.now());
  try {
    await work();
  } finally {
    state.windows = withLosses(state, losses);
  }
}

function deletionWords({ gone, all, earlier }: MassDeletion, folder: string): string {
  const fromPool = gone.filter(({ deed }) => deed === "delete here").length;
  const side = fromPool === 0 ? "this folder" : fromPool === gone.length ? "the pool" : "one side";
  const names = someOf(gone.map((step) => `${folder}/${oldNameOf(step)}`));
  const before = earlier === 0
    ? ""
    : `, in addition to ${counted(earlier, "recently deleted file")} in the pool's trash`;
  const are = agreeing(gone.length, "is");
  return `${gone.length} of ${all} files ${are} missing from ${side}${before}: ${names}`;
}

/** What to do if an attack has caused a mass deletion. Neither flag is the answer then. */
function deletionWarning(
  { isFromPool, similar }: { readonly isFromPool: boolean; readonly similar: number },
): string {
  if (isFromPool) {
    return ". If the deletion was unintended, `skyring holds` shows how to undo it in the pool";
  }
  if (similar === 0) return "";
  const names = similar === 1 ? "a similar name" : "similar names";
  return `. Ransomware may have written ${counted(similar, "new file")} with ${names}, ` +
    "which sync has not uploaded. If so, the pool still has the originals: revoke this " +
    "computer's key, remove the malware, and sync into a new, empty folder";
}
