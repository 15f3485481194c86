import assert from "node:assert/strict";
import { createBufferPool } from "../../../../../server/engine/blocks/buffer_pool.ts";
import { pooledBytesMax } from "../../../../../shared/base/limits.ts";

const bufferBytes = pooledBytesMax / 8;
const buffersMax = 8;

Deno.test("take() gives a buffer again once its last reader gave it back", () => {
  const pool = createBufferPool([bufferBytes]);
  const first = pool.take(bufferBytes);
  assert.notEqual(pool.take(bufferBytes).buffer, first.buffer);
  const part = first.subarray(10, 20);
  pool.handOver(part);
  pool.giveBack(part);
  const again = pool.take(bufferBytes);
  assert.equal(again.buffer, first.buffer);
  assert.equal(again.length, bufferBytes);
});

Deno.test("giveBack() leaves alone what was not handed over, or is given back twice", () => {
  const pool = createBufferPool([bufferBytes]);
  const kept = pool.take(bufferBytes);
  pool.giveBack(kept);
  assert.notEqual(pool.take(bufferBytes).buffer, kept.buffer, "somebody may still read it");
  pool.handOver(kept);
  pool.giveBack(kept);
  pool.giveBack(kept);
  assert.equal(pool.take(bufferBytes).buffer, kept.buffer);
  assert.notEqual(pool.take(bufferBytes).buffer, kept.buffer, "taken by one at a time");
  pool.giveBack(kept);
  assert.notEqual(pool.take(bufferBytes).buffer, kept.buffer, "its new owner has not let it go");
});

Deno.test("take() gives arrays of other sizes, and those of others never come back", () => {
  const pool = createBufferPool([bufferBytes]);
  const small = pool.take(10);
  assert.equal(small.length, 10);
  for (const foreign of [small, new Uint8Array(bufferBytes)]) {
    pool.handOver(foreign);
    pool.giveBack(foreign);
    assert.notEqual(pool.take(bufferBytes).buffer, foreign.buffer);
  }
});

Deno.test("giveBack() keeps no more buffers than the limit", () => {
  const pool = createBufferPool([bufferBytes]);
  const taken = Array.from({ length: buffersMax + 5 }, () => pool.take(bufferBytes));
  const buffers = new Set(taken.map(({ buffer }) => buffer));
  for (const pooled of taken) {
    pool.handOver(pooled);
    pool.giveBack(pooled);
  }
  const again = taken.filter(() => buffers.has(pool.take(bufferBytes).buffer));
  assert.equal(again.length, buffersMax);
});

Deno.test("clear() drops the unused buffers, and the pool keeps later ones again", () => {
  const pool = createBufferPool([bufferBytes]);
  const used = Array.from({ length: buffersMax }, () => pool.take(bufferBytes));
  for (const bytes of used) pool.free(bytes);
  pool.clear();
  const fresh = pool.take(bufferBytes);
  assert.ok(used.every(({ buffer }) => buffer !== fresh.buffer));
  pool.free(fresh);
  assert.equal(pool.take(bufferBytes).buffer, fresh.buffer);
});

Deno.test("giveBack() keeps a buffer until the last of its parts is sent", () => {
  const pool = createBufferPool([bufferBytes]);
  const block = pool.take(bufferBytes).subarray(0, 100);
  pool.handOver(block);
  pool.giveBack(block.subarray(0, 60));
  assert.notEqual(pool.take(bufferBytes).buffer, block.buffer);
  pool.giveBack(block.subarray(60));
  assert.equal(pool.take(bufferBytes).buffer, block.buffer);
});
