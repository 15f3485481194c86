// The bench: `deno task bench [--mib N] [--files N] [--keys N] [--big] [--only a,b]`. Real node
// processes with their documented rights, on this machine, loopback; the limits of the machine are
// measured in the same run, since only shares of them say anything. Prints rows as they come and
// writes them to bench-results/ as JSON. Sections: limits, store, one, keys, tab, idle, push, s3,
// pull, small, heal, big, settled, ring, rivals, features, and those of `longParts`.

import assert from "node:assert/strict";
import { cpus as processors } from "node:os";
import { join, resolve } from "node:path";
import process from "node:process";
import { parseArgs } from "node:util";
import { buildFor } from "../gate/run_suites.ts";
import { lastRelease, presentProgram, programOf } from "../release/releases.ts";
import { againstRelease } from "./against_release.ts";
import { agedCosts } from "./aged.ts";
import { backupRates, listRates } from "./backup_rates.ts";
import { changedBlocks } from "./changed_blocks.ts";
import { coderRates } from "./coder_rates.ts";
import { crowdCosts } from "./crowd_bench.ts";
import { diskCosts } from "./disks.ts";
import { distanceCosts } from "./distance.ts";
import { edgeCosts } from "./edge.ts";
import { erasureCost } from "./erasure_cost.ts";
import { featureCosts } from "./features/features.ts";
import { folderCosts } from "./folder_costs.ts";
import { footprint } from "./footprint.ts";
import { diskRate, hashRate } from "./machine_rates.ts";
import { healing } from "./healing.ts";
import { manyNodes } from "./many_nodes.ts";
import { checkout, createFleet, type Fleet } from "./node_fleet.ts";
import { type RawPair, startRawPair } from "./raw_stream.ts";
import { pullFromFive, pullFromOne } from "./remote_pull.ts";
import { freezeMemory } from "./freeze_memory.ts";
import { keyRates } from "./key_rates.ts";
import { overload } from "./overload.ts";
import { peakMemory } from "./peak_memory.ts";
import { poolSizeCosts } from "./pool_size.ts";
import { replacementCosts } from "./replacement.ts";
import { Report } from "./report.ts";
import { rivals } from "./rivals.ts";
import { ringCost } from "./ring_cost.ts";
import { s3Rates } from "./s3_rates.ts";
import { settledPool } from "./settled_pool.ts";
import { sizeCosts } from "./size.ts";
import { startTimes } from "./start_times.ts";
import { storeRates } from "./store_rates.ts";
import { syncCosts } from "./sync.ts";
import { terabyteCosts } from "./terabytes/terabytes.ts";
import { uplinkCosts } from "./uplinks.ts";
import { versus } from "./versus.ts";
import { voterCost } from "./voter_cost.ts";
import { tabRates } from "./tab_bench.ts";
import {
  type Bench,
  bigFile,
  clientRate,
  formFive,
  idle,
  oneNode,
  peaks,
  pushThree,
  smallFiles,
} from "./scenarios.ts";

const MB = 1e6;
const MiB = 2 ** 20;
const GiB = 2 ** 30;
const runMsMax = 30 * 60_000;
const fillMsMax = 4 * runMsMax;

const { values: args } = parseArgs({
  options: {
    /** The size of a large file, and the number of small ones. `features` has lower defaults. */
    mib: { type: "string" },
    files: { type: "string" },
    keys: { type: "string", default: "20000" },
    big: { type: "boolean", default: false },
    only: { type: "string" },
    /** Folder for CPU profiles of the nodes. */
    profile: { type: "string" },
    /** For settled: how many blocks each node holds. */
    blocks: { type: "string", default: "200000" },
    /** For settled, ring, many and rivals: how many nodes. For rivals: where small values go. */
    nodes: { type: "string" },
    route: { type: "string", default: "/api/kv" },
    /** For size: numbers of objects, a folder that keeps them, and seconds of an idle node. */
    objects: { type: "string", default: "100000,1000000" },
    keep: { type: "string" },
    rest: { type: "string", default: "40" },
    /** The file counts to measure in the `folders` and `sync` benchmarks, separated by commas. */
    sizes: { type: "string", default: "10000,100000" },
    "last-release": { type: "boolean", default: false },
    /** For versus: also measures the last two releases. */
    "two-releases": { type: "boolean", default: false },
    /**
     * Options of the `aged` benchmark, which also takes --sizes, --keep and --nodes (1 or 3).
     * --browse keeps the last pool running for that many minutes. --memory-mb limits each node's
     * memory. The kernel enforces the limit if --cgroup names a parent cgroup; otherwise the
     * benchmark only checks the peak. `overload` takes these two as well.
     */
    browse: { type: "string", default: "0" },
    "memory-mb": { type: "string" },
    cgroup: { type: "string" },
    /** A folder with real files (many, uplinks); how many nodes start at once (many). */
    from: { type: "string", default: "/usr/bin" },
    joiners: { type: "string", default: "3" },
    /** For terabytes: the sizes of the models, and the size of the node that they stand for. */
    gib: { type: "string", default: "256,1024" },
    "as-tib": { type: "string", default: "4" },
    /** For pools: their numbers of nodes. */
    pools: { type: "string", default: "3,12,25" },
    /** For features: the seed of the first run, and an installed `skyring` to measure. */
    seed: { type: "string", default: "1" },
    command: { type: "string" },
    allocations: { type: "boolean", default: false },
    /** For crowd: the size of the class. */
    visitors: { type: "string", default: "30" },
    /** Which measurements to run, in benchmarks such as `versus`, `crowd` and `distance`. */
    rows: { type: "string" },
    /** For uplinks: which of checkout, release and garage to measure. */
    systems: { type: "string" },
    /** The rate of the connection. For changed: 20, or 0 for no limit. For crowd: 1. */
    mbit: { type: "string" },
    "round-ms": { type: "string", default: "1500" },
    /** How often to run each of `longParts`, with new processes. Adds medians and ranges. */
    runs: { type: "string", default: "1" },
  },
});
const chosen = args.only?.split(",");
const runs = Number(args.runs);
assert.ok(Number.isInteger(runs) && runs > 0, "Expected a positive whole number for --runs");
const wants = (section: string) =>
  chosen === undefined ? section !== "big" || args.big : chosen.includes(section);

