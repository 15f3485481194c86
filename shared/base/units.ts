// Reads and writes sizes, durations, rates and times left. The API uses bytes and milliseconds.
// People may write `512MiB`, `2GB`, `10g` or `1h 30 min`. GB is 10^9 bytes; GiB and a lone G are
// 2^30, as in Docker and rclone. What has two meanings is not read, and an advice says why.

/** undefined when the text is not a number with a known unit. */
type Read = number | undefined;

/** The value that a text stands for, or advice on what to write instead. */
export type Reading<Value> = { readonly value: Value } | { readonly advice: string };

const sizePrefixes = ["kilo", "mega", "giga", "tera", "peta"];
const byteUnits: ReadonlyMap<string, number> = new Map([
  ...spelled(1, ["", "b", "byte", "bytes"]),
  ...sizePrefixes.flatMap((prefix, index) => {
    const letter = prefix.charAt(0);
    return [
      ...spelled(1_000 ** (index + 1), [`${letter}b`, `${prefix}byte`, `${prefix}bytes`]),
      ...spelled(1_024 ** (index + 1), [letter, `${letter}i`, `${letter}ib`]),
    ];
  }),
]);

const dayMs = 86_400_000;
const durationUnits: ReadonlyMap<string, number> = new Map([
  ...spelled(1, ["ms", "msec", "millisecond", "milliseconds"]),
  ...spelled(1_000, ["s", "sec", "secs", "second", "seconds"]),
  ...spelled(60_000, ["m", "min", "mins", "minute", "minutes"]),
  ...spelled(3_600_000, ["h", "hr", "hrs", "hour", "hours"]),
  ...spelled(dayMs, ["d", "day", "days"]),
  ...spelled(7 * dayMs, ["w", "wk", "wks", "week", "weeks"]),
  ...spelled(30 * dayMs, ["mo", "month", "months"]),
  ...spelled(365 * dayMs, ["y", "yr", "yrs", "year", "years"]),
]);

function spelled(value: number, names: readonly string[]): (readonly [string, number])[] {
  return names.map((name) => [name, value]);
}

const amount = String.raw`(\d{1,16}(?:\.\d{1,6})?|\.\d{1,6})\s*([a-zA-Z]*)`;
const commaAdvice = "a comma is ambiguous; write 1.5 with a point, and 1500 without a comma";

/** Examples for messages about a size or a duration that cannot be read. */
export const sizeExamples = "a size such as 512MiB or 2GB";
export const durationExamples = "a duration such as 30s, 10min, 12h, 7d or 6mo";

/** A smaller number without a unit was probably meant as megabytes or gigabytes. */
const bareBytesMin = 100_000;
const unitAdvice = "the unit is missing. Add one, such as MB or GB, or B for bytes";

/**
 * Reads a size: a number with B, kB ... PB, KiB ... PiB or K ... P. Only 0 and a large number of
 * bytes need no unit. @returns bytes
 */
export function parseSize(text: string): Read {
  return lacksUnit(text) ? undefined : parseBytes(text);
}

function lacksUnit(text: string): boolean {
  return Number(text) > 0 && Number(text) < bareBytesMin;
}

function parseBytes(text: string): Read {
  const [, number, unit = "?"] = new RegExp(`^${amount}$`).exec(text.trim()) ?? [];
  return whole(Number(number) * (byteUnits.get(unit.toLowerCase()) ?? NaN));
}

/** Reads a rate: a size with or without `/s`, or `100Mbit/s`, `100Mbps`. @returns bytes a second */
export function parseRate(text: string): Read {
  if (rateDoubt(text) !== undefined) return undefined;
  const size = text.trim().replace(/\/s(?:ec)?$/i, "").trimEnd().replace(/Bps$/, "B");
  const inBits = /(?:[bB]its?|bps)$/;
  if (!inBits.test(size)) return parseBytes(size);
  return whole((parseBytes(size.replace(inBits, "B")) ?? NaN) / 8);
}

/** Reads a duration: numbers with units, the longest unit first; 0 needs none. @returns ms */
export function parseDuration(text: string): Read {
  const rest = text.trim();
  if (rest === "0") return 0;
  if (durationDoubt(rest) !== undefined) return undefined;
  let [total, read, unitBefore] = [0, 0, Infinity];
  for (const [part, number, name = ""] of rest.matchAll(new RegExp(`${amount}\\s*`, "gy"))) {
    const unit = durationUnits.get(name.toLowerCase());
    if (unit === undefined || unit >= unitBefore) return undefined;
    [total, read, unitBefore] = [total + Number(number) * unit, read + part.length, unit];
  }
  return read > 0 && read === rest.length ? whole(total) : undefined;
}

function whole(value: number): Read {
  return Number.isSafeInteger(Math.round(value)) ? Math.round(value) : undefined;
}

