// What one node costs with more and more objects. Each row has a figure for each number of objects,
// and its ratio to the first. Processor times are those of the node's process.

import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { encodeCursor } from "../../server/api/http/requests.ts";
import { fetchWithToken as fetch } from "../http/token_fetch.ts";
import type { Fleet, FleetNode } from "./node_fleet.ts";
import { cpuSecondsOf, peakBytesOf, residentBytesOf } from "./process_meter.ts";
import { quantile } from "./report.ts";
import type { Bench } from "./scenarios.ts";
import { copyFolder, fillFolders, fleetIn, objectName, putObjects, s3Of } from "./size_folders.ts";

export interface SizeOptions {
  /** Numbers of objects, rising. */
  readonly counts: readonly number[];
  /** Where filled folders are kept for later runs. */
  readonly kept: string | undefined;
  readonly idleMs: number;
}

/** Figures by their row's name and unit. */
type Figures = Record<`${string}, ${string}`, number>;

const MiB = 2 ** 20;
const starts = 3;
const [warmPuts, puts] = [2_000, 5_000];
const listPages = 50;
const restMsMax = 20 * 60_000;

/** Adds the rows of size. */
export async function sizeCosts(bench: Bench, options: SizeOptions): Promise<void> {
  const { counts, idleMs, kept = join(bench.folder, "filled") } = options;
  await fillFolders(kept, counts);
  const folders = counts.map((count) => join(kept, String(count)));
  // The first start after an upgrade or a fill does some work once, which the folder then keeps.
  for (const filled of folders) await running(fleetIn(filled), untilAtRest);
  bench.report.heading("one node with so many objects of 1 KiB");
  // Side by side, so that an hour takes an hour, and other work on the machine meets them all.
  const idle = (filled: string) => running(fleetIn(filled), (node) => idleCosts(node, idleMs));
  tell(bench, counts, await Promise.all(folders.map(idle)));
  const found: Figures[] = [];
  for (const count of counts) {
    const copy = join(bench.folder, "measured");
    await copyFolder(join(kept, String(count)), copy);
    found.push(await measure(() => fleetIn(copy, bench.flags), { count, copy }));
    await Deno.remove(copy, { recursive: true });
  }
  tell(bench, counts, found);
}

function tell(bench: Bench, counts: readonly number[], found: readonly Figures[]): void {
  for (const row of Object.keys(found[0] ?? {}) as (keyof Figures)[]) {
    const at = row.lastIndexOf(", ");
    const figures = counts.map((of, one) => ({ of: `${of}:`, value: found[one]?.[row] ?? NaN }));
    bench.report.compare(row.slice(0, at), row.slice(at + 2), figures);
  }
}

async function idleCosts(node: FleetNode, idleMs: number): Promise<Figures> {
  await untilAtRest(node);
  const cpuMs = await cpuMsOf(node, () => pause(idleMs));
  return {
    "idle, % of a core": 100 * cpuMs / idleMs,
    "idle: memory, MiB": residentBytesOf(node.pid) / MiB,
  };
}

async function measure(
  fleet: () => Fleet,
  { count, copy }: { readonly count: number; readonly copy: string },
): Promise<Figures> {
  const { size } = await Deno.stat(join(copy, "size/node-1/skyring.db"));
  const clean = await restarts(fleet, "stop");
  const work = await running(fleet(), async (node) => {
    await untilAtRest(node);
    const figures: Figures = {
      ...await reads(node, count),
      "put of 1 KiB: CPU, ms": await putMs(node),
      "peak memory, MiB": peakBytesOf(node.pid) / MiB,
    };
    await node.kill();
    return figures;
  });
  const killed = await restarts(fleet, "kill");
  return {
    "database for each object, bytes": size / count,
    "start until it serves, ms": clean.ms,
    "start until it serves: CPU, ms": clean.cpuMs,
    "the same after kill -9, ms": killed.ms,
    "the same after kill -9: CPU, ms": killed.cpuMs,
    ...work,
  };
}

async function running<Result>(
  fleet: Fleet,
  use: (node: FleetNode) => Promise<Result>,
): Promise<Result> {
  try {
    const node = await fleet.add();
    await fleet.untilReady(1);
    return await use(node);
  } finally {
    await fleet.stop();
  }
}

/** Medians from the spawn of a node until it has answered a download, an upload and a list. */
async function restarts(fleet: () => Fleet, end: "stop" | "kill") {
  const taken: { readonly ms: number; readonly cpuMs: number }[] = [];
  for (let start = 0; start < starts; start++) {
    const began = performance.now();
    await running(fleet(), async (node) => {
      await ask(node, `/api/files/size/${objectName(start)}`);
      await ask(node, `/api/files/size/started/${end}-${start}`, { method: "PUT", body: "yes" });
      await ask(node, "/api/files?prefix=size/started/");
      taken.push({ ms: performance.now() - began, cpuMs: 1_000 * cpuSecondsOf(node.pid) });
      await node[end]();
    });
  }
  const median = (of: "ms" | "cpuMs") => quantile(taken.map((one) => one[of]), 0.5);
  return { ms: median("ms"), cpuMs: median("cpuMs") };
}

async function reads(node: FleetNode, count: number): Promise<Figures> {
  const lists = await cpuMsOf(node, async () => {
    for (let page = 0; page < listPages; page++) {
      const after = `size/${objectName(Math.floor(page * (count - 1_000) / listPages))}`;
      await ask(node, `/api/files?limit=1000&copies=0&cursor=${encodeCursor(after)}`);
    }
  });
  const once = (path: string) => cpuMsOf(node, () => ask(node, path));
  return {
    "list of 1,000 names: CPU, ms": lists / listPages,
    "Files page of the top folder: CPU, ms": await once("/ui/files"),
    "Files page of all folders: CPU, ms": await once("/ui/files?prefix=size/photos/"),
    "search without a hit: CPU, ms": await once("/api/files?words=nowhere"),
  };
}

async function putMs(node: FleetNode): Promise<number> {
  const connect = await s3Of(node.url);
  const name = (at: number) => `more/${at}.jpg`;
  await putObjects(connect, { from: 0, to: warmPuts, name });
  const to = warmPuts + puts;
  return await cpuMsOf(node, () => putObjects(connect, { from: warmPuts, to, name })) / puts;
}

/** Waits until the record sweep has ended a pass, and only the scrubber has worked lately. */
async function untilAtRest({ url }: FleetNode): Promise<void> {
  const deadline = performance.now() + restMsMax;
  for (let calm = 0; calm < 5; await pause(1_000)) {
    if (performance.now() > deadline) throw new Error("Cannot measure: the node is still busy");
    const status = await (await fetch(`${url}/api/status`)).json();
    const workers: { name: string; state: string; progress: string }[] = status.workers;
    const isBusy = workers.some(({ name, state, progress }) =>
      state === "running" && name !== "scrubber" ||
      name === "collector" && progress.startsWith("waiting: ") ||
      /^0 passes|^waiting until all|^looking for blocks/.test(progress)
    );
    calm = isBusy ? 0 : calm + 1;
  }
}

async function cpuMsOf({ pid }: FleetNode, work: () => Promise<unknown>): Promise<number> {
  const before = cpuSecondsOf(pid);
  await work();
  return 1_000 * (cpuSecondsOf(pid) - before);
}

async function ask({ url }: FleetNode, path: string, init?: RequestInit): Promise<void> {
  const response = await fetch(url + path, init);
  const body = await response.arrayBuffer();
  if (!response.ok) throw new Error(`Cannot ask ${path}: ${new TextDecoder().decode(body)}`);
}
