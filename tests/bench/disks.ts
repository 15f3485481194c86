// `deno task bench --only disks [--rows a,b] [--rest SECONDS]` compares Skyring with MinIO and
// Garage, with each node on its own emulated hard disk. It needs root. Figures are per node. MinIO
// runs four nodes with a 2+2 erasure code, so a MinIO node stores half as much data as a Skyring or
// Garage node.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { forEachConcurrent } from "../../server/platform/work/semaphore.ts";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import type { Program } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { Drive } from "../lab/drive.ts";
import { type DriveCounts, fastDisk, hardDisk } from "../lab/drive_state.ts";
import { siteKey } from "../lab/sites.ts";
import { cpuSecondsOf } from "./process_meter.ts";
import type { Report } from "./report.ts";
import { connectS3, type S3Call } from "./s3_client.ts";
import { isInstalled, type S3Store, startStore } from "./s3_stores.ts";

interface Options {
  readonly rows: readonly string[] | undefined;
  readonly program: Program;
  readonly idleMs: number;
}

interface Store extends Pick<S3Store, "name" | "door" | "cpuSeconds" | "stop"> {
  /** One drive per node. The first belongs to the node that receives the requests. */
  readonly drives: readonly Drive[];
  readonly pool?: NodePool;
}

type Figures = (readonly [name: string, value: number, unit: string])[];

const comparedRows: Record<string, (store: Store, options: Options) => Promise<Figures>> = {
  small: measureSmallPuts,
  large: measureLargePut,
  stall: measureStall,
  latency: measureSlowFsync,
  idle: measureIdle,
};
/** The benchmarks that run on all stores at once, because they spend most of their time waiting. */
const concurrentRows = ["stall", "latency", "idle"];

/** Runs the disk benchmarks named in `options.rows`, or all of them by default. */
export async function diskCosts(
  { report, folder }: { readonly report: Report; readonly folder: string },
  options: Options,
): Promise<void> {
  const known = [...Object.keys(comparedRows), "start"];
  const wanted = options.rows ?? known;
  assert.ok(wanted.every((name) => known.includes(name)), `Expected rows among: ${known}`);
  if (wanted.includes("start")) await measureStart(report, options.program);
  const chosen = Object.entries(comparedRows).filter(([name]) => wanted.includes(name));
  if (chosen.length === 0) return;
  await using cleanup = new AsyncDisposableStack();
  const stores: Store[] = [];
  for (const [name, nodes] of [["Skyring", 3], ["MinIO", 4], ["Garage", 3]] as const) {
    if (!await isInstalled(name)) {
      report.heading(`${name} is not on the PATH, so it is not measured`);
      continue;
    }
    const drives: Drive[] = [];
    while (drives.length < nodes) drives.push(cleanup.use(await Drive.create()));
    const store = name === "Skyring"
      ? await startSkyring(drives, options.program)
      : { ...await startStore(name, folder, drives.map(({ path }) => path)), drives };
    stores.push(cleanup.adopt(store, () => store.stop()));
  }
  for (const [row, measure] of chosen) {
    const results: Figures[] = [];
    const atOnce = concurrentRows.includes(row) ? stores.length : 1;
    await forEachConcurrent(stores.entries(), atOnce, async ([at, store]) => {
      results[at] = await measure(store, options);
    });
    results[0]?.forEach(([name, , unit], line) => {
      const figures = stores.map((store, at) => ({
        of: store.name,
        value: results[at]?.[line]?.[1] ?? NaN,
      }));
      report.compare(name, unit, figures.filter(({ value }) => !Number.isNaN(value)));
    });
  }
}