/** Sections that start their own nodes and take minutes. They run only when --only names them. */
const longParts: Readonly<Record<string, (bench: Bench) => Promise<void>>> = {
  aged: (bench) =>
    agedCosts(bench, {
      counts: args.sizes.split(",").map(Number),
      nodes: Number(args.nodes ?? 1),
      kept: args.keep && resolve(args.keep),
      browseMs: 60_000 * Number(args.browse),
      memory: args["memory-mb"]
        ? { bytes: MB * Number(args["memory-mb"]), cgroup: args.cgroup }
        : undefined,
    }),
  changed: async (bench) =>
    changedBlocks(bench, {
      tools: args.rows?.split(","),
      megabits: Number(args.mbit ?? 20),
      program: args["last-release"] ? await programOf(lastRelease) : presentProgram,
    }),
  coder: ({ report }) => Promise.resolve(coderRates(report)),
  crowd: ({ report }) =>
    crowdCosts(report, {
      rows: args.rows?.split(","),
      visitors: Number(args.visitors),
      mbit: Number(args.mbit ?? 1),
    }),
  disks: async (bench) =>
    diskCosts(bench, {
      rows: args.rows?.split(","),
      program: args["last-release"] ? await programOf(lastRelease) : presentProgram,
      idleMs: 1_000 * Number(args.rest),
    }),
  distance: async ({ report }) =>
    distanceCosts(report, {
      rows: args.rows?.split(","),
      program: args["last-release"] ? await programOf(lastRelease) : presentProgram,
    }),
  edge: (bench) => edgeCosts(bench, args.rows?.split(",")),
  erasure: erasureCost,
  folders: async (bench) =>
    folderCosts(bench, {
      counts: args.sizes.split(",").map(Number),
      program: args["last-release"] ? await programOf(lastRelease) : presentProgram,
    }),
  footprint,
  many: (bench) =>
    manyNodes(bench, {
      nodes: Number(args.nodes ?? 24),
      from: args.from,
      joiners: Number(args.joiners),
    }),
  freeze: freezeMemory,
  memory: peakMemory,
  overload: (bench) =>
    overload(bench, { bytes: MB * Number(args["memory-mb"] ?? 1_000), cgroup: args.cgroup }),
  release: (bench) => againstRelease(bench, 1_000 * Number(args.rest)),
  replace: ({ report, smallFiles }) =>
    replacementCosts(report, { files: smallFiles, rows: args.rows?.split(",") }),
  start: (bench) => startTimes(bench, args.rows?.split(",")),
  sync: async (bench) =>
    syncCosts(bench, {
      tools: args.rows?.split(","),
      counts: args.sizes.split(",").map(Number),
      idleMs: 1_000 * Number(args.rest),
      program: args["last-release"] ? await programOf(lastRelease) : presentProgram,
    }),
  terabytes: (bench) =>
    terabyteCosts(bench, {
      sizesGib: args.gib.split(",").map(Number),
      asTib: Number(args["as-tib"]),
      rows: args.rows?.split(","),
      kept: args.keep && resolve(args.keep),
    }),
  uplinks: ({ report, bytes }) =>
    uplinkCosts(report, {
      rows: args.rows?.split(","),
      systems: args.systems?.split(","),
      from: args.from,
      bytes,
    }),
  voters: voterCost,
  versus: (bench) =>
    versus(bench, {
      rows: args.rows?.split(","),
      roundMs: Number(args["round-ms"]),
      releases: args["two-releases"] ? 2 : Number(args["last-release"]),
    }),
  size: (bench) =>
    sizeCosts(bench, {
      counts: args.objects.split(",").map(Number),
      kept: args.keep,
      idleMs: 1_000 * Number(args.rest),
    }),
  pools: (bench) => poolSizeCosts(bench, args.pools.split(",").map(Number)),
};

