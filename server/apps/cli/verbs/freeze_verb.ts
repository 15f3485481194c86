// `freeze`: makes a data set. A node does the work as a job.

import { shellCommand } from "../../../../shared/base/shell.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { counted } from "../../../../shared/base/words.ts";
import { isSplitError } from "../../../../shared/jobs/folders/folder_split.ts";
import type { Command } from "../../../command/command.ts";
import { withJobProgress } from "../../../command/job_progress.ts";
import { checkedNewName } from "../../../command/remote_file.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { copiedFolderOf, unfinishedRenameFailure } from "./folder_copy.ts";

/** The verb `freeze`. */
export const freezeVerb: Verb = defineVerb({
  name: "freeze",
  group: "Files",
  help: "makes a data set: a copy of a folder that nobody can change, with one CID",
  details: "FOLDER/@TIME freezes an earlier state. NAME must be unused. A data set can be " +
    "renamed or deleted, but only as a whole.",
  examples: ["freeze results paper-2027", "freeze results/@2d paper-2027"],
  modes: (mode) => [mode({ operands: "FOLDER NAME", run: freeze })],
});

async function freeze(command: Command, [source, target]: [string, string]): Promise<void> {
  const { client, terminal } = command;
  const { from, at, shown } = await copiedFolderOf(command, source);
  const to = `${checkedNewName(target.replace(/\/+$/, ""))}/`;
  const frozen = await withJobProgress(
    command,
    (onProgress) => client.folders.freeze(from, to, { at, onProgress }),
  ).catch((error) => {
    throw isSplitError(error) ? unfinishedRenameFailure("freeze", { from, error }) : error;
  });
  const { cid, files, bytes, rewrittenBytes, warnings } = frozen;
  for (const warning of warnings) terminal.warn(warning);
  const size = `${counted(files, "file")}, ${formatSize(bytes)}`;
  terminal.report(`froze ${shown} as ${to} (${size})`, frozen);
  terminal.say(cid);
  if (rewrittenBytes > 0) {
    terminal.remark(
      `stored ${formatSize(rewrittenBytes)} again, because those files had another block layout`,
    );
  }
  terminal.remark(`to publish it: ${shellCommand("skyring share --for ever", [to])}`);
}
