// Push over several nodes: where copies go, what happens when nodes fail, and what is refused.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { SkyringError } from "../../../../../shared/base/errors.ts";
import type { Cid } from "../../../../../shared/base/ids.ts";
import { createMemoryStore } from "../../../shared/blocks/memory_store.ts";
import { slotOfCid } from "../../../../../shared/cluster/ring/slot.ts";
import { hashBlock } from "../../../../../server/engine/blocks/block_hash.ts";
import { openDag } from "../../../../../server/engine/blocks/pull.ts";
import { type BytesPushOptions, pushBytes } from "../../../../../server/engine/blocks/push.ts";
import {
  createTestPool,
  gathered,
  inVirtualTime,
  type Manner,
  pieces,
  testBytes,
  type TestPool,
} from "./test_pool.ts";

const KiB = 1024;
const MiB = 1024 ** 2;
const content = testBytes(3 * MiB + 5);

async function push(pool: TestPool, options: BytesPushOptions = {}, bytes = content) {
  return await pushBytes(pool.ports(0), pieces(bytes), { chunkBytes: 256 * KiB, ...options });
}

function allCids(pool: TestPool): Set<Cid> {
  return new Set(
    pool.nodes.flatMap((node) => node.store.list(undefined, 10_000).map((b) => b.cid)),
  );
}

async function refusal(work: Promise<unknown>): Promise<SkyringError> {
  const cause = await work.then(() => undefined, (thrown: unknown) => thrown);
  assert.ok(cause instanceof SkyringError, String(cause));
  return cause;
}

Deno.test("pushBytes() puts every block on its three owners and says so", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 5, clock });
    const result = await push(pool);
    assert.equal(result.size, content.length);
    assert.equal(result.blocks, 13);
    assert.deepEqual([result.least, result.zones], [3, 3]);
    const ring = pool.ports(0).ring.placement();
    const cids = allCids(pool);
    assert.equal(cids.size, 14);
    for (const cid of cids) {
      const holders = pool.holdersOf(cid).map((node) => node.id).sort();
      assert.deepEqual(holders, [...ring.ownersOf(slotOfCid(cid), 3)].sort());
    }
  }));

Deno.test("pushBytes() needs one copy in a roster of one and of two, and counts what it has", () =>
  inVirtualTime(async (clock) => {
    const one = await push(createTestPool({ nodes: 1, clock }));
    assert.deepEqual([one.least, one.zones], [1, 1]);
    const pair = createTestPool({ nodes: 2, zones: 1, clock });
    const two = await push(pair);
    assert.deepEqual([two.least, two.zones], [2, 1]);
    pair.node(1).manner = "dead";
    assert.equal((await push(pair)).least, 1);
  }));

Deno.test("pushBytes() stores the empty file as one empty block", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 3, clock });
    const result = await push(pool, {}, new Uint8Array(0));
    assert.equal(result.root, "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku");
    assert.deepEqual([result.blocks, result.size, result.least], [1, 0, 3]);
  }));

const survivable: readonly Manner[] = [
  "dead",
  "unreachable",
  "stalled",
  "deaf",
  "busy",
  "slow",
  "forgetful",
];
for (const manner of survivable) {
  Deno.test(`pushBytes() makes three copies of each block elsewhere when a node is ${manner}`, () =>
    inVirtualTime(async (clock) => {
      const pool = createTestPool({ nodes: 5, clock });
      pool.node(2).manner = manner;
      const result = await push(pool);
      assert.equal(result.least, 3);
      for (const cid of allCids(pool)) assert.ok(pool.holdersOf(cid).length >= 3);
    }));
}

Deno.test("pushBytes() gives a full owner's blocks to stand-ins", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({
      nodes: 5,
      clock,
      storeOf: (at) =>
        createMemoryStore({ capacityBytes: at === 2 ? MiB / 2 : 99 * MiB, now: () => clock.now() }),
    });
    assert.equal((await push(pool)).least, 3);
    assert.ok(pool.node(2).store.use().blockBytes <= MiB / 2);
  }));

