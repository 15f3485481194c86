// `deno task bench --only uplinks [--rows a,b] [--systems a,b] [--runs N]` measures how uploads and
// downloads use emulated internet connections, beside the last release and Garage. It needs root.
// Each scene gets new pools, since nodes remember rates. The systems mostly wait for the network,
// so they run at the same time, each in its own.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { untilWhole } from "../lab/lab_pool.ts";
import { untilQuiet } from "../lab/site_workloads.ts";
import { Sites, startSkyring } from "../lab/sites.ts";
import { lastRelease, presentProgram, programOf } from "../release/releases.ts";
import { startGarage } from "./distance.ts";
import { quantile, type Report } from "./report.ts";
import { areInstalled } from "./rival_process.ts";
import { surviveLosses } from "./uplink_survival.ts";

const MB = 1e6;
const roundTripMs = 30;

type Figures = (readonly [name: string, value: number, unit: string])[];

/** What `--rows`, `--systems`, `--from` and `--mib` select. */
export interface UplinkOptions {
  readonly rows: readonly string[] | undefined;
  readonly systems: readonly string[] | undefined;
  /** For the scene "survival": a folder with real files, and how much of it to upload. */
  readonly from: string;
  readonly bytes: number;
}

interface Scene {
  /** The downlink and uplink of each site in Mbit/s. Uploads enter at the first. */
  readonly links: readonly (readonly [down: number, up: number])[];
  readonly measure: (sites: Sites, options: UplinkOptions) => Promise<Figures>;
}

/** Uploads that are measured against the rate of their limiting link. */
interface Workload {
  readonly limitMbit: number;
  readonly bytes: number;
  readonly files?: number;
  readonly atOnce?: number;
}

const equal = (count: number): Scene["links"] => Array(count).fill([20, 20]);
const uploads = (links: Scene["links"], workload: Workload): Scene => ({
  links,
  measure: (sites) => measureUploads(sites, workload),
});

const scenes: Readonly<Record<string, Scene>> = {
  equal: uploads(equal(3), { limitMbit: 20, bytes: 40 * MB }),
  five: uploads(equal(5), { limitMbit: 20, bytes: 40 * MB }),
  photos: uploads(equal(3), { limitMbit: 20, bytes: 4 * MB, files: 100, atOnce: 4 }),
  home: uploads([[50, 10], [100, 100], [16, 2]], { limitMbit: 10, bytes: 20 * MB }),
  office: uploads([[100, 100], [16, 2], [16, 2]], { limitMbit: 16, bytes: 20 * MB }),
  slow: uploads([[100, 100], [20, 20], [4, 4]], { limitMbit: 20, bytes: 20 * MB }),
  small: { links: equal(3), measure: measureSmallWrites },
  cut: { links: equal(3), measure: measureCut },
  mixed: { links: equal(3), measure: measureMixedPool },
  download: { links: Array(5).fill([100, 100]), measure: measureDownload },
  survival: { links: equal(3), measure: surviveLosses },
};

/** Runs the scenes in `rows`; by default all but "survival". */
export async function uplinkCosts(report: Report, options: UplinkOptions): Promise<void> {
  const known = Object.keys(scenes);
  const rows = options.rows ?? known.filter((name) => name !== "survival");
  assert.ok(rows.every((name) => known.includes(name)), `Expected rows among: ${known}`);
  const systems = await chooseSystems(report, options.systems);
  for (const row of rows) {
    const { links, measure } = scenes[row];
    report.heading(`${row}: ${links.map((link) => link.join("/")).join(", ")} Mbit/s down/up`);
    await using labs = new AsyncDisposableStack();
    const running: { readonly of: string; readonly sites: Sites }[] = [];
    for (const [of, start] of systems) {
      const sites = labs.use(await Sites.open("three sites", start, links.length));
      await sites.setRoundTrip(roundTripMs);
      for (const [at, [downMbit, upMbit]] of links.entries()) {
        await sites.host(at).shape({ downMbit, upMbit });
      }
      running.push({ of, sites });
    }
    const results = await Promise.all(
      running.map(async ({ of, sites }) =>
        (await measure(sites, options)).map(([name, value, unit]) => ({ of, name, value, unit }))
      ),
    );
    for (const [name, alike] of Map.groupBy(results.flat(), ({ name }) => name)) {
      report.compare(`${row}: ${name}`, alike[0].unit, alike);
    }
  }
}

async function chooseSystems(report: Report, names = ["checkout", "release", "garage"]) {
  const systems = new Map<string, (sites: Sites) => Promise<void>>();
  for (const name of names) {
    if (name === "checkout") systems.set(name, (sites) => startSkyring(sites, presentProgram));
    else if (name === "release") {
      const program = await programOf(lastRelease);
      systems.set(lastRelease.version, (sites) => startSkyring(sites, program));
    } else {
      assert.equal(name, "garage", "Expected systems among: checkout, release, garage");
      if (await areInstalled("garage")) systems.set("Garage", startGarage);
      else report.heading("Garage is not on the PATH, so it is not measured");
    }
  }
  return systems;
}

