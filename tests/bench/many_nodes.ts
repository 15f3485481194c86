// Grows a pool of real nodes from three to half its size, and then to its full size. It measures
// the traffic between the nodes, stores real files, and reads them again after two kills.

import { setTimeout as pause } from "node:timers/promises";
import { MiB } from "../../shared/base/limits.ts";
import { createPrng } from "../../shared/base/prng.ts";
import { until } from "../e2e/until.ts";
import { fetchWithToken } from "../http/token_fetch.ts";
import { assertFiles, chooseFiles, storeFiles } from "../soak/real_files.ts";
import { createFleet, type Fleet, type FleetNode } from "./node_fleet.ts";
import type { Figure } from "./report.ts";
import type { Bench } from "./scenarios.ts";

const windowMs = 15_000;
const putEveryMs = 500;
/** Gossip about a join continues for this long after the pool has settled. */
const calmMs = 5_000;

/** Runs the benchmark. `from` is a folder with files to store. */
export async function manyNodes(
  bench: Bench,
  { nodes, from }: { readonly nodes: number; readonly from: string },
): Promise<void> {
  if (!(nodes >= 5)) throw new Error("Cannot kill two nodes: --nodes must be at least 5");
  const { report } = bench;
  const files = await chooseFiles(from, { bytes: 32 * MiB, prng: createPrng(1) });
  const fleet = createFleet({ ...bench, settings: ["--grace", "15s"] });
  const timed = async (name: string, work: () => Promise<unknown>) => {
    const beganAt = performance.now();
    await work();
    report.add(name, (performance.now() - beganAt) / 1_000, "s");
  };
  try {
    await fleet.add();
    const [idle, put] = [[], []] as [Figure[], Figure[]];
    for (const size of [3, Math.max(4, Math.floor(nodes / 2)), nodes]) {
      await timed(`growing to ${size} nodes`, async () => {
        await Promise.all(Array.from({ length: size - fleet.nodes.length }, () => fleet.add()));
        await settled(fleet);
      });
      await pause(calmMs);
      const rest = await trafficDuring(fleet, () => pause(windowMs));
      idle.push({ of: `${size}:`, value: 60 * rest.bytes / rest.ms / size });
      if (size < nodes) {
        const busy = await trafficDuring(fleet, () => putSmallFiles(fleet));
        const bytes = busy.bytes - rest.bytes * busy.ms / rest.ms;
        put.push({ of: `${size}:`, value: bytes / 1_000 / (windowMs / putEveryMs) });
      }
      report.add("TCP connections per node", (await peerSockets(fleet)).size / size, "");
    }
    report.compare("PUT of 4 kB (target: x 3)", "kB", put);
    report.compare("idle node (target: x 4)", "kB/min", idle);
    const entries = () => fleet.nodes.map(entryOf);
    const [earlier, later] = [files.slice(0, -4), files.slice(-4)];
    await timed(`storing ${earlier.length} real files`, () => storeFiles(earlier, entries()));
    await timed("reading them", () => assertFiles(earlier, entries().toReversed()));
    // With three voters for each name, the pool must recover from one loss before the next.
    for (const turn of ["first", "second"]) {
      await fleet.nodes.shift()?.kill();
      await timed(`reading them after the ${turn} kill`, () => assertFiles(earlier, entries()));
      await timed("expelling the node and repairing", () => settled(fleet));
    }
    await storeFiles(later, entries());
    await timed("reading old and new files", () => assertFiles(files, entries()));
  } finally {
    await Promise.allSettled(fleet.nodes.map((node) => node.kill()));
  }
}

function entryOf({ name, url }: FleetNode) {
  return {
    name,
    request: (path: string, init?: RequestInit) => fetchWithToken(`${url}${path}`, init),
  };
}

/** Waits until the roster has exactly the running nodes, with no handover or repair left. */
async function settled({ nodes }: Fleet): Promise<void> {
  for (const { name, url } of [...nodes, ...nodes]) {
    let text = "";
    await until(`${name} in a pool of ${nodes.length}`, async () => {
      text = await (await fetchWithToken(`${url}/api/status`)).text();
      const { ready, roster, arriving, phase } = JSON.parse(text);
      return ready && roster.members === nodes.length && arriving === 0 &&
        phase.phase === "seeding";
    }, { withinMs: 240_000, everyMs: 1_000, detail: () => text.slice(0, 1_500) });
  }
}

async function putSmallFiles({ nodes }: Fleet): Promise<void> {
  await Promise.all(Array.from({ length: windowMs / putEveryMs }, async (_, index) => {
    await pause(index * putEveryMs);
    const body = crypto.getRandomValues(new Uint8Array(4_000));
    const url = `${nodes[0]?.url}/api/files/small/${nodes.length}-${index}`;
    const response = await fetchWithToken(url, { method: "PUT", body });
    const text = await response.text();
    if (!response.ok) throw new Error(`Cannot store a small file: ${text}`);
  }));
  await pause(putEveryMs);
}

/** Counts TCP payload. It misses a connection that closes meanwhile, as only idle ones do. */
async function trafficDuring(fleet: Fleet, work: () => Promise<unknown>) {
  const [before, beganAt] = [await peerSockets(fleet), performance.now()];
  await work();
  let bytes = 0;
  for (const [ends, sent] of await peerSockets(fleet)) bytes += sent - (before.get(ends) ?? 0);
  return { bytes, ms: performance.now() - beganAt };
}

/** The bytes sent on each socket that connects two nodes, by its local and remote address. */
async function peerSockets({ nodes }: Fleet): Promise<Map<string, number>> {
  const { stdout } = await new Deno.Command("ss", { args: ["-tinpHO"] }).output();
  const sockets = new Map(
    new TextDecoder().decode(stdout).split("\n")
      .filter((line) => nodes.some(({ pid }) => line.includes(`pid=${pid},`)))
      .map((
        line,
      ) => [
        line.split(/\s+/).slice(3, 5).join(" "),
        Number(/ bytes_acked:(\d+)/.exec(line)?.[1] ?? 0),
      ]),
  );
  return new Map(
    sockets.entries().filter(([ends]) => sockets.has(ends.split(" ").reverse().join(" "))),
  );
}
