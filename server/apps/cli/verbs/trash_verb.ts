// `trash`: lists deleted files, and purges them.

import { jobApi } from "../../../../shared/api/endpoints/job_endpoints.ts";
import { undefinedIf } from "../../../../shared/base/errors.ts";
import { counted } from "../../../../shared/base/words.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { foreignWords } from "../../../../shared/files/purge_rights.ts";
import { heldWords, purgeHoldWords } from "../../../../shared/jobs/undo/hold.ts";
import { callApi } from "../../../../web/client/api_call.ts";
import { CliFailure, exitCodes } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { requireConsent, someOf } from "../../../command/question.ts";
import { incompleteListing } from "../../../command/remote_file.ts";
import { timeText } from "../../../command/terminal.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";
import { folderOf, restoreTrash, withCount } from "./restore_verb.ts";
import { timeBy } from "./version_verbs.ts";

const trashFlags = {
  "--restore": "restores the deleted files in FOLDER, or in all folders",
  "--empty": "permanently deletes them",
  "--force": "skips the confirmation; required without a terminal",
  "--held": "also deletes the files that a hold protects (admins only)",
  "--yes": "restores files even if that shows them to people who got access after their deletion",
};
type TrashFlags = FlagsOf<typeof trashFlags>;

/** The verb `trash`. */
export const trashVerb: Verb = defineVerb({
  name: "trash",
  group: "Files",
  help: "lists deleted files, restores them, or deletes them permanently",
  examples: ["trash", "trash --restore Pictures"],
  flags: trashFlags,
  modes: (mode) => [
    mode({ operands: "[FOLDER]", flags: ["--hide-names"], run: listTrash }),
    mode({
      selector: "--restore",
      operands: "[FOLDER]",
      flags: ["--yes", "--hide-names"],
      run: restoreTrash,
    }),
    mode({
      selector: "--empty",
      operands: "[FOLDER]",
      flags: ["--force", "--held", "--hide-names"],
      run: (command, [folder = ""]) => emptyBelow(command, folderOf(folder)),
    }),
  ],
});

async function listTrash({ client, terminal }: Command, [operand = ""]: [string?]): Promise<void> {
  const folder = folderOf(operand);
  let isStale = false;
  const onDoubts = ({ stale }: { readonly stale: boolean }): void => {
    isStale ||= stale;
  };
  const deleted = await Array.fromAsync(client.files.trash.list(folder, { onDoubts }));
  const rows = deleted.map((file) => [
    formatSize(file.size),
    timeBy(file.deletedAt, file.deletedBy),
    timeText(file.keptUntil),
    file.name,
  ]);
  if (rows.length > 0) rows.unshift(["size", "deleted", "expires", "name"]);
  terminal.table(rows, { items: deleted });
  if (isStale) throw incompleteListing("the trash");
  if (deleted.length === 0) terminal.remark("the trash is empty");
}

/** Purges the files that it has asked about. @throws {CliFailure} if none exist, or some stay */
async function emptyBelow(
  command: Command<Pick<TrashFlags, "force" | "held">>,
  folder: string,
): Promise<void> {
  const { args: { flags }, client, terminal } = command;
  const held = flags.has("held");
  let [listed, count, bytes, until] = [0, 0, 0, 0];
  const [heldNames, foreignNames] = [new Array<string>(), new Array<string>()];
  let isStale = false;
  const files = client.files.trash.list(folder, { onDoubts: ({ stale }) => isStale ||= stale });
  for await (const { name, size, deletedAt, isHeld, isForeign } of files) {
    listed++;
    until = Math.max(until, deletedAt);
    if (isForeign) {
      foreignNames.push(name);
      continue;
    }
    if (isHeld) heldNames.push(name);
    if (isHeld && !held) continue;
    count++;
    bytes += size;
  }
  if (listed === 0 && isStale) throw incompleteListing("the trash");
  if (listed === 0 && folder !== "") {
    throw new CliFailure(exitCodes.notFound, `Cannot find deleted files below ${folder}`);
  }
  if (heldNames.length > 0) terminal.remark(purgeHoldWords(heldNames.length));
  const isPartial = heldNames.length > 0 && !held;
  // The purge lists the trash again, and may then find more.
  if (count > 0 || isPartial || isStale) {
    const what = count > 0 || isStale
      ? `${isStale ? "at least " : ""}${counted(count, "file")}, ${formatSize(bytes)},`
      : "the held files' older, unprotected versions";
    await requireConsent(command, {
      text: `Delete ${what} permanently?`,
      flag: "force",
      refusal: "Nothing was deleted",
      exitCode: exitCodes.notEnough,
    });
  }
  const done = await withCount(
    command,
    (options) => client.files.trash.empty(folder, { ...options, held, until }),
  );
  // Only admins may start the collector. For others, it frees the blocks at its next run.
  await undefinedIf("forbidden", callApi(client, jobApi.collect));
  const what = `${counted(done.files, "file")}, ${formatSize(done.bytes)}`;
  terminal.report(`deleted ${what} permanently`, done);
  const describe = (files: number, names: readonly string[]): string =>
    counted(files, "file") + (names.length === 0 ? "" : ` (${someOf(names)})`);
  if (done.foreign) {
    terminal.remark(`kept ${describe(done.foreign, foreignNames)}: ${foreignWords}`);
  }
  if (done.held) {
    const text = `Cannot delete ${describe(done.held, heldNames)}: ${heldWords}. An admin can ` +
      "delete them with --held";
    throw new CliFailure(exitCodes.failed, text);
  }
}
