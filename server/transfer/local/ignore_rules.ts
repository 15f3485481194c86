// Which names `upload`, `download -r` and `sync` skip: patterns of `.skyringignore` files and of
// --exclude, with the rules of gitignore. A deeper file overrides one above it, and a file can
// override the default patterns. Nothing overrides --exclude.

import { isAbsolute, relative, resolve, sep } from "node:path";
import ignore from "ignore";
import { bare, foldersAbove, lastSegment, parentOf } from "../../../shared/base/paths.ts";
import { printable } from "../../../shared/base/visible.ts";
import { counted } from "../../../shared/base/words.ts";
import { misuse } from "../../command/cli_failure.ts";
import type { Command } from "../../command/command.ts";
import { noMatch, type PatternLine, patternLineOf, patternLinesOf } from "./ignore_file.ts";
import { infoAt } from "./local_entry.ts";
import type { FlagsOf } from "../../command/verb_flags.ts";

/** The file with the patterns for its folder. It is sent like any other file. */
export const ignoreFileName = ".skyringignore";
/** What Notepad and TextEdit make of that name, while they hide the extension. */
export const misnamedIgnoreFiles: readonly string[] = [
  `${ignoreFileName}.txt`,
  `${ignoreFileName}.rtf`,
];

/** The help for --exclude. */
export const excludeFlags = {
  "--exclude PATTERN...": `skips paths that match (${ignoreFileName} syntax); repeatable`,
};
export type ExcludeFlags = FlagsOf<typeof excludeFlags>;

/** What systems and editors leave in folders. It means nothing on another machine. */
// deno-fmt-ignore
const litter: readonly string[] = [
  ".DS_Store", "._*", "Icon[\r]", ".Spotlight-V100/", ".fseventsd/", ".Trashes/",
  ".TemporaryItems/", ".DocumentRevisions-V100/",
  "[Tt]humbs.db", "ehthumbs.db", "[Dd]esktop.ini", "$RECYCLE.BIN/",
  "System Volume Information/",
  "lost+found/", ".Trash-*/", ".directory", ".nfs[0-9a-f][0-9a-f][0-9a-f][0-9a-f]*",
  ".fuse_hidden*", ".goutputstream-*", "@eaDir/",
  "~$*", "~*.tmp", ".~lock.*#", ".*.sw[a-p]", "*.kate-swp", ".#*", "\\#*#",
  "*.crdownload", "**/.git/**/*.lock",
];

/**
 * The recycle bins, snapshots and thumbnails of file servers. They are ignored only where they
 * have not been synced yet (shared/formats/README.md).
 */
// deno-fmt-ignore
export const serverFolders: readonly string[] = [
  "#recycle", "#snapshot", "@Recycle", "@Recently-Snapshot", ".@__thumb", ".AppleDouble",
  "RECYCLER", "$Recycle.Bin",
];

/** The folders among `litter` and `serverFolders` that contain deleted files. */
// deno-fmt-ignore
const recycleBins: readonly string[] = [
  ".Trashes/", ".DocumentRevisions-V100/", "$RECYCLE.BIN/", ".Trash-*/", "\\#recycle/",
  "\\#snapshot/", "@Recycle/", "@Recently-Snapshot/", "RECYCLER/", "$Recycle.Bin/",
];

/** A pattern of --exclude, or a subfolder that is skipped because it is synced separately. */
export type Exclusion = string | { readonly folder: string };

/** A pattern, followed by the `!` patterns that may override it, relative to one folder. */
export type PatternGroup = readonly string[];

/** Pairing more patterns with `!` patterns would be slow, so they then form a single group. */
const pairsMax = 50_000;
/** More warnings about one file would hide all other messages. */
const warningsMax = 10;
const cachedResultsMax = 10_000;

