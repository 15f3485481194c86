// Reads the time that a user gives with `--at`.

import { parseDuration } from "../../shared/base/units.ts";
import type { SkyringClient } from "../../web/client/skyring_client.ts";
import { misuse } from "./cli_failure.ts";

/**
 * The end of a day, minute or second, or a duration before `now`, in ms since the epoch.
 * @throws {CliFailure}
 */
export function readTime(text: string, now: number): number {
  const at = timeOf(text, now);
  if (at !== undefined) return at;
  throw misuse(`Cannot read the time ${text}: write 2026-12-31, 2026-12-31T18:30 or 2h`);
}

/** The same for a text that may be something else, such as the end of a name. */
export function timeOf(text: string, now: number): number | undefined {
  const ago = parseDuration(text);
  return ago === undefined ? endOf(text) : now - ago;
}

/** The `now` for a text. Only a duration needs the pool's clock, which costs a request. */
export async function nowFor(client: Pick<SkyringClient, "now">, text: string): Promise<number> {
  return parseDuration(text) === undefined ? Date.now() : await client.now();
}

/** Parses a date or time as its last millisecond. Text without a zone means local time. */
function endOf(text: string): number | undefined {
  const [, date, minutes = "23:59", seconds = ":59", ms = ".999", zone = ""] =
    /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(?:(:\d\d)(\.\d{3})?)?(Z|[+-]\d\d:\d\d)?)?$/.exec(
      text.replace(/ UTC$/, "Z"),
    ) ?? [];
  const end = Date.parse(`${date}T${minutes}${seconds}${ms}${zone}`);
  return Number.isNaN(end) ? undefined : end;
}
