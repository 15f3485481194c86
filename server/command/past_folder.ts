// Reads `FOLDER/@TIME`, which several verbs take for a folder as it was.

import { undefinedIf } from "../../shared/base/errors.ts";
import { checkOldName } from "../../shared/base/name.ts";
import { counted } from "../../shared/base/words.ts";
import type { Command } from "./command.ts";
import { someOf } from "./question.ts";
import { nowFor, timeOf } from "./read_time.ts";
import { timeText } from "./terminal.ts";

/** A folder without its slash, and a time in ms since the epoch. */
export interface PastFolder {
  readonly folder: string;
  readonly at: number;
}

/** The folder and time of an operand; undefined if it has none, or is itself a name of the pool. */
export async function pastFolderOf(
  { client, client: { files }, terminal }: Pick<Command, "client" | "terminal">,
  operand: string,
): Promise<PastFolder | undefined> {
  const [, folder = "", text = ""] = /^(.+)\/@([^/]+)$/s.exec(operand) ?? [];
  const now = await nowFor(client, text);
  const at = timeOf(text, now);
  if (at === undefined || !checkOldName(operand).ok) return undefined;
  const isName = async () =>
    (await files.find([operand], { stale: true })).length > 0 ||
    !(await files.list(`${operand}/`, { copies: false }).next()).done;
  if (await undefinedIf("forbidden", isName())) return undefined;
  // Today's date means the end of today, where nothing is left to restore.
  if (at > now) {
    terminal.remark(
      `${text} means ${timeText(at)}, which is in the future: using the current state`,
    );
  }
  return { folder, at: Math.max(0, Math.floor(at)) };
}

/** The end of a message for `FOLDER@TIME`, which lacks its slash; else empty. */
export function pastFolderHint(operand: string): string {
  const [, folder, text = ""] = /^(.*[^/])@([^/]+)$/s.exec(operand) ?? [];
  if (timeOf(text, Date.now()) === undefined) return "";
  return `; for a folder at that time, write ${folder}/@${text}`;
}

/** Collects the files that a list cannot tell for its time. Pass it to list() as options. */
export function newHoles() {
  const holes = { unknown: new Array<string>(), withheld: 0 };
  return {
    holes,
    onUnknown: (name: string) => void holes.unknown.push(name),
    onWithheld: (files: number) => void (holes.withheld += files),
  };
}

/** Describes such files; undefined without any. */
export function holeWords(
  { unknown, withheld }: { readonly unknown: readonly string[]; readonly withheld: number },
): string | undefined {
  if (unknown.length + withheld === 0) return undefined;
  const names = unknown.length === 0 ? "" : `: ${someOf(unknown)}`;
  return `the history of ${
    counted(unknown.length + withheld, "file")
  } has a gap at that time${names}`;
}
