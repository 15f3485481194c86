// `rm`: moves files and folders to the trash. A node deletes a folder as a job. The command deletes
// file by file only if names are hidden.

import {
  hasCode,
  isSkyringError,
  type SkyringError,
  undefinedIf,
} from "../../../../shared/base/errors.ts";
import { counted } from "../../../../shared/base/words.ts";
import { foldersOf, parentOf } from "../../../../shared/base/paths.ts";
import {
  attachedWithin,
  attachmentLine,
  isAccessKey,
  opensFolder,
} from "../../../../shared/jobs/folders/attachment.ts";
import type { KnownFile } from "../../../../web/client/file_info.ts";
import type { DeletedFolder } from "../../../../web/client/folders.ts";
import type { LinkInfo } from "../../../../web/client/links.ts";
import { newOperationId } from "../../../engine/jobs/bulk/job_ids.ts";
import { CliFailure, type ExitCode, exitCodes } from "../../../command/cli_failure.ts";
import { changesAtOnce, type Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { countedFiles, isFile } from "../../../command/file_counts.ts";
import { warnOfStayed, withJobProgress } from "../../../command/job_progress.ts";
import { agrees, someOf } from "../../../command/question.ts";
import { checkedName, filesBelow, orFolder } from "../../../command/remote_file.ts";
import { ifKnown, lastingAttachments } from "../../../command/folder_reports.ts";
import { shellCommand } from "../../../../shared/base/shell.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";
import { tryEach } from "../../../command/each_operand.ts";

/** `rm` asks before it removes more files than this. */
const askedFrom = 100;
const movedShownMax = 10;
const namesPerRequest = 200;

const rmFlags = {
  "-r, --recursive": "deletes folders",
  "--force": `does not ask before it deletes more than ${askedFrom} files`,
  "--keep-access": "keeps the folders' links, permissions, keys and public access working",
  "--detach": "permanently removes the folders' permissions, keys, links and settings",
};
type RmFlags = FlagsOf<typeof rmFlags>;

/** The verb `rm`. */
export const rmVerb: Verb = defineVerb({
  name: "rm",
  group: "Files",
  help: "moves files, or folders with -r, to the trash, and pauses their access",
  examples: ["rm photo.jpg", "rm -r Pictures"],
  flags: rmFlags,
  modes: (mode) => [
    mode({ operands: "NAME...", flags: ["--force", "--hide-names"], run: removeFiles }),
    mode({
      selector: "--recursive",
      operands: "FOLDER...",
      flags: ["--force", "--keep-access | --detach", "--hide-names"],
      run: removeFolders,
    }),
  ],
});

/** A file or a folder's marker that is to be removed. */
type Entry = Parameters<typeof isFile>[0];

/** What one operand, or all files together, have put into the trash. */
interface Removal extends Omit<DeletedFolder, "files"> {
  readonly removed: readonly string[];
}

async function removeFiles(command: Command<{ force: true }>, operands: string[]): Promise<void> {
  const names = operands.map(checkedName);
  const entries = names.map((name) => ({ name }));
  await confirmCount(command, entries);
  const operation = newOperationId();
  const { failure, ...removal } = await removeEach(command, { names, operation });
  // With --json, a command prints either its result or its failure.
  if (failure && (command.terminal.json || removal.removed.length === 0)) throw failure;
  await report(command, { entries, removals: [removal], operation, detaches: false });
  if (failure) throw failure;
}

async function removeFolders(
  command: Command<RmFlags>,
  operands: string[],
): Promise<ExitCode | void> {
  const { args: { flags }, terminal } = command;
  const detaches = flags.has("detach");
  const listed = new Map<string, KnownFile[]>();
  for (const folder of operands.map((one) => one.replace(/\/*$/, "/"))) {
    listed.set(folder, await filesToRemove(command, folder));
  }
  const entries = [...listed.values()].flat();
  await confirmCount(command, entries);
  const operation = newOperationId();
  const removals: Removal[] = [];
  for (const [folder, files] of listed) {
    removals.push(await removeFolder(command, { folder, files, operation }));
  }
  await report(command, { entries, removals, operation, detaches });
  const codes = removals.map((removal) => warnOfStayed(command, removal));
  // A folder that still has files needs its attachments, and --detach would delete those files.
  const emptied = [...listed.keys()].filter((_, index) =>
    removals[index]?.stayed.every(({ code }) => code === "not_found")
  );
  for (const folder of detaches ? listed.keys() : []) {
    if (!emptied.includes(folder)) terminal.warn(`${folder} was not detached: it still has files`);
  }
  return await tellAttached(command, emptied) ?? codes.find((code) => code !== undefined);
}

/** Asks before many files are removed. @throws {CliFailure} if the user declines */
async function confirmCount(
  command: Command<{ force: true }>,
  entries: readonly Entry[],
): Promise<void> {
  if (entries.length <= askedFrom || command.args.flags.has("force")) return;
  const names = someOf(entries.map(({ name }) => name));
  if (await agrees(command, `Move ${countedFiles(entries)} to the trash: ${names}?`) === false) {
    throw new CliFailure(exitCodes.failed, "Nothing was removed");
  }
}

async function report(
  command: Command,
  { entries, removals, operation, detaches }: {
    readonly entries: readonly Entry[];
    readonly removals: readonly Removal[];
    readonly operation: string;
    readonly detaches: boolean;
  },
): Promise<void> {
  const { args: { operands }, terminal } = command;
  const removed = [...new Set(removals.flatMap((one) => one.removed))];
  const ended = removals.flatMap((one) => one.ended);
  const markers = new Set(
    entries.filter((file) => !isFile(file)).map(({ name }) => name),
  );
  const files = removed.filter((name) => !markers.has(name) && !name.endsWith("/")).length;
  const count = files > 0 ? counted(files, "file") : counted(removed.length, "empty folder");
  const [what = ""] = removed.length === 1 ? removed : [count];
  const undo = shellCommand("restore", [commonPath(operands)], ["--undo", `${operation}-${files}`]);
  // `restore` does not bring back permissions or links that --detach removed. If there were any,
  // the hint promises only to restore the files.
  const effect = ended.length === 0 ? "undoes it" : "restores the files";
  const hint = files > 0 ? `; ${undo} ${effect}` : "";
  const said = entries.length === 0 ? "no file was left" : `moved ${what} to the trash${hint}`;
  const paused = removals.flatMap((one) => one.paused ?? []);
  terminal.report(said, { removed, ...detaches && { ended }, ...paused.length > 0 && { paused } });
  if (!terminal.quiet) {
    for (const item of ended) {
      terminal.say(`removed: ${attachmentLine(item)}`);
    }
  }
  for (const item of paused) {
    terminal.warn(`paused until the folder is restored: ${attachmentLine(item)}`);
  }
  await reportLinks(command, removed);
}

/** Returns the only operand, or the innermost folder that contains them all; "/" is the pool. */
function commonPath([first = "", ...others]: readonly string[]): string {
  if (others.length === 0) return first;
  const containsAll = (folder: string) => others.every((name) => name.startsWith(folder));
  return foldersOf(first).findLast(containsAll) ?? "/";
}

async function filesToRemove(command: Command<RmFlags>, folder: string): Promise<KnownFile[]> {
  try {
    return await filesBelow(command, folder);
  } catch (error) {
    if (!(error instanceof CliFailure) || error.exitCode !== exitCodes.notFound) throw error;
    // No list has a bucket whose files were all deleted.
    const found = await command.client.files.find([folder]);
    const isLeft = found.length > 0 || await hasAccessToChange(command, folder);
    if (!isLeft) throw error;
    return [...found];
  }
}

/** Whether a folder without files has anything that the command would pause or remove. */
async function hasAccessToChange(command: Command<RmFlags>, folder: string): Promise<boolean> {
  const { client, args: { flags } } = command;
  if (flags.has("keep-access")) return false;
  const info = await ifKnown(client.folders.info(folder));
  if (flags.has("detach")) {
    return (await lastingAttachments(command, folder)).length > 0 || info?.paused !== undefined;
  }
  // An access key may be meant for a bucket that does not exist yet.
  return attachedWithin(info?.attached ?? [], info?.name ?? folder).some((item) =>
    opensFolder(item) && !(isAccessKey(item) && parentOf(folder) === "")
  );
}

/** Deletes the listed files of a folder. A file that was written after the list is kept. */
async function removeFolder(
  command: Command<RmFlags>,
  { folder, files, operation }: {
    readonly folder: string;
    readonly files: readonly KnownFile[];
    readonly operation: string;
  },
): Promise<Removal> {
  const { client, args: { flags } } = command;
  const [detach, keepAccess] = [flags.has("detach"), flags.has("keep-access")];
  const names = files.map(({ name }) => name);
  const until = files.reduce((last, { modifiedAt }) => Math.max(last, modifiedAt), 0);
  const deleted = await withJobProgress(
    command,
    (onProgress) =>
      client.folders.delete(folder, { detach, keepAccess, until, operation, onProgress }),
  ).catch((error): DeletedFolder => {
    // Somebody has been faster, or an earlier operand contained this folder.
    if (hasCode(error, "not_found")) return { files: 0, stayed: [], ended: [] };
    throw error;
  });
  if (deleted === undefined) {
    const { failure, ...removal } = await removeEach(command, { names, operation });
    if (failure) throw failure;
    // A bucket outlives its files, unless its marker is deleted too.
    await undefinedIf("not_found", client.files.delete(folder, { operation }));
    if (detach) return { ...removal, ended: await client.folders.detach(folder) };
    return keepAccess ? removal : { ...removal, paused: await client.folders.pauseAccess(folder) };
  }
  const left = new Set<string>();
  if (deleted.stayed.length > 0) {
    for await (const { name } of client.files.list(folder, { copies: false })) left.add(name);
  }
  const gone = names.filter((name) => !left.has(name));
  const expected = files.filter((file) => !left.has(file.name) && isFile(file));
  if (deleted.files >= expected.length) return { ...deleted, removed: gone };
  // The others are either in the trash already, or have been moved since they were listed.
  const moved = new Set(expected.map(({ name }) => name));
  for await (const { name } of client.files.trash.list(folder)) moved.delete(name);
  const detail = "it was moved before it could be deleted";
  const missed = [...moved].slice(0, movedShownMax)
    .map((name) => ({ name, code: "not_found", detail }));
  return {
    ended: deleted.ended,
    paused: deleted.paused,
    stayed: [...deleted.stayed, ...missed],
    failed: (deleted.failed ?? deleted.stayed.length) + moved.size,
    removed: gone.filter((name) => !moved.has(name)),
  };
}

function removeEach(
  command: Command,
  { names, operation }: { readonly names: readonly string[]; readonly operation: string },
): Promise<Removal & { readonly failure: CliFailure | undefined }> {
  const { client } = command;
  const removed: string[] = [];
  let outage: SkyringError | undefined;
  return withJobProgress(command, async (show) => {
    const failure = await tryEach(command, {
      operands: names,
      words: ["remove", "removed", "files"],
      atOnce: changesAtOnce,
      async attempt(name) {
        // Each of thousands of names would wait for its own timeout.
        if (outage) throw outage;
        await client.files.delete(name, { operation }).catch(async (error) => {
          if (hasCode(error, "unreachable")) outage = error;
          throw await orFolder(client, { name, error });
        });
        show({ done: removed.push(name), total: names.length });
      },
    });
    return { removed, stayed: [], ended: [], failure };
  }, { startsJob: false });
}

/** Lists the access and settings that remain. With --detach, any of them is a failure. */
async function tellAttached(
  command: Command<RmFlags>,
  marks: readonly string[],
): Promise<ExitCode | void> {
  const { terminal, args: { flags } } = command;
  let isClean = true;
  for (const mark of flags.has("keep-access") ? [] : marks) {
    for (const line of await lastingAttachments(command, mark)) {
      isClean = false;
      terminal.warn(`still attached: ${line}`);
    }
  }
  if (flags.has("detach") && !isClean) return exitCodes.failed;
}

/** Lists the links that the deletion of these files has paused. */
async function reportLinks({ client, terminal }: Command, names: readonly string[]): Promise<void> {
  const links = new Map<string, LinkInfo>();
  for (let start = 0; start < names.length; start += namesPerRequest) {
    // The files are deleted whatever happens here. A restricted key can never look up links.
    const found = client.links.find(names.slice(start, start + namesPerRequest));
    const page = await undefinedIf(isSkyringError, found);
    if (page === undefined) break;
    for (const link of page) links.set(link.id, link);
  }
  for (const { id, names, files, isFileDeleted, lacksAccess } of links.values()) {
    const link = `link ${id} to ${names.join(", ")}`;
    const awaited = files === 1 ? "the file is" : "the files are";
    if (isFileDeleted) terminal.warn(`paused until ${awaited} restored: ${link}`);
    else if (files === 1 && !lacksAccess) {
      terminal.warn(
        `${link} still works; to revoke it, run links end ${id}`,
      );
    }
  }
}
