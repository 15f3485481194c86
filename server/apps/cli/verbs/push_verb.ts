// `push`: stores files, folders (-r) and standard input. It sends only what the pool lacks
// (push_plan.ts), streams from disk, and sends several files of a folder at once.

import { basename, dirname, resolve } from "node:path";
import { checkMark, checkName } from "../../../../shared/base/name.ts";
import { counted } from "../../../../shared/base/words.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { printable } from "../../../../shared/base/visible.ts";
import { isPrivate } from "../../../../shared/files/file_attributes.ts";
import { foldersAboveAll, isFolder, outermostIn } from "../../../../shared/base/paths.ts";
import type { FileInfo } from "../../../../web/client/file_info.ts";
import { CliFailure, exitCodes, misuse } from "../../../command/cli_failure.ts";
import {
  type Command,
  type FailedFile,
  requireNoneFailed,
  transferEach,
} from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { countedFiles, isFile } from "../../../command/file_counts.ts";
import { formOfFlags, holdersText } from "../../../command/file_form.ts";
import {
  excludesOf,
  type IgnoreRules,
  ignoreRulesOf,
  litterMatcher,
  recycleBinMatcher,
} from "../../../transfer/local/ignore_rules.ts";
import { type Inherited, inheritedReader } from "../../../transfer/local/inherited_rules.ts";
import { entryOf, infoAt, reasonOf } from "../../../transfer/local/local_entry.ts";
import { type LocalTree, readTree } from "../../../transfer/local/local_tree.ts";
import {
  formerPatternFinder,
  listFaultAbove,
  whyUnsent,
} from "../../../transfer/local/unsent_list.ts";
import { type Progress, startProgress, unchangedWords } from "../../../command/progress.ts";
import { preparePassphrase } from "../../../transfer/passphrase_upload.ts";
import { confirmPlaintextVersions } from "../../../transfer/plaintext_versions.ts";
import { pushLatest, type PushOptions, statLocal } from "../../../transfer/push_file.ts";
import {
  noteUploaded,
  planPush,
  type PushPlan,
  type Source,
  type Task,
} from "../../../transfer/push_plan.ts";
import { someOf } from "../../../command/question.ts";
import { checkedNewName } from "../../../command/remote_file.ts";
import { encryptionOf, isEncrypting } from "../../../command/secrets.ts";
import { transferContextOf } from "../../../transfer/transfer_context.ts";
import { type PushFlags, pushFlags } from "../../../transfer/push_flags.ts";

const uploadFlags = [
  "--recursive [--exclude] [--include-trash]",
  "--skip-existing | [--force] [--no-overwrite]",
  "--encrypt [--key-pair | --to]",
  "--replicas",
  "--code",
  "--chunk-size",
  "--part-size",
  "--hide-names",
] as const;

/** The verb `upload`. */
export const pushVerb: Verb = defineVerb({
  name: "upload",
  group: "Files",
  help: "uploads files, or folders with -r, to the pool",
  details: "In `upload FILE NAME`, NAME is the name in the pool, unless it is a local file.",
  aliases: ["push"],
  examples: ["upload photo.jpg", "upload -r Pictures", "upload notes.txt letters/monday.txt"],
  // In `upload a.txt "why?.txt"`, the second operand is the name.
  isPattern: ([first = "", second = "", ...more], index) =>
    index !== 1 || more.length > 0 || /[*?]/.test(first) || second.includes("*"),
  flags: pushFlags,
  modes: (mode) => [
    mode({ operands: "FILE...", flags: uploadFlags, run: (command) => push(command) }),
    mode({
      selector: "--as",
      operands: "FILE",
      flags: uploadFlags,
      run: (command) => push(command, command.args.flags.required("as")),
    }),
  ],
});

