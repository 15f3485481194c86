// How many files a transfer moves at the same time, and how it reports their failures.

import assert from "node:assert/strict";
import { setImmediate as turn } from "node:timers/promises";
import { requireNoneFailed, transferEach } from "../../../../server/command/command.ts";

Deno.test("transferEach() starts more than 32 files only if they share requests", async () => {
  const files = Array.from({ length: 300 }, (_, at) => ({ name: `${at}`, size: 1 }));
  const peakOf = async (isBatched: boolean) => {
    let [running, peak] = [0, 0];
    const work = async () => {
      peak = Math.max(peak, ++running);
      await turn();
      running--;
    };
    const { signal } = new AbortController();
    await transferEach(files, { work, signal, isBatched: () => isBatched });
    return peak;
  };
  assert.deepEqual([await peakOf(true), await peakOf(false)], [256, 32]);
});

Deno.test("requireNoneFailed() reports no more failures than files", () => {
  const state = { name: "state", error: new Error("the disk is full") };
  const command = { terminal: { warn: () => {} } } as never;
  const fail = (...failed: typeof state[]) =>
    requireNoneFailed(command, { verb: "sync", failed, count: 0 });
  assert.throws(() => fail(state), /the disk is full/);
  assert.throws(() => fail(state, state), /2 of 2 files/);
});
