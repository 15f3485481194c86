// Processes that hang or get little processor time: the pool gets slow, stays whole, and blames
// nothing that is sound. Also a collection right after a start, which has to wait a minute.

import assert from "node:assert/strict";
import { waitFor } from "../../shared/peer/wait.ts";
import { bytesOf, put, store } from "../e2e/content.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";

const MiB = 2 ** 20;
const echoes = ["disk_slow", "link_broken", "worker_stopped", "clock_wrong", "handover_stuck"];

/** Runs `work` while clients write through these nodes. @returns the problems that they told */
async function underWrites(
  nodes: readonly NodeChild[],
  work: () => Promise<void>,
): Promise<Map<string, string>> {
  const told = new Map<string, string>();
  let [isOn, stored] = [true, 0];
  const write = async (node: NodeChild, at: number) => {
    for (let count = 0; isOn; count++) {
      try {
        const body = bytesOf(1_000 * at + count, 4 * MiB);
        if ((await put(node, `load/${at}/${count}`, { body })).status === 201) stored++;
        for (const { code, message } of (await node.json("/api/health", 120_000)).problems) {
          told.set(code, message);
        }
      } catch (error) {
        // A node that is held up may close an idle connection just as a request uses it.
        if (!(error instanceof TypeError)) throw error;
      }
      await waitFor(500);
    }
  };
  await Promise.all([work().finally(() => isOn = false), ...nodes.map(write)]);
  assert.ok(stored > nodes.length, `${stored} files were stored`);
  return told;
}

Deno.test("after a hang of two nodes, health names them and nothing else", () =>
  NodePool.with({ nodes: 6 }, async (pool) => {
    const told = await underWrites(pool.nodes.slice(0, 4), async () => {
      for (const node of pool.nodes.slice(4)) node.signal("SIGSTOP");
      // Longer than open connections and the comparison of clocks bear.
      await waitFor(70_000);
      for (const node of pool.nodes.slice(4)) node.signal("SIGCONT");
      await waitFor(30_000);
    });
    assert.ok(told.has("node_down"));
    assert.deepEqual([...told].filter(([code]) => echoes.includes(code)), []);
  }));

Deno.test("six nodes that run a tenth of the time declare nobody dead", () =>
  NodePool.with({ nodes: 6 }, async (pool) => {
    const throttle = async (node: NodeChild) => {
      for (const end = performance.now() + 75_000; performance.now() < end;) {
        node.signal("SIGSTOP");
        await waitFor(90);
        node.signal("SIGCONT");
        await waitFor(10);
      }
    };
    const told = await underWrites(pool.nodes, async () => {
      await Promise.all(pool.nodes.map(throttle));
    });
    const deaths = pool.nodes.flatMap((node) => node.output().match(/member_state.*dead/g) ?? []);
    assert.deepEqual(deaths, []);
    assert.deepEqual([...told].filter(([code]) => echoes.includes(code)), []);
  }));

Deno.test("collect waits for a node that has just started again, and frees its blocks", () =>
  NodePool.with({ nodes: 1 }, async (pool) => {
    const node = pool.node(0);
    await store(node, "a", bytesOf(1, 4 * MiB));
    for (const path of ["/api/files/a", "/api/trash"]) {
      await (await node.request(path, { method: "DELETE" })).body?.cancel();
    }
    await waitFor(30_000); // blocks that were used a moment ago stay
    await node.stop();
    await node.start();
    await pool.settled({ membersOnly: true });
    const { job } = await (await node.request("/api/collect", { method: "POST" })).json();
    const ended = await until("the end of the job", async () => {
      const now = await node.json(`/api/jobs/${job}`);
      return now.endedAt !== null && now;
    });
    assert.equal(ended.state, "done");
    assert.equal((await node.json("/api/status")).used, 0, ended.note);
  }));