async function limits({ report, folder, bytes }: Bench): Promise<void> {
  report.add("SHA-256, one thread", hashRate() / MB, "MB/s");
  report.add("disk: new 256 KiB files, synced", await diskRate(folder) / MB, "MB/s", "8 at once");
  report.add("client: making bodies", await clientRate(bytes) / MB, "MB/s");
}

async function five(bench: Bench): Promise<void> {
  let fleet: Fleet = createFleet(bench);
  try {
    fleet = await formFive(bench);
    if (wants("idle")) await idle(bench, fleet);
    if (wants("push")) await pushThree(bench, fleet);
    if (wants("s3")) await s3Rates(bench, fleet);
    if (wants("small")) await smallFiles(bench, fleet);
    if (wants("big")) await bigFile(bench, fleet, 5 * GiB);
    if (wants("pull")) {
      await besideRaw((raw) => pullFromFive(bench, fleet, raw));
    }
    peaks(bench, fleet);
  } finally {
    await fleet.stop();
  }
}

async function besideRaw(measure: (raw: RawPair) => Promise<void>): Promise<void> {
  const raw = await startRawPair();
  try {
    await measure(raw);
  } finally {
    await raw.stop();
  }
}

async function run(): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "skyring-bench-" });
  const report = new Report();
  const bench: Bench = {
    report,
    folder,
    bytes: Number(args.mib ?? 512) * MiB,
    smallFiles: Number(args.files ?? 10_000),
    keys: Number(args.keys),
    flags: args.profile === undefined ? [] : ["--cpu-prof", `--cpu-prof-dir=${args.profile}`],
  };
  try {
    const [cpus, model] = [navigator.hardwareConcurrency, processors()[0]?.model];
    const load = Deno.loadavg()[0]?.toFixed(1);
    report.add("processors", cpus, "", `${model}, Deno ${Deno.version.deno}, load ${load}`);
    if (wants("limits")) await limits(bench);
    if (wants("store")) await storeRates(report, folder);
    if (wants("one")) await oneNode(bench);
    if (wants("keys") || wants("small")) await keyRates(bench);
    if (wants("tab")) await tabRates(bench);
    if (wants("pull")) await besideRaw((raw) => pullFromOne(bench, raw));
    if (["idle", "push", "s3", "small", "big", "pull"].some(wants)) await five(bench);
    if (wants("heal")) await besideRaw((raw) => healing(bench, raw));
    const nodes = Number(args.nodes ?? 5);
    if (wants("settled")) await settledPool(bench, { nodes, blocks: Number(args.blocks) });
    if (wants("ring")) await ringCost(bench, nodes);
    if (wants("s3")) {
      await listRates(report, folder);
      await backupRates(bench);
    }
    if (wants("rivals")) await rivals(bench, { nodes, route: args.route });
    if (chosen?.includes("features")) {
      await featureCosts(bench, {
        rows: args.rows?.split(","),
        sizes: { files: Number(args.files ?? 3_000), mib: Number(args.mib ?? 256) },
        seeds: Array.from({ length: runs }, (_, run) => Number(args.seed) + run),
        restMs: 1_000 * Number(args.rest),
        command: args.command && resolve(args.command),
        countsAllocations: args.allocations,
      });
    }
    for (let run = 0; run < runs; run++) {
      const runFolder = await Deno.makeTempDir({ dir: folder });
      for (const name of chosen ?? []) await longParts[name]?.({ ...bench, folder: runFolder });
      await Deno.remove(runFolder, { recursive: true });
    }
    if (runs > 1) {
      report.heading(`Medians of ${runs} runs`);
      report.summarize();
    }
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
  const results = join(checkout, "bench-results");
  await Deno.mkdir(results, { recursive: true });
  const at = new Date().toISOString();
  const path = join(results, `${at.replaceAll(":", "-")}.json`);
  const machine = { arch: process.arch, cpus: navigator.hardwareConcurrency };
  await Deno.writeTextFile(path, JSON.stringify({ at, machine, rows: report.rows }, null, 2));
  console.log(`\nwritten to ${path}`);
}

const bound = setTimeout(
  () => {
    console.error("bench: ended after its time limit");
    Deno.exit(1); // the nodes end with the pipes that this process holds
  },
  chosen?.some((name) =>
      ["aged", "size", "folders", "crowd", "sync", "terabytes", "features"].includes(name)
    )
    ? runs * fillMsMax
    : runs * runMsMax,
);
if (args.only !== "features") await buildFor([]);
await run();
clearTimeout(bound);
Deno.exit(0); // libp2p's listener keeps the process alive after its stop
