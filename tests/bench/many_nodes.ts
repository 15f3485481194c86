// Grows a pool of real nodes from three to twelve, and then to its full size. It measures
// the traffic between the nodes, stores real files, and reads them again after two kills.

import { setTimeout as pause } from "node:timers/promises";
import { MiB } from "../../shared/base/limits.ts";
import { createPrng } from "../../shared/base/prng.ts";
import { counterIntervalMs } from "../../shared/cluster/membership/profile.ts";
import { fetchWithToken } from "../http/token_fetch.ts";
import { assertFiles, chooseFiles, storeFiles } from "../soak/real_files.ts";
import { createFleet, type Fleet, type FleetNode } from "./node_fleet.ts";
import { whileProgressing } from "./progress.ts";
import type { Figure } from "./report.ts";
import type { Bench } from "./scenarios.ts";

const windowMs = 15_000;
const putEveryMs = 500;
/** Gossip about a join continues for this long after the pool has settled. */
const calmMs = 5_000;
const attemptsMax = 10;

/** Runs the benchmark. `from` is a folder with files to store; `joiners` nodes start at once. */
export async function manyNodes(
  bench: Bench,
  { nodes, from, joiners }: {
    readonly nodes: number;
    readonly from: string;
    readonly joiners: number;
  },
): Promise<void> {
  if (!(nodes >= 5)) throw new Error("Cannot kill two nodes: --nodes must be at least 5");
  if (!(joiners >= 1)) throw new Error("Cannot grow the pool: --joiners must be at least 1");
  const { report } = bench;
  const files = await chooseFiles(from, { bytes: 32 * MiB, prng: createPrng(1) });
  const fleet = createFleet(bench);
  const timed = async (name: string, work: () => Promise<unknown>) => {
    const [beganAt, cpuBefore] = [performance.now(), fleet.cpuSeconds()];
    await work();
    const note = `${(fleet.cpuSeconds() - cpuBefore).toFixed(1)} s of CPU`;
    report.add(name, (performance.now() - beganAt) / 1_000, "s", note);
  };
  let retries = 0;
  const entries = () => fleet.nodes.map((node) => entryOf(node, () => retries++));
  try {
    await fleet.add();
    const [idle, put] = [[], []] as [Figure[], Figure[]];
    for (const size of new Set([3, Math.min(12, nodes), nodes])) {
      while (fleet.nodes.length < size) {
        const length = Math.min(joiners, size - fleet.nodes.length);
        await timed(`growing to ${fleet.nodes.length + length} nodes`, async () => {
          await Promise.all(Array.from({ length }, () => fleet.add()));
          await settled(fleet);
        });
      }
      await pause(calmMs + counterIntervalMs(size));
      const rest = await idleTraffic(fleet, () => timed("idling", () => pause(windowMs)));
      idle.push({ of: `${size}:`, value: 60 * rest.bytes / rest.ms / size });
      report.compare("idle node (target: x 4)", "kB/min", idle);
      if (size <= 12) {
        const busy = await trafficDuring(fleet, () => putSmallFiles(entries()));
        const bytes = busy.bytes - rest.bytes * busy.ms / rest.ms;
        put.push({ of: `${size}:`, value: bytes / 1_000 / (windowMs / putEveryMs) });
        report.add("traffic during the PUTs, idle traffic included", busy.bytes / 1_000, "kB");
        report.compare("PUT of 4 kB (target: x 3)", "kB", put);
      }
      report.add("TCP connections per node", (await peerSockets(fleet)).size / size, "");
    }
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
    report.add("requests retried after 503 or a stale read", retries, "");
    await Promise.allSettled(fleet.nodes.map((node) => node.kill()));
  }
}

/** Retries as clients do, so that one refusal is counted and does not abort a long run. */
function entryOf({ name, url }: FleetNode, onRetry: () => void) {
  async function request(path: string, init: RequestInit = {}): Promise<Response> {
    const body = init.body ? await new Response(init.body).bytes() : null;
    for (let attempt = 1;; attempt++) {
      const response = await fetchWithToken(`${url}${path}`, { ...init, body });
      const isFinal = response.status !== 503 && !response.headers.has("skyring-stale");
      if (isFinal || attempt === attemptsMax) return response;
      const text = await response.text();
      console.log(`  retrying ${path} at ${name}: ${response.ok ? "stale" : text}`);
      onRetry();
      await pause(1_000 * attempt);
    }
  }
  return { name, request };
}

/** Waits until all nodes have one roster of exactly the running nodes, and nothing to fetch. */
function settled({ nodes }: Fleet): Promise<void> {
  // Polling takes CPU from the nodes, so it stays with one node until that one has settled.
  let [index, inARow, newestEpoch] = [0, 0, 0];
  return whileProgressing(`a pool of ${nodes.length}`, async () => {
    for (; inARow < nodes.length; inARow++, index++) {
      const { name, url } = nodes[index % nodes.length] as FleetNode;
      const response = await fetchWithToken(`${url}/api/status`);
      const { ready, roster, arriving, phase, epoch = 0 } = await response.json();
      if (epoch > newestEpoch) [inARow, newestEpoch] = [0, epoch];
      const isCurrent = epoch === newestEpoch && roster?.members === nodes.length;
      if (isCurrent && ready && arriving === 0 && phase.phase === "seeding") continue;
      inARow = 0;
      return `${name} has ${roster?.members} members in epoch ${epoch}, ` +
        `${arriving} slots to read; ${phase?.because}`;
    }
    return true;
  }, 1_000);
}

async function putSmallFiles(entries: readonly ReturnType<typeof entryOf>[]): Promise<void> {
  await Promise.all(Array.from({ length: windowMs / putEveryMs }, async (_, index) => {
    await pause(index * putEveryMs);
    const body = crypto.getRandomValues(new Uint8Array(4_000));
    const path = `/api/files/small/${entries.length}-${index}`;
    const response = await entries[0]?.request(path, { method: "PUT", body });
    const text = await response?.text();
    if (!response?.ok) throw new Error(`Cannot store a small file: ${text}`);
  }));
  await pause(putEveryMs);
}

/** Repeats the measurement until two in a row agree, since work from the joins may continue. */
async function idleTraffic(fleet: Fleet, idle: () => Promise<unknown>) {
  let last = await trafficDuring(fleet, idle);
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    const next = await trafficDuring(fleet, idle);
    if (Math.abs(next.bytes - last.bytes) <= last.bytes / 4) {
      return { bytes: last.bytes + next.bytes, ms: last.ms + next.ms };
    }
    last = next;
  }
  throw new Error("Cannot measure the idle traffic: it does not settle");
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
