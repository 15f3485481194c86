// A pool without a secret stays whole when one of its nodes generates one.

import assert from "node:assert/strict";
import { encodeInvite } from "../../../shared/peer/invite.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { forEachCrashPoint } from "../../crash_points.ts";
import { until } from "../../e2e/until.ts";
import { asking } from "../../http/team.ts";
import { testToken } from "../../http/token_fetch.ts";
import { simulate, simulatedTest } from "../../sim/world/simulate.ts";
import { type LocalNode, LocalPool } from "../local_pool.ts";
import {
  addPeople,
  bearer,
  type Held,
  isAllowed,
  makeAll,
  makers,
  must,
  working,
} from "../revocation/credentials.ts";
import { logged, onNetwork, secretOf, underData, untilWhole } from "./local_nodes.ts";

async function furnish({ url }: LocalNode): Promise<Record<string, Held>> {
  await addPeople(bearer(url, testToken));
  return await makeAll(bearer(url, testToken), url);
}

async function assertAllWork(pool: LocalPool, all: Record<string, Held>): Promise<void> {
  await waitFor(3_000);
  for (const { url } of pool.running) assert.deepEqual(await working(all, url), Object.keys(all));
}

async function restart(node: LocalNode, flags: readonly string[] = []): Promise<void> {
  await node.stop();
  node.omitted = ["--host"];
  await node.start(flags);
}

simulatedTest(
  "a restart with --host hands its secret even to an absent member",
  async () => {
    await using pool = await LocalPool.start({ nodes: 3 });
    const all = await furnish(pool.node(1));
    await pool.node(2).stop();
    await restart(pool.node(0), onNetwork);
    const secret = await untilWhole(pool);
    assert.ok(secret);
    await assertAllWork(pool, all);

    // Each holder passes the secret on, also after its own restart.
    await restart(pool.node(1));
    await pool.node(0).stop();
    await pool.node(2).start();
    assert.equal(await untilWhole(pool), secret);
    await assertAllWork(pool, all);
    assert.deepEqual(pool.nodes.flatMap((node) => logged(node, "peer_refused")), []);
    assert.ok(!pool.logs(500).includes(secret));

    const stranger = await pool.add();
    await waitFor(60_000);
    assert.equal(await secretOf(stranger), undefined);
    const [refusal, ...repeated] = logged(pool.node(1), "peer_refused");
    assert.match(refusal ?? "", /has no pool secret, but this node has one; restart .* --join/);
    assert.deepEqual(repeated, []);
    assert.match(
      logged(stranger, "peer_refused").join("\n"),
      /^[^\n]*this node has no pool secret.*$/,
    );
  },
);

simulatedTest("links and keys are never refused while they await their carry-over", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const all = await furnish(pool.node(0));
  await Promise.all([pool.node(1).stop(), pool.node(2).stop()]);
  const node = pool.node(0);
  await must(bearer(node.url, testToken), "POST /ui/network/secret", new URLSearchParams());
  assert.ok(await secretOf(node));
  const { status, json } = await asking(node.url)(`GET ${all["fixed link"].value}`);
  assert.deepEqual([status, json.code], [503, "not_ready"]);
  // These probes retry after 503, and fail at any refusal.
  const probes = Promise.all(Object.values(all).map(({ works }) => works(node.url)));
  await waitFor(2_000);
  await pool.node(1).start();
  assert.ok((await probes).every(Boolean));
  await assertAllWork(pool, all);
  const forged = all["fixed link"].value.replace("a.txt", "b.txt");
  assert.equal(await isAllowed(asking(node.url), forged), false);
});

simulatedTest("a secret from a flag or an invitation is not handed over", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  for (const node of pool.nodes) await restart(underData(pool, node));
  const addresses = [pool.node(2).url];
  const invitation = encodeInvite({ group: "skyring", addresses, secret: "from-an-invitation" });
  await restart(pool.node(0), [...onNetwork, "--secret=from-the-command-line"]);
  await restart(pool.node(1), [...onNetwork, `--join=${invitation}`]);
  await waitFor(30_000);
  assert.deepEqual(
    await Promise.all(pool.nodes.map(secretOf)),
    ["from-the-command-line", "from-an-invitation", undefined],
  );
  assert.equal(logged(pool.node(2), "peer_refused").length, 2);
});

