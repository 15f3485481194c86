// Asks about synced files whose content has vanished from the pool, if sync cannot tell why. After
// a rollback, this computer may have their only copy. After a deletion that has left the trash,
// uploading them would bring them back. Until the user answers, neither side changes.

import { counted } from "../../shared/base/words.ts";
import { awaitsDecision } from "../../shared/sync/lost_versions.ts";
import { CliFailure, exitCodes } from "../command/cli_failure.ts";
import { someOf } from "../command/question.ts";
import { holdForNewReaders } from "./replaced_folders.ts";
import type { Pass } from "./sync_pass.ts";

/**
 * Asks about `state.vanished`. Call it after all batches, so that one question covers all files.
 * --force does not answer it, because a script that always passes it could delete the only copies.
 * @returns "answered" if the files must be planned again, or the failure to report while they wait
 */
export async function askAboutVanished(pass: Pass): Promise<"answered" | CliFailure | undefined> {
  const { context, folder, questions, state, state: { database } } = pass;
  questions.clear("rollback");
  const { synced, local, remote } = database;
  const names = state.vanished.filter((name) =>
    awaitsDecision({ base: synced.get(name), local: local.get(name), remote: remote.get(name) })
  ).sort();
  state.vanished = names;
  if (names.length === 0) return undefined;
  await holdForNewReaders(pass, names);
  const warning = state.isUnapproved
    ? ". The folder may have been replaced, so other people may be able to read what you upload"
    : "";
  const text = `The pool no longer has the synced content of ${counted(names.length, "file")} ` +
    `in ${folder}/: ${someOf(names)}. Either someone moved, deleted or replaced that content ` +
    `and it is not in the trash, or the pool was rolled back${warning}`;
  const verb = names.some((name) => remote.has(name)) ? "Discard" : "Delete";
  const discard = `${verb} the local files, which may be the last copies`;
  const keep = state.direction === "two-way" ? "Upload" : "Keep";
  const choices = [
    { value: "upload", label: `${keep} them ${keep === "Keep" ? "on this computer" : "again"}` },
    { value: "discard", label: discard },
  ];
  const question = { kind: "rollback", text: `${text}.`, names, choices } as const;
  const answer = await questions.ask(question, async () => {
    const options = `You can ${keep.toLowerCase()} the local files, ${verb.toLowerCase()} them, ` +
      "or decide later";
    if (await questions.confirms(context, `${text}. ${options}. ${keep} them?`)) return "upload";
    return await questions.confirms(context, `${discard} (${someOf(names)})?`)
      ? "discard"
      : undefined;
  });
  if (answer === undefined) {
    const advice = "To decide, use the dashboard, or run sync again at a terminal. In a script, " +
      `move those files out of the folder, or ${
        keep === "Keep" ? "keep them" : "upload them again"
      } with --reset`;
    return new CliFailure(exitCodes.failed, `${text}. ${advice}`);
  }
  for (const name of names) {
    if (answer === "upload") synced.deleteWhere("name = ?", name);
    database.markDirty(name);
  }
  state.vanished = [];
  if (answer === "discard") state.discarded = [...state.discarded ?? [], ...names];
  return "answered";
}
