// Clients work while a simulated pool meets every kind of fault, in an order that the seed chooses.
// Their histories must be linearizable, and every acknowledged upload must be listed and readable.

import assert from "node:assert/strict";
import { randomBytes } from "../../../server/platform/work/random.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { until } from "../../e2e/until.ts";
import { simulate } from "../../sim/world/simulate.ts";
import { judge } from "../../soak/history_verdict.ts";
import { askNames } from "../../soak/name_clients.ts";
import { type LocalNode, LocalPool } from "../local_pool.ts";
import { faults, revive } from "./faults.ts";

/** Runs one seed. @returns the checksum of its trace @throws with the command that repeats it */
export async function runFaults(seed: number, nodes: number): Promise<number> {
  const told: string[] = [];
  try {
    return await simulate(seed, async (world) => {
      const pool = await LocalPool.start({ nodes });
      const stop = new AbortController();
      const peace = injectFaults(pool, told).then(() => stop.abort());
      const asked = pool.nodes.map(({ name, url }) => ({
        name,
        file: (path: string) => `${url}/api/files/${path}`,
      }));
      const [histories, uploads] = await Promise.all([
        askNames(asked, { seed, stop: stop.signal, peace, clients: 3 }),
        upload(pool, stop.signal),
        peace,
      ]);
      assert.deepEqual([...judge(histories).keys()], ["linearizable"]);
      assert.ok(uploads.size > 0, "no upload was acknowledged");
      for (const node of pool.nodes) await checkUploads(node, uploads);
      return world.trace;
    });
  } catch (cause) {
    const again = `deno task soak tests/soak/faults_test.ts -- --seed=${seed} --nodes=${nodes}`;
    throw new Error([`Seed ${seed} fails`, ...told, `Again: ${again} --runs=1`].join("\n"), {
      cause,
    });
  }
}

async function injectFaults(pool: LocalPool, told: string[]): Promise<void> {
  const { world } = pool.node(0).machine;
  const { prng } = world;
  const active: Promise<void>[] = [];
  world.network.jitterMs = prng.pick([0.5, 5, 30]) ?? 0;
  for (const [name, inject] of prng.shuffle(Object.entries(faults))) {
    await waitFor(prng.int(1_000));
    const node = pool.node(prng.int(pool.nodes.length));
    told.push(`  ${Math.round(world.now)} ms, ${node.name}: ${name}`);
    active.push(inject(node, pool));
    if (prng.chance(0.6)) await Promise.all(active);
  }
  await Promise.all(active);
  await Promise.all(pool.nodes.map(revive));
  assert.equal(pool.running.length, pool.nodes.length, pool.logs());
  await pool.settled({ membersOnly: true });
  const errors = pool.nodes.flatMap(({ log }) =>
    log.filter((line) => /(node|http)_failed/.test(line))
  );
  assert.deepEqual(errors, []);
}

/** Uploads new files until `stop`. @returns the content of those that were acknowledged */
async function upload(pool: LocalPool, stop: AbortSignal): Promise<Map<string, Uint8Array>> {
  const { prng } = pool.node(0).machine.world;
  const uploads = new Map<string, Uint8Array>();
  for (let number = 0; !stop.aborted; number++) {
    const [name, body] = [`kept/${number}`, randomBytes(prng.chance(0.1) ? 600_000 : 4_000)];
    const init = { method: "PUT", body, signal: AbortSignal.timeout(5_000) };
    const response = await prng.pick(pool.running)?.fetch(`/api/files/${name}`, init)
      .catch(() => undefined);
    if (response?.ok) uploads.set(name, body);
    await waitFor(prng.int(500));
  }
  return uploads;
}

async function checkUploads(node: LocalNode, uploads: Map<string, Uint8Array>): Promise<void> {
  const { items } = await until(`a complete listing on ${node.name}`, async () => {
    const response = await node.fetch("/api/files?prefix=kept/&limit=1000");
    return response.ok && !response.headers.has("skyring-stale") && await response.json();
  });
  for (const [name, content] of uploads) {
    const isListed = items.some((item: { name: string }) => item.name === name);
    assert.ok(isListed, `${node.name} does not list ${name}`);
    const response = await node.fetch(`/api/files/${name}`);
    assert.equal(response.status, 200, `${node.name} cannot read ${name}`);
    assert.deepEqual(await response.bytes(), new Uint8Array(content));
  }
}
