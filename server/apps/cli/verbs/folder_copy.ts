// `cp -r`: copies a folder. No content is transferred, and a node does the work as a job.

import { hasCode } from "../../../../shared/base/errors.ts";
import { counted } from "../../../../shared/base/words.ts";
import { isSplitError } from "../../../../shared/jobs/folders/folder_split.ts";
import { CliFailure, exitCodes, misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { withJobProgress } from "../../../command/job_progress.ts";
import { checkedName, checkedNewName } from "../../../command/remote_file.ts";
import { shellCommand } from "../../../../shared/base/shell.ts";
import { lastSegment } from "../../../../shared/base/paths.ts";

/** Runs `cp -r OLD NEW`. @throws {CliFailure} */
export async function copyFolder(command: Command<{ force: true }>): Promise<void> {
  const { args, client, terminal } = command;
  const [source = "", target = ""] = args.operands.map((name) => name.replace(/\/+$/, ""));
  const [from, to] = [`${checkedName(source)}/`, `${checkedNewName(target)}/`];
  if (from === to) throw misuse("Cannot copy a folder onto itself");
  const replace = args.flags.has("force");
  const copied = await withJobProgress(
    command,
    (onProgress) => client.folders.copy(from, to, { replace, onProgress }),
  ).catch((error) => {
    if (isSplitError(error)) {
      const stat = shellCommand("skyring stat", [source]);
      const message = `Cannot copy ${from}: its rename is unfinished. For details, run \`${stat}\``;
      throw new CliFailure(exitCodes.failed, message, { cause: error });
    }
    if (!hasCode(error, "exists")) throw error;
    const message = folderExistsText("copy", { from: source, to: target });
    throw new CliFailure(exitCodes.failed, message, { cause: error });
  });
  terminal.report(`copied ${counted(copied.files, "file")} from ${from} to ${to}`, copied);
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
