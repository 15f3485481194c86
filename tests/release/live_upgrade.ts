// Real nodes of a release store data, all of them stop, and this program starts on their folders,
// at the addresses that they have stored. If the release is too old for a rolling upgrade, the
// current command line and one upgraded node must first refuse its nodes.

import assert from "node:assert/strict";
import { join } from "node:path";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import {
  firstFormat,
  firstRelease,
  lastRelease,
  presentProgram,
  programOf,
  type Release,
  secretFlag,
  thirdRelease,
} from "./releases.ts";
import { get } from "./requests.ts";
import {
  assertNoHarm,
  checkAll,
  isSince,
  type Kinds,
  type Place,
  placeOf,
  storeAll,
} from "./stored/kind.ts";
import { poolKinds } from "./stored/pool_kinds.ts";
import { syncKinds } from "./stored/sync.ts";

export interface LiveUpgrade {
  readonly release: Release;
  /** How many nodes store the data. A single one gets a peer if a refusal must be checked. */
  readonly nodes: number;
  readonly kinds: Kinds;
}

/** Everything that three nodes and a user's local folders can store. */
export const allKinds: Kinds = { ...syncKinds, ...poolKinds };

/** Runs the scenario, with a step for each check. */
export async function storeAndUpgrade(
  test: Deno.TestContext,
  { release, nodes, kinds }: LiveUpgrade,
): Promise<void> {
  const { version } = release;
  const program = await programOf(release);
  await NodePool.with({ nodes, program, flags: [secretFlag] }, async (pool) => {
    const saved = await storeAll(await placeOf(pool, release), kinds, version);
    const place = await placeOf(pool);
    // The first format was never released, so there is no advice for its nodes.
    if (release !== firstFormat && release !== lastRelease) {
      await test.step("the current command line", () => refuseOldNodes(place, release));
      if (nodes === 1) {
        await pool.add().start();
        await pool.settled();
      }
      await test.step("one upgraded node", () => meetOldNodes(pool, release));
    }

    const earlier = pool.nodes.filter((node) => node.program !== presentProgram);
    await Promise.all(earlier.map((node) => node.stop()));
    for (const node of earlier) {
      node.program = presentProgram;
      node.spawn();
    }
    await pool.settled();
    await checkAll(test, place, { kinds, version, saved });
    await test.step("no harm", () => assertNoHarm(place));
  });
}

/** Checks that commands name the version that they need, and change nothing. */
async function refuseOldNodes({ pool, cli, folder }: Place, release: Release): Promise<void> {
  const advice = /upgrade all nodes to \d+\.\d+\.\d+ or later/;
  const read = async () => [
    await Deno.readFile(join(folder, "synced/.skyring-sync")),
    (await get(pool.node(0), "/api/files?prefix=synced/")).items.map(({ cid }) => cid),
  ];
  const before = await read();
  await assert.rejects(cli("sync", "--once", "synced"), advice);
  // Later releases have the routes for these commands.
  if (release === firstRelease) await assert.rejects(cli("mv", "synced", "moved"), advice);
  if (release === thirdRelease) await assert.rejects(cli("rm", "-r", "synced"), advice);
  assert.deepEqual(await read(), before);
}

/** Upgrades the last node, and checks that it refuses its outdated peers and reports why. */
async function meetOldNodes(pool: NodePool, release: Release): Promise<void> {
  const node = pool.node(pool.nodes.length - 1);
  await node.stop();
  node.program = presentProgram;
  await node.start();
  const advice = /more than one release behind/;
  await until(
    "the advice in the health report",
    async () => advice.test(await (await node.request("/api/health")).text()),
  );
  assert.match(node.output(), advice);
  // Earlier nodes do not read which release a peer admits.
  if (!isSince(release.version, "0.7.0")) return;
  await until(
    "an old node to ask for its upgrade",
    () => /upgrade this node/.test(pool.node(0).output()),
  );
}
