// What needs real nodes of each release that is too old for this one: the current command line and
// an upgraded node refuse them, and `sync` continues from the state that the release left on disk.

import assert from "node:assert/strict";
import { join } from "node:path";
import { NodePool } from "../e2e/node_pool.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import {
  firstRelease,
  lastRelease,
  presentProgram,
  programOf,
  type Release,
  releases,
  secretFlag,
  thirdRelease,
} from "./releases.ts";
import { get } from "./requests.ts";
import { assertNoHarm, checkAll, type Place, placeOf, storeAll } from "./stored/kind.ts";
import { syncKinds as kinds } from "./stored/sync.ts";

for (const release of releases.filter((one) => one !== lastRelease)) {
  const { version } = release;
  Deno.test({
    ...needing(["git"], `nodes of ${version} are refused until all of them are upgraded`),
    async fn(test) {
      const program = await programOf(release);
      // Releases up to 0.6.0 fail a listing if a peer is slow, so the second node joins later.
      await NodePool.with({ nodes: 1, program, flags: [secretFlag] }, async (pool) => {
        const saved = await storeAll(await placeOf(pool, release), kinds, version);
        const place = await placeOf(pool);
        await test.step("the current command line", () => refuseOldNodes(place, release));
        await pool.add().start();
        await pool.settled();
        await test.step("one upgraded node", () => meetOldNode(pool, release));
        await upgrade(pool.node(0));
        await pool.settled();
        await checkAll(test, place, { kinds, version, saved });
        await test.step("no harm", () => assertNoHarm(place));
      });
    },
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

/** Upgrades the second node, and checks that it refuses its outdated peer and reports why. */
async function meetOldNode(pool: NodePool, release: Release): Promise<void> {
  const node = pool.node(1);
  await upgrade(node);
  const advice = release === firstRelease ? /0\.4\.3 first/ : /more than one release behind/;
  await until(
    "the advice in the health report",
    async () => advice.test(await (await node.request("/api/health")).text()),
  );
  assert.match(node.output(), advice);
  if (release === firstRelease) return;
  await until(
    "the old node to ask for its upgrade",
    () => /upgrade this node/.test(pool.node(0).output()),
  );
}

async function upgrade(node: NodeChild): Promise<void> {
  await node.stop();
  node.program = presentProgram;
  await node.start();
}