async function push(command: Command<PushFlags>, as?: string): Promise<void> {
  const { args, terminal } = command;
  const { sources, skipped, bins, refused, isGuess } = await collect(command, as);
  const encrypt = encryptionOf(command);
  const plan = await planPush(command, { sources, isGuess });
  const { tasks } = plan;
  if (encrypt !== undefined) {
    await preparePassphrase(command, { encrypt, plan });
    await confirmPlaintextVersions(command, plan);
  }
  const total = sources.some(({ local }) => local === undefined)
    ? undefined
    : tasks.reduce((sum, { source }) => sum + sizeOf(source), 0);
  const fileCount = tasks.filter(isFile).length;
  const label = (done: number) =>
    tasks.length === 1 ? printable(tasks[0]?.name ?? "") : `${done} of ${fileCount} files`;
  const quiet = terminal.quiet || tasks.length === 0;
  const progress = startProgress({
    label: label(0),
    total,
    now: command.now,
    terminal: { ...terminal, quiet },
  });
  const pushed: FileInfo[] = [];
  let failed: readonly FailedFile[] = [];
  let [done, unsent, keptBytes] = [0, 0, 0];
  const grown = new Set<string>();
  // Files that each wait for a key derivation are never ready at the same time.
  const derivesEach = encrypt !== undefined && "passphrase" in encrypt && !encrypt.keyPair;
  const isBatched = ({ deed }: Task) => deed === "send" && tasks.length > 1 && !derivesEach;
  const context = transferContextOf(command);
  const work = async (task: Task) => {
    const onGrown = () => void grown.add(task.name);
    const onKept = (bytes: number) => void (keptBytes += bytes);
    const options = {
      task,
      encrypt,
      progress,
      onUnsent: () => unsent++,
      onKept,
      onGrown,
      isBatched: isBatched(task),
      insists: true,
      ...storageOptionsIn(command.args.flags),
    };
    const file = await pushLatest(context, options);
    pushed.push(file);
    noteUploaded(plan, { task, file });
    if (isFile(task)) progress.label(label(++done), { done, total: fileCount });
    if (!terminal.quiet && sources.length === 1) tell(command, progress, file);
  };
  try {
    const isAlone = tasks.length + refused.length === 1;
    failed = await transferEach(tasks, { work, signal: command.signal, isAlone, isBatched });
  } finally {
    progress.end();
    await plan.confirmed?.save();
    if (skipped.length > 0) {
      terminal.remark(`skipped special files and Skyring's internal files: ${someOf(skipped)}`);
    }
    if (bins.length > 0) {
      terminal.warn(
        `skipped folders of deleted files: ${someOf(bins)}; to upload them, add --include-trash`,
      );
    }
  }
  if (grown.size > 0) {
    terminal.warn(
      "these files grew during the upload, and were stored without the appended data: " +
        someOf([...grown]),
    );
  }
  if (!terminal.quiet) {
    tellAll(command, { pushed, unsent, keptBytes, plan, isOne: sources.length === 1 });
  }
  terminal.give(
    args.flags.has("recursive") || sources.length > 1
      ? {
        items: pushed,
        same: plan.same.length,
        kept: plan.kept,
        skipped: skipped.length + bins.length,
      }
      : pushed[0] ?? { kept: plan.kept },
  );
  const count = fileCount + refused.length;
  requireNoneFailed(command, { verb: "upload", failed: [...refused, ...failed], count });
}

function sizeOf({ local }: Source): number {
  return local?.size ?? 0;
}

function tellAll(
  { terminal, args: { flags, verb } }: Command<PushFlags>,
  { pushed, unsent, keptBytes, plan: { same: unchanged, kept }, isOne }: {
    readonly pushed: readonly FileInfo[];
    readonly unsent: number;
    readonly keptBytes: number;
    readonly plan: PushPlan;
    readonly isOne: boolean;
  },
): void {
  const bytes = pushed.reduce((sum, { size }) => sum + size, 0);
  const same = unchanged.filter(isFile).length;
  if (!isOne) {
    const others = same > 0 ? `; the pool already has the other ${same}` : "";
    terminal.say(`${verb}ed ${countedFiles(pushed)}, ${formatSize(bytes)}${others}`);
  }
  if (keptBytes > 0) terminal.remark(unchangedWords({ keptBytes, bytes }));
  if (unsent > 0) {
    const what = isOne ? "this file" : counted(unsent, "file");
    terminal.remark(`no bytes were sent for ${what}: the pool already had the content`);
  }
  if (same > 0 && isEncrypting(flags)) {
    const what = counted(same, "unchanged file");
    terminal.remark(`skipped ${what}; use --force to encrypt with new keys`);
  }
  if (kept.length > 0) terminal.remark(`not replaced in the pool: ${someOf(kept)}`);
}

function tell(command: Command, progress: Progress, file: FileInfo): void {
  progress.end();
  command.terminal.say(
    `${command.args.verb}ed ${file.name}  ${formatSize(file.size)}  ` +
      `${holdersText(file)}  ${file.cid}`,
  );
}

interface Collected {
  readonly sources: readonly Source[];
  readonly skipped: readonly string[];
  /** The recycle bins and snapshots that are skipped. */
  readonly bins: readonly string[];
  /** Files in folders that cannot be read, named in the pool, or checked against a pattern. */
  readonly refused: readonly FailedFile[];
  /** Whether the name is the second operand, which may be a local file that is missing. */
  readonly isGuess: boolean;
}

