// `rescue`: copies the files out of data folders or backups, without a pool and without changing
// them. It checks every byte, and names what is missing.

import { join, resolve, sep } from "node:path";
import { setImmediate as turn } from "node:timers/promises";
import { MiB } from "../../../../shared/base/limits.ts";
import { counted } from "../../../../shared/base/words.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { isDamage } from "../../../engine/upkeep/rescue/backup_port.ts";
import { type Searched, searchFolders } from "../../../engine/upkeep/rescue/folder_search.ts";
import { FoundBlocks } from "../../../engine/upkeep/rescue/found_blocks.ts";
import { LatestRecords } from "../../../engine/upkeep/rescue/latest_records.ts";
import {
  namedItems,
  type RescuedItem,
  rescuedItems,
  unnamedFolder,
} from "../../../engine/upkeep/rescue/rescued_items.ts";
import type { Source } from "../../../engine/upkeep/rescue/salvage.ts";
import { realPathOf, statIfThere } from "../../../platform/disk/durable_file.ts";
import { CliFailure, type ExitCode, exitCodes, misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { type Progress, startProgress } from "../../../command/progress.ts";
import { isStoreUrl } from "../../../transfer/s3/store_login.ts";
import { failureAt } from "../../../backup/backup_job.ts";
import {
  isEncryptedFolder,
  readBackup,
  type Target,
  withCacheFallback,
} from "../../../backup/backup_target.ts";
import { chooseRun } from "../../../backup/chosen_run.ts";
import { isUsableOutput, openOutput, type RescueOutput } from "../../../backup/rescue_output.ts";
import { timeText } from "../../../command/terminal.ts";
import { someOf } from "../../../command/question.ts";
import { backupPortsOf, runTimeOf, targetFlags, targetOf } from "./backup_flags.ts";
import { flagNames, type FlagsOf } from "../../../command/verb_flags.ts";

const rescueFlags = {
  "--to DIR": "a new or empty folder for the files",
  "--list": "verifies and lists the files; writes nothing",
  "--versions": "includes earlier versions and the trash",
  "--at TIME": "uses the last backup run at or before this time, such as 2026-12-24 or 2h",
  "--folder NAME": "recovers only this folder or file from a backup",
  ...targetFlags,
};
type RescueFlags = FlagsOf<typeof rescueFlags>;

/** The verb `rescue`. */
export const rescueVerb: Verb = defineVerb({
  name: "rescue",
  group: "Backup",
  help: "recovers files from data folders or a backup, without a pool",
  examples: [
    "rescue /mnt/old/node --to saved",
    "rescue --list copy-of-a copy-of-b",
    "rescue --key-file key --id ID --secret-file secret https://host/bucket --to saved",
  ],
  flags: rescueFlags,
  modes: (mode) => [
    mode({
      selector: "--to | --list",
      operands: "DATA...",
      flags: [
        "--versions",
        "--at",
        "--folder",
        "--key-file",
        "--id",
        "--secret-file",
        "--region",
        "--limit-rate",
      ],
      isLocal: true,
      run: rescue,
    }),
  ],
});

/** What became of one item. */
interface Outcome extends Pick<RescuedItem, "kind" | "path" | "size"> {
  /** Why it cannot be read. */
  readonly missing?: string;
  /** Where it was written, if not under its path. */
  readonly writtenAs?: string;
}

const nouns = {
  file: "file",
  key: "key",
  member: "set member",
  version: "earlier version",
  unnamed: "unnamed file",
} as const;

/** Small items are read together, so that a backup behind a network needs few requests. */
const aheadBytesMax = 8 * MiB;
const aheadItemsMax = 1_024;
const reasonsMax = 5;

async function rescue(command: Command<RescueFlags>): Promise<ExitCode> {
  const { args: { flags, operands }, userFolder } = command;
  const isRun = flags.among(["at", "folder", ...flagNames(targetFlags)]).length > 0 ||
    operands.some((one) => isStoreUrl(one) || isEncryptedFolder(resolve(userFolder, one)));
  if (!isRun) return await rescueFolders(command);
  if (operands.length > 1) {
    throw misuse(
      "Cannot select a backup run: expected exactly one backup. To recover only one file or " +
        "folder, pass its name with --folder",
    );
  }
  const options = { target: targetOf(command), output: command.terminal };
  return await withCacheFallback(options, (source) => rescueRun(command, source));
}

/** Takes all that it finds, also content without a name. */
async function rescueFolders(command: Command<RescueFlags>): Promise<ExitCode> {
  const { args, signal } = command;
  const paths = await pathsOf(command);
  const target = await outputOf(command, paths);
  using blocks = new FoundBlocks();
  using records = new LatestRecords();
  const searched = await searchFolders(paths, { blocks, records, signal });
  tellSources(command, { searched, paths });
  const items = rescuedItems({ records, blocks, withVersions: args.flags.has("versions") });
  const tally = await saveAll(command, { items, target });
  return tally.end({
    target,
    hasNames: searched.sources.some(({ isWhole }) => isWhole),
    badCopies: blocks.badCopies,
    advice: "from these folders. Specify the data folders of the other nodes too",
  });
}

/** Takes one run of one backup. */
async function rescueRun(command: Command<RescueFlags>, source: Target): Promise<ExitCode> {
  const { args: { flags }, terminal } = command;
  const target = await outputOf(command, source.inBucket ? [] : await pathsOf(command));
  // --list verifies what a new computer could recover, so it must not rely on this one's cache.
  const cacheFolder = flags.has("list") ? undefined : source.cacheFolder;
  using backup = await readBackup({ ...source, cacheFolder }).catch((error) => {
    throw failureAt(source, error);
  });
  let isDamaged = false;
  const onDamage = (what: string, reason: string) => {
    isDamaged = true;
    terminal.warn(`${what}: ${reason}`);
  };
  const withVersions = flags.has("versions");
  const choice = { folder: flags.get("folder"), until: runTimeOf(flags, Date.now()), withVersions };
  const run = await chooseRun(backupPortsOf(command), { ...choice, backup, onDamage });
  terminal.remark(`reading the run of ${timeText(run.at)}`);
  const items = namedItems({ records: run.records(), blocks: run.blocks, withVersions });
  const tally = await saveAll(command, { items, target });
  for (const reason of tally.reasons) terminal.warn(`in ${backup.name}, ${reason}`);
  const advice = "from this run. Use --at to try another run";
  const code = tally.end({ target, hasNames: true, badCopies: 0, advice });
  return isDamaged || run.at === backup.checkpoint ? exitCodes.notEnough : code;
}

async function saveAll(
  command: Command<RescueFlags>,
  { items, target }: {
    readonly items: AsyncIterable<RescuedItem>;
    readonly target: string | undefined;
  },
): Promise<Tally> {
  const { terminal, signal } = command;
  using output = target === undefined ? undefined : await openOutput(sourceOf(command), target);
  const tally = new Tally(command);
  const progress = startProgress({ ...command, label: "checking", total: undefined });
  try {
    for await (const item of readAhead(items)) {
      const outcome = await save(item, { output, progress, signal });
      const isLine = target === undefined || "missing" in outcome || "writtenAs" in outcome;
      tally.add(outcome, isLine);
    }
    const leftovers = await output?.finish() ?? [];
    tally.unverified = leftovers.length;
    if (leftovers.length > 0) {
      terminal.warn(`not verified, because this run did not write them: ${someOf(leftovers)}`);
    }
  } finally {
    progress.end();
  }
  return tally;
}

/** The same items. The next group of small ones is read while the caller writes this one. */
async function* readAhead(items: AsyncIterable<RescuedItem>): AsyncGenerator<RescuedItem> {
  const begin = (item: RescuedItem): RescuedItem => {
    if (item.size > aheadBytesMax) return item;
    const pieces = (async () => await Array.fromAsync(item.read()))();
    // Its failure is thrown when its turn has come.
    pieces.catch(() => undefined);
    async function* read(): AsyncGenerator<Uint8Array> {
      yield* await pieces;
    }
    return { ...item, read };
  };
  let [begun, group, bytes] = [[] as RescuedItem[], [] as RescuedItem[], 0];
  for await (const item of items) {
    bytes += item.size;
    if (group.push(item) < aheadItemsMax && bytes < aheadBytesMax) continue;
    const before = begun;
    [begun, group, bytes] = [group.map(begin), [], 0];
    yield* before;
    // Reading from a folder never waits, and Ctrl-C needs a turn.
    await turn();
  }
  yield* [...begun, ...group.map(begin)];
}

async function pathsOf({ args, userFolder }: Command<RescueFlags>): Promise<string[]> {
  const paths = args.operands.map((operand) => resolve(userFolder, operand));
  for (const path of paths) {
    if (await statIfThere(path) !== undefined) continue;
    throw new CliFailure(exitCodes.notFound, `Cannot rescue ${path}: no such folder`);
  }
  return [...new Set(paths)];
}

/** The folder to write to; undefined with --list. */
async function outputOf(
  command: Command<RescueFlags>,
  paths: readonly string[],
): Promise<string | undefined> {
  const { args, userFolder } = command;
  const to = args.flags.get("to");
  if (to === undefined) return undefined;
  const target = await realPathOf(resolve(userFolder, to));
  for (const path of paths) {
    if (!`${target}${sep}`.startsWith(join(await Deno.realPath(path), sep))) continue;
    throw misuse(`Cannot rescue to ${target}: it is inside ${path}, which is being rescued`);
  }
  if ((await statIfThere(target))?.isFile || !isUsableOutput(sourceOf(command), target)) {
    throw misuse(`Cannot rescue to ${target}: expected a new or empty folder`);
  }
  return target;
}

/** Identifies what is rescued, so that only the same command can resume into its output folder. */
function sourceOf({ args: { operands, flags }, userFolder }: Command<RescueFlags>): string {
  const sources = operands.map((operand) => resolve(userFolder, operand)).sort();
  return JSON.stringify([sources, flags.get("at"), flags.get("folder")]);
}

function tellSources(
  { terminal }: Command,
  { searched, paths }: { readonly searched: Searched; readonly paths: readonly string[] },
): void {
  const { sources, copies, unreadable } = searched;
  for (const line of unreadable) terminal.warn(`cannot read ${line}`);
  if (sources.length + copies === 0) {
    const text = `Cannot rescue: found no database, snapshot or block in ${paths.join(", ")}`;
    throw new CliFailure(exitCodes.notFound, text);
  }
  for (const source of sources) terminal.remark(`read ${source.path}: ${stateOf(source)}`);
  if (sources.length === 0) {
    terminal.remark("found no file names, so files are named by their CIDs");
  }
}

function stateOf({ isWhole, pages, at }: Source): string {
  const state = isWhole
    ? "whole"
    : pages?.bad
    ? `${pages.bad} of ${counted(pages.pages, "page")} damaged`
    : "damaged";
  return at === undefined ? state : `${state}, with file names as of ${timeText(at)}`;
}

async function save(
  item: RescuedItem,
  { output, progress, signal }: {
    readonly output: RescueOutput | undefined;
    readonly progress: Progress;
    readonly signal: AbortSignal;
  },
): Promise<Outcome> {
  const { kind, path, size } = item;
  async function* checked(): AsyncGenerator<Uint8Array> {
    for await (const piece of item.read()) {
      progress.add(piece.length);
      yield piece;
      if (size > aheadBytesMax) await turn();
      signal.throwIfAborted();
    }
  }
  try {
    if (output === undefined) { for await (const _ of checked()); }
    const at = await output?.write({ item, pieces: checked() }) ?? path;
    return { kind, path, size, ...(at === path ? {} : { writtenAs: at }) };
  } catch (error) {
    if (!isDamage(error)) throw error;
    return { kind, path, size, missing: error.message };
  }
}

/** Counts the outcomes, and tells them. */
class Tally {
  /** The number of files from an interrupted run that this run did not rewrite. */
  unverified = 0;
  /** The first few reasons why files are missing. */
  readonly reasons = new Set<string>();
  readonly #terminal: Command["terminal"];
  readonly #whole = { file: 0, key: 0, member: 0, version: 0, unnamed: 0 };
  readonly #told: Outcome[] = [];
  #bytes = 0;
  #missing = 0;
  #unnamedParts = 0;

  constructor({ terminal }: Command) {
    this.#terminal = terminal;
  }

  add(outcome: Outcome, isLine: boolean): void {
    const { kind, path, size, missing, writtenAs } = outcome;
    if (missing === undefined) {
      const isFolder = kind === "file" && path.endsWith("/") && size === 0;
      if (!isFolder) this.#whole[kind]++;
      this.#bytes += size;
    } else if (kind === "unnamed") this.#unnamedParts++;
    else this.#missing++;
    if (missing !== undefined && this.reasons.size < reasonsMax) this.reasons.add(missing);
    if (!isLine) return;
    if (this.#terminal.json) this.#told.push(outcome);
    const state = missing !== undefined ? "missing" : writtenAs !== undefined ? "renamed" : "whole";
    const more = writtenAs === undefined ? "" : `  is ${writtenAs}`;
    this.#terminal.say(`${state.padEnd(7)}  ${formatSize(size).padStart(9)}  ${path}${more}`);
  }

  /** Tells the sums. @returns the exit code */
  end({ target, hasNames, badCopies, advice }: {
    readonly target: string | undefined;
    /** Whether some list of names was whole. */
    readonly hasNames: boolean;
    readonly badCopies: number;
    /** Where missing files are missing, and what to try. */
    readonly advice: string;
  }): ExitCode {
    const terminal = this.#terminal;
    const counts = Object.entries(nouns).flatMap(([kind, noun]) => {
      const count = this.#whole[kind as keyof typeof nouns];
      return count > 0 || kind === "file" ? [counted(count, noun)] : [];
    });
    const all = `${counts.join(", ")} (${formatSize(this.#bytes)})`;
    // Beside whole lists of names, a part without a name is what is left of a deleted file.
    const missing = this.#missing + (hasNames ? 0 : this.#unnamedParts);
    terminal.report(
      target === undefined ? `can be rescued: ${all}` : `rescued ${all} to ${target}`,
      {
        whole: this.#whole,
        bytes: this.#bytes,
        missing,
        badCopies,
        items: this.#told,
      },
    );
    if (this.#whole.unnamed > 0) {
      terminal.remark(
        `files in ${unnamedFolder} were deleted, or their names could not be recovered`,
      );
    }
    if (badCopies > 0) terminal.warn(`passed over ${counted(badCopies, "damaged block")}`);
    if (missing === 0) return this.unverified > 0 ? exitCodes.notEnough : exitCodes.done;
    terminal.warn(`${counted(missing, "file")} cannot be rescued ${advice}`);
    return exitCodes.notEnough;
  }
}
