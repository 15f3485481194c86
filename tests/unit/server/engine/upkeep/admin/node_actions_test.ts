// Which node an order is about: an id, its end, or a name that one member alone has.

import { deepStrictEqual, ok, rejects, strictEqual } from "node:assert/strict";
import type { Order } from "../../../../../../server/engine/upkeep/admin/control.ts";
import {
  createNodeActions,
  type NodeActionsOptions,
} from "../../../../../../server/engine/upkeep/admin/node_actions.ts";
import { hasCode } from "../../../../../../shared/base/errors.ts";
import { asNodeId } from "../../../../../../shared/base/ids.ts";

const ids = ["12D3KooWaaaaaaaaFirst1", "12D3KooWaaaaaaaaOther2", "12D3KooWaaaaaaaaThird3"];
const names = ["node-1", "node-1", "node-3"];

function actionsOf(asked: string[], onlyRelay?: string) {
  const options = {
    self: asNodeId("12D3KooWaaaaaaaaMyself"),
    name: "own",
    nodes: () => ids.map((id, index) => ({ id, name: names[index], state: "alive" })),
    nameOf: (id: string) => names[ids.indexOf(id)],
    isOnlyRelay: (id: string) => id === onlyRelay,
    jobs: { register: () => undefined },
    control: {
      ask: (to: string, _order: Order) => {
        asked.push(to);
        return Promise.resolve({ kind: "done" as const });
      },
    },
  };
  // Only what choosing a node needs: the other ports are not touched.
  return createNodeActions({ backupsOn: () => [], ...options } as unknown as NodeActionsOptions);
}

Deno.test("stop() takes an id, the end of one, or a name that is one node's alone", async () => {
  const asked: string[] = [];
  const { stop } = actionsOf(asked);
  const given = { dryRun: false, force: false };
  for (const node of [ids[0] ?? "", "aaOther2", "Other2", "node-3"]) await stop(node, given);
  deepStrictEqual(asked, [ids[0], ids[1], ids[1], ids[2]]);
});

Deno.test("stop() and leave() of the only relay need force", async () => {
  const asked: string[] = [];
  const { stop, leave } = actionsOf(asked, ids[2]);
  for (const order of [stop, leave]) {
    const plain = async () => await order("node-3", { dryRun: false, force: false });
    await rejects(plain, /node-3 offline: it is the only relay.*--force/);
    deepStrictEqual(asked, []);
    await order("node-3", { dryRun: true, force: false });
    await order("node-3", { dryRun: false, force: true });
    deepStrictEqual(asked.splice(0), [ids[2], ids[2]]);
  }
});

Deno.test("stop() refuses a name of two nodes, and says the ends of their ids", async () => {
  const { stop } = actionsOf([]);
  const given = { dryRun: false, force: false };
  await rejects(async () => await stop("node-1", given), (error) => {
    ok(hasCode(error, "conflict"));
    ok(
      error.message.endsWith("2 have that name; use one of these ID suffixes: aaFirst1, aaOther2"),
    );
    deepStrictEqual(error.data["ids"], ids.slice(0, 2));
    return true;
  });
  for (const node of ["Other", "node-9", "zOther2"]) {
    await rejects(
      async () => await stop(node, given),
      (error) => hasCode(error, "not_found"),
    );
  }
});

Deno.test("collect() joins a waiting job before such jobs fill all places", async () => {
  const all: { snapshot: { id: string; state: string } }[] = [];
  let state = "waiting";
  const jobs = {
    register: () => undefined,
    unfinished: () => all,
    start: () => {
      const snapshot = { id: String(all.length), state };
      all.push({ snapshot });
      return Promise.resolve(snapshot);
    },
  };
  const { collect } = createNodeActions({ jobs } as unknown as NodeActionsOptions);
  const given: string[] = [];
  for (let at = 0; at < 6; at++) given.push((await collect()).id);
  deepStrictEqual(given, ["0", "1", "2", "3", "3", "3"]);
  strictEqual((await collect({ force: true })).id, "4");
  // One that runs may have passed the blocks of the last delete.
  state = "running";
  for (const { snapshot } of all) snapshot.state = state;
  strictEqual((await collect()).id, "5");
});
