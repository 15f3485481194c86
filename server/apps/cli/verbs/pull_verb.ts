// `pull`: gets files and folders (-r), but only what is not here yet (pull_plan.ts).

import { dirname, resolve } from "node:path";
import { foldersAboveAll, lastSegment } from "../../../../shared/base/paths.ts";
import { agreeing } from "../../../../shared/base/plurals.ts";
import { counted } from "../../../../shared/base/words.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { printable } from "../../../../shared/base/visible.ts";
import { kindOf } from "../../../../shared/files/file_attributes.ts";
import type { Doubts, FileInfo, KnownFile } from "../../../../web/client/file_info.ts";
import { CliFailure, exitCodes, misuse } from "../../../command/cli_failure.ts";
import {
  type Command,
  type FailedFile,
  requireNoneFailed,
  transferEach,
} from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { countedFiles, isFile } from "../../../command/file_counts.ts";
import { localPath } from "../../../transfer/local/local_name.ts";
import type { Claims } from "../../../transfer/local/part_file.ts";
import { guardPatterns } from "../../../transfer/local/pattern_changes.ts";
import { type Progress, startProgress, unchangedWords } from "../../../command/progress.ts";
import {
  bodyOf,
  contentOf,
  type Pulled,
  pullFile,
  type PullOptions,
} from "../../../transfer/pull_file.ts";
import { planPull, type PullPlan, type Wanted } from "../../../transfer/pull_plan.ts";
import { targetsOf } from "../../../transfer/pull_targets.ts";
import { SmallFiles } from "../../../transfer/small_files.ts";
import { someOf } from "../../../command/question.ts";
import {
  checkedName,
  filesBelow,
  olderVersion,
  statFile,
  withStaleFlag,
} from "../../../command/remote_file.ts";
import { decryptionOf } from "../../../command/secrets.ts";
import { holeWords, newHoles, pastFolderOf } from "../../../command/past_folder.ts";
import { flushNames } from "../../../platform/disk/flush.ts";
import { joinListings } from "../../../../shared/names/repeated_listing.ts";
import { pageSize } from "../../../../web/client/pages.ts";
import { transferContextOf } from "../../../transfer/transfer_context.ts";
import { isUrl, type PullFlags, pullFlags } from "../../../transfer/pull_flags.ts";

const readingFlags = ["--decrypt", "--identity", "--stale", "--hide-names"] as const;

/** The verb `download`. */
export const pullVerb: Verb = defineVerb({
  name: "download",
  group: "Files",
  help: "downloads a file, a folder with -r, or a data set from its link",
  aliases: ["pull"],
  examples: ["download photo.jpg", "download -r Pictures back", "download letters/monday.txt -"],
  flags: pullFlags,
  modes: (mode) => [
    mode({
      operands: "NAME [FILE]",
      flags: ["--recursive [--exclude]", "--force | --skip-existing", ...readingFlags],
      run: withStaleFlag(pull),
    }),
    mode({
      operands: "NAME -",
      when: ([source = "", target]) => target === "-" && !isUrl(source),
      flags: readingFlags,
      printsContent: () => true,
      run: withStaleFlag(pullToStdout),
    }),
    mode({
      operands: "URL DIR",
      when: ([source = ""]) => isUrl(source),
      flags: ["--password | --password-file"],
      isLocal: true,
      async run(command, operands) {
        const { downloadLink } = await import("./data_set_verbs.ts");
        await downloadLink(command, operands);
      },
    }),
  ],
});

function pull(command: Command<PullFlags>): Promise<void> {
  return command.args.flags.has("recursive") ? pullFolder(command) : pullSingle(command);
}

/** Looks a file up, and starts its progress line. */
async function beginDownload(
  command: Command,
  name: string,
): Promise<{ readonly file: FileInfo; readonly progress: Progress }> {
  const { client, terminal, now } = command;
  const file = await statFile(client, name);
  if (file.stale) terminal.warn(olderVersion);
  const progress = startProgress({ label: printable(file.name), total: file.size, terminal, now });
  return { file, progress };
}

