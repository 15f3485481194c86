// Skyring beside MinIO and Garage over S3, and beside its own gateway and earlier releases. Each
// row ends with a ratio and its goal. A rival that is not installed is left out (conda-forge:
// minio-server, garage, s5cmd).

import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { formatSize } from "../../shared/base/units.ts";
import { succeed } from "../release/releases.ts";
import { folderPushes } from "./folder_push.ts";
import { type Figure, quantile, rangeOf, type Report } from "./report.ts";
import { areInstalled } from "./rival_process.ts";
import { region } from "./s3_client.ts";
import {
  fill,
  firstReads,
  inTurns,
  orderOf,
  type Read,
  readsOf,
  steadyUploads,
  type Tally,
} from "./s3_reads.ts";
import { isInstalled, type S3Store, startStore, type StoreName } from "./s3_stores.ts";
import type { Bench } from "./scenarios.ts";

/** The rows, and the rivals of each. */
const rivalsOf = {
  range: ["MinIO", "Garage"],
  head: ["Garage"],
  get4k: ["MinIO"],
  put4k: ["MinIO"],
  steady: ["MinIO"],
  get1m: ["Garage"],
  fresh: ["Garage"],
  fresh4k: ["MinIO"],
  large: ["MinIO"],
  gateway: [],
  six: [],
  put: ["MinIO"],
  fair: [],
  push: [],
  start: ["MinIO"],
} as const satisfies Record<string, readonly StoreName[]>;
type Row = keyof typeof rivalsOf;

const readGoals = { range: 1.2, head: 0.65, get4k: 3, put4k: 1.5, get1m: 1.2, large: 1 } as const;
const earlierReleases = ["last release", "release before"] as const;
const putRuns = 5;
const startRuns = 3;

export interface VersusOptions {
  /** All by default. */
  readonly rows: readonly string[] | undefined;
  readonly roundMs: number;
  /** How many earlier releases to measure too, each as a three-node pool: 0, 1 or 2. */
  readonly releases: number;
}

/** Adds the rows. The large upload has `bench.bytes`, and ranges read a quarter of that. */
export async function versus(bench: Bench, options: VersusOptions): Promise<void> {
  const { report, folder } = bench;
  const rows = (options.rows ?? Object.keys(rivalsOf)).map(checkedRow);
  const names: StoreName[] = [];
  for (const name of new Set(["Skyring" as const, ...rows.flatMap((row) => rivalsOf[row])])) {
    if (await isInstalled(name)) names.push(name);
    else console.log(`${name} is skipped: it is not installed`);
  }
  names.push(...earlierReleases.slice(0, options.releases));
  report.heading("Skyring (three nodes) and rivals; x: times the figure of Skyring");
  if (rows.includes("start")) await starts(bench, names.filter((name) => isIn("start", name)));
  if (rows.includes("steady")) {
    await uploadsAlone(bench, { ...options, names: names.filter((name) => isIn("steady", name)) });
  }
  const overS3 = rows.filter((row) => !["start", "steady", "push", "six", "fair"].includes(row));
  const needed = names.filter((name) => overS3.some((row) => isIn(row, name)));
  await withStores(bench, needed, async (stores) => {
    await reads(bench, { ...options, rows, stores });
    if (rows.includes("put")) await puts(bench, stores.filter(({ name }) => isIn("put", name)));
  });
  if (rows.includes("six")) {
    const read = (stores: readonly S3Store[]) => readsOfSix(bench, { ...options, stores });
    const rival = await isInstalled("MinIO 4+2") ? ["MinIO 4+2" as const] : [];
    await withStores(bench, ["Skyring", "Skyring, six nodes", ...rival], read);
  }
  if (rows.includes("fair") && await isInstalled("MinIO with TLS")) {
    const names = ["Skyring 2+2", "MinIO with TLS"] as const;
    await withStores(bench, names, (stores) => puts(bench, stores));
  } else if (rows.includes("fair")) console.log("fair is skipped: it needs minio and openssl");
  if (!rows.includes("push")) return;
  const name = `upload -r of ${bench.smallFiles} files`;
  const tallies = await folderPushes(folder, bench.smallFiles);
  tellGoal(report, name, { figures: tell(report, name, tallies), atLeast: 1.25 });
}

/** Starts stores for some rows, and adds their peaks of memory. */
async function withStores(
  { report, folder }: Bench,
  names: readonly StoreName[],
  measure: (stores: readonly S3Store[]) => Promise<void>,
): Promise<void> {
  const stores: S3Store[] = [];
  try {
    for (const name of names) stores.push(await startStore(name, folder));
    await measure(stores);
    const peaks = stores.map(({ name, peakBytes }) => ({ of: name, value: peakBytes() / MiB }));
    if (peaks.length > 0) report.compare("peak of the largest process", "MiB", peaks);
  } finally {
    await Promise.all(stores.map((store) => store.stop()));
  }
}

