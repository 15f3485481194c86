// `deno task bench --only footprint --mib 256 --files 1500` compares the memory of three loaded
// nodes with the last release: at the peak, and a minute after the load. The pools run at the same
// time under the same requests, so the ratios are more repeatable than the figures.

import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { allocatorVariables } from "../../server/apps/launch/permissions.ts";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { lastRelease, presentProgram, programOf, succeed } from "../release/releases.ts";
import { openDoor, sendAll } from "./against_release.ts";
import { createFleet, type Fleet } from "./node_fleet.ts";
import { anonymousBytesOf, residentBytesOf } from "./process_meter.ts";
import type { S3Call } from "./s3_client.ts";
import type { Bench } from "./scenarios.ts";
import { newSalt, piecesOf } from "./transfers.ts";

const nodes = 3;
/** The part size of the AWS CLI. */
const partBytes = 8 * MiB;
const restMs = 60_000;

type Figures = (readonly [name: string, value: number, unit: string])[];

/** Adds rows with both figures and their ratio. Memory is the sum over the nodes. */
export async function footprint(bench: Bench): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const sides: { readonly of: string; readonly fleet: Fleet }[] = [];
  const programs = {
    [lastRelease.version]: await programOf(lastRelease),
    checkout: presentProgram,
  };
  for (const [of, { checkout: cwd }] of Object.entries(programs)) {
    const packageFolder = join(bench.folder, of, "package");
    await succeed(Deno.execPath(), ["task", "package", packageFolder], { cwd, timeoutMs: 900_000 });
    const fleet = createFleet({
      folder: join(bench.folder, of),
      program: { checkout: packageFolder, entry: "main.js" },
      flags: ["--no-config", "--no-lock", ...bench.flags],
      env: { SKYRING_HOME: packageFolder, ...of === "checkout" && allocatorVariables },
    });
    cleanup.defer(fleet.stop);
    while (fleet.nodes.length < nodes) await fleet.add();
    await fleet.untilReady(nodes);
    sides.push({ of, fleet });
  }
  const results = await Promise.all(sides.map(({ fleet }) => measure(bench, fleet)));
  for (const [row, [name, , unit]] of results[0].entries()) {
    bench.report.compare(
      name,
      unit,
      sides.map(({ of }, at) => ({ of, value: results[at][row][1] })),
    );
  }
}

async function measure({ bytes, smallFiles }: Bench, fleet: Fleet): Promise<Figures> {
  const door = await openDoor(fleet);
  const puts = (count: number, size: number): S3Call[] =>
    Array.from({ length: count }, (_, index) => ({
      method: "PUT",
      path: `/bench/${size}/${index}`,
      body: { bytes: size, pieces: size < MiB ? [randomBytes(size)] : piecesOf(size, newSalt()) },
    }));
  const sum = (bytesOf: (pid: number) => number) =>
    fleet.nodes.reduce((total, { pid }) => total + bytesOf(pid), 0) / MiB;
  const [cpuBefore, startedAt] = [fleet.cpuSeconds(), performance.now()];
  await sendAll(door, puts(Math.ceil(bytes / partBytes), partBytes), 10);
  await sendAll(door, puts(smallFiles, 4 * KiB));
  const [cpu, seconds] = [fleet.cpuSeconds() - cpuBefore, (performance.now() - startedAt) / 1_000];
  await waitFor(restMs);
  return [
    ["peak", fleet.peakBytes().reduce((total, peak) => total + peak) / MiB, "MiB"],
    ["resident a minute later", sum(residentBytesOf), "MiB"],
    ["of it, anonymous", sum(anonymousBytesOf), "MiB"],
    ["duration of the load", seconds, "s"],
    ["CPU of the load", cpu, "s"],
  ];
}