async function startSkyring(drives: readonly Drive[], program: Program): Promise<Required<Store>> {
  const pool = await NodePool.start({
    nodes: drives.length,
    program,
    // Each drive is a home of its own, so the nodes cannot read each other's pool secret.
    flags: [
      `--secret=${randomBytes(32).toString("hex")}`,
      `--access-key=${siteKey.id}`,
      `--secret-key=${siteKey.secret}`,
    ],
    place: (index) => ({ folder: drives[index]?.path ?? assert.fail() }),
  });
  const door = { ...siteKey, port: pool.node(0).options.port };
  await ask({ door }, { method: "PUT", path: "/bench" });
  const cpuSeconds = () => pool.nodes.reduce((sum, { pid }) => sum + cpuSecondsOf(pid), 0);
  return { name: "Skyring", door, drives, pool, cpuSeconds, stop: () => pool.end() };
}

async function ask({ door }: Pick<Store, "door">, call: S3Call): Promise<void> {
  using client = await connectS3(door);
  await client.ask(call);
}

/** Uploads new content. @returns its path */
async function put(store: Store, bytes: number): Promise<string> {
  const path = `/bench/${crypto.randomUUID()}`;
  const pieces = Array.from({ length: Math.ceil(bytes / MiB) }).values()
    .map(() => randomBytes(Math.min(bytes, MiB)));
  await ask(store, { method: "PUT", path, body: { bytes, pieces } });
  return path;
}

/**
 * Runs `work` with `settings` applied to the store's drives.
 * @returns the duration, and a function that gives a drive counter's mean increase per node
 */
async function costOf(
  { drives }: Store,
  settings: Parameters<Drive["set"]>[0],
  work: () => Promise<unknown>,
): Promise<{ ms: number; perNode: (counter: keyof DriveCounts) => number }> {
  for (const drive of drives) await drive.sync().then(() => drive.set(settings));
  const [before, startedAt] = [drives.map((drive) => drive.counts()), performance.now()];
  await work();
  const ms = performance.now() - startedAt;
  await waitFor(1_500); // the last copy may be written after the response
  const counts = drives.map((drive, at) => drive.counts(before[at]));
  for (const drive of drives) drive.set(fastDisk);
  return {
    ms,
    perNode: (name) => counts.reduce((sum, each) => sum + each[name], 0) / counts.length,
  };
}

async function measureSmallPuts(store: Store): Promise<Figures> {
  const count = 20;
  const putAll = async () => {
    for (let done = 0; done < count; done++) await put(store, 4 * KiB);
  };
  const { ms, perNode } = await costOf(store, hardDisk, putAll);
  store.drives[1]?.set({ flushMs: 200 });
  const whileAdapting = await costOf(store, {}, putAll);
  store.drives[1]?.set({ flushMs: 200 });
  const withSlowPeer = await costOf(store, {}, putAll);
  return [
    ["4 KiB PUT", ms / count, "ms"],
    ["4 KiB PUT", perNode("flushes") / count, "flushes"],
    ["4 KiB PUT, one peer at 400 ms per fsync: first 20", whileAdapting.ms / count, "ms"],
    ["4 KiB PUT, one peer at 400 ms per fsync: next 20", withSlowPeer.ms / count, "ms"],
  ];
}

async function measureLargePut(store: Store): Promise<Figures> {
  const [bytes, perGiB] = [128 * MiB, 8];
  // Warm up with an unmeasured upload, because a store may adapt to the speed of its disks.
  await costOf(store, hardDisk, () => put(store, 24 * MiB));
  const { ms, perNode } = await costOf(store, hardDisk, () => put(store, bytes));
  return [
    ["128 MiB PUT", perNode("flushes") * perGiB, "flushes per GiB"],
    ["128 MiB PUT", bytes / ms / 1_000, "MB/s"],
  ];
}

