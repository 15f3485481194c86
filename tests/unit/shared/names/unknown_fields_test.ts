import assert from "node:assert/strict";
import { withUnknownFields } from "../../../../shared/names/unknown_fields.ts";

const stored = {
  later: 1,
  quota: 5,
  lock: { days: 3, later: 2, mode: { name: "strict", later: 3 } },
  rules: [{ id: "a", later: 4 }, { id: "b", later: 5 }],
};
const known = {
  quota: 5,
  lock: { days: 3, mode: { name: "strict" } },
  rules: [{ id: "a" }, { id: "b" }],
};
const edit = (changes) => withUnknownFields({ ...known, ...changes }, { stored, known });

Deno.test("an edit keeps the unknown fields of every part that it leaves alone", () => {
  assert.deepEqual(edit({ quota: 6 }), { ...stored, quota: 6 });
  assert.deepEqual(edit({ lock: { mode: { name: "strict" }, days: 3 } }), stored);
  assert.deepEqual(edit({ rules: [{ id: "c" }, { id: "b" }] }).rules, [
    { id: "c" },
    { id: "b", later: 5 },
  ]);
});

Deno.test("a part that an edit changes or removes loses its unknown fields", () => {
  assert.deepEqual(edit({ lock: { ...known.lock, days: 4 } }).lock, {
    days: 4,
    mode: { name: "strict", later: 3 },
  });
  assert.equal(edit({ lock: undefined }).lock, undefined);
});
