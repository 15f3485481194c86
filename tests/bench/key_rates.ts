// Keys of 1 KiB through one node of three: rates and latencies with many clients, and of a put
// alone. CPU is that of all nodes together.

import { createFleet, type Fleet } from "./node_fleet.ts";
import { connectLean, type LeanClient } from "./lean_client.ts";
import { quantile } from "./report.ts";
import type { Bench } from "./scenarios.ts";

const lanes = 32;
const valueBytes = 1_024;
const aloneCount = 100;
const contestedCount = 500;

type Ask = (client: LeanClient, at: number) => Promise<unknown>;

/** Starts three nodes and measures them. */
export async function keyRates(bench: Bench): Promise<void> {
  const { report, keys: count } = bench;
  const fleet = createFleet(bench);
  try {
    await fleet.add();
    await Promise.all([fleet.add(), fleet.add()]);
    await fleet.untilReady(3);
    const url = fleet.nodes[1]?.url ?? "";
    const put = (folder: string): Ask => (client, at) =>
      client.ask("PUT", `/api/kv/${folder}%2F${at}`, valueOf(at));
    const get: Ask = (client, at) => client.ask("GET", `/api/kv/new%2F${at}`);
    const alone = { fleet, url, lanes: 1, count: aloneCount };
    const many = { fleet, url, lanes, count };
    await measured({ ...many, count: Math.ceil(count / 5) }, put("warm"));
    const single = await measured(alone, put("alone"));
    report.add("a key of 1 KiB put alone", quantile(single.tookMs, 0.5), "ms", noteOf(single));
    const puts = await measured(many, put("new"));
    report.add("keys of 1 KiB put, 32 clients", puts.rate, "keys/s", noteOf(puts));
    const again = await measured(many, put("new"));
    report.add("the same keys put again", again.rate, "keys/s", noteOf(again));
    const gets = await measured(many, get);
    report.add("keys of 1 KiB read, 32 clients", gets.rate, "keys/s", noteOf(gets));
    await oneKey(bench, fleet);
  } finally {
    await fleet.stop();
  }
}

/** A client at each node changes the same key without a pause. */
async function oneKey({ report }: Bench, fleet: Fleet): Promise<void> {
  let failed = 0;
  const put: Ask = (client, at) =>
    client.ask("PUT", "/api/kv/contested", valueOf(at)).catch(() => failed++);
  const each = await Promise.all(
    fleet.nodes.map(({ url }) => measured({ fleet, url, lanes: 1, count: contestedCount }, put)),
  );
  const tookMs = each.flatMap((one) => one.tookMs);
  const note = `${failed} of ${tookMs.length} failed, or have an unknown outcome`;
  report.add("one key put through all nodes, slowest put", Math.max(...tookMs), "ms", note);
}

interface Measured {
  readonly rate: number;
  readonly cpuMs: number;
  readonly tookMs: readonly number[];
}

async function measured(
  { fleet, url, lanes: clients, count }: {
    readonly fleet: Fleet;
    readonly url: string;
    readonly lanes: number;
    readonly count: number;
  },
  ask: Ask,
): Promise<Measured> {
  const tookMs: number[] = [];
  let next = 0;
  const lane = async () => {
    const client = await connectLean(url);
    for (let at = next++; at < count; at = next++) {
      const askedMs = performance.now();
      await ask(client, at);
      tookMs.push(performance.now() - askedMs);
    }
    client.close();
  };
  const cpu = fleet.cpuSeconds();
  const startMs = performance.now();
  await Promise.all(Array.from({ length: clients }, lane));
  const seconds = (performance.now() - startMs) / 1_000;
  const cpuMs = (fleet.cpuSeconds() - cpu) / count * 1_000;
  return { rate: count / seconds, cpuMs, tookMs };
}

function noteOf({ cpuMs, tookMs }: Measured): string {
  const [median, last] = [quantile(tookMs, 0.5), quantile(tookMs, 0.99)];
  return `median ${median.toFixed(1)} ms, p99 ${last.toFixed(1)} ms, CPU ${
    cpuMs.toFixed(2)
  } ms each`;
}

function valueOf(at: number): Uint8Array {
  const value = new Uint8Array(valueBytes);
  new DataView(value.buffer).setUint32(0, at);
  return value;
}