simulatedTest("members that each generate a secret agree on one", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const all = await furnish(pool.node(0));
  await Promise.all(pool.nodes.map((node) => node.stop()));
  await Promise.all(pool.nodes.map((node) => restart(node, onNetwork)));
  assert.ok(await untilWhole(pool));
  await assertAllWork(pool, all);
});

simulatedTest("an earlier secret that nobody received yields to the one in use", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  await Promise.all(pool.nodes.map((node) => node.stop()));
  await restart(pool.node(0), onNetwork);
  await pool.node(0).stop();
  await restart(pool.node(1), onNetwork);
  await pool.node(2).start();
  const secret = await untilWhole(pool);
  await pool.node(0).start(onNetwork);
  assert.equal(await untilWhole(pool), secret);
});

simulatedTest("links and keys survive when two secrets have both been in use", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const before = await furnish(pool.node(0));
  await Promise.all(pool.nodes.map((node) => node.stop()));
  await restart(pool.node(0), onNetwork);
  await pool.node(0).stop();
  const earlier = await secretOf(pool.node(0));
  await restart(pool.node(1), onNetwork);
  await pool.node(2).start();
  await untilWhole(pool);
  const { url } = pool.node(1);
  const all = { ...before };
  for (const kind of ["fixed link", "derived key", "stored key"] as const) {
    all[`later ${kind}`] = await makers[kind](bearer(url, testToken));
  }
  // This happens if a member changes its secret in the moment in which another counts on it.
  const path = `${pool.node(0).folder}/generated-secret.json`;
  await Deno.writeTextFile(path, (await Deno.readTextFile(path)).replace("false", "true"));
  await pool.node(0).start(onNetwork);
  assert.equal(await untilWhole(pool), earlier);
  await assertAllWork(pool, all);
});

simulatedTest("running nodes under data/ inherit the secret of a new neighbour", async () => {
  await using pool = await LocalPool.start({ nodes: 2 });
  for (const node of pool.nodes) await restart(underData(pool, node));
  await restart(underData(pool, pool.define()), onNetwork);
  assert.ok(await untilWhole(pool));
});

for (const [role, index] of [["generates", 0], ["receives", 1]] as const) {
  Deno.test(`a power failure at any write of the node that ${role} leaves one pool`, async () => {
    await forEachCrashPoint((crash) =>
      simulate(1, async (world) => {
        world.savedPoolSeed = 0;
        await using pool = await LocalPool.start({ nodes: 2 });
        const { url } = pool.node(0);
        await addPeople(bearer(url, testToken));
        const link = await makers["fixed link"](bearer(url, testToken));
        await pool.node(0).stop();
        const { machine } = pool.node(index);
        const crashed = Promise.withResolvers<void>();
        let isArmed = false;
        machine.disk.canLosePower = true;
        machine.disk.onWrite = ({ what, phase }) => {
          isArmed ||= what.includes("secret");
          // The database's writes are transactions, which other tests interrupt.
          if (
            !isArmed || phase === "before" || /\.db|commit/.test(what) || crash.allowsWrite()
          ) return;
          machine.disk.onWrite = undefined;
          machine.cutPower();
          crashed.resolve();
        };
        await Promise.race([
          restart(pool.node(0), onNetwork).catch(() => assert.ok(crash.hasHappened)),
          crashed.promise,
        ]);
        await waitFor(5_000);
        machine.disk.onWrite = undefined;
        if (crash.hasHappened) await pool.node(index).start(index === 0 ? onNetwork : []);
        assert.ok(await untilWhole(pool));
        await until("the link", async () => await link.works(url) && link.works(pool.node(1).url));
      })
    );
  });
}
