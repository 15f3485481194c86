import assert from "node:assert/strict";
import { Lineage } from "../../../../shared/files/lineage.ts";
import { Dice } from "../../../pool/stories/dice.ts";

const lineageOf = (pairs: string[][]) =>
  new Lineage(pairs.map(([from, to], index) => ({ from, to, movedAt: index + 1 })));

Deno.test("formerPrefixes() grows linearly when a name is reused", () => {
  const pairs = Array.from({ length: 100 }, (_, n) => [
    ["top/New/", `top/offer ${n}/`],
    [`top/offer ${n}/`, `top/New/offer ${n}/`],
    ["top/New/", `top/customer ${n}/`],
  ]).flat();
  const lineage = lineageOf([...pairs, ["other/a/", "other/b/"]]);
  assert.equal(lineage.formerPrefixes("top/").length, pairs.length + 1);
  assert.equal(lineage.concerning("other/", 0).moves.length, 1);
});

Deno.test("following renames backwards finds every name that leads forwards", () => {
  const folders = ["a/", "b/", "c/", "a/a/", "a/b/", "b/a/"] as const;
  for (let seed = 0; seed < 100; seed++) {
    const pairs = Array.from(
      { length: 12 },
      (_, step) =>
        ["from", "to"].map((side) => new Dice(seed, `${seed} ${step}`).oneOf(side, folders)),
    );
    const lineage = lineageOf(pairs.filter(([from, to]) => !to.startsWith(from)));
    for (const name of folders.map((folder) => `${folder}x`)) {
      for (const at of pairs.keys()) {
        const now = lineage.currentName(name, at);
        const top = now.slice(0, 2);
        assert.ok(lineage.formerNames(now).includes(name));
        assert.ok(
          lineage.formerPrefixes(top).some(({ former, current }) =>
            name.startsWith(former) && current + name.slice(former.length) === now
          ),
        );
        assert.equal(lineage.concerning(top, at).currentName(name, at), now);
      }
    }
  }
});
