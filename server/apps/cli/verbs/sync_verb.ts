// The `sync` command, which syncs a local folder with the pool in both directions.

import { basename, resolve } from "node:path";
import { hasCode } from "../../../../shared/base/errors.ts";
import { type ExitCode, misuse } from "../../../command/cli_failure.ts";
import type { Command, Verb } from "../../../command/command.ts";
import { excludeHelp } from "../../../transfer/local/ignore_rules.ts";
import { checkedNewName } from "../../../command/remote_file.ts";
import { partBytesIn, partSizeHelp } from "../../../transfer/push_file.ts";
import { syncFolder } from "../../../sync/sync_loop.ts";
import { choiceAfterUndo } from "../../../sync/sync_restores.ts";
import { CurrentLogin } from "../../../sync/computer/current_login.ts";
import { DashboardLink } from "../../../sync/computer/dashboard_link.ts";
import { syncIdOf } from "../../../sync/computer/status_report.ts";
import { syncWholeView } from "../../../sync/computer/whole_view.ts";

/** The `sync` command. */
export const syncVerb: Verb = {
  group: "Files",
  usage: "sync [--all] [--once] [--exclude PATTERN] DIR [FOLDER]",
  help: "syncs a local folder with the pool, both ways, until Ctrl-C",
  examples: [
    "sync --all Skyring",
    "sync Documents",
    "sync --once /mnt/photos Pictures",
    "sync --exclude node_modules/ Projects",
  ],
  operands: [1, 2],
  flags: { exclude: "values" },
  flagHelp: {
    "--all": "syncs your home folder and the folders shared with you into DIR",
    "--once": "exits once both sides are in sync",
    "--force": "skips the confirmation when most of a folder was deleted",
    "--reset": "discards the sync state and merges both sides; deletes nothing",
    "--after-undo replace|upload": "what to do with local changes held back after a restore",
    ...partSizeHelp,
    ...excludeHelp,
  },
  waitsForNode: ({ flags }) => !flags.has("once"),
  run: sync,
};

/** Validates the arguments before anything is synced. @throws {SkyringError} bad_setting */
export function checkSyncArguments({ operands, flags }: Command["args"]): void {
  partBytesIn(flags);
  choiceAfterUndo(flags);
  if (flags.has("all") && operands.length > 1) {
    throw misuse("Cannot use --all with a pool folder: specify only the local folder");
  }
  if (flags.has("all") && flags.has("hide-names")) {
    throw misuse("Cannot use --all with --hide-names: sync the encrypted folder separately");
  }
}

async function sync(command: Command): Promise<ExitCode | void> {
  const { args: { operands: [dir = "", name], flags }, userFolder } = command;
  checkSyncArguments(command.args);
  const root = resolve(userFolder, dir);
  await using login = new CurrentLogin(command);
  if (flags.has("all")) return await syncWholeView(login, root);
  if (name === undefined && basename(root) === "") {
    throw misuse(`Cannot sync ${root}: it has no name; specify a folder in the pool`);
  }
  const folder = checkedNewName((name ?? basename(root)).replace(/\/+$/, ""));
  await login.start(root);
  await using link = new DashboardLink(command, { login, overview: { id: syncIdOf(root), root } });
  const { host } = link.attach(folder);
  await link.start().catch((error) => {
    // Sync works without the dashboard, so ignore every error except an unreachable pool.
    if (hasCode(error, "unreachable")) throw error;
  });
  return await syncFolder(login.commandWith({}), { root, folder, host });
}