async function pullSingle(command: Command<PullFlags>): Promise<void> {
  const { args, terminal, userFolder } = command;
  const [name = "", target] = args.operands;
  const { file, progress } = await beginDownload(command, name);
  try {
    const path = await targetPath(userFolder, target, file);
    const plan = await planPull(command, [{ file, name: file.name, size: file.size, path }]);
    if (plan.failed[0] !== undefined) throw plan.failed[0].error;
    requireNoneKept(plan);
    const [wanted] = plan.targets;
    const paths = wanted === undefined ? [] : [path];
    using _guard = guardPatterns(command, { root: dirname(path), folders: [], paths });
    const pulled = wanted === undefined
      ? { name: file.name, path, size: file.size, cid: file.cid, resumed: 0 }
      : await download(command, { ...wanted, progress, claims: new Set(), root: dirname(path) });
    await flushNames([path]);
    progress.end();
    const resumed = pulled.resumed > 0 ? `, ${formatSize(pulled.resumed)} of it resumed` : "";
    const size = `${formatSize(pulled.size)}${resumed}`;
    const verb = wanted === undefined ? "already here:" : `${command.args.verb}ed`;
    terminal.report(`${verb} ${file.name}  ${size}  ${path}`, pulled);
    tellUnchanged(command, [pulled]);
  } finally {
    progress.end();
  }
}

function tellUnchanged({ terminal }: Command, pulled: readonly Pulled[]): void {
  const keptBytes = pulled.reduce((sum, { unchanged = 0 }) => sum + unchanged, 0);
  const bytes = pulled.reduce((sum, { size, resumed }) => sum + size - resumed, 0);
  if (keptBytes > 0) terminal.remark(unchangedWords({ keptBytes, bytes }));
}

function checkedFolder(typed: string): string {
  const folder = typed.replace(/\/+$/, "");
  if (folder !== "") return checkedName(folder);
  throw misuse(
    "Cannot download the whole pool: name a folder. To get every file, even without a quorum, " +
      "run `skyring rescue DATA_FOLDER --to saved` on a node's machine",
  );
}

async function pullFolder(command: Command<PullFlags>): Promise<void> {
  const { args, terminal, userFolder } = command;
  const [operand = "", target] = args.operands;
  const past = await pastFolderOf(command, operand);
  const folder = checkedFolder(past?.folder ?? operand);
  const { holes, ...onHoles } = newHoles();
  const doubted = new Set<string>();
  const onStale = () => doubted.add(`the list of ${folder}/`);
  const files = past === undefined
    ? await listDespiteRenames(() => filesBelow(command, folder, onStale))
    : await filesBelow(command, folder, onStale, { at: past.at, ...onHoles });
  const root = target === undefined
    ? localPath(userFolder, lastSegment(folder))
    : resolve(userFolder, target);
  await Deno.mkdir(root, { recursive: true });
  const placed = targetsOf(command, { files, folder, root });
  const plan = await planPull(command, placed.targets);
  const { targets, same } = plan;
  using _guard = guardPatterns(command, {
    root,
    folders: foldersAboveAll(files.map(({ name }) => name.slice(folder.length + 1))),
    paths: targets.map(({ path }) => path),
  });
  const total = targets.reduce((sum, { file: { size } }) => sum + size, 0);
  const pulled: Pulled[] = [];
  const claims: Claims = new Set();
  const fileCount = targets.filter(({ file }) => isFile(file)).length;
  let done = 0;
  const label = () => `${done} of ${fileCount} files`;
  const shown = { ...terminal, quiet: terminal.quiet || targets.length === 0 };
  const progress = startProgress({ label: label(), total, now: command.now, terminal: shown });
  // Only a read by name can confirm the versions in a doubtful list.
  const isUsed = targets.length > 1 && doubted.size === 0;
  const small = new SmallFiles(command.client, { isUsed });
  const context = transferContextOf(command);
  const decrypt = targets.length > 0 ? decryptionOf(command) : undefined;
  const work = async (wanted: Wanted) => {
    const onAnswer = ({ stale }: Doubts) => void (stale && doubted.add(wanted.name));
    const options = { ...wanted, progress, claims, root, decrypt, onAnswer };
    pulled.push(
      await small.pull(wanted.file, (fetched) => pullFile(context, { ...options, fetched })),
    );
    if (isFile(wanted.file)) done++;
    progress.label(label(), { done, total: fileCount });
  };
  let failed: readonly FailedFile[] = [...placed.refused, ...plan.failed];
  try {
    // A private folder is closed before files lie in it. Links come last, so that no file of this
    // pull is written through one.
    for (const kind of ["folder", "file", "link"]) {
      const some = targets.filter(({ file }) => kindOf(file) === kind);
      const isAlone = files.length === 1;
      const isBatched = ({ file }: Wanted) => small.includes(file);
      const { signal } = command;
      failed = failed.concat(await transferEach(some, { work, signal, isAlone, isBatched }));
    }
    await flushNames([root, ...[...pulled, ...same].map(({ path }) => path)]);
  } finally {
    progress.end();
  }
  const bytes = pulled.reduce((sum, { size }) => sum + size, 0);
  const unchanged = same.filter(({ file }) => isFile(file)).length;
  const others = unchanged > 0
    ? `; the other ${unchanged} ${agreeing(unchanged, "was")} up to date`
    : "";
  const said = `${args.verb}ed ${countedFiles(pulled)}, ${formatSize(bytes)}, to ${root}${others}`;
  const kept = plan.kept.map(({ name }) => name);
  terminal.report(said, { items: pulled, same: same.length, kept });
  tellUnchanged(command, pulled);
  const count =
    [...placed.targets.map(({ file }) => file), ...placed.refused].filter(isFile).length;
  const ignored = files.filter(isFile).length - count;
  if (ignored > 0) terminal.remark(`skipped by --exclude: ${counted(ignored, "file")}`);
  requireNoneFailed(command, { verb: "download", failed, count });
  requireNoneKept(plan);
  requireSure(command, { root, doubted, gap: holeWords(holes) });
}

