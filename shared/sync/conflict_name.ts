// The name of a conflict copy: `notes (conflict on desk 2026-12-26).txt`.

import { fromString } from "uint8arrays/from-string";
import { bare, isFolder } from "../base/paths.ts";

/** What most disks allow for one name. */
const segmentBytesMax = 255;
const machineCharactersMax = 32;
/** What follows a dot further from the end is no extension. */
const extensionCharactersMax = 16;

/** Where and when a conflict was found. */
export interface ConflictPlace {
  readonly machine: string;
  /** As in 2026-12-26. */
  readonly day: string;
  /** From 1. The next one is tried when a name is taken. */
  readonly number: number;
}

/**
 * The name for the local version of a file or folder, without a slash at its end. Git takes each
 * file in `.git` for its own, so such copies go to a folder beside it.
 */
export function conflictName(name: string, { machine, day, number }: ConflictPlace): string {
  const host = [...machine.split(".")[0]?.replace(/[^\p{L}\p{N}_-]+/gu, "-") ?? ""]
    .slice(0, machineCharactersMax).join("");
  const words = [host === "" ? "" : `on ${host}`, day, number > 1 ? `${number}` : ""];
  const mark = ` (conflict ${words.filter((word) => word !== "").join(" ")})`.normalize("NFC");
  const segments = bare(name).split("/");
  const git = segments.indexOf(".git");
  if (git !== -1) return segments.with(git, `git${mark}`).join("/");
  const last = segments.at(-1) ?? "";
  const dot = last.lastIndexOf(".");
  const hasExtension = !isFolder(name) && dot > 0 && last.length - dot <= extensionCharactersMax;
  const stem = [...(hasExtension ? last.slice(0, dot) : last)];
  const whole = () => stem.join("") + mark + (hasExtension ? last.slice(dot) : "");
  while (stem.length > 1 && fromString(whole(), "utf8").length > segmentBytesMax) stem.pop();
  return segments.with(-1, whole()).join("/");
}

/** Whether a path names a conflict copy, such as `a/report (conflict 2026-01-31).txt`. */
export function isConflictName(name: string): boolean {
  return / \(conflict (on \S+ )?\d{4}-\d\d-\d\d( \d+)?\)[^/]*\/?$/.test(name);
}
