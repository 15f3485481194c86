// Shows the progress of a transfer. A terminal gets a moving bar with rate and time left, other
// outputs a line every few seconds. The rate is smoothed, so that the time left does not jump.
// Bytes from an earlier pull count as done, but not for the rate. Unchanged blocks do not count
// for the rate either, but they do for the time left, since the rest is probably unchanged too.
// With many files, the time left also allows for the cost of each (work_pace.ts).

import { formatRate, formatSize, formatTimeLeft } from "../../shared/base/units.ts";
import { WorkPace } from "../../shared/base/work_pace.ts";
import { eraseLine, type Terminal } from "./terminal.ts";

const redrawMs = 100;
const plainLineMs = 5_000;
/** A sample this old weighs e times less than a new one. */
const smoothingMs = 4_000;

/** One transfer, of one file or many. */
export interface Progress {
  /** Bytes that were just transferred. */
  add(bytes: number): void;
  /** Bytes that were here before. */
  skip(bytes: number): void;
  /** Bytes that were just compared, and need no transfer. */
  keep(bytes: number): void;
  /** What is done now, such as `3 of 120 files`. `files` also counts for the time left. */
  label(text: string, files?: { readonly done: number; readonly total: number }): void;
  /** Why nothing moves. It replaces the label until the next bytes or the next label. */
  wait(text: string): void;
  /** Clears the bar. May be called twice. */
  end(): void;
}

export interface ProgressOptions {
  readonly label: string;
  /** All bytes; undefined when unknown (standard input). */
  readonly total: number | undefined;
  readonly terminal: Pick<Terminal, "errorIsTerminal" | "columns" | "quiet" | "json" | "complain">;
  /** Milliseconds of any steady clock. */
  readonly now: () => number;
}

/** Progress that is not shown. */
export function hiddenProgress(): Progress {
  const ignore = () => undefined;
  return { add: ignore, skip: ignore, keep: ignore, label: ignore, wait: ignore, end: ignore };
}

/** Shows nothing with --quiet, or with --json outside a terminal. @throws never */
export function startProgress(options: ProgressOptions): Progress {
  const { terminal, total, now } = options;
  const hidden = terminal.quiet || (terminal.json && !terminal.errorIsTerminal);
  const [meter, pace] = [createMeter(now), createMeter(now)];
  const work = new WorkPace(now());
  let files = { done: 0, total: 0 };
  let { label } = options;
  let waiting: string | undefined;
  let ended = false;
  const isLive = terminal.errorIsTerminal;
  let shownAt = isLive ? -Infinity : now();
  let delayed: ReturnType<typeof setTimeout> | undefined;
  const show = (force: boolean): void => {
    if (hidden || ended) return;
    if (!force && now() - shownAt < (isLive ? redrawMs : plainLineMs)) {
      // Show a throttled update later, because it may be the last one before a long wait.
      if (isLive) delayed ??= setTimeout(() => show(true), redrawMs);
      return;
    }
    clearTimeout(delayed);
    delayed = undefined;
    shownAt = now();
    const reading = { ...meter.read(), donePerSecond: pace.read().bytesPerSecond };
    const left = { bytes: (total ?? 0) - reading.done, files: files.total - files.done };
    const workLeft = files.total > 1 ? work.estimate(left, now()) : undefined;
    const line = progressLine({ label: waiting ?? label, total, ...reading, workLeft }, terminal);
    terminal.complain(terminal.errorIsTerminal ? eraseLine + line : `${line}\n`);
  };
  show(terminal.errorIsTerminal);
  return {
    add: (bytes) => {
      meter.add(bytes);
      pace.add(bytes);
      work.add({ bytes, files: 0 }, now());
      waiting = undefined;
      show(false);
    },
    skip: (bytes) => {
      meter.skip(bytes);
      show(false);
    },
    keep: (bytes) => {
      meter.skip(bytes);
      pace.add(bytes);
      work.add({ bytes, files: 0 }, now());
      show(false);
    },
    label: (text, count = files) => {
      work.add({ bytes: 0, files: count.done - files.done }, now());
      [label, waiting, files] = [text, undefined, count];
      show(false);
    },
    wait: (text) => {
      waiting = text;
      show(terminal.errorIsTerminal);
    },
    end: () => {
      if (!ended && !hidden && terminal.errorIsTerminal) terminal.complain(eraseLine);
      ended = true;
      clearTimeout(delayed);
    },
  };
}

