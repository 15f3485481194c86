// Connects the sync engine to the command line: it turns flags into options, and prints events.

import { resolve } from "node:path";
import { MiB } from "../../../../shared/base/limits.ts";
import { formatSize, parseDuration } from "../../../../shared/base/units.ts";
import { directions } from "../../../../shared/sync/direction.ts";
import { folderActions, parseSyncRate } from "../../../../shared/team/computers/sync_settings.ts";
import type { Command } from "../../../command/command.ts";
import { unchangedWords } from "../../../command/progress.ts";
import { agrees } from "../../../command/question.ts";
import type { Terminal } from "../../../command/terminal.ts";
import type { SyncContext, SyncEvent, SyncOptions } from "../../../sync/sync_context.ts";
import type { Transfer } from "../../../sync/sync_summary.ts";
import { excludesOf, ignoreFileName, patternsIn } from "../../../transfer/local/ignore_rules.ts";
import { transferContextOf } from "../../../transfer/transfer_context.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";
import { partSizeFlags } from "../../../transfer/push_flags.ts";

/** The flags of `sync`. */
export const syncFlags = {
  "--all": "syncs your home folder and the folders shared with you into DIR",
  "--once": "exits once both sides are in sync",
  "--upload-only": "only adds files to the pool, and changes no local file; in later runs too",
  "--remove-after TIME": {
    help: "removes a local file that has been unchanged for this long, once the pool has all " +
      "its copies",
    read: parseDuration,
    expected: "a duration such as 1h",
  },
  "--download-only": "keeps a mirror, and never changes the pool; in later runs too",
  "--two-way": "ends --upload-only or --download-only; merges both sides, and deletes nothing",
  "--force": "confirms mass deletions, uploads of suspected ransomware files, and shares that " +
    "do not fit on the disk",
  "--reset": "merges both sides anew, even with another pool, user or FOLDER; deletes nothing",
  "--after-undo replace|upload": "discards or uploads the local changes held back after a restore",
  "--folders PARENT":
    "shows the size and selection of the subfolders of PARENT, a pool folder that DIR syncs",
  "--deselect FOLDER...": "stops syncing a pool folder here; repeatable, implies --once",
  "--free FOLDER...": "like --deselect, and removes the local files that the pool has",
  "--select FOLDER...": "syncs a deselected folder again; repeatable, implies --once",
  "--pause": "pauses the sync of DIR until --resume, and exits",
  "--resume": "resumes a paused sync, and exits",
  "--limit-rate RATE": "bandwidth limit in each direction, such as 2MB/s",
  ...partSizeFlags,
  "--exclude PATTERN...":
    `skips paths that match (${ignoreFileName} syntax), in later runs too; repeatable`,
  "--unexclude PATTERN...": "removes a pattern that --exclude has saved; repeatable",
};
/** The flags of the modes that sync. */
export type SyncFlags = Omit<FlagsOf<typeof syncFlags>, "all" | "folders" | "pause" | "resume">;

/** Reads what does not depend on the saved state. @throws {SkyringError} bad_setting */
export function syncOptionsOf(
  command: Pick<Command<SyncFlags>, "args" | "userFolder">,
): Omit<SyncOptions, "isWholeView"> {
  const { flags, operands: [typedRoot = ""] } = command.args;
  const root = resolve(command.userFolder, typedRoot);
  const rate = flags.get("limit-rate");
  const [direction] = flags.among(directions);
  return {
    flow: direction && { direction, removeAfterMs: flags.get("remove-after") },
    isOnce: flags.among(["once", ...folderActions]).length > 0,
    isForced: flags.has("force"),
    resets: flags.has("reset"),
    excludes: excludesOf(command, root),
    unexcludes: patternsIn(flags.get("unexclude"), { ...command, root }),
    savedExcludes: [],
    choices: [],
    afterUndo: flags.get("after-undo"),
    rate: rate === undefined ? undefined : parseSyncRate(rate),
    partBytes: flags.get("part-size"),
    typedRoot,
    hasExplicitToken: Boolean(flags.get("token") || Deno.env.get("SKYRING_TOKEN")),
  };
}

/** A context that reports and asks in the command's terminal. */
export function syncContextOf(
  command: Command,
  options: SyncOptions,
): Omit<SyncContext, "scheduler"> {
  // Prompts and progress bars would overlap while several folders sync at once.
  const terminal = options.isWholeView && !options.isOnce
    ? { ...command.terminal, errorIsTerminal: false, ask: () => Promise.resolve(undefined) }
    : command.terminal;
  return {
    ...transferContextOf({ ...command, terminal }),
    options,
    reconnect: command.reconnect,
    now: command.now,
    emit: (event) => printEvent(terminal, event),
    confirm: (question, signal) => agrees({ terminal, signal }, question),
  };
}

function printEvent(terminal: Terminal, event: SyncEvent): void {
  const label = event.share === undefined ? "" : `${event.share}: `;
  switch (event.kind) {
    case "started":
      return terminal.say(
        `${label}syncing ${event.root} with ${event.folder}/; press Ctrl-C to stop`,
      );
    case "changed": {
      const size = event.transfer ? sizeSuffix(event.transfer) : "";
      return terminal.quiet ? undefined : terminal.say(label + event.text + size);
    }
    case "warning":
      return terminal.warn(event.text);
    case "skipped":
      return terminal.quiet ? undefined : terminal.warn(event.text);
    case "note":
      return terminal.remark(event.text);
    case "summary":
      return terminal.give(event.summary);
    default:
      event satisfies never;
  }
}

function sizeSuffix(transfer: Transfer): string {
  if (transfer.bytes < MiB) return "";
  return ` (${transfer.keptBytes > 0 ? unchangedWords(transfer) : formatSize(transfer.bytes)})`;
}
