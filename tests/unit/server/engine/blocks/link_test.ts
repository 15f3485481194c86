// Another name for content that is there: what is short of copies gets them first.

import assert from "node:assert/strict";
import { setImmediate } from "node:timers";
import { sha256 } from "../../../../../shared/base/hash.ts";
import { cidOfDigest } from "../../../../../shared/blocks/cid.ts";
import { encodeFileNode } from "../../../../../shared/blocks/unixfs.ts";
import { slotOfCid } from "../../../../../shared/cluster/ring/slot.ts";
import { HaveBatches } from "../../../../../server/engine/blocks/have_batches.ts";
import { createLinkPages, linkContent } from "../../../../../server/engine/blocks/link.ts";
import { pushBytes } from "../../../../../server/engine/blocks/push.ts";
import { createTestPool, inVirtualTime, pieces, testBytes } from "./test_pool.ts";

const size = 3_000_000;

Deno.test("linkContent() makes up for copies that are gone or at a dead node", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 5, clock });
    const { root: cid } = await pushBytes(pool.ports(0), pieces(testBytes(size)));
    const { store } = pool.node(2);
    for (const held of store.list(undefined, 1_000)) await store.remove(held.cid);
    pool.node(3).manner = "dead";
    const linked = await linkContent(pool.ports(1), { cid, replicas: 3 });
    assert.deepEqual(linked, {
      size,
      need: 1,
      blocks: 3,
      chunkBytes: 1_048_576,
      least: 3,
      zones: 3,
    });
    for (const { store } of pool.nodes) {
      for (const held of store.list(undefined, 1_000)) {
        const living = pool.holdersOf(held.cid).filter(({ manner }) => manner === "well");
        assert.ok(living.length >= 3);
      }
    }
  }));

Deno.test("linkContent() asks each node once about many small files, with separate results", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 3, clock });
    const cids = [];
    for (let bytes = 100; bytes < 140; bytes++) {
      cids.push((await pushBytes(pool.ports(0), pieces(testBytes(bytes)))).root);
    }
    await pool.node(2).store.remove(cids[7]);
    const plain = pool.ports(0);
    const asked = [];
    const have = (peer, some, options) => {
      asked.push(some.length);
      return plain.exchange.have(peer, some, options);
    };
    const ports = { ...plain, exchange: { ...plain.exchange, have }, batches: new HaveBatches() };
    const cancelled = new AbortController();
    const links = Promise.allSettled(
      cids.map((cid, at) =>
        linkContent(ports, { cid, replicas: 3, signal: at === 0 ? cancelled.signal : undefined })
      ),
    );
    setImmediate(() => cancelled.abort());
    const [first, ...others] = await links;
    assert.equal(first.status, "rejected");
    assert.deepEqual(others.map(({ value }) => value?.least), others.map(() => 3));
    assert.equal(pool.holdersOf(cids[7]).length, 3, "the missing copy was made");
    assert.deepEqual(asked.filter((count) => count > 1), [40, 40]);
    assert.ok(asked.length <= 4, `${asked.length} queries`);
  }));

Deno.test("linkContent() refuses content of which a block is lost, or has too few copies", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 3, clock });
    const { root: cid } = await pushBytes(pool.ports(0), pieces(testBytes(size)));
    for (const at of [1, 2]) pool.node(at).manner = "dead";
    const thin = linkContent(pool.ports(0), { cid, replicas: 3 });
    await assert.rejects(thin, { code: "too_few_copies", data: { needed: 2, have: 1 } });
    for (const at of [1, 2]) pool.node(at).manner = "well";
    const leaf = pool.node(0).store.list(undefined, 1_000).find(({ kind }) => kind === "leaf");
    assert.ok(leaf !== undefined);
    for (const { store } of pool.nodes) await store.remove(leaf.cid);
    await assert.rejects(linkContent(pool.ports(0), { cid, replicas: 3 }), { code: "unavailable" });
  }));

