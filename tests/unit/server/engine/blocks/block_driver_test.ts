import assert from "node:assert/strict";
import type { Connection } from "@libp2p/interface";
import { CID } from "multiformats/cid";
import { asNodeId, type NodeId } from "../../../../../shared/base/ids.ts";
import { KiB, MiB } from "../../../../../shared/base/limits.ts";
import type { BlockStore } from "../../../../../shared/blocks/block_store.ts";
import { cidToBytes } from "../../../../../shared/blocks/cid.ts";
import { createMemoryStore } from "../../../shared/blocks/memory_store.ts";
import { blockFrame, encodeCredit } from "../../../../../shared/peer/block_message.ts";
import { encodeFrame } from "../../../../../shared/peer/frame.ts";
import { waitFor } from "../../../../../shared/peer/wait.ts";
import {
  BlockDriver,
  type BlockDriverOptions,
} from "../../../../../server/engine/blocks/block_driver.ts";
import { storedIdOf } from "../../../../../shared/blocks/shard_id.ts";
import { encodeShard } from "../../../../../server/engine/blocks/shards/coder.ts";
import { atOwnPoint } from "../../../../../server/engine/blocks/store/own_point.ts";
import type { Host } from "../../../../../server/platform/net/host/host.ts";
import { makeBlock } from "./made_block.ts";
import { makeRawPeer, rawDial, record } from "../../platform/net/raw_peer.ts";
import {
  addressOf,
  type TestHostOptions,
  until,
  withHosts,
} from "../../platform/net/test_hosts.ts";

const protocol = "/skyring/test/block/1.0.0";
const options = { timeoutMs: 60_000 };

interface Node {
  readonly host: Host;
  readonly store: BlockStore;
  readonly driver: BlockDriver;
  /** Peers that sent bytes that do not match their CID. */
  readonly liars: readonly NodeId[];
}

/** Runs a test with started nodes that have block drivers over memory stores. */
async function withNodes(
  run: (
    make: (
      options?: TestHostOptions & {
        wrap?: (store: BlockStore) => BlockStore;
        capacity?: number;
        getPart?: BlockDriverOptions["getPart"];
      },
    ) => Promise<Node>,
  ) => Promise<void>,
): Promise<void> {
  const drivers: BlockDriver[] = [];
  await withHosts(async (make) => {
    try {
      await run(async ({ wrap, capacity, getPart, ...hostOptions } = {}) => {
        const { host } = await make(hostOptions);
        const plain = createMemoryStore({ capacityBytes: capacity ?? 1024 * MiB, now: Date.now });
        const store = wrap?.(plain) ?? plain;
        const liars: NodeId[] = [];
        const driver = new BlockDriver({
          onLie: (peer) => void liars.push(peer),
          streams: host.streams,
          group: "test",
          store,
          getPart,
          public: hostOptions.public ?? false,
        });
        drivers.push(driver);
        await host.start();
        return { host, store, driver, liars };
      });
    } finally {
      for (const driver of drivers) driver.stop();
    }
  });
}

Deno.test("shards cross the line by their CRC, and have() can ask for any point", () =>
  withNodes(async (make) => {
    let point = 7;
    const [a, b] = [await make(), await make({ wrap: (store) => atOwnPoint(store, () => point) })];
    await a.host.dial(addressOf(b.host));
    const { cid, bytes: leaf } = makeBlock(MiB, 1);
    const id = storedIdOf(cid, 4);
    const put = (bytes: Uint8Array) =>
      a.driver.put(b.host.self, { cid: id, bytes, kind: "leaf" }, options);
    const shard = encodeShard({ id, leaf }, 7);
    const damaged = shard.with(99, (shard[99] ?? 0) ^ 1);
    assert.deepEqual(await put(damaged), { ok: false, code: "refused" });
    assert.deepEqual(await put(encodeShard({ id, leaf }, 8)), { ok: false, code: "busy" });
    assert.deepEqual(await put(shard), { ok: true });
    point = 8;
    for (const anyPoint of [false, true]) {
      const answer = await a.driver.have(b.host.self, [id, cid], {
        ...options,
        lease: true,
        anyPoint,
      });
      assert.deepEqual(answer, { ok: true, held: [anyPoint, false] });
    }
    assert.deepEqual(await a.driver.want(b.host.self, id, options), { ok: true, bytes: shard });
    point = 7;
    await b.store.put(id, damaged, "leaf");
    assert.deepEqual(await a.driver.want(b.host.self, id, options), {
      ok: false,
      code: "bad_block",
    });
  }));

