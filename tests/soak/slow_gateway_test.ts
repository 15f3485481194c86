// A gateway before nodes that are alive but slow: it must serve every read, and report the true
// outcome of each order.

import assert from "node:assert/strict";
import { MiB } from "../../shared/base/limits.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { startGateway } from "../e2e/gateway_child.ts";
import { metricOf, stallUpload } from "../e2e/load_steps.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { stamped } from "../http/html_forms.ts";
import { type Ask, asking, teamAt } from "../http/team.ts";

/** Repeats `work` until it is disposed of. */
function repeat(work: () => Promise<void>): AsyncDisposable {
  let isRunning = true;
  const running = (async () => {
    while (isRunning) await work();
  })();
  return {
    [Symbol.asyncDispose]() {
      isRunning = false;
      return running;
    },
  };
}

/** Freezes the nodes again and again, for longer than a poll may take. */
function slowDown(nodes: readonly NodeChild[]): AsyncDisposable {
  const pids = nodes.map(({ pid }) => pid);
  const signal = (name: Deno.Signal): void => {
    for (const pid of pids) {
      try {
        Deno.kill(pid, name);
      } catch (error) {
        if (!(error instanceof Deno.errors.NotFound)) throw error;
      }
    }
  };
  return repeat(async () => {
    signal("SIGSTOP");
    await waitFor(3_200);
    signal("SIGCONT");
    await waitFor(4_000);
  });
}

/** Keeps reading ben/a, and adds each result to `results`. */
function keepReading(ben: Ask, results: string[]): AsyncDisposable {
  return repeat(async () => {
    results.push((await ben("GET /api/files/ben/a")).text);
    await waitFor(100);
  });
}

Deno.test("a gateway keeps serving while its only node disconnects stalled uploads", () => {
  const place = () => ({ wrapper: ["env", `SKYRING_MACHINE_MEMORY=${512 * MiB}`] });
  return NodePool.with({ nodes: 1, place }, async (pool) => {
    await using gateway = await startGateway(pool, {});
    const { add } = teamAt(gateway.url);
    const ben = await add("ben");
    await ben("PUT /api/files/ben/a", { body: "text" });
    const results: string[] = [];
    await using cleanup = new AsyncDisposableStack();
    cleanup.use(keepReading(ben, results));
    for (const name of ["cleo", "dora", "emil"]) {
      const person = await add(name);
      for (let count = 0; count < 15; count++) {
        const { socket } = await stallUpload(gateway.url, person, `${name}/${count}`);
        cleanup.defer(() => void socket.destroy());
      }
    }
    const evictions = () => metricOf(pool.node(0), "skyring_budget_evictions_total");
    await until("evictions", async () => await evictions() > 0);
    const before = results.length;
    await until("further reads", () => results.length > before + 20);
    assert.deepEqual([...new Set(results)], ["text"]);
  });
});

Deno.test("restart, kill and revoke work through a gateway with slow nodes", () =>
  NodePool.with({ nodes: 3, flagsOf: (index) => [`--zone=z${index}`] }, async (pool) => {
    await using gateway = await startGateway(pool, {});
    const { admin, add } = teamAt(gateway.url);
    const ben = await add("ben");
    await ben("PUT /api/files/ben/a", { body: "text" });
    await pool.settled();
    const results: string[] = [];
    await using _slow = slowDown(pool.nodes);
    {
      await using _reading = keepReading(ben, results);
      const isOverloaded = async () => (await admin("GET /api/health")).text.includes("overloaded");
      await until("the advice", isOverloaded, { withinMs: 120_000 });
      const sent = await admin("POST /ui/forms/nodes/restart", { body: stamped({ node: "" }) });
      assert.equal(sent.headers.get("location")?.split("?")[0], "/ui/jobs", sent.text);
      await until("the restart", async () => {
        const { json, text } = await admin("GET /api/jobs");
        const job = json.items?.find(({ kind }: { kind: string }) => kind === "restart");
        assert.notEqual(job?.state, "failed", text);
        return job?.state === "done";
      }, { withinMs: 300_000 });
    }
    assert.deepEqual([...new Set(results)], ["text"]);
    console.log(`${results.length} reads succeeded`);

    // The node that gets the gateway's orders.
    const { name } = (await admin("GET /api/status")).json;
    const killed = await admin(`POST /api/nodes/${name}/kill?force=1`);
    assert.equal(killed.status, 202, killed.text);
    await pool.node(Number(name.slice(1))).ended();
    const token = "the-token-after-the-revocation";
    const body = { nodes: [name], token, force: true, diskOnly: true };
    const revoked = await admin("POST /api/revocation", { body });
    assert.equal(revoked.status, 200, revoked.text);
    const owner = asking(gateway.url, { authorization: `Bearer ${token}` });
    assert.equal((await owner("GET /api/status")).status, 200);
    assert.equal((await admin("GET /api/status")).status, 401);
  }));
