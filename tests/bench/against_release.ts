// Compares the CPU time and memory of this checkout's package with those of the last release. Both
// pools run at the same time under the same requests, so other load on the machine affects both
// alike, and the ratios are more repeatable than the figures.
//
//   deno task bench --only release --files 3000 --mib 256 --rest 200    repeatable ratios
//   deno task bench --only release --files 300 --mib 32 --rest 20       a quick look
//
// Idle threads end about three minutes after the start, so a shorter rest overstates memory.

import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { waitFor } from "../../shared/peer/wait.ts";
import { fetchWithToken, testToken } from "../http/token_fetch.ts";
import { lastRelease, presentProgram, programOf, succeed } from "../release/releases.ts";
import { createFleet, type Fleet } from "./node_fleet.ts";
import { anonymousBytesOf, childrenCpuSeconds, mainThreadSecondsOf } from "./process_meter.ts";
import { quantile } from "./report.ts";
import { areInstalled } from "./rival_process.ts";
import { connectS3, type S3Call, type S3Door } from "./s3_client.ts";
import type { Bench } from "./scenarios.ts";
import { newSalt, piecesOf } from "./transfers.ts";

const nodes = 3;
const clients = 32;
const smallBytes = 4_096;
const readsPerFile = 4;
const startRuns = 5;
const commandRuns = 9;
/** Long enough for the batches of references and of the file index that follow a write. */
const deferredWorkMs = 6_000;

interface Side {
  readonly of: string;
  readonly packageFolder: string;
  readonly fleet: Fleet;
  readonly door: S3Door;
  readonly readySeconds: number;
}

interface Comparison extends Bench {
  readonly sides: readonly Side[];
}

/** Adds rows with both figures and their ratio. The pools rest for `restMs`, then idle as long. */
export async function againstRelease(bench: Bench, restMs: number): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const sources = [
    { of: lastRelease.version, checkout: (await programOf(lastRelease)).checkout },
    { of: "checkout", checkout: presentProgram.checkout },
  ].map((source) => ({ ...source, packageFolder: join(bench.folder, source.of, "package") }));
  for (const { checkout: cwd, packageFolder } of sources) {
    await succeed(Deno.execPath(), ["task", "package", packageFolder], { cwd, timeoutMs: 900_000 });
  }
  const sides = await Promise.all(sources.map((source) => startSide(bench, source, cleanup)));
  const comparison = { ...bench, sides };
  addRow(comparison, ["CPU until a node is ready", "s"], sides.map((side) => side.readySeconds));
  await compareRest(comparison, restMs);
  await compareCommand(comparison);
  await compareSmallRequests(comparison);
  await compareUpload(comparison);
}

async function startSide(
  bench: Bench,
  { of, packageFolder }: Pick<Side, "of" | "packageFolder">,
  cleanup: AsyncDisposableStack,
): Promise<Side> {
  const startFleet = async () => {
    const fleet = createFleet({
      folder: join(bench.folder, of),
      program: { checkout: packageFolder, entry: "main.js" },
      flags: ["--no-config", "--no-lock", ...bench.flags],
      env: { SKYRING_HOME: packageFolder },
    });
    cleanup.defer(fleet.stop);
    await fleet.add();
    await fleet.untilReady(1);
    return fleet;
  };
  await (await startFleet()).stop(); // fills Deno's code cache
  let fleet = await startFleet();
  const starts = [fleet.cpuSeconds()];
  while (starts.length < startRuns) {
    await fleet.stop();
    fleet = await startFleet();
    starts.push(fleet.cpuSeconds());
  }
  const readySeconds = quantile(starts, 0.5);
  while (fleet.nodes.length < nodes) await fleet.add();
  await fleet.untilReady(nodes);
  return { of, packageFolder, fleet, door: await openDoor(fleet), readySeconds };
}

/** Creates an S3 key and the bucket `bench` at the first node. */
export async function openDoor(fleet: Fleet): Promise<S3Door> {
  const { url } = fleet.nodes[0];
  const post = { method: "POST", headers: { "content-type": "application/json" }, body: "{}" };
  const { id, secret } = await (await fetchWithToken(`${url}/api/access`, post)).json();
  const door = { id, secret, port: Number(new URL(url).port) };
  await sendAll(door, [{ method: "PUT", path: "/bench" }]);
  return door;
}