Deno.test("put() keeps sending to another machine while its blocks wait for one fsync", () =>
  withNodes(async (make) => {
    const [groupBlocks, fsync] = [16, Promise.withResolvers<void>()];
    let [arrived, stored] = [0, 0];
    const wrap = (store: BlockStore): BlockStore => ({
      ...store,
      wantsMorePuts: () => true,
      async put(...block) {
        // A slow first response limits the sender to about two blocks in flight.
        await (arrived++ === 0 ? waitFor(200) : fsync.promise);
        return store.put(...block);
      },
    });
    const [a, b] = [await make(), await make({ wrap })];
    a.host.streams.firstHop = (peer) => peer;
    await a.host.dial(addressOf(b.host));
    const puts = Array.from({ length: 1 + groupBlocks }, async (_, seed) => {
      const block = { ...makeBlock(MiB, seed), kind: "leaf" } as const;
      assert.deepEqual(await a.driver.put(b.host.self, block, options), { ok: true });
      stored++;
    });
    await until(() => arrived === 1 + groupBlocks, { what: "all blocks of the group" });
    assert.equal(stored, 1, "a block that has only arrived is not acknowledged");
    fsync.resolve();
    await Promise.all(puts);
  }));

Deno.test("wantPart() gets a range, and does not ask a peer that serves no parts", () =>
  withNodes(async (make) => {
    const { cid, bytes } = makeBlock(MiB, 1);
    const a = await make();
    const older = await make();
    const newer = await make({
      getPart: ({ from, to }) => Promise.resolve(bytes.slice(from, Math.min(to, MiB - 1))),
    });
    const ask = async ({ host, store }: Node, to: number) => {
      await a.host.dial(addressOf(host));
      await store.put(cid, bytes, "leaf");
      const whole = () => a.driver.want(host.self, cid, options);
      await whole();
      const [part, after] = await Promise.all([
        a.driver.wantPart(host.self, { cid, from: 5, to }, options),
        whole(),
      ]);
      assert.ok(after.ok, "the stream stays open");
      return part;
    };
    assert.equal(await ask(older, 99), undefined);
    assert.deepEqual(await ask(newer, 99), bytes.subarray(5, 99));
    assert.deepEqual(a.liars, []);
    assert.equal(await ask(newer, MiB), undefined, "a part of another length is refused");
  }));

Deno.test("want() gives the block's bytes, dont_have of others, at every size", () =>
  withNodes(async (make) => {
    const [a, b] = [await make(), await make()];
    await a.host.dial(addressOf(b.host));
    const sizes = [4, 5, 4_096, 65_536, 256 * KiB - 1, 256 * KiB, MiB];
    const blocks = sizes.map((size, index) => makeBlock(size, index + 1));
    for (const block of blocks) await b.store.put(block.cid, block.bytes, "leaf");
    for (const block of blocks) {
      const outcome = await a.driver.want(b.host.self, block.cid, options);
      assert.ok(outcome.ok);
      assert.deepEqual(outcome.bytes, block.bytes);
    }
    const missing = await a.driver.want(b.host.self, makeBlock(9, 99).cid, options);
    assert.deepEqual(missing, { ok: false, code: "dont_have" });
    const rating = a.driver.rating(b.host.self);
    assert.ok(rating.bytesPerSecond > 0 && rating.latencyMs > 0 && rating.inFlight === 0);
  }));

Deno.test("want() moves many times the credit window, with every block verified", () =>
  withNodes(async (make) => {
    const [a, b] = [await make(), await make()];
    await a.host.dial(addressOf(b.host));
    const blocks = Array.from({ length: 64 }, (_, index) => makeBlock(256 * KiB + index, index));
    for (const block of blocks) await b.store.put(block.cid, block.bytes, "leaf");
    const outcomes = await Promise.all(
      blocks.map((block) => a.driver.want(b.host.self, block.cid, options)),
    );
    outcomes.forEach((outcome, index) => {
      assert.ok(outcome.ok);
      assert.deepEqual(outcome.bytes.length, blocks[index]?.bytes.length);
    });
  }));

