// Values reach another thread unchanged, and no question or answer is missed.

import assert from "node:assert/strict";
import { fc } from "../../../../property.ts";
import { ThreadMemory } from "../../../../../server/platform/disk/thread_memory.ts";
import { waitFor } from "../../../../../shared/peer/wait.ts";

const memoryBytes = 65_536;

async function withEcho(use: (memory: ThreadMemory) => Promise<void>): Promise<void> {
  const worker = new Worker(new URL("./echo_worker.ts", import.meta.url), { type: "module" });
  const memory = new SharedArrayBuffer(memoryBytes);
  worker.postMessage(memory);
  try {
    await use(new ThreadMemory(memory));
  } finally {
    worker.terminate();
  }
}

const value = fc.oneof(
  fc.constantFrom(null, "\ufeffa", "a\0b"),
  fc.double(),
  fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
  fc.string({ unit: "binary" }),
  fc.uint8Array(),
);

Deno.test("ThreadMemory.ask() passes every kind of value both ways", () =>
  withEcho((memory) =>
    fc.assert(fc.asyncProperty(fc.array(value), async (values) => {
      assert.deepEqual(await memory.ask(values), values.toReversed());
    }))
  ));

Deno.test("ThreadMemory.ask() gets its own answer, however soon it follows the last one", () =>
  withEcho(async (memory) => {
    for (let turn = 0; turn < 20_000; turn++) {
      assert.deepEqual(await memory.ask([turn, "first"]), ["first", turn]);
    }
  }));

Deno.test("ThreadMemory.ask() wakes a worker that has stopped blocking", () =>
  withEcho(async (memory) => {
    await memory.ask([]);
    // The test passes with any pause. These lie around the end of the worker's blocking wait.
    for (const pauseMs of [198, 200, 400]) {
      await waitFor(pauseMs);
      assert.deepEqual(await memory.ask([pauseMs, null]), [null, pauseMs]);
    }
  }));

Deno.test("ThreadMemory.ask() refuses what does not fit, and goes on", () =>
  withEcho(async (memory) => {
    await assert.rejects(memory.ask([1, "€".repeat(memoryBytes / 2)]), RangeError);
    await assert.rejects(memory.ask([new Uint8Array(memoryBytes)]), RangeError);
    assert.deepEqual(await memory.ask([1, 2]), [2, 1]);
  }));
