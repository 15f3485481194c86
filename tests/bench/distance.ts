// `deno task bench --only distance [--rows a,b]` compares Skyring with Garage on emulated internet
// connections. It needs root. The benchmarks mostly wait for the network, so both stores run at the
// same time, each in its own emulated network.

import assert from "node:assert/strict";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import type { Program } from "../e2e/node_child.ts";
import type { LabHost } from "../lab/lab_host.ts";
import {
  repairHome,
  requestBehindFullQueue,
  sendPlainTcp,
  uploadAtOnce,
} from "../lab/site_workloads.ts";
import { type Layout, siteKey, Sites, startSkyring } from "../lab/sites.ts";
import { addedRoundTrips, fileOperations, s3Operations } from "./distance_operations.ts";
import { formGarage } from "./garage_cluster.ts";
import type { Report } from "./report.ts";
import { areInstalled } from "./rival_process.ts";

type Figures = (readonly [name: string, value: number, unit: string])[];
type Row = (sites: Sites) => Promise<Figures>;

/** A benchmark case: the number and size of concurrent uploads, and the uplink's properties. */
interface UploadCase {
  readonly count: number;
  readonly bytes: number;
  readonly upMbit: number;
  readonly roundTripMs?: number;
  readonly queueMs?: number;
  readonly loss?: number;
}

// The fastest rate comes first, because a TCP connection that was throttled speeds up only slowly.
const usualCases: readonly UploadCase[] = [
  { count: 1, bytes: 96 * MiB, upMbit: 100 },
  { count: 12, bytes: 2 * MiB, upMbit: 10 },
  { count: 1, bytes: 2 * MiB, upMbit: 1.5 },
  { count: 1, bytes: 2 * MiB, upMbit: 10, loss: 0.02 },
];
const extremeCases: readonly UploadCase[] = [
  { count: 32, bytes: 4 * MiB, upMbit: 100, roundTripMs: 300 },
  { count: 32, bytes: 512 * KiB, upMbit: 10, queueMs: 2_000 },
  { count: 32, bytes: 128 * KiB, upMbit: 1, roundTripMs: 300, queueMs: 2_000 },
  { count: 4, bytes: 512 * KiB, upMbit: 1, roundTripMs: 300, loss: 0.02 },
];

// Benchmarks that switch off the emulated network delay must come last. Nodes remember their
// shortest round trip for a while, which would distort any benchmark that follows.
const rowsByLayout: Readonly<Record<Layout, Readonly<Record<string, Row>>>> = {
  "three sites": {
    uploads: (sites) => measureUploads(sites, usualCases),
    extremes: (sites) => measureUploads(sites, extremeCases),
    queue: measureFullQueue,
    trips: measureRoundTrips,
  },
  office: { idle: measureIdle, repair: measureRepair, office: measureOffice },
};

/** Runs the benchmarks named in `rows`. By default, runs all except the one named "extremes". */
export async function distanceCosts(
  report: Report,
  { rows, program }: { readonly rows: readonly string[] | undefined; readonly program: Program },
): Promise<void> {
  const known = Object.values(rowsByLayout).flatMap(Object.keys);
  const wanted = rows ?? known.filter((name) => name !== "extremes");
  assert.ok(wanted.every((name) => known.includes(name)), `Expected rows among: ${known}`);
  const stores = new Map([["Skyring", (sites: Sites) => startSkyring(sites, program)]]);
  if (await areInstalled("garage")) stores.set("Garage", startGarage);
  else report.heading("Garage is not on the PATH, so only Skyring is measured");
  for (const layout of ["three sites", "office"] as const) {
    const chosen = Object.entries(rowsByLayout[layout]).filter(([name]) => wanted.includes(name));
    if (chosen.length === 0) continue;
    await using labs = new AsyncDisposableStack();
    const running: { readonly of: string; readonly sites: Sites }[] = [];
    for (const [of, start] of stores) {
      running.push({ of, sites: labs.use(await Sites.open(layout, start)) });
    }
    for (const [row, measure] of chosen) {
      report.heading(`${layout}: ${row}`);
      const results = await Promise.all(
        running.map(async ({ of, sites }) =>
          (await measure(sites)).map(([name, value, unit]) => ({ of, name, value, unit }))
        ),
      );
      for (const { name, unit } of results[0] ?? []) {
        const alike = results.flat().filter((each) => each.name === name && each.unit === unit);
        report.compare(name, unit, alike);
      }
    }
  }
}

/** Forms a cluster with one Garage node on each host. */
export function startGarage(sites: Sites): Promise<void> {
  const nodes = sites.hosts.map((host) => ({
    zone: sites.zoneOf(host),
    folder: host.home,
    s3Address: "0.0.0.0:8080",
    rpcAddress: `${host.address}:3901`,
    wrapper: host.wrapper,
    start: (command: readonly string[]) =>
      host.start(`exec setpriv --pdeathsig KILL '${command.join("' '")}'`),
  }));
  return formGarage(nodes, siteKey);
}