/** The patterns for one folder and all below it. */
export interface IgnoreRules {
  /**
   * Adds the file of a folder, "" or "a/b/". That of the folder above must be added first. `path`
   * is the folder's local path, with which absolute paths in the file are compared.
   */
  add(folder: string, bytes: Uint8Array, path?: string): void;
  /** Whether a name is left out. That of a folder ends in a slash. */
  ignores(name: string): boolean;
  /** Whether the files and the default litter match a name, whatever --exclude says. */
  lists(name: string): boolean;
  /** The file and line of the pattern that ignores a name, unless --exclude or a default does. */
  sourceOf(name: string): string | undefined;
  /** The patterns of a folder's ignore file, with the exceptions in it and in deeper files. */
  groupsOf(folder: string): PatternGroup[];
  /** Records why the ignore file `name`, such as "a/.skyringignore", cannot be used at all. */
  reject(name: string, why: string): void;
  /** Why a name that the pool does not have yet must not be uploaded: a pattern is unusable. */
  faultAbove(name: string): string | undefined;
  /** About lines that are unusable, or are not read as they are written. */
  readonly warnings: string[];
}

/**
 * The patterns of a command's --exclude flags, for the local folder `root`.
 * @throws {SkyringError} bad_setting if one is unusable
 */
export function excludesOf(
  command: Pick<Command<ExcludeFlags>, "args" | "userFolder">,
  root: string,
): string[] {
  const patterns = patternsIn(command.args.flags.get("exclude"), { ...command, root });
  for (const pattern of patterns) {
    const { fault } = excludeLineOf(pattern);
    if (fault !== undefined) throw misuse(`Cannot use --exclude ${printable(pattern)}: ${fault}`);
  }
  return patterns;
}

/**
 * The values of a repeatable flag. A shell completes paths from the current folder, so one that
 * leads to an existing file inside `root` becomes a pattern relative to `root`.
 */