Deno.test("pushBytes() replaces a node that dies in the middle", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 5, clock });
    const body = async function* () {
      let count = 0;
      for await (const piece of pieces(content)) {
        if (++count === 20) pool.node(1).manner = "unreachable";
        yield piece;
      }
    };
    const result = await pushBytes(pool.ports(0), body());
    assert.equal(result.least, 3);
    const others = pool.nodes.filter((_, at) => at !== 1);
    for (const cid of allCids(pool)) {
      // What it had confirmed before was counted again and made up for.
      assert.ok(others.filter((node) => node.store.has(cid)).length >= 3);
    }
  }));

/** Sixty blocks, one each second. `onSecond` may change the pool. */
function pushSlowly(pool: TestPool, onSecond: (second: number) => void) {
  const bytes = testBytes(60 * 256 * KiB);
  const body = async function* () {
    for (let second = 0; second < 60; second++) {
      onSecond(second);
      yield bytes.subarray(second * 256 * KiB, (second + 1) * 256 * KiB);
      await pool.clock.sleep(1_000);
    }
  };
  return pushBytes(pool.ports(0), body(), { chunkBytes: 256 * KiB });
}

Deno.test("pushBytes() sends blocks to an owner again after its stall", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 3, clock });
    const result = await pushSlowly(pool, (second) => {
      pool.node(2).manner = second >= 5 && second < 10 ? "stalled" : "well";
    });
    const held = pool.node(2).store.list(undefined, 100).length;
    assert.ok(held >= 45 && held < 60, `it has ${held} of 61 blocks`);
    assert.equal(result.least, 2, "repair makes the others");
  }));

Deno.test("pushBytes() tries a node that stays behind more and more rarely", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 4, clock });
    pool.node(2).manner = "stalled";
    assert.equal((await pushSlowly(pool, () => undefined)).least, 3);
    assert.ok(pool.node(2).puts <= 13, `${pool.node(2).puts} puts`);
  }));

Deno.test("pushBytes() waits through a cut as long as it has run, but not for ever", () =>
  inVirtualTime(async (clock) => {
    const pushThroughCut = (cutMs: number) => {
      const pool = createTestPool({ nodes: 3, clock });
      const set = (manner: Manner) => [1, 2].forEach((at) => pool.node(at).manner = manner);
      return pushSlowly(pool, (second) => {
        if (second !== 40) return;
        set("unreachable");
        void clock.sleep(cutMs).then(() => set("well"));
      });
    };
    assert.ok((await pushThroughCut(25_000)).least >= 2);
    assert.equal((await refusal(pushThroughCut(40_000))).code, "too_few_copies");
  }));

Deno.test("pushBytes() is acknowledged with two copies where only two nodes live", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 5, clock });
    for (const at of [2, 3, 4]) pool.node(at).manner = at === 2 ? "unreachable" : "dead";
    const result = await push(pool);
    assert.equal(result.least, 2);
  }));

Deno.test("pushBytes() refuses with needed and have when too few nodes take blocks", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 5, clock });
    for (const at of [1, 2, 3, 4]) pool.node(at).manner = at % 2 === 0 ? "stalled" : "dead";
    const { code, data, retriable } = await refusal(push(pool));
    assert.equal(code, "too_few_copies");
    assert.deepEqual([data["needed"], data["have"], retriable], [2, 1, true]);
  }));

Deno.test("pushBytes() counts again: copies that confirmed and are gone do not count", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 3, clock });
    for (const at of [1, 2]) pool.node(at).manner = "forgetful";
    const body = async function* () {
      yield await Promise.resolve(content);
    };
    const { code, data } = await refusal(pushBytes(pool.ports(0), body()));
    assert.equal(code, "too_few_copies");
    assert.equal(data["have"], 1);
  }));

