import assert from "node:assert/strict";
import {
  copyChannelLimits,
  createOrderSender,
  serveOrders,
} from "../../../../../server/engine/blocks/copy_orders.ts";
import { IncomingCopies } from "../../../../../server/engine/blocks/incoming_copies.ts";
import type { ChannelHandler } from "../../../../../server/platform/net/network.ts";
import { SkyringError } from "../../../../../shared/base/errors.ts";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { KiB } from "../../../../../shared/base/limits.ts";
import { cidOfDigest, cidToBytes, digestOf } from "../../../../../shared/blocks/cid.ts";
import { storedIdOf } from "../../../../../shared/blocks/shard_id.ts";
import { makeBlock } from "./made_block.ts";
import { createTestPool } from "./test_pool.ts";

const { cid, bytes } = makeBlock(300 * KiB, 1);

/** Node 0 gives orders to node 1, and node 2 has the block. */
async function setUp({ isRelayed = false } = {}) {
  const clock = { now: () => 0, sleep: () => Promise.resolve() };
  const pool = createTestPool({ nodes: 3, clock });
  const [entry, target, source] = pool.nodes;
  await source.store.put(cid, bytes, "leaf");
  let handler: ChannelHandler;
  const ports = { ...pool.ports(1), incoming: new IncomingCopies(), isRelayed: () => isRelayed };
  serveOrders({ handle: (given) => handler = given }, ports);
  const send = async (message: Uint8Array, from = entry.id) => await handler(from, message);
  const order = ({ from = entry.id, ...changes } = {}) =>
    createOrderSender({ request: (_, message) => send(message, from) })(
      target.id,
      { cid, source: source.id, ...changes },
    );
  return { target, source, order, send };
}

Deno.test("serveOrders() confirms a copy only once the store has it", async () => {
  const { target, order } = await setUp();
  const [asked, synced] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const { put } = target.store;
  target.store.put = (...block) => (asked.resolve(), synced.promise.then(() => put(...block)));
  const events: string[] = [];
  const answer = order().finally(() => events.push("answered"));
  await asked.promise;
  await new Promise((resolve) => setTimeout(resolve));
  events.push("synced");
  synced.resolve();
  assert.equal(await answer, true);
  assert.deepEqual(events, ["synced", "answered"]);
  assert.deepEqual(await target.store.get(cid), bytes);
});

Deno.test("serveOrders() stores nothing from a source that lies, is away or lacks it", async () => {
  for (const manner of ["lying", "unreachable", "suspect", "well"] as const) {
    const { target, source, order } = await setUp();
    source.manner = manner;
    if (manner === "well") await source.store.remove(cid);
    assert.equal(await order(), false, manner);
    assert.equal(target.store.has(cid), false, manner);
  }
});

Deno.test("serveOrders() does not confirm a copy that its store refuses", async () => {
  const { target, order } = await setUp();
  target.store.resize(bytes.length - 1);
  assert.equal(await order(), false);
  target.store.put = () => Promise.reject(new SkyringError("busy", "Cannot store block: busy"));
  assert.equal(await order(), false);
});

Deno.test("only members give orders, and only members serve them", async () => {
  assert.deepEqual(copyChannelLimits.roles, ["member"]);
  const { target, source, order } = await setUp();
  const outsider = asNodeId("12D3KooWOutsider");
  assert.equal(await order({ from: outsider }), false);
  assert.equal(await order({ source: outsider }), false);
  assert.equal(await order({ source: target.id }), false);
  assert.equal(source.served, 0);
});

Deno.test("serveOrders() refuses a relayed source", async () => {
  const { source, order } = await setUp({ isRelayed: true });
  assert.equal(await order(), false);
  assert.equal(source.served, 0);
});

Deno.test("serveOrders() refuses shards, inner blocks and malformed orders", async () => {
  const { source, order, send } = await setUp();
  assert.equal(await order({ cid: storedIdOf(cid, 4) }), false);
  assert.equal(await order({ cid: cidOfDigest(digestOf(cid), "dag-pb") }), false);
  for (const message of [new Uint8Array(0), new Uint8Array(90).fill(255), cidToBytes(cid)]) {
    assert.deepEqual(await send(message), Uint8Array.of(0));
  }
  assert.equal(source.served, 0);
});