async function listDespiteRenames(list: () => Promise<KnownFile[]>): Promise<KnownFile[]> {
  const earlier = await list();
  if (earlier.length < pageSize) return earlier;
  return joinListings({ earlier, later: await list() }, ({ id }) => id);
}

function requireSure(
  { args, terminal }: Command<PullFlags>,
  { root, doubted, gap }: {
    readonly root: string;
    readonly doubted: ReadonlySet<string>;
    readonly gap: string | undefined;
  },
): void {
  if (gap !== undefined) {
    throw new CliFailure(exitCodes.failed, `Cannot download all files: ${gap}`);
  }
  if (doubted.size === 0) return;
  const reason = `the pool could not confirm ${someOf([...doubted])}`;
  if (args.flags.has("stale")) return terminal.warn(`${root} may be outdated: ${reason}`);
  const message = `Cannot be sure that ${root} is up to date: ${reason}; ` +
    "run the same command again later, or use --stale";
  throw new CliFailure(exitCodes.notEnough, message);
}

/** A file that nobody agreed to replace is no success, unless --skip-existing says so. */
function requireNoneKept({ kept, isAllowed }: PullPlan): void {
  if (kept.length === 0 || isAllowed) return;
  const paths = someOf(kept.map(({ path }) => path));
  throw new CliFailure(
    exitCodes.failed,
    `Cannot replace ${paths}: the local content differs; use --force to overwrite it`,
  );
}

/** Where one file goes: to `target`, or into it under its own name if it is a folder. */
async function targetPath(
  userFolder: string,
  target: string | undefined,
  { name }: FileInfo,
): Promise<string> {
  const path = resolve(userFolder, target ?? ".");
  const isFolder = target === undefined || target.endsWith("/") ||
    await Deno.stat(path).then((info) => info.isDirectory, () => false);
  return isFolder ? localPath(path, lastSegment(name)) : path;
}

async function pullToStdout(
  command: Command<Pick<PullFlags, "decrypt" | "identity" | "stale" | "hide-names">>,
  [name]: [string, "-"],
): Promise<void> {
  const { terminal } = command;
  // A progress line would mix with the file's content.
  const shown = terminal.outputIsTerminal ? { ...terminal, quiet: true } : terminal;
  const { file, progress } = await beginDownload({ ...command, terminal: shown }, name);
  try {
    // No condition on the version: a node that reaches no majority could not judge it.
    const content = await contentOf(command, file, { decrypt: decryptionOf(command) });
    for await (const chunk of bodyOf(command, content, file)) {
      await terminal.writeBytes(chunk);
      progress.add(chunk.length);
    }
  } finally {
    progress.end();
  }
}

function download(command: Command<PullFlags>, options: PullOptions): Promise<Pulled> {
  return pullFile(transferContextOf(command), { ...options, decrypt: decryptionOf(command) });
}
