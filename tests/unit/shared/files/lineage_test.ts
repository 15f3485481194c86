import assert from "node:assert/strict";
import { readSubfolders } from "../../../../server/engine/files/recorded_subfolders.ts";
import { Lineage } from "../../../../shared/files/lineage.ts";
import { FormerNames } from "../../../../shared/files/past/former_names.ts";
import { Dice } from "../../../pool/stories/dice.ts";

const lineageOf = (pairs: string[][]) =>
  new Lineage(pairs.map(([from, to], index) => ({ from, to, movedAt: index + 1 })));

/** The former names in a pool that has records for these names. */
async function formerNamesOf(lineage: Lineage, recorded: string[]): Promise<FormerNames> {
  const records = recorded.toSorted().map((name) => ({ key: { name } }));
  const catalog = {
    whenCached: (read) => read(),
    getAny: ({ name }) => records.find(({ key }) => key.name === name),
    page: ({ after, limit }) => records.filter(({ key }) => key.name > after.name).slice(0, limit),
  };
  return new FormerNames(lineage, await readSubfolders(catalog, lineage));
}

Deno.test("FormerNames follows only recorded subfolders, even through unrecorded names", async () => {
  const lineage = lineageOf([..."abcd"].map((name) => [`p/${name}/`, "p/"]));
  const names = await formerNamesOf(lineage, ["p/a/b/d/x"]);
  assert.deepEqual(
    names.of("p/x"),
    ["", "a/", "b/", "c/", "d/", "a/b/", "b/d/", "a/b/d/"].map((path) => `p/${path}x`),
  );
});

Deno.test("FormerNames.below() grows linearly when a name is reused", async () => {
  const pairs = Array.from({ length: 100 }, (_, n) => [
    ["top/New/", `top/offer ${n}/`],
    [`top/offer ${n}/`, `top/New/offer ${n}/`],
    ["top/New/", `top/customer ${n}/`],
  ]).flat();
  const lineage = lineageOf([...pairs, ["other/a/", "other/b/"]]);
  assert.equal((await formerNamesOf(lineage, [])).below("top/").length, pairs.length + 1);
  assert.equal(lineage.concerning("other/", 0).moves.length, 1);
});

Deno.test("following renames backwards finds every name that leads forwards", async () => {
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
        const ofFile = await formerNamesOf(lineage.concerning(now, at), [name]);
        const ofTop = await formerNamesOf(lineage.concerning(top, at), [name]);
        assert.ok(ofFile.at(now, at).includes(name));
        assert.ok(
          ofTop.below(top).some(({ former, current }) =>
            name.startsWith(former) && current + name.slice(former.length) === now
          ),
        );
        assert.equal(lineage.concerning(top, at).currentName(name, at), now);
      }
    }
  }
});
