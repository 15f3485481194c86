// What the tests cost. Every run saves its measurements in built/, and `--record` copies them to
// times.json. That record sorts the unit tests into the gate's halves, orders and shards the jobs,
// and shows which files have grown. A measurement never changes a run by itself, and never fails a
// test.

import { existsSync } from "node:fs";
import { needsMark } from "./needs.ts";

/** `deno task ok`, or the remainder of `.ci/run`. */
export type Half = "ok" | "rest";
export type Tier = Half | "exhaustive";

/** The seconds that one test took. A time without a name is that of a check, or of loading. */
export interface TestTime {
  readonly file: string;
  readonly name?: string;
  readonly cpu: number;
  readonly wall: number;
}

/** The latest measurements of each tier. */
export type Measurements = Readonly<Partial<Record<Tier, readonly TestTime[]>>>;

/** CPU seconds and elapsed seconds. */
type Seconds = readonly [cpu: number, wall: number];

/** The content of times.json. */
export interface RecordedTimes extends Record<Tier, Record<string, Seconds>> {
  /** The names of the tests that are too slow for `deno task ok`, by file. */
  slow: Record<string, string[]>;
}

/**
 * A unit test runs in the gate's second half if it takes more than this share of all unit tests'
 * CPU time. A limit in seconds would sort the tests differently on each machine.
 */
const slowShare = 1 / 700;
/** A slow test returns only below this share of its limit, so that noise does not move it. */
const fastAgainShare = 0.7;
const rowsShown = 10;
/** Smaller growth is within the noise of a busy machine. */
const notableGrowth = { seconds: 5, factor: 1.5 };

const recordUrl = new URL("times.json", import.meta.url);
const measurementsUrl = new URL("../../built/test_times.json", import.meta.url);

export function recordedTimes(): RecordedTimes {
  return JSON.parse(Deno.readTextFileSync(recordUrl));
}

/** Replaces the saved measurements of the files that a run of a tier has measured. */
export function saveMeasurements(tier: Tier, times: readonly TestTime[]): void {
  const saved = withMeasurements(savedMeasurements(), { tier, times });
  Deno.mkdirSync(new URL(".", measurementsUrl), { recursive: true });
  Deno.writeTextFileSync(measurementsUrl, JSON.stringify(saved));
}

/** Adds a run's times. A test that has changed halves loses its older time in the other one. */
export function withMeasurements(
  saved: Measurements,
  { tier, times }: { readonly tier: Tier; readonly times: readonly TestTime[] },
): Measurements {
  const keyOf = ({ file, name }: TestTime): string => `${file} ${name}`;
  const files = new Set(times.map(({ file }) => file));
  const tests = new Set(times.filter(({ name }) => name !== undefined).map(keyOf));
  const own = [...saved[tier]?.filter(({ file }) => !files.has(file)) ?? [], ...times];
  if (tier === "exhaustive") return { ...saved, exhaustive: own };
  const other = tier === "ok" ? "rest" : "ok";
  return { ...saved, [tier]: own, [other]: saved[other]?.filter((one) => !tests.has(keyOf(one))) };
}

function savedMeasurements(): Measurements {
  try {
    return existsSync(measurementsUrl) ? JSON.parse(Deno.readTextFileSync(measurementsUrl)) : {};
  } catch (error) {
    if (error instanceof SyntaxError) return {}; // A run was interrupted while it saved them.
    throw error;
  }
}

/** Writes the saved measurements to times.json. @returns how many files and checks they cover */
export function recordTimes(rules: RecordRules): number {
  const measurements = savedMeasurements();
  const record = updatedRecord(recordedTimes(), { ...rules, measurements });
  // One line for each file keeps the changes readable.
  const text = JSON.stringify(record, null, 2).replace(
    /\[\s+([\d.]+),\s+([\d.]+)\s+\]/g,
    "[$1, $2]",
  );
  Deno.writeTextFileSync(recordUrl, `${text}\n`);
  return new Set(
    Object.values(measurements).flatMap((times) => times ?? []).map(({ file }) => file),
  ).size;
}

export interface RecordRules {
  /** The files and checks that exist. */
  readonly names: ReadonlySet<string>;
  /** Whether the times of this file's tests decide their halves. */
  readonly isSorted: (file: string) => boolean;
}

