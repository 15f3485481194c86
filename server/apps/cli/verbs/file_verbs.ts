// `ls`, `stat`, `mv`, `cp`, `link`, `copies`: names of files, and what they point to. No
// content is transferred: to move a file, its content gets the new name, then the old name is
// deleted. `link` also restores a deleted file while its blocks are kept.

import { hasCode, type SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { formatBinarySize, formatSize } from "../../../../shared/base/units.ts";
import { counted } from "../../../../shared/base/words.ts";
import { dateOf, type FileAttributes } from "../../../../shared/files/file_attributes.ts";
import type { Doubts, FileInfo } from "../../../../web/client/file_info.ts";
import { CliFailure, type ExitCode, exitCodes, misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { holdersOfFile } from "../../../../shared/upkeep/policies/form.ts";
import { isFile } from "../../../command/file_counts.ts";
import { codeOf, formIn, holdersText } from "../../../command/file_form.ts";
import { folderRows, ifKnown, withConfirmation } from "../../../command/folder_reports.ts";
import { copyFolder, folderExistsText } from "./folder_copy.ts";
import { holeWords, newHoles, pastFolderHint, pastFolderOf } from "../../../command/past_folder.ts";
import { warnOfStayed, withJobProgress } from "../../../command/job_progress.ts";
import type { JobProgress } from "../../../../web/client/jobs.ts";
import {
  checkedName,
  checkedNewName,
  incompleteListing,
  olderVersion,
  type StaleFlags,
  staleFlags,
  statFile,
  withStaleFlag,
} from "../../../command/remote_file.ts";
import { timeText } from "../../../command/terminal.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";
import { lastSegment } from "../../../../shared/base/paths.ts";

const lsFlags = {
  "--one-level": "lists subfolders instead of the files in them",
  "--words WORDS": "finds the names that contain all of these words",
  "--stale": "accepts a list that may be incomplete if too few nodes respond",
};
type LsFlags = FlagsOf<typeof lsFlags>;

/** The verb `ls`. */
export const lsVerb: Verb = defineVerb({
  name: "ls",
  group: "Files",
  help: "lists or finds files",
  examples: ["ls Pictures/", "ls --one-level", 'ls --words "summer lake"', "ls Pictures/@2h"],
  flags: lsFlags,
  modes: (mode) => [
    mode({
      operands: "[PREFIX|FOLDER/@TIME]",
      flags: ["--words | --one-level", "--stale", "--hide-names"],
      run: withStaleFlag(ls),
    }),
  ],
});

async function ls(command: Command<LsFlags>): Promise<void> {
  const { args, client, terminal } = command;
  const files: FileInfo[] = [];
  const past = await pastFolderOf(command, args.operands[0] ?? "");
  const prefix = past === undefined ? args.operands[0] ?? "" : `${past.folder}/`;
  const { holes, ...onHoles } = newHoles();
  const words = args.flags.get("words");
  let doubts: Doubts = { stale: false, copiesUnknown: false };
  const onDoubts = ({ stale, copiesUnknown }: Doubts) => {
    doubts = {
      stale: doubts.stale || stale,
      copiesUnknown: doubts.copiesUnknown || copiesUnknown,
    };
  };
  const options = {
    words,
    onDoubts,
    at: past?.at,
    ...onHoles,
  };
  const isOneLevel = args.flags.has("one-level");
  if (isOneLevel && past !== undefined) throw misuse("Cannot use --one-level with a time");
  const folders: string[] = [];
  if (isOneLevel) {
    for await (const entry of client.files.entries(prefix, { onDoubts })) {
      if (entry.kind === "folder") folders.push(entry.name);
      else files.push(entry);
    }
  } else for await (const file of client.files.list(prefix, options)) files.push(file);
  const rows = files.map((file) => [
    formatSize(file.size),
    `${doubts.copiesUnknown ? "?" : holdersOfFile(file).least}/${holdersOfFile(file).wanted}` +
    (file.need === undefined ? "" : ` (${codeOf(file)})`),
    dateText(file),
    file.name,
  ]);
  if (past !== undefined) {
    // Nobody counts the copies of earlier versions.
    terminal.table(rows.map((row) => row.toSpliced(1, 1)), { items: files, next: null, ...holes });
    const gap = holeWords(holes);
    if (files.length === 0 && gap === undefined) {
      terminal.remark(`${prefix} had no files at ${timeText(past.at)}`);
    }
    tellDoubts(command, { ...doubts, copiesUnknown: false });
    if (gap === undefined) return;
    throw new CliFailure(exitCodes.failed, `Cannot list all files: ${gap}`);
  }
  const all = [...folders.map((name) => ["", "", "", name]), ...rows];
  terminal.table(all, { items: files, ...isOneLevel && { folders }, next: null });
  if (all.length === 0 && prefix !== "" && !doubts.stale) {
    terminal.remark(`no name begins with ${prefix}${pastFolderHint(prefix)}`);
  }
  const isEstimated = files.some(({ replicas }) => replicas.estimated);
  if (isEstimated && !doubts.copiesUnknown && !args.flags.has("json")) {
    terminal.remark("copy counts are estimated from the states of the nodes");
  }
  tellDoubts(command, doubts, prefix);
}

/**
 * Tells the user if a listing's replica counts are unknown.
 * @throws {SkyringError} no_quorum if files may be missing from the listing
 */
function tellDoubts(
  { args, terminal }: Command<StaleFlags>,
  { stale, copiesUnknown }: Doubts,
  prefix = "",
): void {
  if (stale && !args.flags.has("stale")) {
    throw incompleteListing(prefix || "the pool", ", or use --stale");
  }
  if (stale) terminal.warn("too few nodes responded, so this list may be incomplete or outdated");
  if (copiesUnknown) {
    terminal.remark(
      "some nodes have not responded, or are still being repaired: copy counts are unknown",
    );
  }
}

/** The verb `stat`. */
export const statVerb: Verb = defineVerb({
  name: "stat",
  group: "Files",
  help: "shows a file, or a folder's permissions, keys, links and settings",
  examples: ["stat photo.jpg", "stat Pictures/"],
  flags: staleFlags,
  modes: (mode) => [
    mode({ operands: "NAME", flags: ["--stale", "--hide-names"], run: withStaleFlag(stat) }),
  ],
});

async function stat(command: Command<StaleFlags>, [name]: [string]): Promise<void> {
  const { client, terminal } = command;
  const found = await ifKnown(client.files.info(name, countingFor(command)));
  const folder = found && isFile(found) ? undefined : await ifKnown(client.folders.info(name));
  // Programs may read the fields of the folder's marker.
  if (folder !== undefined) return terminal.table(folderRows(folder), { ...found, ...folder });
  const { stale, copiesUnknown, ...file } = found ?? await statFile(client, name);
  const { least, wanted, zones } = file.replicas;
  const copies = `${least} of ${wanted}, over ${counted(zones, "zone")}`;
  const rows = [
    ["name", file.name],
    ["cid", file.cid],
    ["size", sizeInFull(file.size)],
    ["blocks", String(file.blocks)],
    ...file.need === undefined
      ? [["copies", copiesUnknown ? `not known yet, of ${wanted}` : copies]]
      : [
        ["code", `${codeOf(file)}: any ${file.need} shards can rebuild a block`],
        [
          "shards",
          `${copiesUnknown ? "not known yet," : holdersOfFile(file).least} of ${
            holdersOfFile(file).wanted
          }`,
        ],
      ],
    ...file.replicas.estimated ? [["", "estimated from the states of the nodes"]] : [],
    ["modified", dateText(file)],
    ["writer", file.writer],
    ...file.by === undefined ? [] : [["by", file.by]],
  ];
  terminal.table(rows, file);
  if (stale) terminal.warn(olderVersion);
  tellDoubts(command, { stale: false, copiesUnknown });
}

/** A script may delete its own copy on the basis of the JSON, so that gets an exact count. */
function countingFor({ args }: Command): { readonly copies: true | "estimate" } {
  return { copies: args.flags.has("json") || "estimate" };
}

/** The size with its unit, and the exact bytes where the unit rounds. */
function sizeInFull(bytes: number): string {
  if (bytes < 1_000) return counted(bytes, "byte");
  return `${formatSize(bytes)} (${formatBinarySize(bytes)}, ${bytes} bytes)`;
}

const mvFlags = {
  "--force": "overwrites an existing file, or merges two folders",
  "--yes": "skips the confirmation and revokes access that cannot move with a folder",
};
type MvFlags = FlagsOf<typeof mvFlags>;

/** The verb `mv`. */
export const mvVerb: Verb = defineVerb({
  name: "mv",
  group: "Files",
  help: "renames or moves a file or a folder",
  details: "A folder's permissions, keys, links and settings move too.",
  flags: mvFlags,
  examples: ["mv photo.jpg Pictures/lake.jpg", "mv photo.jpg Pictures/", "mv Letters Post"],
  modes: (mode) => [
    mode({ operands: "OLD NEW", flags: ["--force", "--yes", "--hide-names"], run: mv }),
  ],
});

/** Runs `mv OLD NEW`: refuses to overwrite without --force. @throws {CliFailure} */
async function mv(
  command: Command<MvFlags>,
  [old, given]: [string, string],
): Promise<ExitCode | void> {
  const { args: { flags }, client, terminal } = command;
  const from = checkedName(old.replace(/\/+$/, ""));
  const file = old.endsWith("/")
    ? undefined
    : await undefinedIf("not_found", client.files.info(from, { copies: false }));
  const movesFile = file !== undefined && isFile(file);
  const bare = checkedNewName(given.replace(/\/+$/, ""));
  const to = movesFile && given.endsWith("/")
    ? checkedNewName(`${bare}/${lastSegment(from)}`)
    : bare;
  if (from === to || file?.name === to) throw misuse(`Cannot move ${from} onto itself`);
  const replace = flags.has("force");
  if (!movesFile) return await moveFolder(command, { from, to, replace });
  await client.files.move(from, to, { replace }).catch((error) => {
    if (!isRefused(error)) throw error;
    const message = error.data["name"] === file.name
      ? `Cannot move ${from}: it changed during the move; run the command again`
      : `Cannot move onto ${to}: the file exists; --force replaces it`;
    throw new CliFailure(exitCodes.failed, message, { cause: error });
  });
  const { copiesUnknown: _unknown, ...moved } = await client.files.info(to, countingFor(command));
  terminal.report(`moved ${from} to ${to}`, moved);
}

async function moveFolder(
  command: Command<MvFlags>,
  { from, to, replace }: { readonly from: string; readonly to: string; readonly replace: boolean },
): Promise<ExitCode | void> {
  const { client, terminal } = command;
  const rename = (confirm: boolean) =>
    withJobProgress(command, (show) => {
      const onProgress = (done: number, job?: JobProgress): void => show({ ...job, done });
      return client.files.move(`${from}/`, to, { replace, confirm, onProgress });
    });
  const moved = await withConfirmation(command, { from: `${from}/`, rename }).catch((error) => {
    if (hasCode(error, "not_found")) {
      const message = `Cannot find ${from}: there is no such file or folder`;
      throw new CliFailure(exitCodes.notFound, message, { cause: error });
    }
    if (!isRefused(error)) throw error;
    const message = folderExistsText("move", { from, to });
    throw new CliFailure(exitCodes.failed, message, { cause: error });
  });
  const lines = [
    ...moved.carried?.map((line) => `also moved: ${line}`) ?? [],
    ...moved.ended?.map((line) => `removed: ${line}`) ?? [],
  ];
  terminal.report(`moved ${counted(moved.files, "file")} from ${from}/ to ${to}/`, moved);
  if (!terminal.quiet) { for (const line of lines) terminal.say(line); }
  return warnOfStayed(command, moved);
}

function isRefused(error: unknown): error is SkyringError {
  return hasCode(error, "exists", "precondition_failed");
}

function dateText(file: FileInfo): string {
  const at = dateOf(file);
  if (at === 0) return "-";
  return timeText(at).slice(0, 16).replace("T", " ");
}

const cpFlags = {
  "-r, --recursive": "copies a folder",
  "--force": "overwrites an existing file, or merges two folders",
};

/** The verb `cp`. */
export const cpVerb: Verb = defineVerb({
  name: "cp",
  group: "Files",
  help: "copies a file or a folder without using extra space",
  details: "With -r, FOLDER/@TIME copies a folder as it was at that time.",
  examples: [
    "cp photo.jpg Pictures/copy.jpg",
    "cp -r Pictures Pictures-2026",
    "cp -r Pictures/@2d Pictures-earlier",
  ],
  flags: cpFlags,
  modes: (mode) => [
    mode({ operands: "OLD NEW", flags: ["--force", "--hide-names"], run: cp }),
    mode({
      selector: "--recursive",
      operands: "OLD NEW",
      flags: ["--force", "--hide-names"],
      run: copyFolder,
    }),
  ],
});

/** Runs `cp OLD NEW`: refuses to overwrite without --force. @throws {CliFailure} */
async function cp(
  command: Command<{ force: true }>,
  [source, target]: [string, string],
): Promise<void> {
  const [from, to] = [checkedName(source), checkedNewName(target)];
  if (from === to) throw misuse("Cannot copy a file onto itself");
  const file = await statFile(command.client, from);
  const { cid, replicas, mode } = file;
  const form = { replicas: replicas.wanted, like: from };
  return await name(command, { cid, to, ...form, mtime: dateOf(file), mode });
}

const linkFlags = { "--force": "overwrites an existing file" };
type LinkFlags = FlagsOf<typeof linkFlags>;

/** The verb `link`. */
export const linkVerb: Verb = defineVerb({
  name: "link",
  group: "Data for programs",
  help: "assigns a name to a CID",
  details: "To create a share link, use `share`.",
  examples: ["link bafkrei... restored.txt"],
  flags: linkFlags,
  modes: (mode) => [
    mode({
      operands: "CID NAME",
      flags: ["--force", "--hide-names"],
      run: (command, [cid, to]) => name(command, { cid, to: checkedNewName(to) }),
    }),
  ],
});

async function name(
  { args, client, terminal }: Command<LinkFlags>,
  { cid, to, replicas, ...attributes }: FileAttributes & {
    readonly cid: string;
    readonly to: string;
    readonly replicas?: number;
    readonly like?: string;
  },
): Promise<void> {
  const file = await client.files.link(to, cid, {
    ...attributes,
    replicas: replicas === undefined ? undefined : Math.max(1, replicas),
    onlyIf: args.flags.has("force") ? undefined : "absent",
  });
  terminal.report(`${to} names ${file.cid}`, file);
}

/** The verb `copies`. */
export const copiesVerb: Verb = defineVerb({
  name: "copies",
  group: "Files",
  help: "changes how many copies a file has",
  details: "COUNT may also be an erasure code such as 4+2. For a folder, use `policy`.",
  examples: ["copies photo.jpg 5"],
  modes: (mode) => [mode({ operands: "NAME COUNT", flags: ["--hide-names"], run: copies })],
});

async function copies(
  { client, terminal }: Command,
  [text, count]: [string, string],
): Promise<void> {
  const [name, form] = [checkedName(text), formIn(count)];
  // Nodes that know no codes refuse `need`.
  const isCoded = form.need > 1 || (await statFile(client, name)).need !== undefined;
  const file = await client.files.setReplicas(name, form.replicas, isCoded ? form : {});
  const { least, wanted } = file.replicas;
  const state = file.need === undefined
    ? `${wanted} copies requested, ${least} now`
    : holdersText(file);
  terminal.report(`${text}: ${state}${file.replicas.estimated ? " (estimated)" : ""}`, file);
  if (form.need > 1 && file.need === undefined) {
    terminal.remark("files under 1 MiB are always stored as copies");
  }
  // Members may not list the nodes.
  const listed = terminal.quiet ? undefined : await undefinedIf("forbidden", client.nodes.list());
  const nodes = listed?.length ?? Infinity;
  if (nodes < wanted) {
    terminal.remark(
      `the pool has only ${counted(nodes, "node")}: more copies are made as nodes join`,
    );
  }
}
