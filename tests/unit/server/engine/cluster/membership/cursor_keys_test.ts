import assert from "node:assert/strict";
import {
  cursorGraceOf,
  cursorKeysOf,
} from "../../../../../../server/engine/cluster/membership/cursor_keys.ts";

const dayMs = 86_400_000;
const [share, original, other] = [1, 2, 3].map((byte) => new Uint8Array(32).fill(byte));

Deno.test("cursorKeysOf() accepts the key from before the secret only in its grace period", () => {
  const grace = cursorGraceOf({ share, original }, 100 * dayMs);
  const accepts = (changes = {}, day = 100, known = { grace }) => {
    const keys = { share, original, ...changes };
    const all = cursorKeysOf(keys, { ...known, now: day * dayMs });
    assert.ok(all.every(({ key }) => key !== keys.original), "it never signs");
    return all.some(({ accepted }) => accepted === keys.original);
  };
  assert.deepEqual([93, 100, 106, 107].map((day) => accepts({}, day)), [false, true, true, false]);
  assert.ok(!accepts({}, 100, {}), "the node always had a secret");
  assert.ok(!accepts({ share: other }), "the secret has changed");
  assert.ok(!accepts({ original: other }), "the node is in another pool");
});
