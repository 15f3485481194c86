// The cost of uploading, renaming, deleting and restoring a folder of small files on three nodes.
// It uses only the command line, so it also measures an earlier release.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { MiB } from "../../shared/base/limits.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import type { Program } from "../e2e/node_child.ts";
import { testToken } from "../http/token_fetch.ts";
import { cliOf } from "../release/releases.ts";
import { createFleet, type Fleet } from "./node_fleet.ts";
import { resetPeakOf } from "./process_meter.ts";
import type { Bench } from "./scenarios.ts";

const fileBytes = 200;
const filesPerSubfolder = 500;
const commandMsMax = 60 * 60_000;
/** Three idle nodes use less CPU time than this in one second. */
const idleCpuSeconds = 0.15;
const settleSecondsMax = 60;

interface Cost {
  readonly seconds: number;
  /** CPU time of all nodes per file, including the background work that follows the command. */
  readonly cpuMs: number;
  /** The peak memory of each node during the operation. */
  readonly peakMiB: readonly number[];
}

/** Measures each folder size on new nodes, and compares the larger sizes with the first. */
export async function folderCosts(
  bench: Bench,
  { counts, program }: { readonly counts: readonly number[]; readonly program: Program },
): Promise<void> {
  let first: ReadonlyMap<string, Cost> | undefined;
  for (const count of counts) {
    bench.report.heading(`a folder of ${count} files on three nodes`);
    const costs = new Map<string, Cost>();
    for await (const [name, cost] of measureFolder(bench, { count, program })) {
      costs.set(name, cost);
      const ratioTo = (other = cost) => (cost.cpuMs / other.cpuMs).toFixed(2);
      const growth = first ? `, x ${ratioTo(first.get(name))} of ${counts[0]} files` : "";
      const note = `x ${ratioTo(costs.get("upload"))} of the upload${growth}`;
      const row = `${name} of ${count}`;
      const wallMs = cost.seconds * 1_000 / count;
      bench.report.add(`${row}: time per file`, wallMs, "ms", `${cost.seconds.toFixed(1)} s`);
      bench.report.add(`${row}: CPU time per file`, cost.cpuMs, "ms", note);
      const peaks = cost.peakMiB;
      bench.report.add(`${row}: peak memory`, Math.max(...peaks), "MiB", peaks.join(" "));
    }
    first ??= costs;
  }
}

async function* measureFolder(
  bench: Bench,
  { count, program }: { readonly count: number; readonly program: Program },
): AsyncGenerator<[string, Cost]> {
  const folder = join(bench.folder, `folder-${count}`);
  writeFiles(join(folder, "old"), count);
  const fleet = createFleet({ folder, program, flags: bench.flags });
  try {
    const { url } = await fleet.add();
    await Promise.all([fleet.add(), fleet.add()]);
    await fleet.untilReady(3);
    const cli = cliOf(program, { url, folder, timeoutMs: commandMsMax });
    const { files } = new SkyringClient(url, { token: testToken });
    const measure = async (args: string[], expected: { old: number; new: number }) => {
      const cost = await costOf(fleet, { count, run: () => cli(...args) });
      const found = { old: 0, new: 0 };
      for (const name of ["old", "new"] as const) {
        for await (const _ of files.list(`${name}/`, { copies: false })) found[name]++;
      }
      assert.deepEqual(found, expected, `files after ${args.join(" ")}`);
      return cost;
    };
    yield ["upload", await measure(["push", "-r", "--quiet", "old"], { old: count, new: 0 })];
    yield ["rename", await measure(["mv", "old", "new"], { old: 0, new: count })];
    const past = `new/@${new Date().toISOString()}`;
    yield ["delete", await measure(["rm", "-r", "--force", "new"], { old: 0, new: 0 })];
    yield ["restore", await measure(["restore", past, "--force"], { old: 0, new: count })];
  } finally {
    await fleet.stop();
    await Deno.remove(folder, { recursive: true });
  }
}

async function costOf(
  fleet: Fleet,
  { count, run }: { readonly count: number; readonly run: () => Promise<unknown> },
): Promise<Cost> {
  await waitUntilIdle(fleet);
  for (const { pid } of fleet.nodes) resetPeakOf(pid);
  const [cpuBefore, startMs] = [fleet.cpuSeconds(), performance.now()];
  await run();
  const seconds = (performance.now() - startMs) / 1_000;
  await waitUntilIdle(fleet);
  return {
    seconds,
    cpuMs: (fleet.cpuSeconds() - cpuBefore) * 1_000 / count,
    peakMiB: fleet.peakBytes().map((bytes) => Math.round(bytes / MiB)),
  };
}

async function waitUntilIdle(fleet: Fleet): Promise<void> {
  for (let second = 0; second < settleSecondsMax; second++) {
    const before = fleet.cpuSeconds();
    await setTimeout(1_000);
    if (fleet.cpuSeconds() - before < idleCpuSeconds) return;
  }
  console.log(`the nodes are still busy after ${settleSecondsMax} s`);
}

function writeFiles(path: string, count: number): void {
  for (let index = 0; index < count; index++) {
    const subfolder = join(path, `${Math.floor(index / filesPerSubfolder)}`);
    if (index % filesPerSubfolder === 0) Deno.mkdirSync(subfolder, { recursive: true });
    Deno.writeFileSync(join(subfolder, `file-${index}`), randomBytes(fileBytes));
  }
}