/** Why a size has two meanings; undefined when that is not its fault. */
export function sizeDoubt(text: string): string | undefined {
  return /\d,\d/.test(text) ? commaAdvice : undefined;
}

/**
 * Why a typed size or rate is probably a slip; undefined if it is not. Only forms ask this, because
 * scripts rely on `500000` for bytes, and on `1.500GB` for 1.5 GB.
 */
export function sizeSlip(text: string): string | undefined {
  const size = text.trim().replace(/\/s(?:ec)?$/i, "").trimEnd();
  if (Number(size) > 0) return unitAdvice;
  // Many languages group thousands with a point.
  const [number] = /^[1-9]\d{0,2}\.\d{3}(?![\d.])/.exec(size) ?? [];
  if (number === undefined) return sizeDoubt(size);
  const fraction = number.endsWith("0") ? Number(number) : `${number}0`;
  const unit = text.trim().slice(number.length);
  return `the point is ambiguous; write ${fraction}${unit} or ${number.replace(".", "")}${unit}`;
}

/** Why a rate has two meanings; undefined when that is not its fault. */
export function rateDoubt(text: string): string | undefined {
  const [, letter] = /([KMG])b(?:\/s(?:ec)?)?\s*$/.exec(text) ?? [];
  if (letter === undefined) return sizeDoubt(text);
  return `${letter}b could be bits or bytes; write ${letter}bit/s or ${letter}B/s`;
}

/** The same for a duration. */
export function durationDoubt(text: string): string | undefined {
  // After hours, as in 1H30M, it can only be minutes. The lookbehind keeps the search linear.
  const [, count] = /^[^hH]*?(?<![\d.])([\d.]+)\s*M(?![a-zA-Z])/.exec(text) ?? [];
  if (count !== undefined) return `M could be minutes or months; write ${count}min or ${count}mo`;
  const number = text.trim();
  if (/^[\d.]+$/.test(number) && number !== "0") {
    return `the unit is missing; write ${number}s, ${number}min, ${number}h or ${number}d`;
  }
  return sizeDoubt(text);
}

/** What to tell somebody whose size cannot be read. */
export function sizeAdvice(text: string): string {
  return lacksUnit(text) ? unitAdvice : sizeDoubt(text) ?? `expected ${sizeExamples}`;
}

/** What to tell somebody whose duration cannot be read. */
export function durationAdvice(text: string): string {
  return durationDoubt(text) ?? `expected ${durationExamples}`;
}

/** Bytes in units of 1000 for people: `0 B`, `999 B`, `1.50 GB`. @param bytes finite, 0 or more */
export function formatSize(bytes: number): string {
  return scaled(bytes, 1_000, ["B", "kB", "MB", "GB", "TB", "PB"]);
}

/** Bytes in units of 1024 for people: `1.50 GiB`. @param bytes finite, 0 or more */
export function formatBinarySize(bytes: number): string {
  return scaled(bytes, 1_024, ["B", "KiB", "MiB", "GiB", "TiB", "PiB"]);
}

/** A rate for people: `12.3 MB/s`. @param bytesPerSecond finite, 0 or more */
export function formatRate(bytesPerSecond: number): string {
  return `${formatSize(bytesPerSecond)}/s`;
}

/** At least three digits when there is a fraction. 1 MB is never written as `1000 kB`. */
function scaled(value: number, base: number, units: readonly string[]): string {
  let rank = 0;
  let rest = value;
  while (rank < units.length - 1 && Number(rest.toFixed(digitsFor(rest, rank))) >= base) {
    rest /= base;
    rank++;
  }
  return `${rest.toFixed(digitsFor(rest, rank))} ${units[rank]}`;
}

function digitsFor(value: number, rank: number): number {
  if (rank === 0 || value >= 100) return 0;
  return value >= 10 ? 1 : 2;
}

/** A duration for people, two units at most: `250 ms`, `12 s`, `3 m 20 s`, `2 d 4 h`. */
export function formatDuration(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`;
  const seconds = Math.round(ms / 1_000);
  const parts: ReadonlyArray<readonly [number, string]> = [
    [Math.floor(seconds / 86_400), "d"],
    [Math.floor(seconds / 3_600) % 24, "h"],
    [Math.floor(seconds / 60) % 60, "m"],
    [seconds % 60, "s"],
  ];
  const first = parts.findIndex(([count]) => count > 0);
  return parts.slice(first, first + 2).filter(([count]) => count > 0)
    .map(([count, unit]) => `${count} ${unit}`).join(" ");
}

/** Time left at a rate: `3 m 20 s left`, or `time left unknown` while nothing moves. */
export function formatTimeLeft(bytesLeft: number, bytesPerSecond: number): string {
  if (bytesLeft <= 0) return "0 s left";
  if (!(bytesPerSecond > 0)) return "time left unknown";
  return `${formatDuration(Math.max(1_000, (bytesLeft / bytesPerSecond) * 1_000))} left`;
}
