// The life of one pool from the last release on: an upgrade under load, beside a gateway and a
// running `sync` of that release; a downgrade before its end; and the first use of a feature.

import assert from "node:assert/strict";
import { join } from "node:path";
import { version } from "../../shared/base/version.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { startGateway } from "../e2e/gateway_child.ts";
import { checkout, type NodeChild, type Program } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { BusyClients } from "./busy_clients.ts";
import { BusySync } from "./busy_sync.ts";
import { moveAtEarlierNode, useClientLibrary } from "./earlier_programs.ts";
import { backUpAndRestore, syncTwoFolders } from "./earlier_transfers.ts";
import { cliOf, currentCli, lastRelease, presentProgram, programOf } from "./releases.ts";
import { syncDespiteRefusedPolls } from "./refused_polls.ts";
import { ask } from "./requests.ts";
import { assertNoHarm } from "./stored/kind.ts";
import { useKeysAtBoth } from "./mixed_keys.ts";

const withFeature: Program = { checkout, entry: "tests/release/feature_node.ts" };
const otherProtocol: Program = { checkout, entry: "tests/e2e/other_version_node.ts" };
const graceMs = 8_000;

Deno.test({
  ...needing(["git"], "a pool of the last release is upgraded without a pause"),
  async fn(test) {
    // Each step needs the pool as the one before left it.
    const step = async (name: string, fn: () => Promise<void>) =>
      assert.ok(await test.step(name, fn), name);
    const old = await programOf(lastRelease);
    const flags = ["--secret=secret-of-the-release", `--grace=${graceMs / 1_000}s`];
    await NodePool.with({ nodes: 3, program: old, flags }, async (pool) => {
      const user = { url: pool.node(0).url, folder: join(pool.folder, "home") };
      await Deno.mkdir(user.folder);
      const cli = currentCli(user);
      await using load = new AsyncDisposableStack();
      const { url } = load.use(await startGateway(pool, { release: old }));
      const sync = load.use(new BusySync(old, { url, folder: user.folder }));
      const clients = load.adopt(new BusyClients(pool.nodes), (busy) => busy.stop());
      const goOn = async () => {
        await clients.goOn();
        await sync.goOn();
      };
      const restart = async (node: NodeChild, program: Program) => {
        await clients.spare(node);
        await restartAs(node, program);
        await pool.settled({ membersOnly: true });
        clients.use(node);
        await goOn();
      };

      await step("node by node, while clients write and read", async () => {
        await goOn();
        assert.match(await cli("nodes"), new RegExp(`n2 +alive .* ${lastRelease.version}\\n`));
        await restart(pool.node(0), withFeature);
        assert.match(await cli("nodes"), new RegExp(`n0 .* ${version}\\n`));
        const metrics = await (await ask(pool.node(0), "/metrics")).text();
        const info = `^skyring_node_info{.*node="n1".*version="${lastRelease.version}".*} 1$`;
        assert.match(metrics, new RegExp(info, "m"));
      });
      await step("a node goes back before the last one is upgraded", async () => {
        await restart(pool.node(0), old);
        for (const node of pool.nodes.slice(0, 2)) await restart(node, withFeature);
      });
      await step(
        "the present command line moves a folder through the old node",
        () => moveAtEarlierNode(currentCli({ ...user, url: pool.node(2).url }), user.folder),
      );
      await step("access keys work at both releases", () => useKeysAtBoth(pool.nodes));
      await step("a feature is refused while a member lacks it, also a stopped one", async () => {
        const refusal = new RegExp(`Upgrade and start n2 \\(${lastRelease.version}\\)$`);
        assert.match(await useFeature(pool.node(0)), refusal);
        await clients.spare(pool.node(2));
        await pool.node(2).stop();
        assert.match(await useFeature(pool.node(1)), refusal);
        await restart(pool.node(2), withFeature);
      });
      await clients.stop();
      await step("no request failed, and nothing is lost", async () => {
        assert.deepEqual(clients.failures, []);
        await clients.assertAllAt(pool.node(2));
        await sync.assertAllAt(pool.node(2));
        await load.disposeAsync();
        await assertNoHarm({ ...user, pool, cli });
      });

      const earlier = { ...user, pool, cli: cliOf(old, { ...user, home: user.folder }) };
      await step("the earlier backup, prune and restore", () => backUpAndRestore(earlier));
      await step("the earlier sync", () => syncTwoFolders(earlier));
      await step(
        "the earlier sync, while its polls are refused",
        () =>
          syncDespiteRefusedPolls(old, {
            node: pool.node(1),
            folder: join(pool.folder, "refused"),
          }),
      );
      await step("the earlier client library", () => useClientLibrary(lastRelease, pool));

      await step("a refused member is shown as that", () => showsRefused(pool, cli));
      await step("a feature keeps older programs out", () => keepsOut(pool, old));
    });
  },
});