Deno.test("linkContent() counts repeated blocks without a walk over them, up to a limit", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 1, clock });
    const { store } = pool.node(0);
    const leaf = Uint8Array.of(1);
    let link = { cid: cidOfDigest(sha256(leaf), "raw"), size: 1, totalBytes: 1 };
    await store.put(link.cid, leaf, "leaf");
    const addLevel = async () => {
      const bytes = encodeFileNode(Array.from({ length: 100 }, () => link));
      link = { ...link, cid: cidOfDigest(sha256(bytes), "dag-pb"), size: 100 * link.size };
      await store.put(link.cid, bytes, "inner");
    };
    for (let level = 0; level < 3; level++) await addLevel();
    const linked = await linkContent(pool.ports(0), { cid: link.cid, replicas: 1 });
    assert.deepEqual([linked.size, linked.blocks], [1_000_000, 1_000_000]);
    for (let level = 3; level < 7; level++) await addLevel();
    await assert.rejects(linkContent(pool.ports(0), { cid: link.cid, replicas: 1 }), {
      code: "too_large",
    });
  }));

/** A file of four batches on three nodes. `onAsk` gets each query to the last of them. */
async function manyBlocks(clock, onAsk) {
  const pool = createTestPool({ nodes: 3, clock });
  const plain = pool.ports(0);
  const { root: cid } = await pushBytes(plain, pieces(testBytes(3_200 * 32)), { chunkBytes: 32 });
  const have = async (peer, cids, options) => {
    await clock.sleep(1_000);
    const reply = await plain.exchange.have(peer, cids, options);
    if (peer === pool.node(2).id) onAsk({ cids, ...options });
    return reply;
  };
  const ports = { ...plain, exchange: { ...plain.exchange, have } };
  return { pool, link: (options?) => linkContent(ports, { cid, replicas: 3, ...options }) };
}

Deno.test("linkContent() leases each block of a huge file once, in slot order", () =>
  inVirtualTime(async (clock) => {
    let queries = [];
    let onQuery = () => {};
    const { pool, link } = await manyBlocks(clock, (query) => onQuery(queries.push(query)));
    assert.equal((await link()).least, 3);
    assert.deepEqual(queries.pop().cids, queries[0].cids, "one batch shows that it is still alive");
    const slots = queries.filter(({ lease }) => lease).flatMap(({ cids }) => cids.map(slotOfCid));
    const held = pool.node(2).store.list(undefined, Infinity).map(({ cid }) => slotOfCid(cid));
    assert.deepEqual(slots, held.sort((one, other) => one - other));

    queries = [];
    await link({ waitsForAll: true });
    assert.equal(queries.length, 8, "a conversion rechecks every block");

    const client = new AbortController();
    queries = [];
    onQuery = () => client.abort();
    await assert.rejects(link({ signal: client.signal }), { name: "AbortError" });
    assert.equal(queries.length, 1, "it stops when its client leaves");

    queries = [];
    onQuery = (count) => count === 4 && (pool.node(2).manner = "dead");
    assert.equal((await link()).least, 2, "a holder that dies after its last batch does not count");
  }));

Deno.test("linkContent() confirms small files as a page, and each gets its own result", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 3, clock });
    const files = [];
    for (let size = 100; size < 120; size++) {
      const { root } = await pushBytes(pool.ports(0), pieces(testBytes(size)), { replicas: 2 });
      files.push({ cid: root, size, replicas: 2 });
    }
    const plain = pool.ports(0);
    let asked = 0;
    const have = (...args) => (asked++, plain.exchange.have(...args));
    const ports = { ...plain, exchange: { ...plain.exchange, have }, links: createLinkPages() };
    const link = (some) => Promise.allSettled(some.map((file) => linkContent(ports, file)));
    await pushBytes(plain, pieces(testBytes(105)), { replicas: 3 });
    const all = [...files, files[0]];
    assert.deepEqual(
      (await link(all)).map(({ value }) => [value.size, value.least]),
      all.map(({ size }) => [size, size === 105 ? 3 : 2]),
    );
    assert.equal(asked, 2, "one question for each other node");

    await pool.holdersOf(files[3].cid)[0].store.remove(files[3].cid);
    for (const { store } of pool.nodes) await store.remove(files[7].cid);
    assert.deepEqual(
      (await link(files)).map(({ reason }) => reason?.code),
      files.map((_, at) => at === 7 ? "unavailable" : undefined),
    );
    assert.equal(pool.holdersOf(files[3].cid).length, 2);

    const stronger = await link([files[0], { ...files[1], replicas: 3 }]);
    assert.deepEqual(stronger.map(({ value }) => value.least), [2, 3]);
    const cancelled = await link([{ ...files[0], signal: AbortSignal.abort() }, files[2]]);
    assert.deepEqual(cancelled.map(({ status }) => status), ["rejected", "fulfilled"]);
  }));
