// A change on another computer may take away the pattern that kept a local file out of the pool. So
// before an ignore file is changed, each folder below it gets a list of its ignored names, and of
// its patterns, which cover the files that are created later. What is in such a list is not sent.
// The list is no part of the state of `sync`: it must outlast --reset, move with its folder, count
// for `upload -r`, and be easy to edit.

import { join } from "node:path";
import * as v from "valibot";
import { bare, foldersAbove } from "../../../shared/base/paths.ts";
import { decodeLines, readStart } from "../../platform/disk/text_file.ts";
import { parseJsonAs } from "../../platform/work/json.ts";
import { groupMatcher, type PatternGroup } from "./ignore_rules.ts";
import { infoAt, removeFiles } from "./local_entry.ts";
import { replaceText } from "./local_files.ts";

/** No push and no sync sends this file (local_name.ts). */
export const unsentListName = ".skyring-unsent";

const heading = "# These were ignored until another computer changed the patterns, and are not " +
  "sent.\n# To send a file or folder, delete the lines that match it.\n";
const patternMark = "pattern ";
const groupShape = v.array(v.string());

/** The lines of a list. */
export interface Unsent {
  /** Below the list's folder, in NFC, without a slash at the end. */
  readonly names: readonly string[];
  /** Former patterns of that folder's ignore file. */
  readonly patterns: readonly PatternGroup[];
}

/** The list of one folder. */
export interface UnsentList extends Unsent {
  /** The folder's path, and its name below the folder that was read: "" or "a/b/". */
  readonly folder: string;
  readonly above: string;
}

/** The list of the folder at a path. @throws the system's error */
export function readUnsent(folder: string): Unsent {
  const path = join(folder, unsentListName);
  const lines = infoAt(path)?.isFile === true ? decodeLines(readStart(path, Infinity)) : [];
  const after = (mark: string) =>
    lines.filter((line) => line.startsWith(mark)).map((line) => line.slice(mark.length));
  return {
    names: after("/").map((name) => name.normalize("NFC")),
    patterns: after(patternMark).map((text) => parseJsonAs(groupShape, text) ?? [text]),
  };
}

/** Replaces the list of a folder, or removes it if it is empty. @throws the system's error */
export function writeUnsent(folder: string, unsent: Unsent): void {
  const path = join(folder, unsentListName);
  const lines = linesOf(unsent);
  if (lines.size > 0) replaceText(path, heading + [...lines].join(""));
  else removeFiles(path);
}

/** Adds lines to the list of a folder, unless it has them. @throws the system's error */
export function extendUnsent(folder: string, { names = [], patterns = [] }: Partial<Unsent>): void {
  const old = readUnsent(folder);
  const all = { names: [...old.names, ...names], patterns: [...old.patterns, ...patterns] };
  if (linesOf(all).size > linesOf(old).size) writeUnsent(folder, all);
}

/** Removes a list without names from a folder that has nothing else. @returns if it is empty now */
export function clearIfUnused(folder: string): boolean {
  const isUnused = [...Deno.readDirSync(folder)].every(({ name }) => name === unsentListName) &&
    readUnsent(folder).names.length === 0;
  if (isUnused) removeFiles(join(folder, unsentListName));
  return isUnused;
}

/**
 * Makes a function that finds a list whose patterns match a name. `top` is the name itself, or the
 * outermost of its folders that matches.
 */
export function formerPatternFinder(
  lists: readonly UnsentList[],
): (name: string) => { readonly list: UnsentList; readonly top: string } | undefined {
  const matchers = lists.filter(({ patterns }) => patterns.length > 0)
    .map((list) => ({ list, matches: groupMatcher(list.patterns) }));
  return (name) => {
    for (const { list, list: { above }, matches } of matchers) {
      const inner = name.startsWith(above) ? name.slice(above.length) : "";
      if (bare(inner) === "" || !matches(inner)) continue;
      return { list, top: above + bare(foldersAbove(inner).find(matches) ?? inner) };
    }
    return undefined;
  };
}

/** Why the names of a list stay here, and how to send them. */
export function whyUnsent({ folder }: UnsentList): string {
  return "ignored until another computer changed the patterns or renamed its folder; add a " +
    `pattern for it, or to send it, delete its lines in ${join(folder, unsentListName)}`;
}

function linesOf({ names, patterns }: Unsent): Set<string> {
  return new Set([
    ...patterns.map((group) => `${patternMark}${JSON.stringify(group)}\n`),
    // File names in a pool cannot contain a line break.
    ...names.filter((name) => !/[\r\n]/.test(name)).map((name) => `/${name}\n`),
  ]);
}