Deno.test("pushBytes() counts the copies of a single block again only if they took long", () =>
  inVirtualTime(async (clock) => {
    for (const [putMs, questions] of [[10, 0], [1_000, 2]] as const) {
      const ports = createTestPool({ nodes: 3, clock }).ports(0);
      let asked = 0;
      const exchange: typeof ports.exchange = {
        ...ports.exchange,
        put: (...given) => clock.sleep(putMs).then(() => ports.exchange.put(...given)),
        have: (...given) => {
          asked++;
          return ports.exchange.have(...given);
        },
      };
      const { least } = await pushBytes({ ...ports, exchange }, pieces(testBytes(4 * KiB)));
      assert.deepEqual([least, asked], [3, questions]);
    }
  }));

Deno.test("pushBytes() refuses a body that ends before or after its announced length", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 3, clock });
    const short = await refusal(push(pool, { contentLength: content.length + 1 }));
    assert.equal(short.code, "short_body");
    assert.deepEqual(short.data, { received: content.length, expected: content.length + 1 });
    const long = await refusal(push(pool, { contentLength: content.length - 1 }));
    assert.equal(long.code, "bad_request");
    assert.equal((await push(pool, { contentLength: content.length })).size, content.length);
  }));

Deno.test("pushBytes() checks digests on the way", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 3, clock });
    const digest = (algorithm: "sha-256" | "sha-512") => ({
      algorithm,
      digest: new Uint8Array(createHash(algorithm.replace("-", "")).update(content).digest()),
    });
    const good = [digest("sha-256"), digest("sha-512")];
    assert.equal((await push(pool, { digests: good })).least, 3);
    const bad = [{ algorithm: "sha-256" as const, digest: new Uint8Array(32) }];
    assert.equal((await refusal(push(pool, { digests: bad }))).code, "digest_mismatch");
  }));

Deno.test("pushBytes() passes on the body's own error and ends the body when it fails itself", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 5, clock });
    const gone = new Error("client is gone");
    const broken = async function* () {
      yield content.subarray(0, MiB);
      throw await Promise.resolve(gone);
    };
    await assert.rejects(pushBytes(pool.ports(0), broken()), gone);
    for (const at of [1, 2, 3, 4]) pool.node(at).manner = "unreachable";
    let closed = false;
    let seed = 1;
    const endless = async function* () {
      try {
        for (;;) yield await Promise.resolve(testBytes(MiB, seed++));
      } finally {
        closed = true;
      }
    };
    assert.equal((await refusal(pushBytes(pool.ports(0), endless()))).code, "too_few_copies");
    await new Promise((resolve) => setTimeout(resolve, 0));
    assert.ok(closed);
  }));

Deno.test("pushBytes() ends at once when its caller leaves, also while the body is silent", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 3, clock });
    const leave = new AbortController();
    const silent = async function* () {
      yield content;
      leave.abort(new Error("left"));
      await new Promise(() => {});
    };
    const work = pushBytes(pool.ports(0), silent(), { signal: leave.signal });
    await assert.rejects(work, /left/);
    assert.ok(pool.nodes.every((node) => node.putsNow === 0));
  }));

Deno.test("pushBytes() holds the body back while nodes are slow", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 3, clock });
    for (const at of [1, 2]) pool.node(at).manner = "slow";
    const confirmed = () => pool.nodes.reduce((sum, node) => sum + node.store.use().blocks, 0) / 3;
    let given = 0;
    let ahead = 0;
    const body = async function* () {
      for (let at = 0; at < 120; at++) {
        given++;
        ahead = Math.max(ahead, given - confirmed());
        yield await Promise.resolve(testBytes(262_144, at + 1));
      }
    };
    const result = await pushBytes(pool.ports(0), body(), { chunkBytes: 256 * KiB });
    assert.equal(result.least, 3);
    assert.ok(ahead > 10 && ahead < 100, `${ahead} blocks ahead`);
    assert.ok(pool.node(1).putsPeak <= 48);
  }));

