// What a program tells its user, besides its log: plain lines, or with `--log json` lines of JSON,
// so that a program that collects logs can read every line.

import process from "node:process";
import { messageOf } from "../../../shared/base/errors.ts";
import { withPriority } from "../../platform/work/journal.ts";
import { createLog } from "../../platform/work/log.ts";
import { unquoted } from "../../../shared/base/pasted.ts";

/** Whether arguments or environment ask for JSON. Wrong settings are no reason to throw. */
export function wantsJson(args: readonly string[]): boolean {
  const given = /(?:^| )--log[= ](\w+)/.exec(args.join(" "))?.[1];
  return unquoted(given ?? process.env.SKYRING_LOG ?? "").toLowerCase() === "json";
}

/** Says on standard error why a program ends. @throws never */
export function sayFailure(error: unknown, args: readonly string[]): void {
  const write = (line: string) => console.error(withPriority("error", line));
  if (!wantsJson(args)) return write(`skyring: ${messageOf(error)}`);
  createLog({ format: "json", level: "error", write, now: Date.now }).error("failed", { error });
}

/** A line of a process under supervision with the name of that process. @throws never */
export function namedLine(name: string, line: string, isJson: boolean): string {
  if (!isJson) return `${name} | ${line}`;
  const process = JSON.stringify(name);
  return line.startsWith("{") && line.length > 2
    ? `{"process":${process},${line.slice(1)}`
    : JSON.stringify({ process: name, event: "said", text: line });
}
