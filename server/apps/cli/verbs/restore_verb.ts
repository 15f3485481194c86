// `restore`: brings back a version, a deleted file or a folder. Nothing is lost by a restore: what
// it replaces becomes an earlier version itself.

import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import { shellCommand } from "../../../../shared/base/shell.ts";
import { counted } from "../../../../shared/base/words.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import type { SkyringClient } from "../../../../web/client/skyring_client.ts";
import type { TrashOptions } from "../../../../web/client/trash.ts";
import { CliFailure, type ExitCode, exitCodes, misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { restoreKept } from "./kept_versions.ts";
import { withJobProgress } from "../../../command/job_progress.ts";
import { agrees, someOf } from "../../../command/question.ts";
import { readTime } from "../../../command/read_time.ts";
import { checkedName } from "../../../command/remote_file.ts";
import { timeText } from "../../../command/terminal.ts";
import { pastFolderOf } from "../../../command/past_folder.ts";
import { readPaused, reportPaused } from "../../../command/folder_reports.ts";
import { type RestoreFlags, restoreFlags, restoreFolder } from "./undo_verbs.ts";
import { type AskedVersion, keptAsked, versionAsked } from "./version_verbs.ts";

const yesAdvice = "use --yes to accept the warnings";

/** The verb `restore`. */
export const restoreVerb: Verb = defineVerb({
  name: "restore",
  group: "Files",
  help: "restores a deleted file, an earlier version or a whole folder",
  details: "@TIME is a point in time, such as @2h or @2026-12-31. Without it, a file returns to " +
    "its previous version, a deleted folder returns as it was, and an existing folder gets back " +
    "the files in its trash.",
  examples: [
    "restore notes.txt",
    "restore notes.txt@2h",
    "restore Documents/@2h",
    "restore office/@2h --by anna --trash-newer",
  ],
  flags: restoreFlags,
  modes: (mode) => [
    mode({ operands: "NAME[@TIME]", flags: ["--yes", "--hide-names"], run: restore }),
    mode({
      operands: "FOLDER/@TIME",
      when: ([operand = ""]) => /\/@[^/]*$/.test(operand),
      flags: ["--by", "--trash-newer", "--dry-run", "--force", "--yes", "--hide-names"],
      run: restoreAtTime,
    }),
    mode({
      selector: "--id",
      operands: "NAME",
      flags: ["--hide-names"],
      run: (command, [name]) =>
        restoreKept(command, { name: checkedName(name), id: command.args.flags.required("id") }),
    }),
    mode({
      selector: "--undo",
      operands: "NAME",
      flags: ["--yes", "--hide-names"],
      run: undoRemoval,
    }),
    mode({
      selector: "--to",
      operands: "FOLDER",
      flags: ["--yes", "--hide-names"],
      run: restoreAs,
    }),
  ],
});

/** Only the pool knows whether `FOLDER/@TIME` is the name of a file instead. */
async function restoreAtTime(
  command: Command<RestoreFlags>,
  [operand]: [string],
): Promise<ExitCode | void> {
  const past = await pastFolderOf(command, operand);
  if (past !== undefined) return await restoreFolder(command, past);
  const [flag] = command.args.flags.among(["by", "dry-run", "trash-newer", "force"]);
  if (flag === undefined) return await restore(command, [operand]);
  requireTime(operand);
  throw misuse(`Cannot use --${flag}: ${operand} is a name in the pool, and not FOLDER/@TIME`);
}

/** Runs `restore NAME[@TIME]`, also for a deleted folder. @throws {CliFailure} */
async function restore(
  command: Command<{ yes: true }>,
  [operand]: [string],
): Promise<ExitCode | void> {
  const { client } = command;
  const kept = await keptAsked(command, operand);
  if (kept !== undefined) {
    return "id" in kept ? await restoreKept(command, kept) : await restoreVersion(command, kept);
  }
  // `photos/` is also the name of the folder's mark, which alone would be an empty folder.
  const isFolder = /[^/]\/$/.test(operand) && await hasDeleted(client, folderOf(operand));
  const asked = isFolder ? undefined : await versionAsked(client, operand).catch(async (error) => {
    if (error instanceof SkyringError && await hasDeleted(client, folderOf(operand))) return;
    if (error instanceof SkyringError) requireTime(operand);
    if (!hasCode(error, "not_found") || operand.includes("@")) throw error;
    const message = `Cannot restore ${operand}: the trash has nothing under that name`;
    throw new CliFailure(exitCodes.notFound, message, { cause: error });
  });
  if (asked === undefined) return await restoreBelow(command, folderOf(operand));
  await restoreVersion(command, asked);
}

async function restoreVersion(
  command: Command<{ yes: true }>,
  { name, version }: AskedVersion,
): Promise<void> {
  const { client, terminal, args: { flags } } = command;
  const { cid, replicas, replacedAt } = version;
  const obstacles = flags.has("yes") ? [] : await client.files.trash.obstacles(name, replacedAt);
  if (obstacles.length > 0 && !await acceptsWarnings(command, { what: name, obstacles })) {
    throw new CliFailure(exitCodes.failed, `Nothing was restored; ${yesAdvice}`);
  }
  const file = await client.files.link(name, cid, { replicas: Math.max(1, replicas) });
  const size = formatSize(version.size);
  terminal.report(`restored ${name} as of ${timeText(version.writtenAt)}, ${size}`, file);
}

/** Refuses a `FOLDER/@TIME` whose time cannot be read. @throws {CliFailure} usage */
function requireTime(operand: string): void {
  const [, text] = /\/@([^/]*)$/.exec(operand) ?? [];
  if (text !== undefined) readTime(text, Date.now());
}

/** Runs `trash --restore`. */
export async function restoreTrash(
  command: Command<{ yes: true }>,
  [operand = ""]: [string?],
): Promise<ExitCode | void> {
  const folder = folderOf(operand);
  const isFile = folder !== "" && !await hasDeleted(command.client, folder);
  return isFile ? await restore(command, [operand]) : await restoreBelow(command, folder);
}

/** The prefix of a folder's files; "" means all files. @throws {CliFailure} usage */
export function folderOf(operand: string): string {
  const bare = operand.replace(/\/+$/, "");
  return bare === "" ? "" : `${checkedName(bare)}/`;
}

async function hasDeleted({ files }: SkyringClient, folder: string): Promise<boolean> {
  return (await files.trash.list(folder).next()).done !== true;
}

/** Runs `restore --undo CODE`. The code, printed by `rm`, is a deletion ID and a file count. */
async function undoRemoval(
  command: Command<{ undo: string; yes: true }>,
  [operand]: [string],
): Promise<ExitCode | void> {
  const { client, args: { flags } } = command;
  const [, operation, files] = /^(\w{1,32})-(\d+)$/.exec(flags.required("undo")) ?? [];
  if (operation === undefined) throw misuse("Cannot use --undo: expected the code that rm printed");
  const folder = folderOf(operand);
  const isFolder = operand.endsWith("/") || await hasDeleted(client, folder);
  const prefix = isFolder ? folder : checkedName(operand);
  return await restoreBelow(command, prefix, { operation, expected: Number(files) });
}

async function restoreBelow(
  command: Command<{ yes: true }>,
  folder: string,
  { operation, expected = 0 }: { readonly operation?: string; readonly expected?: number } = {},
): Promise<ExitCode | void> {
  const { client, terminal } = command;
  const restoreAll = (confirm: boolean, since?: number) =>
    withCount(
      command,
      (options) => client.files.trash.restore(folder, { ...options, confirm, operation, since }),
    );
  const paused = await readPaused(command, folder);
  let done = await restoreAll(command.args.flags.has("yes"));
  const { obstacles, unconfirmed: { length } = [] } = done;
  if (
    obstacles && await acceptsWarnings(command, { what: counted(length, "file"), obstacles })
  ) {
    // The folder may exist by now, and would then get its older trash back too.
    const { older, since } = done;
    const rest = await restoreAll(true, since);
    done = {
      ...rest,
      older,
      since,
      files: done.files + rest.files,
      bytes: done.bytes + rest.bytes,
    };
  }
  terminal.report(`restored ${counted(done.files, "file")}, ${formatSize(done.bytes)}`, done);
  const unconfirmed = new Set(done.unconfirmed);
  // After a refusal, advice on sharing more would point the wrong way.
  if (done.files > 0 || unconfirmed.size === 0) {
    await reportPaused(command, folder, { before: paused });
  }
  for (const name of done.taken.filter((name) => !unconfirmed.has(name))) {
    terminal.remark(
      `${name} stays in the trash: a file or folder already has this name, possibly with ` +
        "different capitalization",
    );
  }
  if (unconfirmed.size > 0) {
    terminal.remark(`kept in the trash: ${someOf([...unconfirmed])}; ${yesAdvice}`);
    if (folder.endsWith("/") && done.files === 0) {
      const elsewhere = shellCommand("restore", [folder]);
      terminal.remark(`to restore them under another name, run ${elsewhere} --to NEW`);
    }
  }
  if (done.older !== undefined) {
    const again = shellCommand("restore", [folder]);
    terminal.warn(`${olderTrashWords(done.older)}; to restore all, run ${again}`);
  }
  const missing = expected - done.files - done.taken.length;
  if (missing > 0) {
    const text = `Cannot find ${counted(missing, "file")} of that deletion in the trash. ` +
      "Files that were since restored, replaced, moved or purged are skipped; " +
      "check with `skyring trash`";
    throw new CliFailure(exitCodes.failed, text);
  }
  return done.taken.length === 0 ? undefined : exitCodes.failed;
}

/** Runs `restore FOLDER --to NEW`. @throws {CliFailure} if its warnings are not accepted */
async function restoreAs(
  command: Command<{ yes: true; to: string }>,
  [operand]: [string],
): Promise<void> {
  const { client, terminal, args: { flags } } = command;
  const [folder, to] = [folderOf(operand), folderOf(flags.required("to"))];
  const copy = (confirm: boolean) =>
    withCount(
      command,
      (options) => client.files.trash.restore(folder, { ...options, confirm, to }),
    );
  const done = await copy(flags.has("yes")).catch(async (error) => {
    const obstacles = hasCode(error, "conflict") ? error.data["obstacles"] : undefined;
    if (!Array.isArray(obstacles)) throw error;
    if (await acceptsWarnings(command, { what: folder, obstacles })) return await copy(true);
    throw new CliFailure(exitCodes.failed, `Nothing was restored; ${yesAdvice}`);
  });
  const what = `${counted(done.files, "file")}, ${formatSize(done.bytes)}`;
  terminal.report(`restored ${what}, to ${to}`, done);
  if (done.older !== undefined) terminal.warn(olderTrashWords(done.older));
}

/** Shows how a restore changes who can read, and asks. Without a terminal, the answer is no. */
async function acceptsWarnings(
  command: Command,
  { what, obstacles }: { readonly what: string; readonly obstacles: readonly string[] },
): Promise<boolean> {
  for (const obstacle of obstacles) command.terminal.warn(obstacle);
  return await agrees(command, `Restore ${what}, despite the warnings?`) === true;
}

function olderTrashWords(files: number): string {
  return `the trash keeps ${counted(files, "file")} from earlier deletions`;
}

/** Shows how many files are done. */
export function withCount<T>(
  command: Command,
  change: (options: TrashOptions) => Promise<T>,
): Promise<T> {
  return withJobProgress(
    command,
    (show) => change({ onJob: show, onProgress: (done) => show({ done }) }),
    { cancelsOnInterrupt: true },
  );
}