async function measureUploads(sites: Sites, cases: readonly UploadCase[]): Promise<Figures> {
  const figures: Figures = [];
  for (const { count, bytes, upMbit, roundTripMs = 100, queueMs = 100, loss = 0 } of cases) {
    await sites.setRoundTrip(roundTripMs);
    await sites.host(0).shape({ upMbit, queueMs, loss });
    const name = `${count} x ${bytes / MiB} MiB, ${upMbit} Mbit/s, ${roundTripMs} ms` +
      (loss > 0 ? `, ${100 * loss}% loss` : "") + (queueMs > 100 ? `, ${queueMs} ms queue` : "");
    const { failures, bytesPerByte, rate } = await uploadAtOnce(sites, { count, bytes });
    for (const failure of failures.slice(0, 1)) console.error(failure);
    figures.push([name, failures.length, "failed"]);
    if (loss > 0) continue;
    const tcpRate = await plainTcpRate(sites.host(0), sites.host(1));
    figures.push([name, 100 * rate / tcpRate, "% of TCP"], [name, bytesPerByte, "bytes per byte"]);
    if (upMbit < 100 || (await sites.host(0).run("command -v nc")).code !== 0) continue;
    const netcatShare = await netcatRate(sites, count * bytes) / tcpRate;
    figures.push([`${name}, by netcat`, 100 * netcatShare, "% of TCP"]);
  }
  await sites.setRoundTrip(100);
  return figures;
}

/** Payload bytes per second of plain TCP, after its slow start. */
async function plainTcpRate(from: LabHost, to: LabHost): Promise<number> {
  const payloadPerFrame = 1_448 / 1_514;
  await using _traffic = await sendPlainTcp(from, to);
  await waitFor(3_500);
  const [before, startedAt] = [await to.receivedBytes(), performance.now()];
  await waitFor(3_000);
  const bytes = await to.receivedBytes() - before;
  return payloadPerFrame * bytes / (performance.now() - startedAt) * 1_000;
}

/**
 * Bytes per second when two new TCP connections each carry one copy. On a fast connection, their
 * slow start and their recovery from losses can take a large part of the time.
 */
async function netcatRate(sites: Sites, bytes: number): Promise<number> {
  const [holders, port] = [[sites.host(1), sites.host(2)], 7_311];
  const received = Promise.all(holders.map((host) => host.run(`nc -l ${port} | wc -c`)));
  await waitFor(1_000);
  const startedAt = performance.now();
  const send = ({ address }: LabHost) =>
    sites.host(0).run(`head -c ${bytes} /dev/zero | nc -N ${address} ${port}`);
  await Promise.all(holders.map(send));
  for (const { text } of await received) assert.equal(Number(text), bytes);
  return 2 * bytes / (performance.now() - startedAt) * 1_000;
}

async function measureFullQueue(sites: Sites): Promise<Figures> {
  const { failures, durationsMs } = await requestBehindFullQueue(sites, 20);
  return [
    ["behind a full queue", durationsMs.length, "requests"],
    ["behind a full queue", failures.length, "failed"],
  ];
}

async function measureRoundTrips(sites: Sites): Promise<Figures> {
  await sites.host(0).shape({ upMbit: 100, queueMs: 100, loss: 0 });
  const [node] = sites.nodes;
  const operations = { ...s3Operations(sites, 0), ...node && await fileOperations(node) };
  const added = await addedRoundTrips(sites, operations);
  return added.map(([name, trips]) => [name, trips, "round trips"]);
}

async function measureOffice(sites: Sites): Promise<Figures> {
  const operations = [0, 1].flatMap((at) =>
    Object.entries(s3Operations(sites, at)).filter(([name]) => /PUT|GET|LIST/.test(name))
      .map(([name, run]) => [`${name} at office node ${at + 1}`, run] as const)
  );
  const added = await addedRoundTrips(sites, Object.fromEntries(operations));
  return added.map(([name, trips]) => [name, trips, "round trips"]);
}

async function measureIdle(sites: Sites): Promise<Figures> {
  // Measure for a full minute, because nodes send some background messages only once a minute.
  const [home, seconds] = [sites.host(2), 60];
  const total = async () => await home.sentBytes() + await home.receivedBytes();
  await waitFor(20_000);
  const before = await total();
  await waitFor(seconds * 1_000);
  return [["idle home node", (await total() - before) / seconds * 30 * 86_400 / 1e9, "GB a month"]];
}

/**
 * Measures repair over a slow connection. Garage is skipped, because the benchmark needs to restart
 * and query a Skyring node.
 */
async function measureRepair(sites: Sites): Promise<Figures> {
  if (sites.nodes.length === 0) return [];
  const { bytesPerByte, rate } = await repairHome(sites, 40 * MiB);
  const share = rate / await plainTcpRate(sites.host(0), sites.host(2));
  const name = "repair of 40 MiB, 10 Mbit/s";
  return [[name, 100 * share, "% of TCP"], [name, bytesPerByte, "bytes per byte"]];
}
