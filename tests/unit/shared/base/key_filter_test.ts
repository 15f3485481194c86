import assert from "node:assert/strict";
import { KeyFilter } from "../../../../shared/base/key_filter.ts";

Deno.test("KeyFilter knows each added key, and takes few others for known", () => {
  const filter = new KeyFilter();
  const added = (at: number) => `key\0users/${at}`;
  const others = (at: number) => `key\0users/${at}/é`;
  const numbers = Array.from({ length: 200_000 }, (_, at) => at);
  for (const at of numbers) filter.add(added(at));
  assert.ok(numbers.every((at) => filter.mayHave(added(at))));
  const wrong = numbers.filter((at) => filter.mayHave(others(at))).length;
  assert.ok(wrong < numbers.length / 1_000, `${wrong} others`);
});

Deno.test("KeyFilter grows with the keys that it is made for", () => {
  for (const keys of [0, 3e6, 2e7]) assert.ok(new KeyFilter(keys).keysMax >= 3 * keys);
  const filter = new KeyFilter(2e7);
  const keys = Array.from({ length: 1_000 }, (_, at) => `key ${at}`);
  for (const key of keys) filter.add(key);
  assert.ok(keys.every((key) => filter.mayHave(key) && !filter.mayHave(`${key}.`)));
});
