// Fills and shortens the lists of unsent_list.ts, for `sync` and `download`. A name enters a list
// before the patterns may change. It leaves when a pattern matches it again. It stays if its file
// is deleted, because a build or an editor may write that file again. A pattern enters at the same
// time, and leaves once the ignore files are seen to have it still.

import { basename, dirname, join, resolve } from "node:path";
import { bare, foldersAbove, isFolder, outermostIn } from "../../../shared/base/paths.ts";
import type { Command } from "../../command/command.ts";
import {
  type ExcludeFlags,
  excludesOf,
  type Exclusion,
  ignoreFileName,
  type IgnoreRules,
  ignoreRulesOf,
  weakenedGroups,
} from "./ignore_rules.ts";
import {
  changedMeanwhile,
  entryAt,
  infoAt,
  isAbsence,
  type LocalEntry,
  reasonOf,
} from "./local_entry.ts";
import { inheritedBy } from "./inherited_rules.ts";
import { type LeftOut, readTree } from "./local_tree.ts";
import { existsIn, extendUnsent, shortenUnsent, type UnsentList } from "./unsent_list.ts";

/** Linux follows no more links in a row. */
const linksMax = 40;
/** If folders still change after this many scans, the search for ignored files fails. */
const scansMax = 8;

/** The file names whose change may change the ignore file at a path: it may be a link to a link. */
export function patternSources(ignoreFile: string): string[] {
  const names = [ignoreFileName];
  try {
    for (let path = ignoreFile; names.length <= linksMax && infoAt(path)?.isSymlink;) {
      path = resolve(Deno.realPathSync(dirname(path)), Deno.readLinkSync(path));
      names.push(basename(path));
    }
  } catch {
    // A link that cannot be followed gives no patterns.
  }
  return names;
}

/**
 * Lists what patterns leave out below some folders of `root`, each "" or "a/b/". A folder that is
 * `away` or cannot be read is listed as a whole, because it may have ignored files.
 * @throws the system's error; {CliFailure}
 */
export function listIgnored(...given: Parameters<typeof listOnce>): void {
  // A scan misses a folder that is moved meanwhile, so repeat it until a scan finds all folders of
  // the previous one. New names do not count, or a running build would make the search fail.
  for (let scans = 1, previous = listOnce(...given); scans < scansMax; scans++) {
    const latest = listOnce(...given);
    if (latest && previous?.isSubsetOf(latest)) return;
    previous = latest;
  }
  throw changedMeanwhile(given[1].root);
}

/**
 * Scans once, and extends the lists.
 * @returns the name and identity of each folder, or undefined if one was moved during the scan
 */
function listOnce(
  excludes: readonly Exclusion[],
  { root, folders, away = [], earlierRules, synced }: {
    readonly root: string;
    readonly folders: readonly string[];
    readonly away?: readonly string[];
    /** The rules before a series of changes. What is ignored only in between is not listed. */
    readonly earlierRules?: IgnoreRules;
    /** As for ignoreRulesOf(). */
    readonly synced?: ReadonlySet<string>;
  },
): Set<string> | undefined {
  // --exclude must hide nothing here, since the next command may lack it.
  const rules = ignoreRulesOf([], {
    hasLitter: true,
    inherited: inheritedBy(root).lines,
    synced: { has: (name) => isFolder(name) && synced?.has(name) === true },
  });
  const excluded = ignoreRulesOf(excludes, { hasLitter: false });
  let isComplete = true;
  const onVanished = () => void (isComplete = false);
  const { entries, left } = readTree(root, rules, { within: folders, onVanished });
  // A share's own ignore files cannot be changed from here, so what only they match is not listed.
  const isInShare = (name: string) =>
    excludes.some((one) => typeof one !== "string" && name.startsWith(`${one.folder}/`));
  const wasIgnored = (name: string) =>
    !earlierRules || earlierRules.lists(name) || earlierRules.ignores(name) && !isInShare(name);
  const paths = new Map(entries.map(({ inner, path }) => [inner === "/" ? "" : inner, path]));
  const found = left.filter(({ kind, inner, isDirectory }) =>
    kind === "ignored"
      ? wasIgnored(isDirectory ? `${inner}/` : inner)
      : kind === "unread" && isDirectory
  );
  const names = [...found.map(({ inner }) => inner), ...away.map(bare)]
    .filter((name) => folders.some((folder) => name.startsWith(folder)));
  const parentOf = (name: string) =>
    foldersAbove(name).findLast((folder) => paths.has(folder) && !excluded.ignores(folder)) ?? "";
  const write = (above: string, some: readonly string[]) => {
    const path = paths.get(above) ?? root;
    try {
      extendUnsent(path, { names: some.map((name) => name.slice(above.length)) });
    } catch (error) {
      if (above === "") throw error;
      write(parentOf(above), some);
    }
  };
  // In its own folder's list, a name stays covered when that folder is moved or uploaded alone.
  for (const [above, some] of Map.groupBy(names, parentOf)) write(above, some);
  for (const [above, path] of paths) {
    const patterns = (earlierRules ?? rules).groupsOf(above);
    if (patterns.length === 0 || above !== "" && excluded.ignores(above)) continue;
    try {
      extendUnsent(path, { patterns });
    } catch (error) {
      // Neither can the ignore file of a read-only or vanished folder be replaced.
      if (!(error instanceof Deno.errors.PermissionDenied) && !isAbsence(error)) throw error;
    }
  }
  const scanned = entries.filter(({ inner }) => isFolder(inner) && inner !== "/");
  // Ignore inode numbers on disks without creation times: they can change without a move.
  const idOf = (entry?: LocalEntry) => entry && `${entry.born && entry.inode} ${entry.born}`;
  if (!isComplete || scanned.some((one) => idOf(one) !== idOf(entryAt(one.path)))) return undefined;
  return new Set(scanned.map((one) => one.inner + idOf(one)));
}