export function patternsIn(
  texts: readonly string[] | undefined,
  { root, userFolder }: { readonly root: string; readonly userFolder: string },
): string[] {
  return (texts ?? []).flatMap((typed) => {
    const path = resolve(userFolder, typed);
    const isPath = /[\\/]./.test(typed) && path.startsWith(root + sep) &&
      path !== resolve(root, typed.replace(/^\//, ""));
    if (!isPath || !exists(path.replace(/[^\\/]*[*?].*$/, ""))) return [typed];
    const meant = `/${relative(root, path).replaceAll(sep, "/")}`;
    return isAbsolute(typed) || typed.startsWith("..") ? [meant] : [typed, meant];
  });
}

/**
 * Rules with these --exclude lines, and without any file yet. An ignore file among the `synced`
 * names cannot leave itself out. Else a line `*` would keep its own correction from arriving.
 * One of the `serverFolders` is not ignored by default if it is among those names. `skipsBins`
 * makes the `recycleBins` default patterns. `inherited` are the lines of inherited_rules.ts.
 */
export function ignoreRulesOf(
  excludes: readonly Exclusion[],
  { hasLitter, skipsBins, synced, inherited = [] }: {
    readonly hasLitter: boolean;
    readonly skipsBins?: boolean;
    readonly synced?: Pick<ReadonlySet<string>, "has"> | undefined;
    readonly inherited?: readonly PatternLine[];
  },
): IgnoreRules {
  const given = excludes.map(excludeLineOf);
  const excluded = matcherOf(given.flatMap(({ patterns }) => patterns));
  const listed = matcherOf(hasLitter ? litter : skipsBins ? recycleBins : []);
  const warnings: string[] = [];
  const files = new Map<string, readonly string[]>();
  /** The first unusable line of each folder. */
  const faults = new Map<string, PatternLine>();
  const noteFault = (folder: string, lines: readonly PatternLine[]): void => {
    const unusable = lines.find(({ fault }) => fault !== undefined);
    if (unusable !== undefined && !faults.has(folder)) faults.set(folder, unusable);
  };
  const report = (folder: string, lines: readonly PatternLine[]): void => {
    noteFault(folder, lines);
    warnings.push(...warningsOf(lines));
  };
  const addLines = (folder: string, lines: readonly PatternLine[]): void => {
    const all = folder === "" ? [...inherited, ...lines] : lines;
    files.set(folder, all.flatMap(({ patterns }) => patterns));
    listed.add(markedPatterns(folder, lines));
  };
  report("", given);
  addLines("", []);
  listed.add(markedPatterns("", inherited));
  noteFault("", inherited);
  const isServerLitter = (name: string) =>
    hasLitter && serverFoldersIn(name).some((one) => !synced?.has(one) && !listed.includes(one));
  const lists = (given: string) => {
    const name = given.normalize("NFC");
    return listed.ignores(name) || isServerLitter(name);
  };
  const isSpared = (name: string) =>
    lastSegment(name) === ignoreFileName && synced?.has(name) === true &&
    !foldersAbove(name).some(lists);
  return {
    warnings,
    lists,
    groupsOf: (folder) => groupsIn(files, folder),
    reject: (place, fault) => report(parentOf(place), [{ place, patterns: [], fault }]),
    faultAbove: (name) => {
      // The ignore file itself must be sent, or its correction could not reach other computers.
      const unusable = faults.size === 0 ? undefined : ["", ...foldersAbove(name)]
        .filter((folder) => name !== folder + ignoreFileName)
        .map((folder) => faults.get(folder)).find(Boolean);
      return unusable && `not uploaded until ${unusable.place} is corrected: ${unusable.fault}`;
    },
    sourceOf: (name) => excluded.ignores(name) ? undefined : listed.sourceOf(name),
    ignores: (name) => excluded.ignores(name.normalize("NFC")) || (lists(name) && !isSpared(name)),
    add: (folder, bytes, path) => {
      const lines = patternLinesOf(bytes, { name: folder + ignoreFileName, path });
      addLines(folder, lines);
      report(
        folder,
        lines.map((line) => {
          const [pattern = ""] = line.patterns;
          const [, parent] = /^!\/?([^*?[\\]+\/)./.exec(pattern) ?? [];
          if (line.doubt !== undefined || !parent || !lists(folder + parent)) return line;
          return { ...line, doubt: noMatch(pattern, `all of ${parent} is ignored`) };
        }),
      );
    },
  };
}

/** Makes a function that tells whether any of these groups ignores a name. */
export function groupMatcher(groups: readonly PatternGroup[]): (name: string) => boolean {
  const [single, others] = [groups.filter(isSingle), groups.filter((one) => !isSingle(one))];
  const matchers = [single.flat(), ...others].map(matcherOf);
  return (name) => matchers.some((one) => one.ignores(name));
}

/** The `former` groups that may ignore a name which the `current` ones do not. */
export function weakenedGroups(
  former: readonly PatternGroup[],
  { current }: { readonly current: readonly PatternGroup[] },
): PatternGroup[] {
  const byFirst = Map.groupBy(current, ([first]) => first);
  return former.filter((group) =>
    !byFirst.get(group[0])?.some((now) =>
      !new Set(group).difference(new Set(now)).values().some((one) => !isException(one)) &&
      !new Set(now).difference(new Set(group)).values().some(isException)
    )
  );
}

/** Makes a function that tells whether a name is one that `sync` leaves out by default. */
export function litterMatcher(): (name: string) => boolean {
  const matcher = matcherOf(litter);
  return (name) => matcher.ignores(name) || serverFoldersIn(name).length > 0;
}

/** Makes a function that tells whether a folder, such as "a/#recycle/", contains deleted files. */
export function recycleBinMatcher(): (name: string) => boolean {
  return matcherOf(recycleBins).ignores;
}

/** The folders on a path, including the last one, that are among `serverFolders`. */
export function serverFoldersIn(name: string): string[] {
  if (!serverFolders.some((one) => name.includes(one))) return [];
  return foldersAbove(`${name}.`).filter((one) => serverFolders.includes(lastSegment(bare(one))));
}

function groupsIn(files: ReadonlyMap<string, readonly string[]>, folder: string): PatternGroup[] {
  const own = files.get(folder) ?? [];
  if (own.length === 0) return [];
  const deeper = [...files].filter(([other]) => other !== folder && other.startsWith(folder))
    .flatMap(([other, patterns]) =>
      patterns.filter(isException).map((one) => below(other.slice(folder.length), one))
    );
  const all = [...own, ...deeper];
  const exceptions = [...all.entries()].filter(([, one]) => isException(one));
  if (own.length * exceptions.length > pairsMax) return [all];
  return own.flatMap((pattern, at) => {
    if (isException(pattern)) return [];
    const later = exceptions.filter(([place]) => place > at).map(([, one]) => one);
    return [[pattern, ...later.filter((one) => mayOverride(one, { pattern }))]];
  });
}

/** False only if the exception ends in a literal name that the pattern's end cannot match. */
function mayOverride(exception: string, { pattern }: { readonly pattern: string }): boolean {
  const [name = "", end = ""] = [exception.slice(1), pattern].map((one) =>
    lastSegment(bare(one.trimEnd()))
  );
  return /^\.*$|[*?[\\]/.test(name) || /[\]\\]/.test(end) ||
    matcherOf([`/${end}`]).ignores(name);
}

function isException(pattern: string): boolean {
  return pattern.startsWith("!");
}

function isSingle(group: PatternGroup): boolean {
  return group.length === 1;
}

function excludeLineOf(exclude: Exclusion): PatternLine {
  const place = "--exclude";
  if (typeof exclude !== "string") return { place, patterns: [`/${escaped(exclude.folder)}/`] };
  // Shells complete a name to `./build`, and a flag's value is never a comment.
  const line = patternLineOf(exclude.replace(/^\.\//, "/").replace(/^#/, "\\#"), place);
  return line.fault ? { ...line, place: `${place} ${printable(exclude)}` } : line;
}

function escaped(name: string): string {
  return name.replaceAll(/[*?[\]\\]/g, "\\$&");
}

function exists(path: string): boolean {
  try {
    return infoAt(path) !== undefined;
  } catch {
    return false; // A pattern need not be a valid path.
  }
}

function matcherOf(
  patterns: readonly string[],
): Pick<IgnoreRules, "ignores" | "sourceOf"> & {
  /** Whether a pattern with `!` matches the name. */
  includes(name: string): boolean;
  add(patterns: readonly { pattern: string; mark: string }[]): void;
} {
  const create = () => ignore({ ignorecase: false, allowRelativePaths: true });
  let [matcher, uses] = [create().add(patterns), 0];
  return {
    add: (more) => void matcher.add(more),
    includes: (name) => matcher.test(name).unignored,
    sourceOf: (name) => matcher.test(name).rule?.mark,
    ignores: (name) => {
      // Replace the matcher periodically to free memory: the `ignore` library caches every result.
      if (++uses % cachedResultsMax === 0) matcher = create().add(matcher);
      return matcher.ignores(name);
    },
  };
}

function markedPatterns(folder: string, lines: readonly PatternLine[]) {
  return lines.flatMap(({ patterns, place }) =>
    patterns.map((line) => ({ pattern: below(folder, line), mark: place }))
  );
}

/** The warnings about the doubtful and unusable lines of one file. */
export function warningsOf(lines: readonly PatternLine[]): string[] {
  const all = lines.flatMap(({ place, doubt, fault }) =>
    fault ? [`${place} is unusable: ${fault}`] : doubt ? [`${place}: ${doubt}`] : []
  );
  if (all.length <= warningsMax) return all;
  return [
    ...all.slice(0, warningsMax),
    `and ${counted(all.length - warningsMax, "more warning")} about ignore patterns`,
  ];
}

/** A line of the file in `folder`, as the file at the top would have it. */
function below(folder: string, written: string): string {
  const line = written.replaceAll(/(?<!\[)\r/g, "[\r]");
  const [, not = "", pattern = ""] = /^(!?)(.*)$/s.exec(line) ?? [];
  if (folder === "" || line.startsWith("#") || /^[ /]*$/.test(pattern)) return line;
  const isAnchored = pattern.trimEnd().slice(0, -1).includes("/");
  return `${not}/${escaped(folder)}${isAnchored ? pattern.replace(/^\//, "") : `**/${pattern}`}`;
}
