// Compares the resources that Skyring and Syncthing use to keep two computers in sync. Both
// computers start with the same files. All traffic passes through relays on loopback that count the
// bytes.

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

export async function syncCosts(bench: Bench, options: SyncBenchOptions): Promise<void> {
  for (const count of options.counts) {
    bench.report.heading(`Sync of ${count} files between two computers`);
    for (const name of options.tools ?? Object.keys(syncTools)) {
      const found = syncTools[name];
      if (found === undefined || !await areInstalled("setpriv", ...found.needs)) {
        console.log(`${name} is skipped: it is unknown or not installed`);
        continue;
      }
      const folder = join(bench.folder, `${name}-${count}`);
      for (const side of sides) fill(join(folder, side), count);
      await using cleanup = new AsyncDisposableStack();
      const tool = await found.create({ ...options, folder, cleanup });
      const running: RivalProcess[] = [];
      cleanup.defer(async () => void await Promise.all(running.map(({ stop }) => stop())));
      await measure({ ...bench, folder }, { ...options, name, tool, running });
    }
  }
}

async function measure(
  { report, folder }: Bench,
  { name, tool, running, idleMs }: {
    name: string;
    tool: SyncTool;
    running: RivalProcess[];
    idleMs: number;
  },
): Promise<void> {
  const sumOf = (read: (pid: number) => number) =>
    running.map(({ pid }) => familyOf(pid).reduce((sum, one) => sum + read(one), 0));
  const cpuMs = () => sumOf((pid) => 1_000 * cpuSecondsOf(pid));
  const growth = (now: number[], before: number[]) =>
    Math.max(...now.map((value, at) => value - (before[at] ?? 0)));
  const quiet = () =>
    until("idle computers", async () => {
      const before = cpuMs();
      await waitFor(quietMs);
      return growth(cpuMs(), before) < quietCpuMs;
    }, patience);
  const arrival = (path: string) =>
    until(path, () => Deno.stat(join(folder, "b", path)).then(Boolean, () => false), patience);
  const cost = async (what: string, work: () => Promise<unknown>, scale = 1) => {
    const [bytes, cpu] = [tool.traffic(), cpuMs()];
    await work();
    const note = "the busier computer";
    report.add(
      `${name}: ${what}, traffic`,
      scale * growth(tool.traffic(), bytes) / 1e3,
      "kB",
      note,
    );
    report.add(`${name}: ${what}, CPU time`, scale * growth(cpuMs(), cpu), "ms", note);
  };
  const start = async () => {
    for (const side of sides) {
      running.push(tool.start(side));
      await quiet();
    }
  };
  const delays: number[] = [];
  const save = async () => {
    const [path, startedAt] = [`0/0/saved-${delays.length}`, performance.now()];
    Deno.writeTextFileSync(join(folder, "a", path), path.padEnd(15));
    await arrival(path);
    delays.push(performance.now() - startedAt);
    await quiet();
  };
  await cost("first sync", () => start().then(save).then(save));
  await cost("save 15 bytes", async () => {
    for (let at = 0; at < saves; at++) await save();
  }, 1 / saves);
  report.add(
    `${name}: save 15 bytes, arrival`,
    Math.max(...delays.slice(-saves)) / 1e3,
    "s",
    "slowest",
  );
  await cost("an idle hour, extrapolated", () => waitFor(idleMs), 3_600_000 / idleMs);
  await cost(`rename a folder of ${largeFiles} MiB`, () => {
    Deno.renameSync(join(folder, "a/large"), join(folder, "a/renamed"));
    return arrival("renamed/0").then(quiet);
  });
  await cost(`copy a folder of ${largeFiles} MiB`, () => {
    writeLargeFiles(join(folder, "a/copy"));
    return arrival("copy/0").then(quiet);
  });
  report.add(`${name}: peak memory`, Math.max(...sumOf(peakBytesOf)) / MiB, "MiB");
  await Promise.all(running.splice(0).map(({ stop }) => stop()));
  await cost("restart, and save once", () => start().then(save));
  report.add(`${name}: peak memory after it`, Math.max(...sumOf(peakBytesOf)) / MiB, "MiB");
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
