// Holds back the uploads that could bring back a deleted file (unconfirmed_uploads.ts) or expose a
// private one (replaced_folders.ts), until the user agrees. It never offers to delete the files, as
// no other copy may exist.

import { formatCount } from "../../shared/base/units.ts";
import { CliFailure, exitCodes } from "../command/cli_failure.ts";
import { someOf } from "../command/question.ts";
import type { StateDatabase } from "./state_database.ts";
import type { Pass } from "./sync_pass.ts";
import type { Listing } from "./sync_survey.ts";

interface Reason {
  /** The list in the sync state that has the files. */
  readonly list: "unapproved" | "unconfirmed";
  /** Whether a listed file must still be held. */
  readonly applies: (database: StateDatabase, name: string) => boolean;
  readonly why: string;
  readonly describe: (folder: string, names: readonly string[]) => string;
}

const reasons: readonly Reason[] = [{
  list: "unapproved",
  applies: () => true,
  why: "the pool's folder may now have other readers",
  describe: (folder, names) =>
    `${folder}/ no longer has any file that was synced, so it may be another folder, with other ` +
    `readers. Your copy has ${formatCount(names.length, "unsent file")}: ${someOf(names)}`,
}, {
  list: "unconfirmed",
  applies: (database, name) => !isOutcomeKnown(database, name),
  why: "it may have been uploaded and then deleted or moved",
  describe: (folder, names) =>
    `The upload of ${formatCount(names.length, "file")} to ${folder}/ was interrupted: ` +
    `${someOf(names)}. Either they never arrived, or someone has deleted or moved them since`,
}];
const choices = [{ value: "upload", label: "Upload them" }];

/**
 * Whether the pool's file shows how an interrupted upload ended: it is either the last synced
 * version, or the upload itself. Any other file may have taken the name after a purge.
 */
function isOutcomeKnown({ local, remote, synced }: StateDatabase, name: string): boolean {
  const [here, there, base] = [local.get(name), remote.get(name), synced.get(name)];
  if (there === undefined) return false;
  const isLastSynced = there.cid === base?.cid &&
    (base.wasMoved || there.modifiedAt === base.modifiedAt);
  return isLastSynced || there.size === here?.size && there.mtime === here.mtime;
}

/** Keeps a round from uploading those files. */
export function holdDoubtedUploads({ state }: Pass, { scope, here, held }: Listing): void {
  for (const { list, applies, why } of reasons) {
    // A file that is later downloaded under such a name must not be held.
    state[list] = state[list].filter((name) => here.has(name) || !scope.has(name));
    for (const name of state[list]) {
      if (!here.has(name) || !applies(state.database, name)) continue;
      held.set(name, { why, isFault: true });
    }
  }
}

/**
 * Asks whether to upload those files, for one reason at a time.
 * @returns "answered" if the files must be planned again, or the failure to report while they wait
 */
export async function askAboutUploads(
  { context, folder, questions, state, state: { database } }: Pass,
): Promise<"answered" | CliFailure | undefined> {
  questions.clear("upload");
  for (const { list, applies, describe } of reasons) {
    const names = state[list] = state[list]
      .filter((name) => database.local.has(name) && applies(database, name))
      .sort();
    if (names.length === 0) continue;
    const text = describe(folder, names);
    const answer = await questions.ask(
      { kind: "upload", text: `${text}.`, names, choices },
      async () => await questions.confirms(context, `${text}. Upload them?`) ? "upload" : undefined,
    );
    if (answer === undefined) {
      const advice =
        "To decide, use the dashboard, or run sync again at a terminal. In a script, " +
        "move those files out of the folder, or upload them with --reset";
      return new CliFailure(exitCodes.failed, `${text}. ${advice}`);
    }
    for (const name of state[list].splice(0)) database.markDirty(name);
    return "answered";
  }
  return undefined;
}
