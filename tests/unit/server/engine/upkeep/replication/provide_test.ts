// The pass that announces all roots.

import assert from "node:assert/strict";
import {
  createProvider,
  type ProvideOptions,
} from "../../../../../../server/engine/upkeep/replication/provide.ts";

const hour = 3_600_000;

Deno.test("createProvider() rests between pages, and repeats a pass 22 h after it began", async () => {
  const file = { key: { name: "a" }, value: { body: new Uint8Array() } };
  let [now, pages] = [0, 0];
  const { step } = createProvider({
    needed: () => true,
    now: () => now,
    catalog: {
      onChange: () => undefined,
      count: () => 100,
      whenCached: <Result>(reads: () => Result) => reads(),
      names: () => Array(pages++ === 0 ? 100 : 0).fill(file),
    },
  } as unknown as ProvideOptions);
  const { signal } = new AbortController();
  const began = performance.now();
  await step(signal);
  assert.ok(performance.now() - began > 150);
  const pagesAt = async (hours: number) => {
    now = hours * hour;
    await step(signal);
    return pages;
  };
  assert.deepEqual([await pagesAt(5), await pagesAt(21), await pagesAt(22)], [2, 2, 3]);
});