Deno.test("put() stores at the peer, both at once with want() over one connection", () =>
  withNodes(async (make) => {
    const [a, b] = [await make(), await make()];
    await a.host.dial(addressOf(b.host));
    const blocks = Array.from({ length: 40 }, (_, index) => makeBlock(256 * KiB, index));
    const outcomes = await Promise.all(
      blocks.map((block) => a.driver.put(b.host.self, { ...block, kind: "leaf" }, options)),
    );
    assert.ok(outcomes.every((outcome) => outcome.ok));
    assert.ok(blocks.every((block) => b.store.has(block.cid)));
    const held = await a.driver.have(
      b.host.self,
      [makeBlock(8, 7).cid, ...blocks.slice(0, 9).map((block) => block.cid)],
      { ...options, lease: true },
    );
    assert.deepEqual(held, { ok: true, held: [false, ...Array(9).fill(true)] });
  }));

Deno.test("put() says full when the peer's store is", () =>
  withNodes(async (make) => {
    const [a, b] = [await make(), await make({ capacity: 300 * KiB })];
    await a.host.dial(addressOf(b.host));
    const put = (seed: number) =>
      a.driver.put(b.host.self, { ...makeBlock(256 * KiB, seed), kind: "leaf" }, options);
    assert.deepEqual(await put(1), { ok: true });
    assert.deepEqual(await put(2), { ok: false, code: "full" });
  }));

Deno.test("want() of a peer whose bytes do not match is bad_block, and the peer is noted", () =>
  withNodes(async (make) => {
    const [a, b] = [
      await make(),
      await make({
        wrap: (store) => ({
          ...store,
          get: async (cid) => (await store.get(cid))?.map((byte, index) => index ? byte : byte ^ 1),
        }),
      }),
    ];
    await a.host.dial(addressOf(b.host));
    const block = makeBlock(256 * KiB, 5);
    await b.store.put(block.cid, block.bytes, "leaf");
    assert.deepEqual(await a.driver.want(b.host.self, block.cid, options), {
      ok: false,
      code: "bad_block",
    });
    assert.deepEqual(a.liars, [b.host.self]);
  }));

Deno.test("put() of bytes that do not match is refused and not stored", () =>
  withNodes(async (make) => {
    const [a, b] = [await make(), await make()];
    await a.host.dial(addressOf(b.host));
    const block = { cid: makeBlock(100, 1).cid, bytes: new Uint8Array(100), kind: "leaf" as const };
    const outcome = await a.driver.put(b.host.self, block, options);
    assert.deepEqual(outcome, { ok: false, code: "refused" });
    assert.equal(b.store.has(block.cid), false);
    assert.deepEqual(b.liars, [a.host.self]);
  }));

Deno.test("want() is timeout of a peer that stalls, and the link goes on", () =>
  withNodes(async (make) => {
    const release = Promise.withResolvers<void>();
    const [a, b] = [
      await make(),
      await make({
        wrap: (store) => ({
          ...store,
          get: async (cid) => {
            await release.promise;
            return await store.get(cid);
          },
        }),
      }),
    ];
    await a.host.dial(addressOf(b.host));
    const block = makeBlock(64 * KiB, 1);
    await b.store.put(block.cid, block.bytes, "leaf");
    const late = await a.driver.want(b.host.self, block.cid, { timeoutMs: 100 });
    assert.deepEqual(late, { ok: false, code: "timeout" });
    release.resolve();
    assert.equal((await a.driver.want(b.host.self, block.cid, options)).ok, true);
    const aborted = AbortSignal.abort();
    const given = await a.driver.want(b.host.self, block.cid, { ...options, signal: aborted });
    assert.deepEqual(given, { ok: false, code: "timeout" });
  }));

Deno.test("want() is unreachable when the peer vanishes with wants under way", () =>
  withNodes(async (make) => {
    const [a, b] = [
      await make(),
      await make({ wrap: (store) => ({ ...store, get: () => new Promise(() => {}) }) }),
    ];
    await a.host.dial(addressOf(b.host));
    const blocks = Array.from({ length: 20 }, (_, index) => makeBlock(KiB, index));
    for (const block of blocks) await b.store.put(block.cid, block.bytes, "leaf");
    const asked = blocks.map((block) => a.driver.want(b.host.self, block.cid, options));
    await until(() => a.driver.rating(b.host.self).inFlight === 20, { what: "all asked" });
    await b.host.stop();
    for (const outcome of await Promise.all(asked)) {
      assert.deepEqual(outcome, { ok: false, code: "unreachable" });
    }
  }));

