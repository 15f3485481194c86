// `deno task bench --only features [--rows GROUP,GROUP.ROW] [--files N] [--mib N] [--seed N]
// [--runs N] [--rest SECONDS] [--command PATH] [--allocations]` measures the CPU time of each
// feature beside the program that a user would choose instead, and prints the table of
// docs/performance.md.
//
// It installs the checkout, unless --command names an installed `skyring`. Each run has new servers
// and the next seed. A row that is not selected still runs, unmeasured, if a later one needs it.
// Idle servers stay up while the other groups run. Their CPU time counts from twice --rest after
// their last work, for at least --rest, and their memory is read at the end.

import assert from "node:assert/strict";
import { join } from "node:path";
import { waitFor } from "../../../shared/peer/wait.ts";
import { succeed } from "../../release/releases.ts";
import { checkout } from "../node_fleet.ts";
import type { Report } from "../report.ts";
import { areInstalled } from "../rival_process.ts";
import type { Bench } from "../scenarios.ts";
import { backup, copy, crypt, importing } from "./command_rows.ts";
import { freeze } from "./freeze_rows.ts";
import { Inputs, type Sizes } from "./inputs.ts";
import { pinning } from "./pinning_rows.ts";
import { dav, keys, links, photos } from "./request_rows.ts";
import {
  type Cost,
  costOf,
  cpuSecondsOf,
  type IdleRow,
  memoryMibOf,
  settle,
  type Side,
  type WorkRow,
} from "./row.ts";
import { erasure, garage, gateway, https, node, s3, three } from "./s3_rows.ts";
import { type Group, Scene } from "./scene.ts";
import { sync } from "./sync_rows.ts";
import { type Result, tableOf } from "./table.ts";
import { dataSets } from "./data_set_rows.ts";

export interface FeatureOptions {
  /** All by default. */
  readonly rows: readonly string[] | undefined;
  readonly sizes: Sizes;
  /** One for each run. */
  readonly seeds: readonly number[];
  readonly restMs: number;
  readonly command: string | undefined;
  /** Has V8 log the nodes' collections, which costs a little CPU time. */
  readonly countsAllocations: boolean;
}

interface Run extends FeatureOptions {
  readonly report: Report;
  readonly newScene: () => Scene;
  readonly results: Result[];
}

/** Groups that end with an idle row come first, so that the others fill their waiting time. */
const groups: Readonly<Record<string, Group>> = {
  node,
  copy,
  freeze,
  sync,
  crypt,
  backup,
  import: importing,
  dav,
  keys,
  links,
  "data-sets": dataSets,
  photos,
  s3,
  https,
  gateway,
  three,
  garage,
  pinning,
  erasure,
};

/** Measures the selected rows. @throws after printing the table, if a group failed */
export async function featureCosts({ report, folder }: Bench, options: FeatureOptions) {
  const names = new Set(options.rows?.map((row) => row.split(".")[0]) ?? Object.keys(groups));
  for (const name of names) {
    assert.ok(Object.hasOwn(groups, name), `Expected groups among: ${Object.keys(groups)}`);
    const { needs } = groups[name];
    assert.ok(await areInstalled("setpriv", ...needs), `Cannot measure ${name} without ${needs}`);
  }
  const command = options.command ?? await install(join(folder, "installed"));
  const results: Result[] = [];
  const failures: unknown[] = [];
  for (const seed of options.seeds) {
    report.heading(`Seed ${seed}: CPU time of servers + clients, and peak memory of a client`);
    const inputs = new Inputs(join(folder, `inputs-${seed}`), { seed, sizes: options.sizes });
    const newScene = () =>
      new Scene(Deno.makeTempDirSync({ dir: folder }), { ...options, command, inputs });
    failures.push(...await runGroups(names, { ...options, report, newScene, results }));
  }
  console.log(`\n${tableOf(results)}`);
  if (failures.length > 0) throw new AggregateError(failures, "Cannot measure every row");
}

async function install(root: string): Promise<string> {
  const options = { cwd: checkout, timeoutMs: 900_000 };
  await succeed(Deno.execPath(), ["task", "install", "--root", root], options);
  return join(root, "bin/skyring");
}

/** @returns the errors of the groups that failed */
async function runGroups(names: Iterable<string>, run: Run): Promise<unknown[]> {
  await using idleScenes = new AsyncDisposableStack();
  const idleRows: (() => Promise<void>)[] = [];
  const failures: unknown[] = [];
  for (const name of names) {
    await using cleanup = new AsyncDisposableStack();
    try {
      const idleRow = await runGroup(name, { ...run, scene: cleanup.use(run.newScene()) });
      if (idleRow === undefined) continue;
      idleScenes.use(cleanup.move());
      idleRows.push(watchIdle(idleRow, run));
    } catch (error) {
      console.log(`${name} failed: ${error}`);
      failures.push(error);
    }
  }
  await Promise.all(idleRows.map((finish) => finish()));
  return failures;
}

