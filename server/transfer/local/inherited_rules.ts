// Reads the ignore files and the lists of withheld files in the folders above a path, so that they
// govern an upload wherever it starts. Their patterns are rewritten to be relative to that path.

import { basename, dirname, join, resolve } from "node:path";
import { bare, isFolder } from "../../../shared/base/paths.ts";
import { type PatternLine, patternLinesOf } from "./ignore_file.ts";
import {
  groupMatcher,
  ignoreFileName,
  type IgnoreRules,
  ignoreRulesOf,
  misnamedIgnoreFiles,
  warningsOf,
} from "./ignore_rules.ts";
import { infoAt, realPathOf } from "./local_entry.ts";
import { addIgnoreFile, rejectIfMisnamed } from "./local_tree.ts";
import {
  formerPatternFinder,
  listFaultAbove,
  readUnsent,
  type UnsentList,
  unsentListName,
  whyUnsent,
} from "./unsent_list.ts";

/** What the folders above a path say about it and its contents. */
export interface Inherited {
  /** The lines of their ignore files, outermost first. */
  readonly lines: readonly PatternLine[];
  readonly unsent: readonly UnsentList[];
  /** Messages that name each ignore file, and its doubtful lines. */
  readonly notes: readonly string[];
  /** Why the path itself must not be uploaded. */
  readonly refusal?: string | undefined;
}

/** What applies to the entries of one folder, including that folder's own files. */
interface Level extends Inherited {
  readonly rules: IgnoreRules;
}

const nothing: Inherited = { lines: [], unsent: [], notes: [] };

/** Reads what a folder inherits. @throws {CliFailure} if an ignore file is unreadable */
export function inheritedBy(folder: string): Inherited {
  return inheritedReader()(folder, { isDirectory: true });
}

/** Like inheritedBy(), for many files or folders. It reads each folder above them once. */
export function inheritedReader(): (path: string, kind: { isDirectory: boolean }) => Inherited {
  const levels = new Map<string, Level>();
  const inheritedAt = (path: string, isDirectory: boolean): Inherited => {
    const parent = dirname(path);
    if (parent === path) return nothing;
    const level = levels.get(parent) ?? readLevel(parent, inheritedAt(parent, true));
    levels.set(parent, level);
    const name = basename(path).normalize("NFC");
    const refusal = level.refusal ?? refusalOf(level, isDirectory ? `${name}/` : name);
    return { ...isDirectory ? enter(level, name) : level, refusal };
  };
  return (path, { isDirectory }) => {
    const all = spellingsOf(path).map((one) => inheritedAt(one, isDirectory));
    return all.reduce((first, second) => ({
      lines: distinct([...first.lines, ...second.lines]),
      unsent: distinct([...first.unsent, ...second.unsent]),
      notes: distinct([...first.notes, ...second.notes]),
      refusal: first.refusal ?? second.refusal,
    }));
  };
}

/** The paths of the folders from which a path inherits. */
export function foldersOver(path: string): string[] {
  const folders = new Set<string>();
  for (let inner of spellingsOf(path)) {
    while (dirname(inner) !== inner) folders.add(inner = dirname(inner));
  }
  return [...folders];
}

/** A path that leads through a link is below two sets of folders, and obeys both. */
function spellingsOf(path: string): string[] {
  return [...new Set([resolve(path), realPathOf(resolve(path))])];
}

function readLevel(spelled: string, outer: Inherited): Level {
  const folder = realPathOf(spelled);
  const own: PatternLine[] = [];
  const collector: Pick<IgnoreRules, "add" | "reject"> = {
    add: (_above, bytes) => {
      own.push(...patternLinesOf(bytes, { name: join(folder, ignoreFileName), path: spelled }));
    },
    reject: (name, fault) => void own.push({ place: join(folder, name), patterns: [], fault }),
  };
  const hasFile = addIgnoreFile(collector, { folder, above: "" });
  for (const name of misnamedIgnoreFiles) {
    if (infoAt(join(folder, name))) rejectIfMisnamed(collector, { above: "", name });
  }
  // The list is read last, because sync extends it before it changes the ignore file.
  const lists = infoAt(join(folder, unsentListName))
    ? [{ ...readUnsent(folder), folder, above: "", isInherited: true }]
    : [];
  const lines = [...outer.lines, ...own];
  const notes = hasFile ? [`using the patterns of ${join(folder, ignoreFileName)}`] : [];
  return {
    lines,
    unsent: [...outer.unsent, ...lists],
    notes: [...outer.notes, ...notes, ...warningsOf(own)],
    refusal: outer.refusal,
    rules: ignoreRulesOf([], { hasLitter: false, inherited: lines }),
  };
}

function refusalOf({ rules, unsent }: Level, name: string): string | undefined {
  if (rules.ignores(name)) {
    return `it is ignored by ${rules.sourceOf(name)}; remove that line, or add an exception with !`;
  }
  const list = unsent.find(({ names }) => names.includes(bare(name))) ??
    formerPatternFinder(unsent)(name)?.list;
  if (list !== undefined) return `it was ${whyUnsent(list)}`;
  // In a folder, an unusable line stops each file by itself.
  return isFolder(name) ? undefined : rules.faultAbove(name) ?? listFaultAbove(unsent, name);
}

/** Makes the names and patterns of a folder relative to its subfolder `name`. */
function enter({ lines, unsent, notes }: Inherited, name: string): Inherited {
  const shift = (patterns: readonly string[]) => patterns.flatMap((one) => shifted(one, name));
  return {
    notes,
    lines: lines.map((line) => ({ ...line, patterns: [...new Set(shift(line.patterns))] })),
    unsent: unsent.map((list) => ({
      ...list,
      names: list.names.filter((one) => one.startsWith(`${name}/`))
        .map((one) => one.slice(name.length + 1)),
      patterns: list.patterns.map(shift).filter((group) => group.length > 0),
    })),
  };
}

/** The patterns that match, inside the subfolder `name`, what `pattern` matches there. */
function shifted(pattern: string, name: string): string[] {
  const [, not = "", path = ""] = /^(!?)(.*)$/s.exec(pattern) ?? [];
  if (!bare(path.trimEnd()).includes("/")) return [pattern];
  const [, first = "", rest = ""] = /^\/?([^/]*)(.*)$/s.exec(path) ?? [];
  const isLast = /^\/? *$/.test(rest);
  if (/^\*{2,} *$/.test(first)) return [pattern, ...isLast ? [] : shifted(not + rest, name)];
  return !isLast && groupMatcher([[`/${first}/`]])(`${name}/`) ? [not + rest] : [];
}

function distinct<Item>(items: readonly Item[]): Item[] {
  return [...new Map(items.map((item) => [JSON.stringify(item), item])).values()];
}
