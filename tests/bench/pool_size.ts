// What a put costs in pools of more and more nodes. One node takes all puts, at a fixed rate, so
// that a slow machine does not make its batches larger. What the nodes use while idle is taken off.
// Messages are counted as TCP segments with data, which `ss` tells for each process.

import { setTimeout as pause } from "node:timers/promises";
import { fetchWithToken as fetch } from "../http/token_fetch.ts";
import { connectLean, lending } from "./lean_client.ts";
import { createFleet, type Fleet, type FleetNode } from "./node_fleet.ts";
import { cpuSecondsOf } from "./process_meter.ts";
import type { Bench } from "./scenarios.ts";

/** Slow enough for 25 nodes on two cores. */
const putEveryMs = 500;
const [warmPuts, puts] = [20, 60];
const idleMs = 20_000;
const restMsEach = 2_000;
/** News and third copies leave after the answer. */
const afterMs = 1_000;
const rows = [
  ["put: CPU of the writer", "ms"],
  ["put: CPU of all nodes", "ms"],
  ["put: messages of the writer", "segments"],
  ["put: sent by the writer", "bytes"],
] as const;

/** Adds the rows for pools of these sizes, which rise. */
export async function poolSizeCosts(bench: Bench, sizes: readonly number[]): Promise<void> {
  const fleet = createFleet({ ...bench, settings: ["--grace", "1h"] });
  const found: number[][] = [];
  try {
    const writer = await fleet.add();
    for (const size of sizes) {
      // A join costs each member about a second of processor time, and they all share this one.
      while (fleet.nodes.length < size) {
        await fleet.add();
        await fleet.untilReady(fleet.nodes.length);
      }
      await pause(size * restMsEach);
      // The machine may still be too busy with the joins for one of these.
      await write(writer, { prefix: `warm-${size}/`, count: warmPuts }).catch(() => pause(idleMs));
      const prefix = `put-${size}/`;
      const busy = await used(fleet, () => write(writer, { prefix, count: puts }));
      await assertListed(fleet, prefix);
      const idle = await used(fleet, () => pause(idleMs));
      const share = busy.ms / idle.ms;
      const costs = busy.sums.map((sum, at) => (sum - share * (idle.sums[at] ?? 0)) / puts);
      found.push([...costs, 100 * (idle.sums[1] ?? 0) / idle.ms / size]);
    }
  } finally {
    await fleet.stop();
    // The largest pool may be too much for the machine, and the others are still of use.
    addRows(bench, { sizes: sizes.slice(0, found.length), found });
  }
}

function addRows(
  bench: Bench,
  { sizes, found }: { readonly sizes: readonly number[]; readonly found: readonly number[][] },
): void {
  bench.report.heading(
    `${1_000 / putEveryMs} puts of 1 KiB a second, through one of so many nodes`,
  );
  for (const [at, [name, unit]] of [...rows, ["idle node", "% of a core"] as const].entries()) {
    const figures = sizes.map((of, one) => ({ of: `${of}:`, value: found[one]?.[at] ?? NaN }));
    bench.report.compare(name, unit, figures);
  }
}

async function write(
  { url }: FleetNode,
  { prefix, count }: { readonly prefix: string; readonly count: number },
): Promise<void> {
  const clients = lending(() => connectLean(url));
  await Promise.all(Array.from({ length: count }, async (_, at) => {
    await pause(at * putEveryMs);
    const body = crypto.getRandomValues(new Uint8Array(1_024));
    await clients.use((client) => client.ask("PUT", `/api/files/${prefix}${at}`, body));
  }));
  clients.close();
  await pause(afterMs);
}

async function assertListed(fleet: Fleet, prefix: string): Promise<void> {
  const response = await fetch(`${fleet.nodes.at(-1)?.url}/api/files?limit=1000&prefix=${prefix}`);
  const { items } = await response.json();
  if (items?.length !== puts) throw new Error(`A list has ${items?.length} of ${puts} names`);
}

/** What the nodes use during some work, in the order of `rows`. */
async function used(fleet: Fleet, work: () => Promise<unknown>) {
  const pid = fleet.nodes[0]?.pid ?? 0;
  const counters = async () => [
    1_000 * cpuSecondsOf(pid),
    1_000 * fleet.cpuSeconds(),
    ...await sentBy(pid),
  ];
  const [before, began] = [await counters(), performance.now()];
  await work();
  const sums = (await counters()).map((count, at) => count - (before[at] ?? 0));
  return { sums, ms: performance.now() - began };
}

/** Segments and bytes on the open connections of a process. Those of the client are closed. */
async function sentBy(pid: number): Promise<readonly number[]> {
  const { stdout } = await new Deno.Command("ss", { args: ["-tinpHO"] }).output();
  const own = new TextDecoder().decode(stdout).split("\n")
    .filter((line) => line.includes(`pid=${pid},`));
  return [/ data_segs_out:(\d+)/, / bytes_sent:(\d+)/].map((field) =>
    own.reduce((sum, line) => sum + Number(field.exec(line)?.[1] ?? 0), 0)
  );
}
