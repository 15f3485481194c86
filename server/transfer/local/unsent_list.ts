// A change on another computer may take away the pattern that kept a local file out of the pool. So
// before an ignore file is changed, each folder below it gets a list of its ignored names, and of
// its patterns, which cover the files that are created later. What is in such a list is not sent.
// The list is no part of the state of `sync`: it must outlast --reset, move with its folder, count
// for `upload -r`, and be easy to edit.
//
// An edit must never release a file by accident. A doubtful line withholds everything that it may
// mean, and an unusable line stops all uploads from its folder.

import { join } from "node:path";
import * as v from "valibot";
import { bare, foldersAbove } from "../../../shared/base/paths.ts";
import { decodeLines, isMisread, readStart } from "../../platform/disk/text_file.ts";
import { parseJsonAs } from "../../platform/work/json.ts";
import { patternLineOf } from "./ignore_file.ts";
import { groupMatcher, type PatternGroup } from "./ignore_rules.ts";
import { infoAt, leadsToFile, removeFiles } from "./local_entry.ts";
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
  /** Why nothing is uploaded from that folder: a line is unusable. */
  readonly fault?: string | undefined;
}

/** One line as it is written, with everything that it may mean. */
interface Line extends Unsent {
  readonly text: string;
}

/** The list of one folder. */
export interface UnsentList extends Unsent {
  /** The folder's path, and its name below the folder that was read: "" or "a/b/". */
  readonly folder: string;
  readonly above: string;
  /** Whether the list is above the folder that was read, and was made relative to that folder. */
  readonly isInherited?: boolean;
}

/** The list of the folder at a path. @throws the system's error */
export function readUnsent(folder: string): Unsent {
  const lines = readLines(folder);
  return {
    names: lines.flatMap(({ names }) => names),
    patterns: lines.flatMap(({ patterns }) => patterns),
    fault: lines.find(({ fault }) => fault !== undefined)?.fault,
  };
}

/** Adds lines to the list of a folder, unless it has them. @throws the system's error */
export function extendUnsent(folder: string, { names = [], patterns = [] }: Partial<Unsent>): void {
  const old = new Set(readLines(folder).map(({ text }) => text));
  const all = new Set([
    ...old,
    ...patterns.map((group) => patternMark + JSON.stringify(group)),
    // A name with a line break, or in another encoding, cannot be uploaded anyway.
    ...names.filter((name) => !/[\r\n]/.test(name) && (!isMisread(name) || existsIn(folder, name)))
      .map((name) => `/${name}`),
  ]);
  if (all.size > old.size) writeLines(folder, [...all]);
}

/**
 * Removes the lines that mean nothing but these names and patterns, and the list if it is then
 * empty. A list with an unusable line is left for the user to correct. @throws the system's error
 */
export function shortenUnsent(folder: string, unneeded: Unsent): void {
  const lines = readLines(folder);
  if (lines.some(({ fault }) => fault !== undefined)) return;
  const keysOf = ({ names, patterns }: Unsent) =>
    [...names, ...patterns].map((one) => JSON.stringify(one));
  const dropped = new Set(keysOf(unneeded));
  const kept = lines.filter((line) => !keysOf(line).every((key) => dropped.has(key)));
  if (kept.length === 0) removeFiles(join(folder, unsentListName));
  else if (kept.length < lines.length) writeLines(folder, kept.map(({ text }) => text));
}

/** Why a name must not be uploaded: one of the lists above it has an unusable line. */
export function listFaultAbove(lists: readonly UnsentList[], name: string): string | undefined {
  return lists.find(({ fault, above }) => fault !== undefined && name.startsWith(above))?.fault;
}

/** Whether a folder has an entry with this name, in either Unicode form. @throws never */
export function existsIn(folder: string, name: string): boolean {
  try {
    return [name, name.normalize("NFD")].some((form) => infoAt(join(folder, form)) !== undefined);
  } catch {
    return false; // An edited line need not be a valid path.
  }
}

/** Removes a list without names from a folder that has nothing else. @returns if it is empty now */
export function clearIfUnused(folder: string): boolean {
  const isUnused = [...Deno.readDirSync(folder)].every(({ name }) => name === unsentListName) &&
    readLines(folder).every(({ names, fault }) => names.length === 0 && fault === undefined);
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

function readLines(folder: string): Line[] {
  const path = join(folder, unsentListName);
  const info = infoAt(path);
  if (info === undefined || !info.isFile && !leadsToFile(path)) return [];
  return decodeLines(readStart(path, Infinity)).flatMap((text, at) => {
    if (/^(?:\s*#[^\r\0]*|\s*)$/.test(text)) return [];
    const { names = [], patterns = [], fault } = meaningsOf(text, folder);
    const place = `${path}, line ${at + 1}`;
    const why = fault && `not uploaded until ${place} is corrected: ${fault}`;
    return [{ text, names, patterns, fault: why }];
  });
}

function meaningsOf(text: string, folder: string): Partial<Unsent> {
  const [, listed] = /^\s*pattern\b:?\s*(\S.*?)\s*$/is.exec(text) ?? [];
  if (listed !== undefined && !isMisread(text)) {
    const group = parseJsonAs(groupShape, listed);
    return group ? { patterns: [group] } : { fault: `write it like ${patternMark}["*.env"]` };
  }
  const exact = text.slice(1).normalize("NFC");
  const { patterns: readings, fault } = patternLineOf(text, "");
  const names = [text, ...readings].map((one) => one.normalize("NFC").replace(/^\/+|\/+$/g, ""))
    .flatMap((name) => [name, bare(name.trimEnd())]).filter(Boolean);
  // A line that is not a plain path from this folder may be meant as a pattern.
  const patterns = readings.filter((one) => /^[^/]|[*?]/.test(one)).map((one) => [one]);
  const isDoubtful = fault !== undefined || patterns.length > 0 ||
    names.some((name) => name !== exact);
  const isExact = !isDoubtful || /^\/.*[^/]$/s.test(text) && existsIn(folder, exact);
  return isExact ? { names: [exact] } : { names: [...new Set(names)], patterns, fault };
}

function writeLines(folder: string, lines: readonly string[]): void {
  replaceText(join(folder, unsentListName), heading + lines.map((line) => `${line}\n`).join(""));
}
