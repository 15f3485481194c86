// The range of times, and their text in the formats that programs read. A stored time can be any
// number, so these functions never throw, and never write a year that a parser would reject.

/** The latest time, in ms since the epoch: the most that a Date can hold. */
export const timeMax = 8.64e15;

/** RFC 3339 and RFC 9110 have years of four digits, and many parsers have no year 0. */
const firstShown = Date.parse("0001-01-01T00:00:00.000Z");
const lastShown = Date.parse("9999-12-31T23:59:59.999Z");

/** The time a duration after `now`, or `timeMax` if it would be later. */
export function timeAfter(now: number, durationMs: number): number {
  return Math.min(now + durationMs, timeMax);
}

/** Whether a time is after the year 9999. Programs send such an expiry to mean "never". */
export function isNever(at: number): boolean {
  return at > lastShown;
}

/** The nearest date in the years 1 to 9999. NaN gives the epoch. */
export function shownDate(at: number): Date {
  return new Date(Math.min(Math.max(at || 0, firstShown), lastShown));
}

/** `2026-12-31T18:30:05.000Z`. Source: RFC 3339 */
export function isoTime(at: number): string {
  return shownDate(at).toISOString();
}

/** `Thu, 31 Dec 2026 18:30:05 GMT`. Source: RFC 9110, 5.6.7 */
export function httpDate(at: number): string {
  return shownDate(at).toUTCString();
}