async function collect(command: Command<PushFlags>, as: string | undefined): Promise<Collected> {
  const { args: { operands, flags }, userFolder } = command;
  const [first = ""] = operands;
  const second = as === undefined ? secondAsName(command) : undefined;
  const given = as ?? second;
  const sources: Source[] = [];
  const skipped: string[] = [];
  const bins: string[] = [];
  const refused: FailedFile[] = [];
  const [excluded, notes] = [[] as string[], new Set<string>()];
  const [inheritedAt, excludesAt] = [inheritedReader(), excludeReader(command)];
  // A shell turns `nas/*` into operands, which the user has not chosen one by one.
  const hasSeveral = given === undefined && operands.length > 1;
  const isBin = flags.has("recursive") && !flags.has("include-trash") && recycleBinMatcher();
  for (const operand of given === undefined ? operands : [first]) {
    if (operand === "-") {
      if (given === undefined) {
        throw misuse("Cannot upload standard input: add a name with --as NAME");
      }
      sources.push({ name: checkedNewName(given), local: undefined });
      continue;
    }
    const path = resolve(userFolder, operand);
    const info = await statLocal(path);
    const name = (given ?? basename(path)).replace(/\/+$/, "");
    if (name === "") throw misuse(`Cannot upload ${path}: it has no name; add one with --as NAME`);
    const inner = name.normalize("NFC") + (info.isDirectory ? "/" : "");
    const isExcluded = (below: string) =>
      hasSeveral && excludesAt(dirname(path)).ignores(inner + below);
    const inherited = inheritedAt(path, info);
    const { refusal } = inherited;
    for (const note of inherited.notes) notes.add(note);
    if (hasSeveral && isBin && isBin(inner)) bins.push(inner);
    else if (isExcluded("")) excluded.push(inner);
    else if (refusal !== undefined) {
      if (!hasSeveral) {
        throw new CliFailure(exitCodes.failed, `Cannot upload ${operand}: ${refusal}`);
      }
      refused.push({ name: path, error: new Error(refusal) });
    } else if (info.isDirectory) {
      if (!flags.has("recursive")) {
        throw misuse(`Cannot upload ${operand}: it is a folder; use -r`);
      }
      const found = collectFolder(command, { path, name, inherited, isExcluded });
      for (const each of found.bins) bins.push(each);
      for (const source of found.sources) sources.push(source);
      for (const each of found.skipped) skipped.push(each);
      for (const each of found.refused) refused.push(each);
    } else if (info.isFile) {
      const local = entryOf(path, { inner: "", info });
      sources.push({ name: checkedNewName(given ?? basename(path)), local });
    } else {
      throw new CliFailure(exitCodes.failed, `Cannot upload ${operand}: it is not a regular file`);
    }
  }
  for (const note of notes) command.terminal.warn(note);
  if (excluded.length > 0) command.terminal.remark(`skipped by --exclude: ${someOf(excluded)}`);
  requireDistinct(sources);
  return { sources, skipped, bins, refused, isGuess: second !== undefined && first !== "-" };
}

/** Makes a function that reads --exclude relative to a folder that contains operands, once. */
function excludeReader(command: Command<PushFlags>): (folder: string) => IgnoreRules {
  const known = new Map<string, IgnoreRules>();
  return (folder) => {
    const rules = known.get(folder) ??
      ignoreRulesOf(excludesOf(command, folder), { hasLitter: false });
    known.set(folder, rules);
    return rules;
  };
}

