// Chooses what a node, cluster, gateway or edge node prints. A person at a terminal gets a banner
// that ends with the link, and then short messages. Pipes, files, and whoever gives `--log` or
// `--log-level` get the whole log.

import { createStderrLog, type Log, writeStderrLine } from "../../platform/work/log.ts";
import { createPersonLog } from "../../platform/work/person_log.ts";
import type { Config } from "./config.ts";
import { helpRows, wrapped } from "./help_layout.ts";

/** A cluster sets it for its processes, whose pipes lead to its own terminal. */
export const relayedVariable = "SKYRING_TO_TERMINAL";

/** Begins a relayed line that is about the pool, and not about the process that prints it. */
export const newsMark = "news: ";

type LogSettings = Pick<Config, "log" | "logLevel" | "isLogChosen">;

/** Whether a cluster passes this process's lines on to a person, and adds the time. */
export function isRelayed(): boolean {
  return Deno.env.get(relayedVariable) === "1";
}

/** Whether a person reads this process's output, and has not asked for the log. */
export function isForPerson({ isLogChosen }: LogSettings): boolean {
  return !isLogChosen && (isRelayed() || Deno.stdout.isTerminal() && Deno.stderr.isTerminal());
}

/** Shows a person one message, with the local time. */
export function tellPerson(text: string): void {
  const time = new Date().toTimeString().slice(0, 8);
  writeStderrLine(isRelayed() ? text : wrapped(`${time}  `, text));
}

/** The log of this process. `nameOf` gives the name of a node by its id. */
export function createProcessLog(
  config: LogSettings,
  nameOf: (id: string) => string | undefined = () => undefined,
): Log {
  return isForPerson(config)
    ? createPersonLog({
      tell: tellPerson,
      now: () => performance.now(),
      nameOf,
      isInCluster: isRelayed(),
    })
    : createStderrLog({ format: config.log, level: config.logLevel });
}

/** What a person sees at the start. The link comes last, where the eye is. */
export function banner({ title, rows, command, link }: {
  readonly title: string;
  readonly rows: Readonly<Record<string, string>>;
  /** A line to paste, which must not be broken, and what it is for. */
  readonly command?: readonly [string, string] | undefined;
  readonly link: string;
}): string {
  return [
    wrapped("", `${title} Press Ctrl-C to stop it.`),
    helpRows(rows),
    ...command === undefined ? [] : [`${command[0]}\n  ${command[1]}`],
    `Open the dashboard. This link logs you in once:\n  ${link}\n`,
  ].join("\n\n");
}