/** Among three nodes, the one that is asked holds every block. Among six it must fetch them. */
async function readsOfSix(
  { report, bytes }: Bench,
  { stores: [three, six, ...rivals], roundMs }: VersusOptions & { stores: readonly S3Store[] },
): Promise<void> {
  if (three === undefined || six === undefined) return;
  const ways = [
    { ...three, name: "3 nodes" },
    { ...six, name: "6 nodes" },
    { ...six, name: "6 in 4+2", below: "coded/" },
    ...rivals,
  ];
  const { range, get1m } = readsOf(bytes);
  for (const read of [range, get1m]) {
    for (const way of ways) await fill(way, read);
    const { first, later } = await inTurns(ways, { read, roundMs });
    report.compare(`${read.name}: first round`, "a second", ratesOf(first));
    tellGoal(report, read.name, { figures: tell(report, read.name, later).slice(2), atLeast: 1 });
  }
}

function checkedRow(row: string): Row {
  if (Object.hasOwn(rivalsOf, row)) return row as Row;
  throw new Error(`Cannot measure ${row}: the rows are ${Object.keys(rivalsOf).join(", ")}`);
}

function isIn(row: Row, name: string): boolean {
  return ["Skyring", ...earlierReleases, ...rivalsOf[row]].includes(name);
}

async function starts({ report, folder }: Bench, names: readonly StoreName[]): Promise<void> {
  const runs = names.map((of) => ({ of, values: [] as number[] }));
  for (let run = 0; run < startRuns; run++) {
    for (const { of, values } of runs) {
      const store = await startStore(of, folder);
      values.push(store.startSeconds);
      await store.stop();
    }
  }
  const name = "start to the first write";
  report.compare(name, "s", medians(runs));
  tellGoal(report, name, { figures: medians(runs), atMost: 1 });
}

/** Each store runs alone, so that work which it defers counts against its own rate. */
async function uploadsAlone(
  { report, folder }: Bench,
  { names, roundMs }: VersusOptions & { names: readonly StoreName[] },
): Promise<void> {
  const sizes = [4 * KiB, 64 * KiB, MiB].map((bytes) => ({ bytes, tallies: [] as Tally[] }));
  for (const name of names) {
    const store = await startStore(name, folder);
    try {
      for (const { bytes, tallies } of sizes) {
        tallies.push(await steadyUploads(store, { objectBytes: bytes, roundMs }));
      }
    } finally {
      await store.stop();
    }
  }
  for (const { bytes, tallies } of sizes) {
    const name = `steady PUT of ${formatSize(bytes)}`;
    tellGoal(report, name, { figures: tell(report, name, tallies), atLeast: 1 });
  }
}

async function reads(
  { report, bytes }: Bench,
  { rows, stores, roundMs }: VersusOptions & { rows: readonly Row[]; stores: readonly S3Store[] },
): Promise<void> {
  const kinds = readsOf(bytes);
  const filled = new Set<string>();
  const measure = async (read: Read, some: readonly S3Store[]) => {
    for (const { door } of some) {
      if (!filled.has(`${door.id} ${read.folder}`)) await fill({ door }, read);
      filled.add(`${door.id} ${read.folder}`);
    }
    return await inTurns(some, { read, roundMs });
  };
  for (const row of ["range", "head", "get4k", "get1m", "large", "put4k"] as const) {
    if (!rows.includes(row)) continue;
    const { name } = kinds[row];
    const { first, later } = await measure(kinds[row], stores.filter((one) => isIn(row, one.name)));
    report.compare(`${name}: first round`, "a second", ratesOf(first));
    tellGoal(report, name, { figures: tell(report, name, later), atLeast: readGoals[row] });
  }
  for (const [row, kind] of [["fresh", "get1m"], ["fresh4k", "get4k"]] as const) {
    if (!rows.includes(row)) continue;
    const name = `${kinds[kind].name} that was just written`;
    const tallies = await firstReads(stores.filter((one) => isIn(row, one.name)), kinds[kind]);
    tellGoal(report, name, { figures: tell(report, name, tallies), atLeast: readGoals[kind] });
  }
  const [node] = stores;
  if (!rows.includes("gateway") || node?.gateway === undefined) return;
  const ways = [{ ...node, name: "a node" }, { ...node, name: "the gateway", door: node.gateway }];
  for (const read of [kinds.get4k, kinds.get1m]) {
    const name = `gateway, ${read.name}`;
    const tallies = (await measure(read, ways)).later.toReversed();
    tell(report, name, tallies);
    tellGoal(report, `${name}: CPU`, { figures: costsOf(tallies), atMost: 1.4 });
  }
}

