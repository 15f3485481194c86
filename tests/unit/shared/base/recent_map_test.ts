import assert from "node:assert/strict";
import { createPrng } from "../../../../shared/base/prng.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";

Deno.test("RecentMap keeps what was used last, up to its size", () => {
  const map = new RecentMap<string, number>(10);
  map.set("a", 1, 4);
  map.set("b", 2, 4);
  assert.equal(map.get("a"), 1);
  map.set("c", 3, 4);
  assert.deepEqual(["a", "b", "c"].map((key) => map.get(key)), [1, undefined, 3]);
  map.set("a", 5, 1);
  map.set("d", 4, 5);
  assert.deepEqual(["a", "c", "d"].map((key) => map.get(key)), [5, 3, 4]);
  map.set("huge", 6, 11);
  assert.deepEqual(["a", "c", "d", "huge"].map((key) => map.get(key)), Array(4).fill(undefined));
  map.delete("huge");
  map.set("e", 7, 10);
  assert.equal(map.get("e"), 7);
  map.clear();
  assert.equal(map.get("e"), undefined);
});

Deno.test("RecentMap counts a replaced entry once, and as the newest", () => {
  const map = new RecentMap<string, number>(10);
  map.set("a", 1, 4);
  map.set("b", 2, 4);
  map.set("b", 3, 6);
  assert.deepEqual(map.entries(), [["a", 1], ["b", 3]]);
  map.set("a", 4, 2);
  assert.deepEqual(map.entries(), [["b", 3], ["a", 4]]);
  map.set("a", 5, 5);
  assert.deepEqual(map.entries(), [["a", 5]]);
});

Deno.test("RecentMap drops the eldest entries in any mix of uses", () => {
  const map = new RecentMap<number, number>(50);
  let expected: number[] = [];
  const random = createPrng(1);
  for (let turn = 0; turn < 20_000; turn++) {
    const key = random.int(100);
    const isKnown = expected.includes(key);
    assert.equal(map.get(key), isKnown ? -key : undefined);
    if (!isKnown && random.int(3) > 0) continue;
    if (!isKnown) map.set(key, -key, 1);
    expected = [...expected.filter((one) => one !== key), key].slice(-50);
    if (random.int(500) > 0) continue;
    map.clear();
    expected = [];
  }
});

Deno.test("RecentMap needs no more memory the more often its entries are used", async () => {
  // Only a process with gc() can tell retained memory from garbage.
  const script = `
    import { RecentMap } from "${import.meta.resolve("../../../../shared/base/recent_map.ts")}";
    const map = globalThis.map = new RecentMap(1_000);
    for (let key = 0; key < 100; key++) map.set(key, key, 1);
    const retained = () => (gc(), Deno.memoryUsage().heapUsed);
    const before = retained();
    for (let turn = 0; turn < 1_500_000; turn++) map.get(turn % 100);
    console.log(String(retained() - before));`;
  const args = ["eval", "--v8-flags=--expose-gc", script];
  const { stdout } = await new Deno.Command(Deno.execPath(), { args, stderr: "inherit" }).output();
  const grown = parseInt(new TextDecoder().decode(stdout));
  assert.ok(grown < 2 ** 20, `${grown} bytes more`);
});