/**
 * Drops the lines that are no longer needed. `held` names are out of sight, and keep theirs.
 * `released` names lose theirs. So do those `inPool` once the local file is gone.
 * @returns warnings about lists that cannot be written
 */
export function shortenLists(
  { unsent, left, rules, held = new Map(), released, inPool }: {
    readonly unsent: readonly UnsentList[];
    readonly left: readonly LeftOut[];
    readonly rules: IgnoreRules;
    readonly held?: ReadonlyMap<string, unknown>;
    readonly released?: ReadonlySet<string>;
    readonly inPool?: ReadonlySet<string>;
  },
): string[] {
  if (unsent.length === 0) return [];
  const ignored = new Set(
    left.filter(({ kind, inner, isDirectory }) =>
      kind === "ignored" && rules.lists(isDirectory ? `${inner}/` : inner)
    ).map(({ inner }) => inner),
  );
  const unseen = new Set([...held.keys(), ...left.map(({ inner }) => inner)]);
  const mayReturn = (name: string) =>
    !inPool?.has(name) && !rules.lists(name) && !rules.lists(`${name}/`);
  const own = unsent.filter(({ isInherited }) => !isInherited);
  return own.flatMap(({ folder, above, names, patterns: former }) => {
    // The scan does not enter shares or excluded folders, so `ignored` lacks their names.
    const isIgnoredUnseen = (name: string) =>
      outermostIn(above + name, unseen) !== undefined && !unseen.has(above + name) &&
      rules.lists(above + name + (infoAt(join(folder, name))?.isDirectory ? "/" : ""));
    try {
      const isNeeded = (name: string) =>
        !released?.has(above + name) && !outermostIn(above + name, ignored) &&
        !isIgnoredUnseen(name) &&
        (outermostIn(above + name, unseen) || mayReturn(above + name) || existsIn(folder, name));
      const weakened = new Set(weakenedGroups(former, { current: rules.groupsOf(above) }));
      const unneeded = {
        names: names.filter((name) => !isNeeded(name)),
        patterns: former.filter((group) => !weakened.has(group)),
      };
      const isEmpty = names.length + former.length === 0;
      if (isEmpty || unneeded.names.length + unneeded.patterns.length > 0) {
        shortenUnsent(folder, unneeded);
      }
      return [];
    } catch (error) {
      return [`cannot update the list of unsent files in ${folder}: ${reasonOf(error)}`];
    }
  });
}

/**
 * Call it before a download writes to `paths`, and dispose of the result afterwards. `folders` are
 * those below `root` that may have an ignore file. @throws as listIgnored()
 */
export function guardPatterns(
  command: Pick<Command<ExcludeFlags>, "args" | "terminal" | "userFolder">,
  { root, folders, paths }: {
    readonly root: string;
    readonly folders: Iterable<string>;
    readonly paths: readonly string[];
  },
): Disposable | undefined {
  const sources = new Set(
    ["", ...folders].flatMap((folder) => patternSources(join(root, folder, ignoreFileName))),
  );
  if (!paths.some((path) => sources.has(basename(path))) || !infoAt(root)) return undefined;
  listIgnored(excludesOf(command, root), { root, folders: [""] });
  return {
    [Symbol.dispose]: () => {
      const inherited = inheritedBy(root).lines;
      const rules = ignoreRulesOf(excludesOf(command, root), { hasLitter: true, inherited });
      for (const line of shortenLists({ ...readTree(root, rules), rules })) {
        command.terminal.warn(line);
      }
    },
  };
}
