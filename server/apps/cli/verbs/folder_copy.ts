// `cp -r`: copies a folder. No content is transferred, and a node does the work as a job.

import { hasCode } from "../../../../shared/base/errors.ts";
import { counted } from "../../../../shared/base/words.ts";
import { isSplitError } from "../../../../shared/jobs/folders/folder_split.ts";
import { CliFailure, exitCodes, misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { withJobProgress } from "../../../command/job_progress.ts";
import { checkedName, checkedNewName } from "../../../command/remote_file.ts";
import { shellCommand } from "../../../../shared/base/shell.ts";
import { bare, lastSegment } from "../../../../shared/base/paths.ts";
import { pastFolderOf } from "../../../command/past_folder.ts";
import { timeText } from "../../../command/terminal.ts";

/** Runs `cp -r OLD NEW`. @throws {CliFailure} */
export async function copyFolder(command: Command<{ force: true }>): Promise<void> {
  const { args, client, terminal } = command;
  const [source = "", target = ""] = args.operands.map((name) => name.replace(/\/+$/, ""));
  const { from, at, shown } = await copiedFolderOf(command, source);
  const to = `${checkedNewName(target)}/`;
  if (from === to) throw misuse("Cannot copy a folder onto itself");
  const replace = args.flags.has("force");
  const copied = await withJobProgress(
    command,
    (onProgress) => client.folders.copy(from, to, { replace, at, onProgress }),
  ).catch((error) => {
    if (isSplitError(error)) throw unfinishedRenameFailure("copy", { from, error });
    if (!hasCode(error, "exists")) throw error;
    const message = folderExistsText("copy", { from: source, to: target });
    throw new CliFailure(exitCodes.failed, message, { cause: error });
  });
  terminal.report(`copied ${counted(copied.files, "file")} from ${shown} to ${to}`, copied);
}

/** Reads the operand `FOLDER` or `FOLDER/@TIME`. `shown` is its form in messages. */
export async function copiedFolderOf(
  command: Command,
  operand: string,
): Promise<{ readonly from: string; readonly at: number | undefined; readonly shown: string }> {
  const name = operand.replace(/\/+$/, "");
  const { folder = name, at } = await pastFolderOf(command, name) ?? {};
  const from = `${checkedName(folder)}/`;
  return { from, at, shown: at === undefined ? from : `${from} as of ${timeText(at)}` };
}

/** The failure for a source whose files have two names. */
export function unfinishedRenameFailure(
  verb: string,
  { from, error }: { readonly from: string; readonly error: unknown },
): CliFailure {
  const stat = shellCommand("skyring stat", [bare(from)]);
  const message = `Cannot ${verb} ${from}: its rename is unfinished. For details, run \`${stat}\``;
  return new CliFailure(exitCodes.failed, message, { cause: error });
}

/**
 * The error message for moving or copying onto an existing folder. It first suggests placing the
 * source inside that folder, as a shell's `mv` and `cp` would.
 */
export function folderExistsText(
  verb: "move" | "copy",
  { from, to }: Record<"from" | "to", string>,
): string {
  const name = lastSegment(from);
  const inside = `${to}/${name}`;
  const command = shellCommand(verb === "move" ? "skyring mv" : "skyring cp -r", [from, inside]);
  const isUseful = inside !== from && lastSegment(to) !== name;
  return `Cannot ${verb} onto ${to}: the folder exists. ` +
    (isUseful ? `To ${verb} ${from} into it, run \`${command}\`. ` : "") +
    `--force merges the contents of ${from} into ${to}, and overwrites files with the same name`;
}