/** @returns the group's idle row, if it is selected */
async function runGroup(group: string, run: Run & { scene: Scene }): Promise<IdleRow | undefined> {
  const isWhole = run.rows?.includes(group) ?? true;
  const left = new Set(run.rows?.filter((row) => row.startsWith(`${group}.`)));
  const known: string[] = [];
  let isSettled = false;
  for await (const row of groups[group].rows(run.scene)) {
    const name = `${group}.${row.name}`;
    const isSelected = left.delete(name) || isWhole;
    known.push(name);
    if ("idle" in row) {
      if (isSelected && left.size === 0) return { ...row, name };
    } else if (isSelected) {
      if (!isSettled) await settle(sidesOf(row).flatMap(({ servers }) => servers));
      await measure({ ...row, name }, run);
    } else for (const { work } of sidesOf(row)) await work();
    isSettled = isSelected;
    if (!isWhole && left.size === 0) return;
  }
  assert.equal(left.size, 0, `Expected rows among: ${known.join(", ")}`);
}

async function measure(row: WorkRow, { report, results, scene }: Run & { scene: Scene }) {
  const costs: Cost[] = [];
  const notes: string[] = [];
  const names = ["Skyring", row.peer, "floor"];
  for (const [at, side] of sidesOf(row).entries()) {
    scene.peaksMib.length = 0;
    const cost = await costOf(side, row);
    const seconds = [cost.serverSeconds, cost.clientSeconds].map((part) => part.toFixed(2));
    const peak = Math.max(0, ...scene.peaksMib).toFixed(0);
    costs.push(cost);
    notes.push(`${at > 0 ? `${names[at]}: ` : ""}${seconds.join(" + ")} s, ${peak} MiB`);
  }
  await row.check?.();
  const [skyring, other, floor] = costs.map((cost) => cost.serverSeconds + cost.clientSeconds);
  report.add(row.name, skyring / other, "x", notes.join("; "));
  results.push({ title: row.title, peer: row.peer, unit: "s", skyring, other, floor });
  const compare = (what: string, unit: string, valueOf: (cost: Cost) => number | undefined) => {
    const figures = costs.map((cost, at) => ({ of: names[at], value: valueOf(cost) ?? NaN }))
      .filter(({ value }, at) => value >= 0 && costs[at].peaksMib.length > 0);
    if (figures.length > 0) report.compare(`  ${row.name}: ${what}`, unit, figures);
  };
  compare("page faults", "1,000", ({ pageFaults }) => pageFaults / 1_000);
  compare("wake-ups", "1,000", ({ wakeUps }) => wakeUps / 1_000);
  compare("allocated", "MiB", ({ heap }) => heap?.allocatedMib);
  compare("full collections", "times", ({ heap }) => heap?.fullCollections);
  addProcesses(report, `${row.name}: peak`, costs.map(({ peaksMib }, at) => [names[at], peaksMib]));
}

function sidesOf({ sides, floor }: WorkRow): readonly Side[] {
  return floor === undefined ? sides : [...sides, floor];
}

/** Adds the memory of Skyring's largest process, with that of every process as a note. */
function addProcesses(
  report: Report,
  name: string,
  sides: readonly (readonly [of: string, mib: readonly number[]])[],
): void {
  const lists = sides.filter(([, mib]) => mib.length > 0)
    .map(([of, mib]) => `${of} ${mib.map(Math.round).join(" + ")}`);
  if (lists.length === 0) return;
  report.add(`  ${name} per process`, Math.max(0, ...sides[0][1]), "MiB", lists.join("; "));
}

/** Starts to watch idle servers. @returns a function that ends the watch and adds its results */
function watchIdle({ name, title, peer, idle }: IdleRow, { report, results, restMs }: Run) {
  const started = waitFor(2 * restMs).then(async () => {
    const start = { atMs: performance.now(), seconds: idle.map(cpuSecondsOf) };
    await waitFor(restMs);
    return start;
  });
  const add = (what: string, unit: Result["unit"], [skyring, other]: readonly number[]) => {
    const note = `${skyring.toFixed(2)} ${unit}; ${peer}: ${other.toFixed(2)} ${unit}`;
    report.add(`${name}: ${what}`, skyring / other, "x", note);
    results.push({ title: `${title}: ${what}`, peer, unit, skyring, other });
  };
  return async () => {
    const { atMs, seconds } = await started;
    const minutes = (performance.now() - atMs) / 60_000;
    add("a minute", "s", idle.map((side, at) => (cpuSecondsOf(side) - seconds[at]) / minutes));
    const memory = idle.map(memoryMibOf);
    add("memory", "MiB", memory.map((side) => side.reduce((sum, one) => sum + one.resident, 0)));
    for (const kind of ["resident", "own"] as const) {
      const [ours, theirs] = memory.map((side) => side.map((one) => one[kind]));
      addProcesses(report, `${name}: ${kind}`, [["Skyring", ours], [peer, theirs]]);
    }
  };
}
