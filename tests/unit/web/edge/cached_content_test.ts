import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { FrequentBlocks } from "../../../../server/apps/edge/frequent_blocks.ts";
import { digestOf, memoryRuntime } from "../../../../server/apps/edge/memory_cache.ts";
import { blockPageBytes } from "../../../../shared/api/edge_protocol.ts";
import { MiB } from "../../../../shared/base/limits.ts";
import { cidOfDigest } from "../../../../shared/blocks/cid.ts";
import { readContent } from "../../../../web/edge/cached_content.ts";
import { platformCache } from "../../../../web/edge/edge_cache.ts";
import { SliceFills } from "../../../../web/edge/slice_fills.ts";
import { assertSameBytes, bytesOf } from "../../../e2e/content.ts";
import { fc } from "../../../property.ts";

const copiesOf = (chunks) => Array.fromAsync(chunks, (chunk) => chunk.slice());

/** A file of which only the blocks from `offset` on exist. Ranges count from there. */
function createScene({ count, blockBytes, sliceBytes, capacity = 64 * MiB, offset = 0, seed = 1 }) {
  const bytes = bytesOf(seed, count * blockBytes);
  const blocks = Array.from({ length: count }, (_, index) => ({
    cid: cidOfDigest(digestOf(bytes.subarray(index * blockBytes).subarray(0, blockBytes)), "raw"),
    start: offset + index * blockBytes,
    end: offset + (index + 1) * blockBytes,
  }));
  const runtime = memoryRuntime(new FrequentBlocks(capacity));
  const background = [];
  const source = {
    sentBytes: 0,
    beforeSending: (_position) => undefined,
    list: (page) => ({
      blocks: blocks.filter(({ start, end }) =>
        end > page * blockPageBytes && start < (page + 1) * blockPageBytes
      ),
    }),
    async *read({ start, end }) {
      for (let at = start; at < end; at += blockBytes) {
        await this.beforeSending(at);
        this.sentBytes += blockBytes;
        yield bytes.subarray(at - offset, Math.min(end, at + blockBytes) - offset);
      }
    },
  };
  const shared = {
    ...runtime,
    source,
    file: { cid: cidOfDigest(digestOf(bytes), "dag-pb"), size: offset + bytes.length },
    cache: { ...runtime.cache, sliceBytes },
    fills: new SliceFills(),
    waitUntil: (work) => background.push(work),
  };
  const open = ({ start = 0, end = bytes.length, ...own } = {}) =>
    readContent({ ...shared, ...own, range: { start: offset + start, end: offset + end } });
  const check = async (asked = {}) =>
    assertSameBytes(
      Buffer.concat(await copiesOf(open(asked))),
      bytes.subarray(asked.start, asked.end),
    );
  return { ...shared, open, check, [Symbol.asyncDispose]: () => Promise.all(background) };
}

Deno.test("readContent() yields any concurrent ranges across two pages, with any cache", () => {
  const range = fc.record({ start: fc.nat(2_999), length: fc.integer({ min: 1, max: 3_000 }) });
  const cache = fc.record({
    sliceBytes: fc.constantFrom(1, 250, 400),
    capacity: fc.constantFrom(0, 700, MiB),
  });
  return fc.assert(
    fc.asyncProperty(cache, fc.array(range), async (options, ranges) => {
      const offset = blockPageBytes - 2_950;
      await using scene = createScene({ ...options, count: 60, blockBytes: 100, offset });
      await Promise.all(
        ranges.map(({ start, length }) => scene.check({ start, end: start + length })),
      );
      await scene.check();
    }),
    { numRuns: 30 },
  );
});

Deno.test("readContent() yields the requested block before the rest of its slice", async () => {
  await using scene = createScene({ count: 4, blockBytes: 100, sliceBytes: 400 });
  const rest = Promise.withResolvers();
  scene.source.beforeSending = (position) => position === 200 ? undefined : rest.promise;
  await scene.check({ start: 250, end: 260 });
  rest.resolve();
  await scene.check();
  assert.equal(scene.source.sentBytes, 400);
});