/** What a summary says about a transfer of `bytes` that skipped unchanged blocks. */
export function unchangedWords(
  { keptBytes, bytes }: { readonly keptBytes: number; readonly bytes: number },
): string {
  return `only ${formatSize(bytes - keptBytes)} transferred; ${formatSize(keptBytes)} unchanged`;
}

interface Reading {
  readonly done: number;
  readonly bytesPerSecond: number;
  /** Includes unchanged bytes. */
  readonly donePerSecond?: number;
  /** Replaces the bytes and their rate in the calculation of the time left. */
  readonly workLeft?: { readonly amount: number; readonly perSecond: number } | undefined;
}

function createMeter(now: () => number) {
  const startedAt = now();
  let done = 0;
  let moved = 0;
  let rate: number | undefined;
  let sampledAt = startedAt;
  let sampledMoved = 0;
  const sample = () => {
    const elapsed = now() - sampledAt;
    if (elapsed < redrawMs) return;
    const latest = ((moved - sampledMoved) / elapsed) * 1_000;
    const weight = 1 - Math.exp(-elapsed / smoothingMs);
    rate = rate === undefined ? latest : rate + (latest - rate) * weight;
    [sampledAt, sampledMoved] = [now(), moved];
  };
  return {
    add: (bytes: number) => {
      done += bytes;
      moved += bytes;
      sample();
    },
    skip: (bytes: number) => {
      done += bytes;
    },
    read: (): Reading => {
      sample();
      return { done, bytesPerSecond: rate ?? 0 };
    },
  };
}

/**
 * One line: label, bar, bytes, rate, time left. If it is too long, it loses the bar first, then the
 * percentage, then the rate. @throws never
 */
export function progressLine(
  state: Reading & { readonly label: string; readonly total: number | undefined },
  terminal: { readonly errorIsTerminal: boolean; readonly columns: number },
): string {
  const { done, total, bytesPerSecond, donePerSecond = bytesPerSecond, label, workLeft } = state;
  const isComparing = bytesPerSecond < 1 && donePerSecond >= 1;
  const rate = isComparing ? "unchanged" : formatRate(bytesPerSecond);
  const width = Math.max(10, terminal.columns - 1);
  // The total can be an estimate, and files can grow. Once it is passed, the rest is unknown.
  if (total === undefined || done > total) {
    const line = done === 0 ? label : `${label}  ${formatSize(done)}  ${rate}`;
    return cut(line, terminal, width);
  }
  const parts = [
    label,
    ...(terminal.errorIsTerminal ? [bar(done, total)] : []),
    `${percent(done, total)} %`,
    `${formatSize(done)} of ${formatSize(total)}`,
    rate,
    formatTimeLeft(workLeft?.amount ?? total - done, workLeft?.perSecond ?? donePerSecond),
  ];
  const shown = [parts, without(parts, 1), without(parts, 1, 2), without(parts, 1, 2, 4)]
    .map((some) => some.join("  "));
  const line = shown.find((text) => text.length <= width) ?? shown.at(-1) ?? label;
  return terminal.errorIsTerminal ? cut(line, terminal, width) : parts.join("  ");
}

const without = (parts: readonly string[], ...places: readonly number[]) =>
  parts.filter((_, place) => !places.includes(place));

const cut = (line: string, terminal: { readonly errorIsTerminal: boolean }, width: number) =>
  terminal.errorIsTerminal ? line.slice(0, width) : line;

/** Whole percent; 100 only when everything is done. */
function percent(done: number, total: number): number {
  return total === 0 ? 100 : Math.min(100, Math.floor((done / total) * 100));
}

function bar(done: number, total: number): string {
  const cells = 20;
  const filled = Math.floor((percent(done, total) / 100) * cells);
  return `[${"=".repeat(filled)}${" ".repeat(cells - filled)}]`;
}
