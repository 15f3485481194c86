// What the verbs say about folders: `stat FOLDER`, the question before a rename, and what stays
// attached to a folder that was deleted.

import { withPauseText } from "../../shared/access/people/pause_reasons.ts";
import type { FormerAccess } from "../../shared/api/people_answers.ts";
import { hasCode } from "../../shared/base/errors.ts";
import { counted } from "../../shared/base/words.ts";
import { formatSize } from "../../shared/base/units.ts";
import {
  attachedWithin,
  attachmentLine,
  isAccessKey,
  isRight,
} from "../../shared/jobs/folders/attachment.ts";
import type { FolderAttachment, FolderInfo } from "../../web/client/folders.ts";
import { CliFailure, exitCodes } from "./cli_failure.ts";
import type { Command } from "./command.ts";
import { requireConsent } from "./question.ts";
import { shellCommand } from "../../shared/base/shell.ts";
import type { FrozenView } from "../../shared/api/folder_answers.ts";

const hiddenText = "other users' access, which only admins can see";

/**
 * The answer about a folder; undefined if there is none to get. The folder may be missing or
 * closed, or its name encrypted.
 */
export function ifKnown<Answer>(answer: Promise<Answer>): Promise<Answer | undefined> {
  return answer.catch((error) => {
    if (!hasCode(error, "not_found", "forbidden", "bad_setting", "bad_name")) throw error;
    return undefined;
  });
}

/** The rows of `stat FOLDER`. */
export function folderRows(folder: FolderInfo): string[][] {
  const { name, files, bytes, isWhole, attached, hasHidden, unfinishedRename: rename } = folder;
  const within = attachedWithin(attached, name);
  const here = within.filter((item) => item.folder === name).map((item) =>
    withPauseText(item.text, item)
  );
  const lineOf = (item: FolderAttachment): string => withPauseText(attachmentLine(item), item);
  const groups = {
    frozen: folder.frozen === undefined ? [] : frozenLines(folder.frozen),
    renaming: rename === undefined ? [] : [
      `${rename.from} to ${rename.to} is not finished`,
      rename.hasJob
        ? "a background job will finish the rename; see skyring jobs"
        : "to finish the rename, run the same mv command again",
      ...name === rename.to ? [`links may still be listed under ${rename.from}`] : [],
    ],
    attached: [...here, ...hasHidden ? [hiddenText] : within.length === 0 ? ["nothing"] : []],
    below: within.filter((item) => item.folder !== name).map(lineOf),
    paused: folder.paused?.map(lineOf) ?? [],
    above: attached.filter((item) => !within.includes(item)).map(lineOf),
  };
  return [
    ["folder", name],
    ["size", `${isWhole ? "" : "more than "}${counted(files, "file")}, ${formatSize(bytes)}`],
    ...Object.entries(groups).flatMap(([label, lines]) =>
      lines.map((line, at) => [at === 0 ? label : "", line])
    ),
  ];
}

/**
 * Runs a rename. If something cannot move, it names that and asks.
 * @throws {CliFailure} without a yes; what `rename` throws
 */
export async function withConfirmation<Result>(
  command: Command<{ yes: true }>,
  { from, rename }: {
    readonly from: string;
    readonly rename: (confirm: boolean) => Promise<Result>;
  },
): Promise<Result> {
  try {
    return await rename(false);
  } catch (error) {
    const obstacles = hasCode(error, "conflict") ? error.data["obstacles"] : undefined;
    if (!Array.isArray(obstacles)) throw error;
    for (const line of obstacles) command.terminal.warn(line);
    await requireConsent(command, {
      text: `Rename ${from} anyway?`,
      flag: "yes",
      refusal: `Cannot rename ${from} without confirmation: nothing was moved`,
    });
    return await rename(true);
  }
}

/**
 * What is attached to a folder or below it, and would hold for a new folder of its name.
 * @param exceptOf a user whose own attachments are left out
 */
export async function lastingAttachments(
  { client }: Command,
  folder: string,
  exceptOf?: string,
): Promise<readonly string[]> {
  const info = await ifKnown(client.folders.info(folder));
  const lasting = (item: FolderAttachment) =>
    item.kind !== "file-link" && (exceptOf === undefined || item.user !== exceptOf);
  const lines = attachedWithin(info?.attached ?? [], info?.name ?? folder).filter(lasting);
  return [...lines.map(attachmentLine), ...info?.hasHidden ? [hiddenText] : []];
}

/** The permissions and access keys that reach a user's home folder or a part of it. */
export async function accessToHome({ client }: Command, user: string): Promise<FolderAttachment[]> {
  const info = await ifKnown(client.folders.info(`${user}/`));
  return (info?.attached ?? []).filter((item) => isRight(item) || isAccessKey(item));
}

/** The paused access in a folder; none if the name is that of a file. */
export async function readPaused(
  { client }: Command,
  folder: string,
): Promise<readonly FolderAttachment[]> {
  const info = folder.endsWith("/") ? await ifKnown(client.folders.info(folder)) : undefined;
  return attachedWithin(info?.paused ?? [], info?.name ?? folder);
}

/** After a restore, reports which of the items that were paused `before` it are back. */
export async function reportPaused(
  command: Command,
  folder: string,
  { before }: { readonly before: readonly FolderAttachment[] },
): Promise<void> {
  const { client, terminal } = command;
  const paused = await readPaused(command, folder);
  const resumed = new Set(before.map(attachmentLine)).difference(
    new Set(paused.map(attachmentLine)),
  );
  for (const line of resumed) terminal.remark(`resumed: ${line}`);
  for (const [name, items] of Map.groupBy(paused, (item) => item.folder)) {
    if (!(await ifKnown(client.folders.info(name)))?.files) continue;
    for (const item of items) terminal.warn(`still paused: ${attachmentLine(item)}`);
    terminal.warn(
      `${name} has had other files since it was deleted; to share those too, run ` +
        shellCommand("share --resume", [name]),
    );
  }
}

/** The choice of --former-access, as a field of a request. */
export function formerAccessOf(
  { args: { flags } }: Command<{ "former-access": FormerAccess }>,
): { formerAccess?: FormerAccess } {
  const formerAccess = flags.get("former-access");
  return formerAccess === undefined ? {} : { formerAccess };
}

/** A refusal that needs this choice gets the name of the flag. Any other error stays as it is. */
export function withFormerAccessFlag(error: unknown): unknown {
  if (!hasCode(error, "conflict") || error.data["formerAccess"] === undefined) return error;
  return new CliFailure(exitCodes.failed, `${error.message} with --former-access keep or end`);
}

function frozenLines({ cid, files, isComplete }: FrozenView): string[] {
  if (cid === null) return ["unfinished: no CID yet. If no job is freezing it, delete it"];
  const mismatch = `incomplete: the folder does not have exactly the ${counted(files, "file")} ` +
    "of this CID";
  return [cid, ...isComplete ? [] : [mismatch]];
}
