// Compares the resources that Skyring and Syncthing use to keep two computers in sync. Both
// computers start with the same files. All traffic passes through relays on loopback that count the
// bytes.
//
// Most phases consist of waiting, so the pairs of all tools and sizes run each phase at the same
// time. Traffic, CPU time and memory are counted per process. No pair starts a phase until all have
// finished the previous one, so that a first sync never delays a timed save.

import { join } from "node:path";
import { MiB } from "../../shared/base/limits.ts";
import { createPrng } from "../../shared/base/prng.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { until } from "../e2e/until.ts";
import type { Program } from "../e2e/node_child.ts";
import { cpuSecondsOf, familyOf, peakBytesOf } from "./process_meter.ts";
import { areInstalled, type RivalProcess } from "./rival_process.ts";
import type { Bench } from "./scenarios.ts";
import { type SyncTool, syncTools } from "./sync_tools.ts";

interface SyncBenchOptions {
  readonly tools: readonly string[] | undefined;
  readonly counts: readonly number[];
  readonly idleMs: number;
  readonly program: Program;
}

const sides = ["a", "b"] as const;
const filesPerFolder = 100;
/** The number of 1 MiB files in the folder that the benchmark renames and copies. */
const largeFiles = 10;
const saves = 3;
const patience = { withinMs: 1_800_000, everyMs: 50 };
/** The computers count as idle once they use less than `quietCpuMs` of CPU within `quietMs`. */
const [quietCpuMs, quietMs] = [60, 3_000];

/** Two computers that sync the subfolders `a` and `b` of `folder` with one tool. */
interface Pair extends Pick<Bench, "report" | "folder"> {
  readonly name: string;
  readonly tool: SyncTool;
  readonly idleMs: number;
  readonly running: RivalProcess[];
  /** How long each saved file took to reach the second computer, in ms. */
  readonly delays: number[];
}

const phases: Readonly<Record<string, (pair: Pair) => Promise<void>>> = {
  "first sync": (pair) =>
    measure(pair, { what: "first sync" }, () => start(pair).then(() => save(pair, 2))),
  async save(pair) {
    await measure(pair, { what: "save 15 bytes", scale: 1 / saves }, () => save(pair, saves));
    const seconds = Math.max(...pair.delays.slice(-saves)) / 1e3;
    pair.report.add(`${pair.name}: save 15 bytes, arrival`, seconds, "s", "slowest");
  },
  async idle(pair) {
    const row = { what: "an idle hour, extrapolated", scale: 3_600_000 / pair.idleMs };
    await measure(pair, row, () => waitFor(pair.idleMs));
  },
  async "rename and copy"(pair) {
    await measure(pair, { what: `rename a folder of ${largeFiles} MiB` }, () => {
      Deno.renameSync(join(pair.folder, "a/large"), join(pair.folder, "a/renamed"));
      return untilArrived(pair, "renamed/0").then(() => untilQuiet(pair));
    });
    await measure(pair, { what: `copy a folder of ${largeFiles} MiB` }, () => {
      writeLargeFiles(join(pair.folder, "a/copy"));
      return untilArrived(pair, "copy/0").then(() => untilQuiet(pair));
    });
    reportPeak(pair, "peak memory");
  },
  async restart(pair) {
    await stop(pair);
    const row = { what: "restart, and save once" };
    await measure(pair, row, () => start(pair).then(() => save(pair, 1)));
    reportPeak(pair, "peak memory after it");
  },
};

export async function syncCosts(bench: Bench, options: SyncBenchOptions): Promise<void> {
  const [{ report }, { idleMs }, startedAt] = [bench, options, performance.now()];
  await using cleanup = new AsyncDisposableStack();
  const pairs: Pair[] = [];
  for (const toolName of options.tools ?? Object.keys(syncTools)) {
    const found = syncTools[toolName];
    if (found === undefined || !await areInstalled("setpriv", ...found.needs)) {
      console.log(`${toolName} is skipped: it is unknown or not installed`);
      continue;
    }
    for (const count of options.counts) {
      const [name, folder] = [`${toolName} ${count}`, join(bench.folder, `${toolName}-${count}`)];
      for (const side of sides) fill(join(folder, side), count);
      const tool = await found.create({ ...options, folder, cleanup });
      const pair: Pair = { report, folder, name, tool, idleMs, running: [], delays: [] };
      pairs.push(cleanup.adopt(pair, stop));
    }
  }
  for (const [title, run] of Object.entries(phases)) {
    const seconds = Math.round((performance.now() - startedAt) / 1e3);
    report.heading(`Sync between two computers: ${title} (started after ${seconds} s)`);
    await Promise.all(pairs.map(run));
  }
}

