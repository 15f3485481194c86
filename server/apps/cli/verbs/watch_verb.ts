// The `watch` command, which reports the files that arrive in a pool folder.

import { join } from "node:path";
import { sha256Text, toHex } from "../../../../shared/base/hash.ts";
import { splitCommand } from "../../../../shared/base/shell.ts";
import { parseDuration } from "../../../../shared/base/units.ts";
import { type ExitCode, exitCodes } from "../../../command/cli_failure.ts";
import { type Command, reportFailures } from "../../../command/command.ts";
import { checkedNewName, requireFolder } from "../../../command/remote_file.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";
import { homeFolder } from "../../../platform/program/program.ts";
import { type ArrivedFile, FolderWatch } from "../../../sync/watch/folder_watch.ts";
import { WatchPosition } from "../../../sync/watch/watch_position.ts";
import { runForFile } from "./watch_program.ts";

const settleMsDefault = 30_000;

const watchFlags = {
  "--settle TIME": {
    help: "how long a file must be unchanged; default 30s",
    read: parseDuration,
    expected: "a duration such as 30s",
  },
  "--exec COMMAND": {
    help: "runs a program for each file, without a shell; the name is its last argument",
    read: splitCommand,
    expected: "a program and its arguments. No shell runs it, so put pipes and variables in a " +
      "script, which gets the file's name as $1",
  },
  "--skip-existing": "at the first start, skips the files that the folder already has",
  "--once": "exits once the folder's present files are handled",
};

/** The `watch` command. */
export const watchVerb: Verb = defineVerb({
  name: "watch",
  group: "Files",
  help: "reports each file that arrives in a pool folder, until Ctrl-C",
  details: "It remembers the files that it has handled, separately for each FOLDER, COMMAND and " +
    "directory in which COMMAND runs. After a crash, it may repeat a file, but skips none.",
  examples: ["watch lab/runs", "watch lab/runs --settle 2m --exec ./analyze.sh"],
  flags: watchFlags,
  modes: (mode) => [
    mode({
      operands: "FOLDER",
      flags: ["--settle", "--exec", "--skip-existing", "--once"],
      keepsRunning: (flags) => !flags.has("once"),
      run: watch,
    }),
  ],
});

/** The checked name of a folder, without a final slash. @throws {SkyringError} bad_name */
export function watchedFolder(operand: string): string {
  return checkedNewName(operand.replace(/\/+$/, ""));
}

async function watch(
  command: Command<FlagsOf<typeof watchFlags>>,
  [name]: [string],
): Promise<ExitCode | void> {
  const { args: { flags }, terminal, userFolder, statusRoot = homeFolder() } = command;
  const [folder, words] = [watchedFolder(name), flags.get("exec")];
  // In another directory, the same words may run another program, which must get all files too.
  const id = toHex(sha256Text(JSON.stringify([folder, words, words && userFolder]))).slice(0, 32);
  using position = new WatchPosition(join(statusRoot, "data", ".watched", `${id}.db`));
  if (position.wasDamaged) {
    terminal.warn("the saved position is damaged, so all files are repeated");
  }
  const handle = async (file: ArrivedFile): Promise<void> => {
    if (words !== undefined) await runForFile(command, { words, file });
    terminal.say(file.name);
    terminal.give(file);
  };
  const watch = new FolderWatch({
    ...command,
    folder,
    position,
    handle,
    settleMs: flags.get("settle") ?? settleMsDefault,
    skipsExisting: flags.has("skip-existing"),
    warn: terminal.warn,
  });
  if (flags.has("once")) {
    if (position.isNew) await requireFolder(command.client, folder);
    return reportFailures(terminal.warn, { verb: "handle", ...await watch.runOnce() });
  }
  terminal.remark(`watching ${folder}/; press Ctrl-C to stop`);
  await watch.run();
  return exitCodes.interrupted;
}