/** A public node, and a stranger's raw connection to it. */
async function withStranger(
  run: (node: Node, connection: Connection) => Promise<void>,
): Promise<void> {
  await withNodes(async (make) => {
    const node = await make({ public: true, secrets: ["s"] });
    const peer = await makeRawPeer();
    try {
      await run(node, await rawDial(peer, addressOf(node.host)));
    } finally {
      await peer.stop();
    }
  });
}

Deno.test("hostile frames reset the stream, and the node serves on", () =>
  withStranger(async (node, connection) => {
    const hostile: Uint8Array[] = [
      new Uint8Array(64), // frames of length zero
      new Uint8Array([0xff, 0xff, 0xff, 0xff]), // 4 GiB
      new TextEncoder().encode("GET / HTTP/1.1\r\n\r\n"),
      encodeFrame({ kind: 99, id: 1, payload: new Uint8Array(3) }),
      encodeFrame({ kind: blockFrame.want, id: 1, payload: new Uint8Array(36) }),
      encodeFrame({ kind: blockFrame.want, id: 1, payload: new Uint8Array(35) }),
      encodeFrame({ kind: blockFrame.block, id: 1, payload: new Uint8Array(10) }),
      encodeFrame({ kind: blockFrame.put, id: 1, payload: new Uint8Array(100) }),
      encodeFrame({ kind: blockFrame.have, id: 1, payload: new Uint8Array(40) }),
    ];
    for (const bytes of hostile) {
      const stream = await connection.newStream(protocol);
      const seen = record(stream);
      stream.send(bytes);
      assert.equal(await seen.ended, "reset", `after ${bytes.subarray(0, 12)}`);
    }
    assert.equal(connection.status, "open");
    assert.equal(node.host.connected().length, 0);
  }));

Deno.test("a stranger of a public node gets blocks by CID and can put nothing", () =>
  withNodes(async (make) => {
    const node = await make({ public: true, secrets: ["s"] });
    const stranger = await make({ group: "test", public: true, secrets: ["other"] });
    const outside = await make({ group: "elsewhere", public: true });
    await assert.rejects(stranger.host.dial(addressOf(node.host)), { code: "not_admitted" });
    await outside.host.dial(addressOf(node.host));
    const peer = await makeRawPeer();
    try {
      const connection = await rawDial(peer, addressOf(node.host));
      const block = makeBlock(100 * KiB, 3);
      await node.store.put(block.cid, block.bytes, "leaf");
      const stream = await connection.newStream(protocol);
      const seen = record(stream);
      stream.send(encodeFrame({ kind: blockFrame.credit, id: 0, payload: encodeCredit(MiB) }));
      stream.send(
        encodeFrame({ kind: blockFrame.want, id: 4, payload: CID.parse(block.cid).bytes }),
      );
      await until(() => seen.bytes().length === 9 + block.bytes.length, { what: "the block" });
      assert.deepEqual(seen.bytes().subarray(9), block.bytes);
      // Shard ids are for members only.
      const payload = cidToBytes(storedIdOf(block.cid, 4));
      stream.send(encodeFrame({ kind: blockFrame.want, id: 5, payload }));
      await seen.ended;
      assert.equal(seen.bytes().length, 9 + block.bytes.length);
    } finally {
      await peer.stop();
    }
  }));

Deno.test("a stranger of a node that is not public gets nothing", () =>
  withNodes(async (make) => {
    const node = await make({ secrets: ["s"], admissionDeadlineMs: 4_000 });
    const peer = await makeRawPeer();
    try {
      const stream = await (await rawDial(peer, addressOf(node.host))).newStream(protocol);
      const seen = record(stream);
      const { cid } = makeBlock(8, 1);
      stream.send(encodeFrame({ kind: blockFrame.want, id: 1, payload: CID.parse(cid).bytes }));
      await seen.ended;
      assert.equal(seen.bytes().length, 0);
    } finally {
      await peer.stop();
    }
  }));

Deno.test("put() to a peer that is not connected is unreachable", () =>
  withNodes(async (make) => {
    const a = await make();
    const nobody = asNodeId("12D3KooWNobody");
    const block = { ...makeBlock(8, 1), kind: "leaf" as const };
    assert.deepEqual(await a.driver.put(nobody, block, options), {
      ok: false,
      code: "unreachable",
    });
  }));