Deno.test("readContent() continues when another visitor's download of a slice fails", async () => {
  await using scene = createScene({ count: 4, blockBytes: 100, sliceBytes: 400 });
  const source = {
    ...scene.source,
    beforeSending: (position) => assert.ok(position < 200, "revoked"),
  };
  await Promise.all([assert.rejects(scene.check({ source }), /revoked/), scene.check()]);
});

Deno.test("readContent() caches the start of a file that exceeds the cache", async () => {
  await using scene = createScene({
    count: 40,
    blockBytes: MiB / 4,
    sliceBytes: 1,
    capacity: 8 * MiB,
  });
  await scene.check();
  scene.source.sentBytes = 0;
  await scene.check({ fills: new SliceFills() });
  assert.ok(scene.source.sentBytes < 4 * MiB, `${scene.source.sentBytes} bytes`);
});

Deno.test("readContent() caches a second popular file in place of the first", async () => {
  const options = { count: 20, blockBytes: MiB / 4, sliceBytes: 1, capacity: 8 * MiB };
  await using first = createScene(options);
  await using second = createScene({ ...options, seed: 2 });
  const copies = [];
  for (const scene of [first, first, second, second, second]) {
    scene.source.sentBytes = 0;
    await scene.check({ cache: first.cache, fills: new SliceFills() });
    copies.push(scene.source.sentBytes / scene.file.size);
  }
  assert.deepEqual([copies[1], copies[4]], [0, 0], copies.join());
});

Deno.test("readContent() continues from the pool if the platform's cache fails", async () => {
  await using scene = createScene({ count: 4, blockBytes: 100, sliceBytes: 400 });
  const failing = (type) => new ReadableStream({ type, pull: () => assert.fail("broken") });
  const faults = [
    (bytes) => new Response(bytes.slice(0, 150)),
    () => new Response(failing("bytes")),
    () => new Response(failing(undefined)),
    () => assert.fail("no cache"),
  ];
  using stubs = new DisposableStack();
  stubs.defer(() => delete caches.open);
  for (const fault of faults) {
    const entries = new Map();
    caches.open = () => ({
      put: async (url, response) => entries.set(url, await response.bytes()),
      match: (url) => entries.has(url) ? fault(entries.get(url)) : undefined,
    });
    for (const _ of ["cold", "warm"]) {
      await scene.check({
        cache: platformCache("https://edge.test", () => undefined),
        fills: new SliceFills(),
      });
      await scene[Symbol.asyncDispose]();
      assert.equal(entries.size, 2);
    }
  }
});

Deno.test("readContent() caches nothing without a block list", async () => {
  await using scene = createScene({ count: 4, blockBytes: 100, sliceBytes: 400 });
  scene.source.list = () => undefined;
  await scene.check();
  await scene.check();
  assert.equal(scene.source.sentBytes, 800);
});

Deno.test("readContent() serves a visitor who pauses until their slice is evicted", async () => {
  await using scene = createScene({ count: 16, blockBytes: MiB, sliceBytes: 1, capacity: 0 });
  const paused = scene.open({ end: MiB });
  const { value } = await paused.next();
  await scene.check();
  const first = value.slice();
  assertSameBytes(Buffer.concat([first, ...await copiesOf(paused)]), bytesOf(1, MiB));
});

Deno.test("readContent() sends a cached block without a copy, even if it is evicted", async () => {
  await using scene = createScene({ count: 2, blockBytes: MiB, sliceBytes: 1 });
  await scene.check();
  await scene[Symbol.asyncDispose]();
  const fills = new SliceFills();
  const visitors = [scene.open({ end: MiB, fills }), scene.open({ end: MiB, fills })];
  const [one, other] = await Promise.all(visitors.map(async (each) => (await each.next()).value));
  assert.ok(one.buffer === other.buffer);
  await scene.cache.delete(cidOfDigest(digestOf(one), "raw"));
  await visitors[0].return();
  assertSameBytes(other, bytesOf(1, MiB));
  await visitors[1].next();
  assert.equal(other.length, 0, "the last visitor frees the evicted block");
});
