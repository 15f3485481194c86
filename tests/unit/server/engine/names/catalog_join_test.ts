// The catalog of a node that joins a pool: when it counts as synced, and changes of its lineage.

import assert from "node:assert/strict";
import { asLineage } from "../../../../../shared/base/ids.ts";
import { decodeCatalogReply } from "../../../../../shared/names/catalog_message.ts";
import { entry, lineage, openNode, type TestNode, until, Wire } from "./catalog_nodes.ts";

const otherLineage = asLineage("ef".repeat(32));
const hasEndedStep = ({ workers }: TestNode) => workers.snapshot()[0]?.progress !== "not run yet";

Deno.test("two nodes that join together wait for the catalog of an earlier member", async () => {
  const wire = new Wire();
  const first = await openNode("a", { wire, peers: [], start: false });
  await first.catalog.merge([entry("settings", 1)]);
  await first.markCompared();
  const joiners = [
    await openNode("b", { wire, peers: ["a", "c"], start: false }),
    await openNode("c", { wire, peers: ["a", "b"], start: false }),
  ];
  try {
    await Promise.all(joiners.map((node) => node.start()));
    await until(() => joiners.every(hasEndedStep));
    assert.ok(wire.requests > 0, "they reach each other");
    assert.deepEqual(joiners.map(({ sync }) => [sync.synced, sync.verifiedAt]), [
      [false, 0],
      [false, 0],
    ]);
    await first.start();
    for (const { sync, catalog } of joiners) {
      await until(() => sync.synced);
      assert.equal(catalog.count("file"), 1);
    }
  } finally {
    await Promise.all([first, ...joiners].map((node) => node.stop()));
  }
});

Deno.test("new nodes are synced with each other's entries if no other member runs", async () => {
  const [wire, names] = [new Wire(), ["a", "b", "c"]];
  const nodes = [];
  for (const name of names) {
    const peers = names.filter((other) => other !== name);
    nodes.push(await openNode(name, { wire, peers, start: false }));
    await nodes.at(-1).catalog.merge([entry(name, 1)]);
  }
  try {
    await Promise.all(nodes.map((node) => node.start()));
    for (const { sync, catalog } of nodes) {
      await until(() => sync.synced);
      assert.equal(catalog.count("file"), 3);
    }
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
  }
});

Deno.test("follow() ends at the latest lineage after overlapping or failed changes", async () => {
  const wire = new Wire();
  const node = await openNode("a", { wire, peers: [], start: false });
  const { sync, catalog } = node;
  const assertAnswers = async () => {
    assert.ok(sync.isOurs());
    assert.equal(decodeCatalogReply(await wire.ask("b", "a", catalog))?.kind, "answers");
  };
  try {
    await sync.start();
    await sync.follow({ lineage });
    await Promise.all([sync.follow({ lineage: otherLineage }), sync.follow({ lineage })]);
    await assertAnswers();

    // This catalog is not ours, so the next change must empty it first.
    await sync.follow({ lineage: otherLineage });
    catalog.clear = () => Promise.reject(new Error("the disk is full"));
    await assert.rejects(sync.follow({ lineage }), /the disk is full/);
    delete catalog.clear;
    await Promise.all([sync.follow({ lineage }), sync.follow({ lineage })]);
    assert.equal(catalog.cleared, 2, "once for each change, however many calls wait for it");
    await assertAnswers();
  } finally {
    await node.stop();
  }
});
