// When a node reports that it is ready: as soon as it can vote, and no sooner.

import assert from "node:assert/strict";
import { CatalogSync } from "../../server/engine/names/catalog_sync.ts";
import { ReaderThreads } from "../../server/platform/disk/reader_threads.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { handoverStuckMs } from "../../shared/base/limits.ts";
import { consensusSettings } from "../../shared/cluster/consensus/consensus.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { until } from "../e2e/until.ts";
import { asking } from "../http/team.ts";
import { Overrides } from "../sim/world/overrides.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { assertAccess, giveAccess, operate } from "./backup_fixture.ts";
import { detectionMs, reactionMs, within } from "./deadlines.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";

const untilReady = (nodes: readonly LocalNode[]) =>
  until("readiness", () => nodes.every((node) => node.look().isReady), { everyMs: 5 });

simulatedTest("new and restarted nodes are ready without waiting for a timer", async () => {
  await using pool = new LocalPool(await Deno.makeTempDir(), []);
  await untilReady([await pool.add()]);
  await Promise.all([pool.add(), pool.add()]);
  await within(reactionMs, untilReady(pool.nodes));
  await pool.settled();
  for (const nodes of [pool.nodes, pool.nodes.slice(0, 1)]) {
    await Promise.all(nodes.map((node) => node.stop()));
    await Promise.all(nodes.map((node) => node.start()));
    await within(reactionMs, untilReady(pool.nodes));
  }
});

simulatedTest("new nodes get their council seats as soon as their profiles allow it", async () => {
  await using pool = new LocalPool(await Deno.makeTempDir(), []);
  const founder = await pool.add();
  await untilReady([founder]);
  await Promise.all([pool.add(), pool.add()]);
  const hasSeenHandover = () => {
    const { nodes, status } = founder.report();
    const isDone = nodes.filter(({ epoch, arriving }) =>
      epoch === status.roster?.epoch && !arriving
    );
    return isDone.length === 3;
  };
  await until("the end of the handover", hasSeenHandover, { everyMs: 5 });
  await within(2 * consensusSettings.batchMs, untilReady(pool.nodes));
});

simulatedTest("a pool that stops as soon as it has settled reconnects without --join", async () => {
  await using pool = await LocalPool.form({ nodes: 2 });
  for (const node of pool.nodes) {
    assert.deepEqual(node.look().nodes.map(({ name }) => name).sort(), ["n0", "n1"]);
  }
  await Promise.all(pool.nodes.map((node) => node.stop()));
  await Promise.all(pool.nodes.map((node) => node.start()));
  await within(reactionMs, pool.settled());
});

simulatedTest(
  "a restarted node is ready soon after its first comparisons have failed",
  async () => {
    await using pool = await LocalPool.start({ nodes: 3 });
    for (const code of ["unavailable", "internal"]) {
      await pool.node(0).stop();
      using overrides = new Overrides();
      overrides.methods(CatalogSync.prototype, {
        compareWith: () => Promise.reject(new SkyringError(code, "Cannot compare: injected")),
      });
      await pool.node(0).start();
      await waitFor(8_000);
      assert.ok(!pool.node(0).look().isReady);
      overrides[Symbol.dispose]();
      await within(2 * reactionMs, untilReady([pool.node(0)]));
    }
  },
);

simulatedTest(
  "the elder of two nodes checks keys after a restart without the other",
  async () => {
    await using pool = await LocalPool.start({ nodes: 2 });
    const [elder, other] = pool.nodes;
    const admin = operate(pool);
    const access = await giveAccess(admin);
    const revoked = await admin.send("POST /api/users/anna/keys", { label: "lost" });
    const statusAt = async ({ url }: LocalNode) =>
      (await asking(url, { authorization: `Bearer ${revoked.secret}` })("GET /api/me")).status;
    await other.stop();
    await admin.send(`DELETE /api/users/anna/keys/${revoked.id}`);
    for (const end of [() => elder.kill(), () => elder.stop()]) {
      await end();
      await elder.start();
      await within(detectionMs + 3 * reactionMs, untilReady([elder]));
      await assertAccess(admin, access);
      assert.equal(await statusAt(elder), 401);
      await admin.send("PUT /api/files/team/new", "new");
      assert.equal((await admin.send("GET /api/files?prefix=team/")).items.at(0).name, "team/new");
    }

    // The other node has missed the revocation, so it must not decide alone.
    await elder.stop();
    await other.start();
    await waitFor(4 * detectionMs);
    assert.equal(await statusAt(other), 503);
    await elder.start();
    await pool.settled();
    assert.equal(await statusAt(other), 401);
  },
);

simulatedTest("a new pool survives its first node from the moment that it is ready", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  await pool.node(0).json("/api/files/a", { method: "PUT", body: "before" });
  const added = await Promise.all([pool.add(), pool.add()]);
  await untilReady(added);
  pool.node(0).kill();
  await waitFor(detectionMs);
  for (const node of added) {
    assert.equal((await node.json("/api/status")).roster.council.length, 3);
    await node.json("/api/files/a", { method: "PUT", body: node.name });
  }
});

simulatedTest("a node whose voters are alive but stalled never reports ready", async () => {
  await using pool = await LocalPool.start({ nodes: 2 });
  using overrides = new Overrides();
  const { promise: resumed, resolve: resume } = Promise.withResolvers<void>();
  const { run } = ReaderThreads.prototype;
  overrides.methods(ReaderThreads.prototype, {
    async run(_, query) {
      if (query.sql.includes("register_row")) await resumed;
      return await run.call(this, query);
    },
  });
  const added = await pool.add();
  await waitFor(1.5 * handoverStuckMs);
  const stalled = await added.fetch("/ready");
  resume();
  assert.equal(stalled.status, 503);
  assert.match(await stalled.text(), /fetching the metadata/);
  await pool.settled();
});