async function compareRest(comparison: Comparison, restMs: number): Promise<void> {
  await waitFor(restMs);
  const idle = await measure(comparison, () => waitFor(restMs));
  const percent = idle.map(({ all }) => 100 * all / nodes / (restMs / 1_000));
  addRow(comparison, ["CPU of an idle node", "% of a core"], percent);
  const memory = comparison.sides.map(({ fleet }) =>
    fleet.nodes.reduce((sum, { pid }) => sum + anonymousBytesOf(pid), 0) / nodes / 2 ** 20
  );
  addRow(comparison, ["anonymous memory of a node at rest", "MiB"], memory);
}

/** The sides take turns here, because the kernel reports only the sum over all ended children. */
async function compareCommand(comparison: Comparison): Promise<void> {
  const hasNode = await areInstalled("node");
  const [program, ...flags] = hasNode ? ["node"] : [Deno.execPath(), "run", "-A"];
  const runs = comparison.sides.map((): number[] => []);
  for (let run = 0; run < commandRuns; run++) {
    for (const [at, { packageFolder: cwd, fleet }] of comparison.sides.entries()) {
      const env = {
        SKYRING_NODE: fleet.nodes[0].url,
        SKYRING_TOKEN: testToken,
        SKYRING_HOME: cwd,
        // Reading extra certificates can double the time that Node.js needs to start.
        NODE_EXTRA_CA_CERTS: "",
      };
      const before = childrenCpuSeconds();
      await succeed(program, [...flags, "skyring.js", "ls"], { cwd, env });
      runs[at].push(childrenCpuSeconds() - before);
    }
  }
  const name = `CPU of skyring ls, installed by ${hasNode ? "npm" : "Deno"}`;
  addRow(comparison, [name, "s"], runs.map((seconds) => quantile(seconds, 0.5)));
}

async function compareSmallRequests(comparison: Comparison): Promise<void> {
  const { smallFiles } = comparison;
  for (const round of ["first", "warm"]) {
    for (const method of ["PUT", "GET", "HEAD"] as const) {
      const length = smallFiles * (method === "PUT" ? 1 : readsPerFile);
      const calls = Array.from({ length }, (_, index) => ({
        method,
        path: `/bench/${round}/${index % smallFiles}`,
        ...method === "PUT" && { body: { bytes: smallBytes, pieces: [randomBytes(smallBytes)] } },
      }));
      const used = await measure(comparison, async ({ door }) => {
        await sendAll(door, calls);
        if (method === "PUT") await waitFor(deferredWorkMs);
      });
      const ms = used.map(({ all }) => 1_000 * all / length);
      addRow(comparison, [`CPU of a ${method} of 4 KiB, ${round}`, "ms"], ms);
    }
  }
}

async function compareUpload(comparison: Comparison): Promise<void> {
  const { bytes } = comparison;
  const upload = (path: string) =>
    measure(comparison, async ({ door }) => {
      const body = { bytes, pieces: piecesOf(bytes, newSalt()) };
      await sendAll(door, [{ method: "PUT", path, body }]);
      await waitFor(deferredWorkMs);
    });
  await upload("/bench/warm-up");
  const [used, gib] = [await upload("/bench/large"), bytes / 2 ** 30];
  addRow(comparison, ["CPU of an upload", "s/GiB"], used.map(({ all }) => all / gib));
  const entry = used.map(({ entryMain }) => entryMain / gib);
  addRow(comparison, ["on the entry node's main thread", "s/GiB"], entry);
}

/** Runs `work` on all sides at once. @returns the CPU seconds that each side's nodes used */
function measure({ sides }: Comparison, work: (side: Side) => Promise<unknown>) {
  return Promise.all(sides.map(async (side) => {
    const { fleet } = side;
    const { pid } = fleet.nodes[0];
    const [all, entryMain] = [fleet.cpuSeconds(), mainThreadSecondsOf(pid)];
    await work(side);
    return { all: fleet.cpuSeconds() - all, entryMain: mainThreadSecondsOf(pid) - entryMain };
  }));
}

/** Sends the calls over several connections. */
export async function sendAll(
  door: S3Door,
  calls: readonly S3Call[],
  atOnce = clients,
): Promise<void> {
  const queue = calls.values();
  await Promise.all(Array.from({ length: Math.min(atOnce, calls.length) }, async () => {
    using client = await connectS3(door);
    for (const call of queue) await client.ask(call);
  }));
}

function addRow(
  { report, sides }: Comparison,
  [name, unit]: readonly [string, string],
  values: readonly number[],
): void {
  report.compare(name, unit, sides.map(({ of }, at) => ({ of, value: values[at] })));
}
