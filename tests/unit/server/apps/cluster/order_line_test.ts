// The orders that a cluster's gateway may send to the process that starts programs.

import assert from "node:assert/strict";
import { SkyringError } from "../../../../../shared/base/errors.ts";
import type { ClusterNode, ClusterOrders } from "../../../../../server/apps/cluster/cluster.ts";
import {
  carryOut,
  createRemoteCluster,
  readFromGateway,
  type RemoteCluster,
} from "../../../../../server/apps/cluster/order_line.ts";

const row: ClusterNode = {
  name: "node-1",
  state: "running",
  pid: 7,
  starts: 1,
  http: "http://127.0.0.1:7000",
  port: 7_000,
  p2pPort: 7_001,
  linePort: 7_100,
};

/** A cluster of one node that records its orders. */
function fakeCluster(asked: string[]): ClusterOrders {
  const order = (verb: string, name: string) => {
    asked.push(`${verb} ${name}`);
    if (name === row.name) return Promise.resolve(row);
    const data = { state: "none" };
    return Promise.reject(new SkyringError("not_found", `Cannot find node ${name}`, { data }));
  };
  return {
    nodes: () => [row],
    add: () => order("add", row.name),
    change: order,
  };
}

/** The cluster as a gateway sees it, and all their messages as text. */
function connected(cluster: () => ClusterOrders | undefined): RemoteCluster {
  const remote: RemoteCluster = createRemoteCluster((order) => {
    const read = readFromGateway(JSON.stringify(order));
    assert.ok(read !== undefined && read.kind !== "ready" && read.kind !== "nodes_ready");
    void carryOut(cluster(), read).then((answer) => {
      assert.ok(answer.kind !== "begin");
      remote.receive(JSON.parse(JSON.stringify(answer)));
    });
  });
  return remote;
}

Deno.test("createRemoteCluster() gives the cluster's answers and refusals", async () => {
  const asked: string[] = [];
  const remote = connected(() => fakeCluster(asked));
  assert.equal(remote.orders(), undefined, "the cluster starts");
  remote.receive({ kind: "nodes", nodes: [row] });
  const orders = remote.orders();
  assert.ok(orders !== undefined);
  assert.deepEqual(orders.nodes(), [row]);
  const rows = [
    orders.add(),
    ...(["start", "stop", "pause", "resume"] as const).map((verb) => {
      return orders.change(verb, row.name);
    }),
  ];
  assert.deepEqual(await Promise.all(rows), rows.map(() => row));
  await orders.change("remove", row.name);
  const verbs = ["add", "start", "stop", "pause", "resume", "remove"];
  assert.deepEqual(asked, verbs.map((verb) => `${verb} ${row.name}`));
  await assert.rejects(orders.change("stop", "none"), {
    code: "not_found",
    data: { state: "none" },
  });
});

Deno.test("carryOut() refuses orders while the cluster starts", async () => {
  const remote = connected(() => undefined);
  remote.receive({ kind: "nodes", nodes: [] });
  await assert.rejects(remote.orders()?.add() ?? Promise.resolve(), { code: "not_ready" });
});

Deno.test("readFromGateway() takes its own few words and nothing else", () => {
  const bad = [
    ...["", "{", "null", "[]", '{"kind":"run","id":1,"name":"sh"}', '{"kind":"stop","id":1}'],
    ...['{"kind":"nodes","id":1,"name":"a"}', '{"kind":"stop","id":"1","name":"a"}'],
    '{"kind":"__proto__","id":1,"name":"a"}',
  ];
  for (const line of bad) assert.equal(readFromGateway(line), undefined, line);
  const stop = { kind: "stop", id: 1, name: "node-1" };
  assert.deepEqual(readFromGateway(JSON.stringify(stop)), stop);
});