async function puts({ report, folder, bytes }: Bench, stores: readonly S3Store[]): Promise<void> {
  if (!await areInstalled("s5cmd")) return console.log("put is skipped: s5cmd is not installed");
  const path = join(folder, "large");
  const runs = stores.map((store) => ({ store, rates: [] as number[], costs: [] as number[] }));
  for (let run = 0; run < putRuns; run++) {
    writeNewContent(path, bytes);
    for (const { store: { door, cpuSeconds }, rates, costs } of orderOf(runs, run)) {
      const [cpu, startMs] = [cpuSeconds(), performance.now()];
      const endpoint = door.certificate === undefined
        ? ["--endpoint-url", `http://127.0.0.1:${door.port}`]
        : ["--no-verify-ssl", "--endpoint-url", `https://127.0.0.1:${door.port}`];
      await succeed("s5cmd", [...endpoint, "cp", path, `s3://bench/put/${run}`], {
        env: {
          AWS_ACCESS_KEY_ID: door.id,
          AWS_SECRET_ACCESS_KEY: door.secret,
          AWS_REGION: region,
          AWS_EC2_METADATA_DISABLED: "true",
        },
      });
      rates.push(bytes / MiB / ((performance.now() - startMs) / 1_000));
      costs.push((cpuSeconds() - cpu) / (bytes / 2 ** 30));
    }
  }
  const name = `PUT of ${formatSize(bytes)} by s5cmd`;
  const of = (field: "rates" | "costs") =>
    medians(runs.map((run) => ({ of: run.store.name, values: run[field] })));
  report.compare(name, "MiB/s", of("rates"));
  report.compare(`${name}: CPU`, "s/GiB", of("costs"));
  for (const { store, rates } of runs.slice(1)) {
    const ratios = rates.map((rate, run) => runs[0].rates[run] / rate);
    report.add(`${name}: median ratio`, quantile(ratios, 0.5), `of ${store.name}`, rangeOf(ratios));
  }
  tellGoal(report, name, { figures: of("rates"), atLeast: 1 });
}

/** Makes every block of a file new, so that no store can skip one. */
function writeNewContent(path: string, bytes: number): void {
  using file = Deno.openSync(path, { write: true, create: true });
  const stampBytes = file.statSync().size < bytes ? MiB : 16;
  for (let at = 0; at < bytes; at += MiB) {
    file.seekSync(at, Deno.SeekMode.Start);
    file.writeSync(randomBytes(Math.min(stampBytes, bytes - at)));
  }
  file.syncSync();
}

function medians(runs: readonly { of: string; values: readonly number[] }[]): Figure[] {
  return runs.map(({ of, values }) => ({ of, value: quantile(values, 0.5) }));
}

function ratesOf(tallies: readonly Tally[]): Figure[] {
  return tallies.map(({ of, perSecond }) => ({ of, value: perSecond }));
}

function costsOf(tallies: readonly Tally[]): Figure[] {
  return tallies.map(({ of, cpuMs }) => ({ of, value: cpuMs }));
}

/** Adds rates and processor time. @returns the rates */
function tell(report: Report, name: string, tallies: readonly Tally[]): Figure[] {
  report.compare(name, "a second", ratesOf(tallies));
  report.compare(`${name}: CPU each`, "ms", costsOf(tallies));
  return ratesOf(tallies);
}

/** Adds the ratio of the first figure to the largest of the others, if there are any. */
function tellGoal(
  report: Report,
  name: string,
  { figures: [own, ...others], atLeast = 0, atMost = Infinity }: {
    readonly figures: readonly Figure[];
    readonly atLeast?: number;
    readonly atMost?: number;
  },
): void {
  const [rival] = others.filter(({ of }, at) =>
    at === 0 || earlierReleases.every((name) => name !== of)
  ).toSorted((
    one,
    other,
  ) => other.value - one.value);
  if (own === undefined || rival === undefined) return;
  const ratio = own.value / rival.value;
  const goal = atLeast > 0 ? `at least ${atLeast}` : `at most ${atMost}`;
  const outcome = ratio >= atLeast && ratio <= atMost ? "reached" : "missed";
  report.add(`${name}: ratio`, ratio, `of ${rival.of}`, `goal: ${goal}, ${outcome}`);
}
