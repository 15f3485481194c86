// Skyring beside its rivals, in one run on one machine: small values under load and alone, a large
// file, and the same content again. The stores take turns in short rounds, so that other work on
// the machine meets them all. The first puts and the first large file have rows of their own,
// because V8 still compiles the code for them.

import type { Contender } from "./contender.ts";
import { startEtcd } from "./etcd_members.ts";
import { startGluster } from "./gluster_volume.ts";
import { connectLean, lending } from "./lean_client.ts";
import { createFleet, type Fleet } from "./node_fleet.ts";
import { quantile, type Report } from "./report.ts";
import type { Bench } from "./scenarios.ts";
import { newSalt, pushFile } from "./transfers.ts";

const MB = 1e6;
const GiB = 2 ** 30;
const valueBytes = 1_024;
const rounds = 3;
const roundMs = 2_500;
/** Work that a store puts off until after its answer counts too. */
const settleMs = 500;

/** What is measured of Skyring. `route`: where small values go, without the key. */
export interface RivalOptions {
  readonly nodes: number;
  readonly route: string;
}

/** Adds the rows of all stores that are installed. */
export async function rivals(bench: Bench, options: RivalOptions): Promise<void> {
  const { report, folder } = bench;
  const contenders: Contender[] = [];
  try {
    contenders.push(await startSkyring(bench, options));
    for (const [name, start] of [["etcd", startEtcd], ["GlusterFS", startGluster]] as const) {
      const started = await start(folder);
      if (typeof started === "string") console.log(`${name} is skipped: ${started}`);
      else contenders.push(started);
    }
    report.heading(`Skyring (${options.nodes} nodes) and rivals; x: times the figure of Skyring`);
    await smallValues(report, contenders);
    await largeFile(bench, contenders);
  } finally {
    for (const contender of contenders) await contender.stop();
  }
}

async function startSkyring(bench: Bench, { nodes, route }: RivalOptions): Promise<Contender> {
  const fleet = createFleet(bench);
  try {
    await fleet.add();
    await Promise.all(Array.from({ length: nodes - 1 }, () => fleet.add()));
    await fleet.untilReady(nodes);
  } catch (error) {
    await fleet.stop();
    throw error;
  }
  return skyring(fleet, route);
}

function skyring(fleet: Fleet, route: string): Contender {
  const url = fleet.nodes.at(-1)?.url ?? "";
  const clients = lending(() => connectLean(url));
  return {
    name: "Skyring",
    put: (key, value) => clients.use((client) => client.ask("PUT", `${route}/${key}`, value)),
    get: (key) => clients.use((client) => client.ask("GET", `${route}/${key}`)),
    write: (name, { bytes, salt }) => pushFile({ url, name, bytes }, { replicas: 3, salt }),
    cpuSeconds: () => fleet.cpuSeconds(),
    stop: () => {
      clients.close();
      return fleet.stop();
    },
  };
}

async function smallValues(report: Report, contenders: readonly Contender[]): Promise<void> {
  const stored = new Map<Contender, number>();
  const put = async (contender: Contender) => {
    const key = stored.get(contender) ?? 0;
    stored.set(contender, key + 1);
    await contender.put(`key-${key}`, crypto.getRandomValues(new Uint8Array(valueBytes)));
  };
  const get = async (contender: Contender) => {
    const key = Math.floor(Math.random() * (stored.get(contender) ?? 0));
    const bytes = await contender.get(`key-${key}`);
    if (bytes < valueBytes) throw new Error(`Cannot read key-${key}: ${bytes} bytes came`);
  };
  for (const contender of contenders) await load(contender, { lanes: 32, job: put });
  const works = [
    { name: "first 1 KiB puts, 32 clients", lanes: 32, job: put },
    { name: "1 KiB puts, 32 clients", lanes: 32, job: put },
    { name: "1 KiB gets, 32 clients", lanes: 32, job: get },
    { name: "1 KiB puts, one at a time", lanes: 1, job: put },
  ];
  for (const work of works) tell(report, work.name, await inTurns(contenders, work));
}

interface Work {
  readonly lanes: number;
  readonly job: (contender: Contender) => Promise<void>;
}

/** What some rounds of one store gave. */
interface Load {
  seconds: number;
  cpuSeconds: number;
  readonly tookMs: number[];
}

async function inTurns(
  contenders: readonly Contender[],
  work: Work,
): Promise<ReadonlyMap<string, Load>> {
  const loads = new Map<string, Load>();
  for (let round = 0; round < rounds; round++) {
    for (const contender of contenders) {
      const sum = loads.get(contender.name) ?? { seconds: 0, cpuSeconds: 0, tookMs: [] };
      loads.set(contender.name, sum);
      const { seconds, cpuSeconds, tookMs } = await load(contender, work);
      sum.seconds += seconds;
      sum.cpuSeconds += cpuSeconds;
      sum.tookMs.push(...tookMs);
    }
  }
  return loads;
}

async function load(contender: Contender, { lanes, job }: Work): Promise<Load> {
  const tookMs: number[] = [];
  const cpu = contender.cpuSeconds();
  const startMs = performance.now();
  const lane = async () => {
    while (performance.now() - startMs < roundMs) {
      const askedMs = performance.now();
      await job(contender);
      tookMs.push(performance.now() - askedMs);
    }
  };
  await Promise.all(Array.from({ length: lanes }, lane));
  const seconds = (performance.now() - startMs) / 1_000;
  await new Promise((resolve) => setTimeout(resolve, settleMs));
  return { seconds, cpuSeconds: contender.cpuSeconds() - cpu, tookMs };
}

function tell(report: Report, name: string, loads: ReadonlyMap<string, Load>): void {
  const compare = (what: string, unit: string, figure: (load: Load) => number) =>
    report.compare(
      `${name}${what}`,
      unit,
      [...loads].map(([of, load]) => ({ of, value: figure(load) })),
    );
  compare("", "a second", ({ tookMs, seconds }) => tookMs.length / seconds);
  compare(": median", "ms", ({ tookMs }) => quantile(tookMs, 0.5));
  compare(": p99", "ms", ({ tookMs }) => quantile(tookMs, 0.99));
  compare(": CPU each", "ms", ({ cpuSeconds, tookMs }) => cpuSeconds / tookMs.length * 1_000);
}

/** New content twice, then the same under another name. */
async function largeFile(
  { report, bytes }: Bench,
  contenders: readonly Contender[],
): Promise<void> {
  const [first, second] = [newSalt(), newSalt()];
  const gib = (bytes / GiB).toFixed(2);
  for (const name of ["first", "new", "again"]) {
    const file = { bytes, salt: name === "first" ? first : second };
    const found: { of: string; rate: number; cpu: number }[] = [];
    for (const contender of contenders) {
      if (contender.write === undefined) continue;
      const cpu = contender.cpuSeconds();
      const seconds = await contender.write(name, file);
      await new Promise((resolve) => setTimeout(resolve, settleMs));
      const spent = (contender.cpuSeconds() - cpu) / (bytes / GiB);
      found.push({ of: contender.name, rate: bytes / MB / seconds, cpu: spent });
    }
    const title = `${gib} GiB, three copies, ${name}`;
    report.compare(title, "MB/s", found.map(({ of, rate }) => ({ of, value: rate })));
    report.compare(`${title}: CPU`, "s/GiB", found.map(({ of, cpu }) => ({ of, value: cpu })));
  }
}
