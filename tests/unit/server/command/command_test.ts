// How many files a transfer moves at the same time.

import assert from "node:assert/strict";
import { setImmediate as turn } from "node:timers/promises";
import { transferEach } from "../../../../server/command/command.ts";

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
