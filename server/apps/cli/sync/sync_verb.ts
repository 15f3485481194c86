// The `sync` command, which syncs a local folder with the pool in both directions.

import { basename, resolve } from "node:path";
import { type ExitCode, misuse } from "../base/cli_failure.ts";
import type { Command, Verb } from "../base/command.ts";
import { excludeHelp } from "../local/ignore_rules.ts";
import { checkedNewName } from "../base/remote_file.ts";
import { partBytesIn, partSizeHelp } from "../transfer/push_file.ts";
import type { SyncStatus } from "./sync_host.ts";
import { syncFolder } from "./sync_loop.ts";
import { choiceAfterUndo } from "./sync_restores.ts";
import { SyncReporter } from "./sync_reporter.ts";

/** The verb `sync`. */
export const syncVerb: Verb = {
  group: "Files",
  usage: "sync [--once] [--exclude PATTERN] DIR [FOLDER]",
  help: "syncs a local folder with the pool, both ways, until Ctrl-C",
  examples: [
    "sync Documents",
    "sync --once /mnt/photos Pictures",
    "sync --exclude node_modules/ Projects",
  ],
  operands: [1, 2],
  flags: {
    once: "switch",
    force: "switch",
    reset: "switch",
    "after-undo": "value",
    exclude: "values",
    "part-size": "value",
  },
  flagHelp: {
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

async function sync(command: Command): Promise<ExitCode | void> {
  const { args: { operands: [dir = "", name], flags }, userFolder } = command;
  partBytesIn(flags); // a wrong value must not fail each file in turn
  choiceAfterUndo(flags);
  const root = resolve(userFolder, dir);
  if (name === undefined && basename(root) === "") {
    throw misuse(`Cannot sync ${root}: it has no name; specify a folder in the pool`);
  }
  const folder = checkedNewName((name ?? basename(root)).replace(/\/+$/, ""));
  const synced = { root, folder };
  using reporter = new SyncReporter(command, synced);
  const onStatus = async ({ phase, folder, failed, questions }: SyncStatus): Promise<void> => {
    synced.folder = folder;
    if (phase !== "idle") return reporter.beginPass();
    await reporter.note({ failed, refusal: questions[0] });
  };
  return await syncFolder(command, { root, folder, host: { onStatus } });
}