function collectFolder(
  command: Command<PushFlags>,
  { path, name, inherited, isExcluded }: Record<"path" | "name", string> & {
    readonly inherited: Inherited;
    /** Whether --exclude, read from the folder above, matches a name inside this one. */
    readonly isExcluded: (inner: string) => boolean;
  },
): Omit<Collected, "isGuess"> {
  const skipsBins = !command.args.flags.has("include-trash");
  const options = { hasLitter: false, skipsBins, inherited: inherited.lines };
  const own = ignoreRulesOf(excludesOf(command, path), options);
  const rules = { ...own, ignores: (inner: string) => own.ignores(inner) || isExcluded(inner) };
  const found = readTree(path, rules);
  const tree = { ...found, unsent: [...inherited.unsent, ...found.unsent] };
  const { entries, left } = tree;
  for (const line of rules.warnings.splice(0)) command.terminal.warn(line);
  const withheld = withheldIn(command, tree);
  const isWanted = ({ inner }: { readonly inner: string }) =>
    outermostIn(inner, withheld) === undefined;
  const all = [...entries, ...left.filter(({ kind }) => kind !== "ignored")];
  const nameOf = ({ inner }: { readonly inner: string }) => `${name}/${inner === "/" ? "" : inner}`;
  const filled = foldersAboveAll(all.map(nameOf));
  const marked = new Set<string>();
  const sources: Source[] = [];
  const refused: FailedFile[] = [];
  const skipped = left.filter(({ kind }) => kind === "own" || kind === "special").map(nameOf);
  const isLitter = litterMatcher();
  // Files of the system, such as `Icon\r` and `lost+found`, are skipped if they cannot be sent.
  const refuse = (place: { readonly inner: string; readonly path: string }, why: string) =>
    isLitter(place.inner)
      ? skipped.push(printable(nameOf(place)))
      : refused.push({ name: place.path, error: new Error(why) });
  for (const { kind, inner, path, isDirectory, error } of left.filter(isWanted)) {
    if (kind === "unread") {
      refuse({ inner: isDirectory ? `${inner}/` : inner, path }, reasonOf(error));
    }
  }
  for (const local of entries.filter(isWanted)) {
    const whole = nameOf(local);
    if (isFolder(whole)) {
      // Only an empty or private folder needs a mark, and two Unicode forms of it share one.
      if (marked.has(whole) || (filled.has(whole) && !isPrivate(local))) continue;
      marked.add(whole);
    }
    const check = isFolder(whole) ? checkMark(whole) : checkName(whole);
    const fault = rules.faultAbove(local.inner === "/" ? "" : local.inner) ??
      listFaultAbove(tree.unsent, local.inner);
    if (!check.ok) refuse(local, check.message);
    else if (fault !== undefined) refused.push({ name: local.path, error: new Error(fault) });
    else sources.push({ name: check.name, local });
  }
  const isBin = recycleBinMatcher();
  const bins = left
    .filter(({ kind, isDirectory }) => kind === "ignored" && isDirectory && skipsBins)
    .map(({ inner }) => `${inner}/`).filter(isBin)
    .map((inner) => nameOf({ inner }));
  return { sources, skipped, bins, refused };
}

/** The files and folders that the lists of a tree keep out of the pool. It warns of them. */
function withheldIn(command: Command, { entries, left, unsent }: LocalTree): Set<string> {
  const withheld = new Set(unsent.flatMap(({ above, names }) => names.map((each) => above + each)));
  const present = new Set(
    [...entries, ...left].flatMap(({ inner }) => outermostIn(inner, withheld) ?? []),
  );
  const findPattern = formerPatternFinder(unsent);
  const matched = entries.flatMap(({ inner }) =>
    outermostIn(inner, withheld) === undefined ? findPattern(inner) ?? [] : []
  );
  for (const { top } of matched) withheld.add(top);
  for (const list of unsent) {
    const names = [
      ...list.names.map((each) => list.above + each).filter((each) => present.has(each)),
      ...new Set(matched.filter((one) => one.list === list).map(({ top }) => top)),
    ];
    if (names.length > 0) command.terminal.warn(`not sent: ${someOf(names)}: ${whyUnsent(list)}`);
  }
  return withheld;
}

/** Refuses two files with the same name in the pool, because the second would replace the first. */
function requireDistinct(sources: readonly Source[]): void {
  const paths = new Map<string, string>();
  for (const { name, local } of sources) {
    const path = local?.path ?? "-";
    const other = paths.get(name);
    paths.set(name, path);
    if (other === undefined) continue;
    if (other === path) throw misuse(`Cannot upload ${printable(path)}: it was given twice`);
    const why = other.normalize("NFC") === path.normalize("NFC")
      ? "; their names differ only in their Unicode form: rename one"
      : "";
    const both = printable(`${other} and ${path}: both would be stored as ${name}`);
    throw misuse(`Cannot upload ${both}${why}`);
  }
}

/** `push FILE NAME`: the second operand is a name when no such local file exists. */
function secondAsName(command: Command): string | undefined {
  const { args, userFolder } = command;
  const [first, second] = args.operands;
  if (args.operands.length !== 2 || second === undefined) return undefined;
  if (first === "-") return second;
  return infoAt(resolve(userFolder, second)) === undefined ? second : undefined;
}

function storageOptionsIn(
  flags: Command<PushFlags>["args"]["flags"],
): Pick<PushOptions, "form" | "chunkSize" | "partBytes" | "onlyIf"> {
  return {
    form: formOfFlags(flags),
    chunkSize: flags.get("chunk-size"),
    partBytes: flags.get("part-size"),
    onlyIf: flags.has("no-overwrite") ? "absent" : undefined,
  };
}