/** Sorts the measured files' tests into the halves again, and keeps the rows of other files. */
export function updatedRecord(
  old: RecordedTimes,
  { measurements, names, isSorted }: RecordRules & { readonly measurements: Measurements },
): RecordedTimes {
  const record = structuredClone(old);
  const gate = (["ok", "rest"] as const)
    .flatMap((half) => measurements[half]?.map((time) => ({ ...time, half })) ?? []);
  const measured = Map.groupBy(gate, ({ file }) => file);
  const cpuOf = (file: string): number =>
    measured.get(file)?.reduce((sum, { cpu }) => sum + cpu, 0) ??
      (old.ok[file]?.[0] ?? 0) + (old.rest[file]?.[0] ?? 0);
  const limit = slowShare * [...names].filter(isSorted).reduce((sum, file) => sum + cpuOf(file), 0);
  for (const [file, times] of measured) {
    const wasSlow = old.slow[file] ?? [];
    // Without both halves, the slow tests have no times and cannot be sorted.
    if (wasSlow.length > 0 && new Set(times.map(({ half }) => half)).size < 2) continue;
    const slow = isSorted(file) ? slowTestsOf(times, { limit, wasSlow }) : [];
    const halfOf = ({ name, half }: TestTime & { half: Half }): Half => {
      if (name === undefined || name.includes(needsMark) || !isSorted(file)) return half;
      return slow.includes(name) ? "rest" : "ok";
    };
    record.slow[file] = slow;
    for (const half of ["ok", "rest"] as const) {
      record[half][file] = secondsOf(times.filter((time) => halfOf(time) === half));
    }
  }
  for (const [file, times] of Map.groupBy(measurements.exhaustive ?? [], ({ file }) => file)) {
    record.exhaustive[file] = secondsOf(times);
  }
  const tidied = <Row extends readonly unknown[]>(rows: Record<string, Row>) =>
    Object.fromEntries(
      Object.entries(rows).filter(([file, row]) => names.has(file) && row.some(Boolean))
        .sort(([one], [other]) => one < other ? -1 : 1),
    );
  const { slow, ok, rest, exhaustive } = record;
  return { slow: tidied(slow), ok: tidied(ok), rest: tidied(rest), exhaustive: tidied(exhaustive) };
}

function slowTestsOf(
  times: readonly TestTime[],
  { limit, wasSlow }: { readonly limit: number; readonly wasSlow: readonly string[] },
): string[] {
  return times
    .flatMap(({ name, cpu }) => name === undefined || name.includes(needsMark) ? [] : { name, cpu })
    .filter(({ name, cpu }) => cpu > limit * (wasSlow.includes(name) ? fastAgainShare : 1))
    .map(({ name }) => name).sort();
}

function secondsOf(times: readonly TestTime[]): Seconds {
  const sum = (key: "cpu" | "wall") => Math.round(times.reduce((sum, time) => sum + time[key], 0));
  return [sum("cpu"), sum("wall")];
}

/** A table of a run's most expensive files, and of any others that have grown notably. */
export function costTable(
  times: readonly TestTime[],
  recorded: Readonly<Record<string, Seconds>>,
): string {
  const rows = [...Map.groupBy(times, ({ file }) => file)]
    .map(([file, own]) => ({ file, cpu: secondsOf(own)[0], before: recorded[file]?.[0] ?? 0 }))
    .sort((one, other) => other.cpu - one.cpu)
    .filter(({ cpu, before }, place) =>
      place < rowsShown ||
      cpu >= before + notableGrowth.seconds && cpu >= before * notableGrowth.factor
    )
    .map(({ file, cpu, before }) => {
      const percent = Math.round(100 * (cpu - before) / before);
      const growth = before === 0 ? "new" : `${percent > 0 ? "+" : ""}${percent}%`;
      return [`${cpu}`, before === 0 ? "" : `${before}`, growth, file];
    });
  return [["CPU s", "recorded", "growth", "most expensive files"], ...rows]
    .map((cells) => `${cells.slice(0, 3).map((cell) => cell.padStart(9)).join("")}  ${cells[3]}`)
    .join("\n");
}