async function measureStall(store: Store): Promise<Figures> {
  const [stallMs, drive] = [15_000, store.drives[0] ?? assert.fail()];
  const path = await put(store, 100 * KiB);
  await waitFor(2_000);
  await drive.evict();
  drive.stall(stallMs);
  const requests = Promise.allSettled([ask(store, { method: "GET", path }), put(store, 4 * KiB)]);
  // Garage has no health route on its S3 port, so the benchmark times its error response instead.
  const health = store.name === "MinIO" ? "/minio/health/live" : "/health";
  let [slowestMs, deaths] = [0, 0];
  const repeat = async (probe: () => Promise<void>) => {
    for (; Date.now() < drive.state.stalledUntil; await waitFor(200)) await probe();
  };
  await Promise.all([
    repeat(async () => {
      const startedAt = performance.now();
      await (await fetch(`http://127.0.0.1:${store.door.port}${health}`)).bytes();
      slowestMs = Math.max(slowestMs, performance.now() - startedAt);
    }),
    repeat(async () => {
      const { items = [] } = await store.pool?.node(1).json("/api/nodes") ?? {};
      if (items.some(({ state }: { state: string }) => state === "dead")) deaths = 1;
    }),
  ]);
  const failed = (await requests).filter(({ status }) => status === "rejected").length;
  await store.pool?.settled({ membersOnly: true });
  return [
    ["15 s stall: slowest health check", slowestMs, "ms"],
    ["15 s stall: one GET and one PUT", failed, "failed"],
    ["15 s stall: declared dead", store.pool ? deaths : NaN, "nodes"],
  ];
}

async function measureSlowFsync(store: Store): Promise<Figures> {
  const figures: Figures = [];
  for (const [fsyncMs, count] of [[400, 3], [2_000, 1]] as const) {
    let failed = 0;
    const { ms, perNode } = await costOf(store, { flushMs: fsyncMs / 2 }, async () => {
      for (let done = 0; done < count; done++) await put(store, 4 * KiB).catch(() => failed++);
    });
    const name = `4 KiB PUT at ${fsyncMs} ms per fsync`;
    figures.push([name, ms / count, "ms"], [name, perNode("flushes") / count, "flushes"]);
    figures.push([name, failed, "failed"]);
  }
  return figures;
}

/**
 * Measures an idle store's disk and CPU use. It first waits at least `idleMs`, because background
 * work can continue for up to six minutes after the last upload.
 */
async function measureIdle(store: Store, { idleMs }: Options): Promise<Figures> {
  await waitFor(Math.max(65_000, idleMs));
  const cpuBefore = store.cpuSeconds();
  const { ms, perNode } = await costOf(store, hardDisk, () => waitFor(idleMs));
  const cpuShare = (store.cpuSeconds() - cpuBefore) / store.drives.length / (ms / 1_000);
  const name = `idle for ${idleMs / 1_000} s`;
  return [
    [name, perNode("reads") + perNode("writes"), "disk accesses"],
    [name, 100 * cpuShare, "% of a core"],
  ];
}

/** Measures Skyring's startup with many files. MinIO and Garage would take too long to fill. */
async function measureStart(report: Report, program: Program): Promise<void> {
  const [files, perRequest, size] = [30_000, 60, 100];
  await using drive = await Drive.create();
  const place = () => ({ wrapper: drive.bootWrapper });
  await NodePool.with({ nodes: 1, folder: drive.path, program, place }, async (pool) => {
    const node = pool.node(0);
    await forEachConcurrent(Array(files / perRequest).keys(), 4, async () => {
      const batch = Array.from(
        { length: perRequest },
        (_, at) => ({ name: `photos/${at % 30}/${crypto.randomUUID()}`, size }),
      );
      const body = new Blob([
        `${JSON.stringify({ files: batch })}\n`,
        randomBytes(perRequest * size),
      ]);
      const { items } = await (await node.request("/api/uploads", { method: "POST", body })).json();
      assert.ok(items.every(({ status }: { status: number }) => status < 300));
    });
    await node.stop();
    await drive.remount();
    const before = drive.counts();
    await node.start();
    await pool.settled({ membersOnly: true });
    report.add("start with 30,000 files", drive.counts(before).seeks, "seeks");
  });
}