/** @returns the fewest copies of a block at the answer; NaN for Garage, which does not tell */
async function upload(sites: Sites, bytes: number): Promise<number> {
  const [name, body] = [crypto.randomUUID(), randomBytes(bytes)];
  if (sites.nodes.length === 0) return await sites.s3("PUT", `/${name}`, { body }).then(() => NaN);
  const response = await sites.node(0).request(`/api/files/${name}`, { method: "PUT", body });
  const answer = await response.json();
  assert.ok(response.ok, JSON.stringify(answer));
  return answer.replicas.least;
}

/** Runs `work`, and waits for idle links. @returns its duration, and the bytes that sites sent */
async function watch(sites: Sites, work: () => Promise<unknown>) {
  const read = () => Promise.all(sites.hosts.map((host) => host.sentBytes()));
  const [before, startedAt] = [await read(), performance.now()];
  await work();
  const seconds = (performance.now() - startedAt) / 1_000;
  await untilQuiet(async () => (await read()).reduce((sum, bytes) => sum + bytes));
  return { seconds, sent: (await read()).map((bytes, at) => bytes - before[at]) };
}

/** A first upload opens the connections, and is measured apart. */
async function measureUploads(
  sites: Sites,
  { limitMbit, bytes, files = 1, atOnce = 1 }: Workload,
  afterFirst = () => {},
): Promise<Figures> {
  const shareOf = (total: number, seconds: number) => 100 * total * 8 / MB / seconds / limitMbit;
  const firstBytes = Math.min(10 * MB, files * bytes / 4);
  const first = await watch(sites, () => upload(sites, firstBytes));
  afterFirst();
  const copies: number[] = [];
  let left = files;
  const { seconds, sent } = await watch(
    sites,
    () =>
      Promise.all(Array.from({ length: atOnce }, async () => {
        while (left-- > 0) copies.push(await upload(sites, bytes));
      })),
  );
  const [entry, ...others] = sent.map((one) => one / (files * bytes));
  const figures: Figures = [
    ["first upload", shareOf(firstBytes, first.seconds), "% of the link"],
    ["rate", shareOf(files * bytes, seconds), "% of the link"],
    ["sent by the entry", entry, "copies"],
    ["sent by the busiest owner", Math.max(...others), "copies"],
    ["at the answer", Math.min(...copies), "copies"],
    ["answers with under three copies", shortShareOf(copies), "%"],
  ];
  return figures.filter(([, value]) => !Number.isNaN(value));
}

/** NaN if the system does not tell. */
function shortShareOf(copies: readonly number[]): number {
  if (copies.some(Number.isNaN)) return NaN;
  return 100 * copies.filter((count) => count < 3).length / copies.length;
}

/** The two other owners lose their route to each other during an upload. */
async function measureCut(sites: Sites): Promise<Figures> {
  const cut = async () => {
    await waitFor(3_000);
    for (const [from, to] of [[1, 2], [2, 1]]) {
      await sites.host(from).must(["ip", "route", "add", "blackhole", sites.host(to).address]);
    }
  };
  let cutting: Promise<void> | undefined;
  const workload = { limitMbit: 20, bytes: 20 * MB };
  const figures = await measureUploads(sites, workload, () => void (cutting = cut()));
  await cutting;
  return figures;
}

/** One owner runs the last release. */
async function measureMixedPool(sites: Sites): Promise<Figures> {
  const [, owner] = sites.nodes;
  if (owner !== undefined) {
    await owner.stop();
    owner.program = await programOf(lastRelease);
    await owner.start();
    await untilWhole(sites.nodes);
  }
  return await measureUploads(sites, { limitMbit: 20, bytes: 40 * MB });
}

async function measureSmallWrites(sites: Sites): Promise<Figures> {
  const figures: Figures = [];
  for (const bytes of [4 * KiB, 256 * KiB, MiB, 4 * MiB]) {
    const times: number[] = [];
    while (times.length < 9) {
      const body = randomBytes(bytes);
      const startedAt = performance.now();
      await sites.s3("PUT", `/${crypto.randomUUID()}`, { body });
      times.push(performance.now() - startedAt);
      await waitFor(200 + bytes / 4_000);
    }
    figures.push([`PUT of ${bytes / KiB} KiB`, quantile(times, 0.5) / roundTripMs, "round trips"]);
  }
  return figures;
}

/** The last node downloads a file, of which it lacks two fifths, over uplinks of 10 Mbit/s. */
async function measureDownload(sites: Sites): Promise<Figures> {
  const body = randomBytes(40 * MB).toString("hex");
  await watch(sites, () => sites.s3("PUT", "/film", { body }));
  // Repair of a third copy would count as a part of the download.
  if (sites.nodes.length > 0) await untilWhole(sites.nodes, { membersOnly: false });
  for (const host of sites.hosts) await host.shape({ upMbit: 10 });
  const at = sites.hosts.length - 1;
  const { seconds, sent } = await watch(sites, async () => {
    assert.ok((await sites.s3("GET", "/film", { at })).text === body, "The download differs");
  });
  const holders = sent.slice(0, at);
  const total = holders.reduce((sum, bytes) => sum + bytes);
  return [
    ["from four uplinks", total * 8 / MB / seconds, "Mbit/s"],
    ["duration", seconds, "s"],
    ["sent by the busiest holder", 100 * Math.max(...holders) / total, "%"],
  ];
}
