// Connects the sync engine to the command line: it turns flags into options, and prints events.

import { resolve } from "node:path";
import { MiB } from "../../../../shared/base/limits.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { folderActions, parseSyncRate } from "../../../../shared/team/computers/sync_settings.ts";
import { misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { unchangedWords } from "../../../command/progress.ts";
import { agrees } from "../../../command/question.ts";
import type { Terminal } from "../../../command/terminal.ts";
import type { SyncContext, SyncEvent, SyncOptions } from "../../../sync/sync_context.ts";
import type { Transfer } from "../../../sync/sync_summary.ts";
import { excludesOf, patternsOfFlag } from "../../../transfer/local/ignore_rules.ts";
import { partBytesIn } from "../../../transfer/push_file.ts";
import { transferContextOf } from "../../../transfer/transfer_context.ts";

/** Reads what does not depend on the saved state. @throws {SkyringError} bad_setting */
export function syncOptionsOf(
  command: Pick<Command, "args" | "userFolder">,
): SyncOptions {
  const { flags, operands: [typedRoot = ""] } = command.args;
  const root = resolve(command.userFolder, typedRoot);
  const rate = flags.get("limit-rate");
  const afterUndo = flags.get("after-undo");
  if (afterUndo !== undefined && afterUndo !== "replace" && afterUndo !== "upload") {
    throw misuse(`Cannot use --after-undo ${afterUndo}: expected replace or upload`);
  }
  return {
    isOnce: ["once", "folders", ...folderActions].some((flag) => flags.has(flag)),
    isWholeView: flags.has("all"),
    isForced: flags.has("force"),
    resets: flags.has("reset"),
    hidesNames: flags.has("hide-names"),
    excludes: excludesOf(command, root),
    unexcludes: patternsOfFlag(command, { flag: "unexclude", root }),
    savedExcludes: [],
    choices: [],
    afterUndo,
    rate: rate === undefined ? undefined : parseSyncRate(rate),
    partBytes: partBytesIn(flags),
    typedRoot,
    hasExplicitToken: Boolean(flags.get("token") || Deno.env.get("SKYRING_TOKEN")),
  };
}

/** A context that reports and asks in the command's terminal. */
export function syncContextOf(command: Command, options: SyncOptions): SyncContext {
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
      // Scripts take the rest of a line for the file's name, so only a person is shown sizes.
      const size = event.transfer && terminal.outputIsTerminal ? sizeSuffix(event.transfer) : "";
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