/** Reports the traffic and CPU time that the busier computer uses during `work`, times `scale`. */
async function measure(
  pair: Pair,
  { what, scale = 1 }: { what: string; scale?: number },
  work: () => Promise<unknown>,
): Promise<void> {
  const { report, name, tool } = pair;
  const [bytes, cpu] = [tool.traffic(), cpuMsOf(pair)];
  await work();
  const note = "the busier computer";
  report.add(`${name}: ${what}, traffic`, scale * growth(tool.traffic(), bytes) / 1e3, "kB", note);
  report.add(`${name}: ${what}, CPU time`, scale * growth(cpuMsOf(pair), cpu), "ms", note);
}

function reportPeak(pair: Pair, what: string): void {
  pair.report.add(`${pair.name}: ${what}`, Math.max(...sumsOf(pair, peakBytesOf)) / MiB, "MiB");
}

async function start(pair: Pair): Promise<void> {
  for (const side of sides) {
    pair.running.push(pair.tool.start(side));
    await untilQuiet(pair);
  }
}

async function stop({ running }: Pair): Promise<void> {
  await Promise.all(running.splice(0).map((computer) => computer.stop()));
}

async function save(pair: Pair, count: number): Promise<void> {
  for (let at = 0; at < count; at++) {
    const [path, startedAt] = [`0/0/saved-${pair.delays.length}`, performance.now()];
    Deno.writeTextFileSync(join(pair.folder, "a", path), path.padEnd(15));
    await untilArrived(pair, path);
    pair.delays.push(performance.now() - startedAt);
    await untilQuiet(pair);
  }
}

async function untilArrived({ folder }: Pair, path: string): Promise<void> {
  await until(path, () => Deno.stat(join(folder, "b", path)).then(Boolean, () => false), patience);
}

async function untilQuiet(pair: Pair): Promise<void> {
  await until("idle computers", async () => {
    const before = cpuMsOf(pair);
    await waitFor(quietMs);
    return growth(cpuMsOf(pair), before) < quietCpuMs;
  }, patience);
}

function cpuMsOf(pair: Pair): number[] {
  return sumsOf(pair, (pid) => 1_000 * cpuSecondsOf(pid));
}

/** Adds up a figure over the processes of each computer. */
function sumsOf({ running }: Pair, read: (pid: number) => number): number[] {
  return running.map(({ pid }) => familyOf(pid).reduce((sum, one) => sum + read(one), 0));
}

function growth(now: readonly number[], before: readonly number[]): number {
  return Math.max(...now.map((value, at) => value - (before[at] ?? 0)));
}

function fill(root: string, count: number): void {
  for (let at = 0; at < count; at++) {
    const number = Math.floor(at / filesPerFolder);
    const folder = join(root, `${number % 30}/${number}`);
    if (at % filesPerFolder === 0) Deno.mkdirSync(folder, { recursive: true });
    const path = join(folder, `document-${at}.txt`);
    Deno.writeTextFileSync(path, `${at}`.padEnd(100 + at % 900));
    Deno.utimeSync(path, 1e9, 1e9);
  }
  writeLargeFiles(join(root, "large"));
}

/** Fills a new folder with incompressible 1 MiB files, which are identical on every call. */
function writeLargeFiles(folder: string): void {
  Deno.mkdirSync(folder);
  const prng = createPrng(1);
  for (let at = 0; at < largeFiles; at++) {
    Deno.writeFileSync(join(folder, `${at}`), new Uint8Array(MiB).map(() => prng.int(256)));
  }
}
