// Counts what small requests cost a simulated pool of three, in all nodes and their threads. Each
// kind has a fixed span of virtual time, so the counts include the background work that it causes.

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { serverExternals } from "../../../server/apps/package/checkout_build.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { simulate } from "../../sim/world/simulate.ts";
import type { World } from "../../sim/world/world.ts";
import { type LocalNode, LocalPool } from "../local_pool.ts";
import { runVerb } from "../local_verbs.ts";
import { testToken } from "../../http/token_fetch.ts";
import { CallCounter } from "./call_counts.ts";
import type { CostTable } from "./ratchet.ts";

const repeats = 120;
const intervalMs = 25;
/** A kind's span of time, which ends with a pause for deferred work. */
const spanMs = 10_000;
const minuteMs = 60_000;
/** The threads that the start and the first uploads needed have ended by then. */
const settleMs = 3 * minuteMs;

const file = (number: number) => `/api/files/cost/${number}`;
const requests: Record<string, (node: LocalNode, number: number) => Promise<void>> = {
  PUT: (node, number) =>
    ask(node, file(number), { method: "PUT", body: `${number}`.padEnd(4_096) }),
  GET: (node, number) => ask(node, file(number)),
  HEAD: (node, number) => ask(node, file(number), { method: "HEAD" }),
  listing: (node) => ask(node, "/api/files?prefix=cost/1"),
  "Files page": (node) => ask(node, "/ui/files?prefix=few/"),
  async rename({ url, folder }, number) {
    const words = ["mv", `cost/${number}`, `cost/${repeats + number}`];
    const { code, text } = await runVerb(words, { url, folder, token: testToken });
    assert.equal(code, 0, text);
  },
  DELETE: (node, number) => ask(node, file(repeats + number), { method: "DELETE" }),
};

/** Measures the whole table. Run it first in its process, because the product has caches. */
export async function measureCosts(seed = 1): Promise<CostTable> {
  using counter = new CallCounter();
  const table = await simulate(seed, (world) => measurePool(world, counter));
  const modules = await scriptBytes();
  return { ...table, "loaded by a node": { figures: { "script bytes": sum(modules) }, modules } };
}

async function measurePool(world: World, counter: CallCounter): Promise<CostTable> {
  // With constant delays, an unrelated change does not shift which writes share a commit.
  world.prng = { ...world.prng, between: (low, high) => (low + high) / 2 };
  const pool = await LocalPool.start({ nodes: 3 });
  // The first health report under a roster walks all slots, which must not count as a page's cost.
  for (const node of pool.nodes) node.look();
  for (let number = 0; number < 10; number++) {
    await ask(pool.node(0), `/api/files/few/${number}`, { method: "PUT", body: `${number}` });
  }
  const count = async (ms: number, divisor: number, work?: () => Promise<void>) => {
    await world.hold(counter.take());
    const before = { ...world.counts };
    await Promise.all([waitFor(ms), work?.()]);
    const modules = mapValues(await world.hold(counter.take()), (calls) => calls / divisor);
    const counts = mapValues(
      world.counts,
      (now, name) => (now - Reflect.get(before, name)) / divisor,
    );
    return { modules: mapValues(modules, Math.round), counts };
  };
  await waitFor(settleMs - world.now);
  const rest = await count(minuteMs, pool.nodes.length);
  const threads = Math.max(...pool.nodes.map(({ machine }) => machine.processes.size));
  const table: CostTable = {
    "a node at rest, per minute": {
      figures: { threads, "timer wake-ups": rest.counts.timers },
      modules: rest.modules,
    },
  };
  for (const [name, request] of Object.entries(requests)) {
    const { modules, counts } = await count(spanMs, repeats, async () => {
      for (let number = 0; number < repeats; number++) {
        await Promise.all([request(pool.node(number % 3), number), waitFor(intervalMs)]);
      }
    });
    const { statements, rows, fsyncs, messages, bytes } = counts;
    const disk = { statements, rows, fsyncs, "kB written": Math.round(bytes / 100) / 10 };
    table[name] = { figures: { calls: sum(modules), ...disk, messages }, modules };
  }
  return table;
}

async function ask(node: LocalNode, path: string, init?: RequestInit): Promise<void> {
  const response = await node.fetch(path, { ...init, redirect: "manual" });
  assert.ok(response.ok, `${path}: ${response.status} ${await response.text()}`);
}

/** The size of the node's bundled script, by source directory. */
async function scriptBytes(): Promise<Record<string, number>> {
  const cwd = fileURLToPath(new URL("../../..", import.meta.url));
  const args = ["bundle", "--quiet", ...serverExternals, "server/main.ts"];
  const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), { args, cwd })
    .output();
  assert.ok(success, new TextDecoder().decode(stderr));
  const bytes: Record<string, number> = {};
  let module = "dependencies";
  for (const line of new TextDecoder().decode(stdout).split("\n")) {
    // The bundler starts each file with its path, which for a package depends on the machine.
    if (line.startsWith("// ")) {
      module = /(?<=^\/\/ )(server|shared|web)\/[^/]+(?=\/)/.exec(line)?.[0] ?? "dependencies";
    } else bytes[module] = (bytes[module] ?? 0) + line.length + 1;
  }
  return bytes;
}

function sum(values: Record<string, number>): number {
  return Object.values(values).reduce((total, value) => total + value, 0);
}

/** Also sorts the keys, and rounds to one decimal. */
function mapValues(values: Record<string, number>, map: (value: number, key: string) => number) {
  return Object.fromEntries(
    Object.keys(values).sort().map((key) => [key, Math.round(10 * map(values[key], key)) / 10]),
  );
}
