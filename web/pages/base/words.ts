// Writes numbers, times and commands for people. Times are coarse: the same state gives the same
// words a minute later, so an unchanged page answers 304.

import { whole } from "../../../shared/base/words.ts";

export { agreeing } from "../../../shared/base/plurals.ts";
export {
  capital,
  counted,
  listed,
  percent,
  sinceText,
  sizeOf,
  whole,
} from "../../../shared/base/words.ts";
import { shellCommand } from "../../../shared/base/shell.ts";
import { authorName } from "../../../shared/jobs/undo/authors.ts";
import { isoTime, shownDate } from "../../../shared/base/times.ts";
import { urlComponent } from "../../../shared/base/well_formed.ts";

// Locale formatting costs 0.1 ms per time, and a page has hundreds of them.
const months = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(" ");

/** The exact time, for hover: `21 Nov 2026, 09:14:02 UTC`. @param at ms since the epoch */
export function exactTime(at: number): string {
  const date = shownDate(at);
  const month = months[date.getUTCMonth()];
  const clock = isoTime(at).slice(11, 19);
  return `${date.getUTCDate()} ${month} ${date.getUTCFullYear()}, ${clock} UTC`;
}

/** Replaces times in machine format by readable ones. @throws never */
export function withTimes(text: string): string {
  return text.replace(/\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z/g, (time) => {
    const at = Date.parse(time);
    return Number.isNaN(at) ? time : exactTime(at);
  });
}

/** A round trip in coarse steps, so that it does not change with every probe. @throws never */
export function roundTrip(ms: number | null): string {
  if (ms === null) return "not measured";
  return ms < 1 ? "under 1 ms" : `${whole(ms)} ms`;
}

/** A command to copy; arguments that a shell would read are quoted. @throws never */
export function cliCommand(verb: string, args: readonly string[] = []): string {
  return shellCommand(`deno task cli ${verb}`, args);
}

/**
 * A command that begins with `skyring`, as this node was installed. A checkout has tasks, and the
 * build of the package turns these texts back (package_main.ts). Only the package has `service`.
 */
export function asInstalled(command: string): string {
  return command.replace(/^skyring node\b/, "deno task node")
    .replace(/^skyring(?= (?!service|node\b))/, "deno task cli");
}

/** The address of another node's dashboard, if the node reports a valid one. @throws never */
export function dashboardOf(http: string | null): string | undefined {
  return http !== null && /^https?:\/\/[^\s/]+$/i.test(http) ? `${http}/` : undefined;
}

/** Address of a file's page. @throws never */
export function fileHref(name: string): string {
  return `/ui/file?name=${urlComponent(name)}`;
}

/** Display names by the names of their users. */
export type People = ReadonlyMap<string, string>;

/** Who has stored or deleted a file, for people. The admin token leaves no name. */
export function authorText(by: string | undefined, people: People): string {
  return by === undefined ? "" : people.get(by) ?? authorName(by);
}

/** The notice that is shown with every result that comes from an incomplete file index. */
export const indexingWords = "This node is still indexing its files, so some may not be shown yet.";

/** The URL of the page for reviewing and undoing the changes made by a key or session. */
export function changesHref(by: string, at?: number): string {
  return `/ui/undo?${new URLSearchParams({ by, ...at !== undefined && { at: String(at) } })}`;
}

/** Advice for plain HTTP, over which Chromium blocks most downloads until the user allows them. */
export const plainDownloadAdvice = "This connection is not encrypted, so your browser may block " +
  "downloads. To save a blocked file, choose “Keep” in the browser's list of downloads.";