async function restartAs(node: NodeChild, program: Program): Promise<void> {
  if (node.running) await node.stop();
  node.program = program;
  await node.start();
}

/** @returns "on", or the refusal */
async function useFeature(node: NodeChild): Promise<string> {
  const from = node.output().length;
  await Deno.writeTextFile(join(node.data, "use-feature"), "");
  return await until("an answer", () => /^use: (.*)\n/m.exec(node.output().slice(from))?.[1]);
}

async function showsRefused(pool: NodePool, cli: (...args: string[]) => Promise<string>) {
  const [first, last] = [pool.node(0), pool.node(2)];
  const row = async (of = "n2") =>
    (await first.json("/api/nodes")).items.find(({ name }: { name: string }) => name === of);
  // On a busy machine, a restart can outlast the grace period. Freezing a second node leaves the
  // pool without the majority that could expel the restarting one.
  pool.node(1).signal("SIGSTOP");
  // It says no goodbye, so only the refusal tells that it runs.
  await last.kill();
  await restartAs(last, otherProtocol);
  const refused = await until("the refusal", async () => (await row())?.refused);
  pool.node(1).signal("SIGCONT");
  await until("a majority", async () => (await row("n1"))?.state === "alive");
  assert.deepEqual(refused, { version: "2.0.0-test", mustUpgrade: "this node" });
  const graceOver = waitFor(graceMs + 3_000);
  assert.match(await cli("nodes"), /n2 +other-version .* 2\.0\.0-test\n/);
  const page = await (await ask(first, "/ui/nodes")).text();
  assert.match(page, /Other version.*Upgrade this node/s);
  const advice = await cli("doctor").catch((error) => error.message);
  assert.match(advice, /n2.*2\.0\.0-test/);
  assert.doesNotMatch(advice, /forget/);
  await graceOver;
  assert.equal((await row())?.state, "left", "it is not expelled");
  await restartAs(last, withFeature);
  await pool.settled();
}

async function keepsOut(pool: NodePool, old: Program): Promise<void> {
  await until("all profiles", async () => await useFeature(pool.node(1)) === "on");
  const last = pool.node(2);
  const { epoch, features } = (await pool.node(1).json("/api/status")).roster;
  assert.ok(features.includes("trial"), `status lists ${features}`);
  await until("the new roster", async () => (await last.json("/api/status")).roster.epoch >= epoch);
  await last.stop();
  // The last release also lacks the features that the steps above have enabled.
  for (const [program, feature] of [[old, "[\\w-]+"], [presentProgram, "trial"]]) {
    const refusal = new RegExp(`uses the feature ${feature}, which this release does not support`);
    last.program = program;
    last.spawn();
    assert.notEqual(await last.ended(), 0);
    assert.match(last.output(), refusal);
  }
  await restartAs(last, withFeature);
  await pool.settled();

  const newcomer = pool.add();
  await restartAs(newcomer, old);
  await until(
    "its refusal",
    () => /upgrade this node, since the pool uses .*trial/.test(newcomer.output()),
  );
  assert.match(
    pool.node(0).output() + pool.node(1).output(),
    /upgrade it, since the pool uses .*trial/,
  );
  assert.equal((await pool.node(0).json("/api/status")).roster.members, 3);
}
