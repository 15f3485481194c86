import assert from "node:assert/strict";
import { createKeepPeers } from "../../../../../../server/platform/net/host/keep_peers.ts";
import { notAdmitted } from "../../../../../../server/platform/net/dial_refusal.ts";
import { asNodeId, type NodeId } from "../../../../../../shared/base/ids.ts";
import { waitFor } from "../../../../../../shared/peer/wait.ts";
import { until } from "../../../../../e2e/until.ts";
import { simulatedTest } from "../../../../../sim/world/simulate.ts";

const ids = Array.from({ length: 12 }, (_, index) => asNodeId(`peer-${index}`));

Deno.test("createKeepPeers() dials fewer at a time when busy peers admit nobody in time", async () => {
  const connected = new Set<NodeId>();
  const allDialled = Promise.withResolvers<void>();
  let dialling = 0;
  let first = 0;
  const atOnce: number[] = [];
  const keeper = createKeepPeers({
    self: asNodeId("own"),
    dial: async (id) => {
      dialling += 1;
      if (first < ids.length) {
        first += 1;
        if (first === ids.length) allDialled.resolve();
        await allDialled.promise.finally(() => dialling -= 1);
        throw notAdmitted(id, "timeout");
      }
      atOnce.push(dialling);
      await new Promise((resolve) => setTimeout(resolve));
      dialling -= 1;
      connected.add(id);
    },
    find: () => Promise.resolve([]),
    isConnected: (id) => connected.has(id),
    admission: { connections: () => [], standing: () => ({ kind: "pending" }) },
  });
  try {
    for (const id of ids) keeper.keep(id, [`/memory/${id}`]);
    await until("all peers connected", () => connected.size === ids.length);
    assert.deepEqual(atOnce.slice(0, 1), [1]);
    assert.ok(Math.max(...atOnce) < ids.length, `${atOnce}`);
  } finally {
    await keeper.stop();
  }
});

simulatedTest("createKeepPeers() finds a moved peer whose old address still connects", async () => {
  let [timeouts, isConnected] = [0, false];
  const keeper = createKeepPeers({
    self: asNodeId("own"),
    dial: (id, addresses) => {
      isConnected = addresses.includes("/memory/new");
      if (isConnected) return Promise.resolve();
      timeouts++;
      return Promise.reject(notAdmitted(id, "timeout"));
    },
    find: () => Promise.resolve(["/memory/new"]),
    isConnected: () => isConnected,
    admission: { connections: () => [], standing: () => ({ kind: "pending" }) },
  });
  keeper.keep(asNodeId("peer"), ["/memory/old"]);
  await waitFor(300_000);
  await keeper.stop();
  assert.deepEqual({ timeouts, isConnected }, { timeouts: 9, isConnected: true });
});