Deno.test("pushBytes() sends nothing that the pool has, and only the missing copies", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 5, clock });
    const large = testBytes(12 * MiB);
    const first = await push(pool, {}, large);
    const puts = () => pool.nodes.reduce((sum, node) => sum + node.puts, 0);
    const before = puts();
    const again = await pushBytes(pool.ports(1), pieces(large), { chunkBytes: 256 * KiB });
    assert.deepEqual([again.root, again.least], [first.root, 3]);
    assert.ok(puts() - before <= 3, "only the root is sent");
    const changed = large.slice();
    changed.set(testBytes(MiB, 7));
    const unchanged = puts();
    await push(pool, {}, changed);
    assert.ok(puts() - unchanged < 48 * 3 / 2, "it looks again after blocks that are new");
    const [leaf] = pool.node(2).store.list(undefined, 1_000).filter(({ kind }) => kind === "leaf");
    assert.ok(leaf !== undefined);
    await pool.node(2).store.remove(leaf.cid);
    assert.equal((await push(pool, {}, large)).least, 3);
    assert.equal(pool.holdersOf(leaf.cid).length, 3);
  }));

Deno.test("pushBytes() renews the leases of blocks that it does not send", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 3, clock });
    await push(pool);
    await clock.sleep(1_000);
    const startedAt = clock.now();
    await push(pool);
    for (const { store } of pool.nodes) {
      const rows = store.list(undefined, 1_000);
      assert.ok(rows.length > 0 && rows.every(({ touchedAt }) => touchedAt >= startedAt));
    }
  }));

Deno.test("pushBytes() cuts a file by its size, whether that was announced or not", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 3, clock });
    const cases = [
      [256 * KiB, 1, 256 * KiB],
      [MiB - 1, 1, MiB],
      [MiB, 1, MiB],
      [3 * MiB + 5, 4, MiB],
    ] as const;
    for (const [size, blocks, chunkBytes] of cases) {
      const bytes = testBytes(size);
      const options = { contentLength: size, chunkBytes: undefined };
      const told = await push(pool, options, bytes);
      assert.deepEqual([told.blocks, told.chunkBytes], [blocks, chunkBytes]);
      assert.deepEqual(await push(pool, { chunkBytes: undefined }, bytes), told);
    }
  }));

Deno.test("pushBytes() sends a block that repeats once", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 3, clock });
    const result = await push(pool, {}, new Uint8Array(5 * MiB));
    assert.equal(result.blocks, 20);
    assert.equal(allCids(pool).size, 2);
    const file = await openDag(pool.ports(1), result.root);
    const bytes = await gathered(file.read({ start: 0, end: file.size }));
    assert.ok(bytes.length === 5 * MiB && bytes.every((byte) => byte === 0));
  }));

Deno.test("pushBytes() reads one leaf ahead of a slow hash, and reports its failure", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 3, clock });
    const options = { chunkBytes: 256 * KiB };
    let leavesRead = 0;
    async function* leaves(): AsyncGenerator<Uint8Array> {
      for (let at = 0; at < content.length; at += options.chunkBytes) {
        leavesRead++;
        yield content.subarray(at, at + options.chunkBytes);
      }
    }
    const readWhenHashed: number[] = [];
    const hash = async (bytes: Uint8Array) => {
      await clock.sleep(10, new AbortController().signal);
      readWhenHashed.push(leavesRead);
      return hashBlock(bytes);
    };
    const { root } = await pushBytes({ ...pool.ports(0), hash }, leaves(), options);
    assert.deepEqual(readWhenHashed.slice(0, 3), [2, 3, 4]);
    assert.equal(root, (await push(pool)).root);
    const failing = { ...pool.ports(0), hash: () => Promise.reject(new Error("no thread")) };
    await assert.rejects(pushBytes(failing, leaves(), options), /no thread/);
  }));
