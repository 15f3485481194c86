import assert from "node:assert/strict";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { votersAdvice, writingOf } from "../../../../../shared/upkeep/policies/writing.ts";
import { allSlots, decidersOf } from "../../../../../shared/cluster/ring/placement.ts";
import { writingRows } from "../../../../../shared/words/policy_words.ts";

/** One node for each letter, which is its zone. A capital letter has a hundred times the space. */
function poolOf(zones: string, count?: 3 | 5) {
  const members = [...zones].map((zone, at) => ({
    id: asNodeId(`node-${at}`),
    since: 1,
    capacity: /[A-Z]/.test(zone) ? 1e13 : 1e11,
    zone: zone.toLowerCase(),
  }));
  return { members, ...count && { voters: { count, since: 2 } } };
}

Deno.test("the voters of a name follow zones, however unequal their space", () => {
  const cases = [
    ["AAAbc", undefined, "3 | any 1 | not a"],
    ["AAAbc", 3, "3 | any 1 | any one"],
    ["AAAbc", 5, "3 | any 1 | any one"],
    ["AAAbbc", 5, "5 | any 2 | any one"],
    ["AAbcd", 5, "5 | any 2 | any one; together any two of b, c and d"],
    ["AAbcde", 5, "5 | any 2 | any two"],
    ["aaaaa", 5, "5 | any 2 | none (one zone)"],
    ["aaaab", 5, "5 | any 2 | not a"],
    ["abcd", 5, "3 | any 1 | any one"],
    ["ab", 5, "1 | none | not a"],
  ] as const;
  for (const [zones, count, expected] of cases) {
    const rows = writingRows([writingOf(poolOf(zones, count))]);
    assert.equal(rows.map(([, value]) => value).join(" | "), expected, `${zones}, ${count}`);
  }
});

Deno.test("a pool with one node in each zone keeps its three voters when they follow zones", () => {
  const [before, after] = [poolOf("aBcdEf"), poolOf("aBcdEf", 3)];
  for (const slot of allSlots()) {
    assert.deepEqual(decidersOf(after, slot), decidersOf(before, slot));
  }
});

Deno.test("a small council limits what may fail", () => {
  const pool = poolOf("abcde", 5);
  const council = pool.members.slice(0, 3).map(({ id }) => id);
  const { nodesMayFail, zonesMayFailTogether } = writingOf({ ...pool, council });
  assert.deepEqual([nodesMayFail, zonesMayFailTogether], [1, ["d", "e"]]);
});

Deno.test("a plan offers other voters only where they help", () => {
  assert.match(votersAdvice(poolOf("abcdef"), 2) ?? "", /voters 5/);
  assert.match(votersAdvice(poolOf("AAAbc"), 2) ?? "", /zone a is off.*voters 3/);
  assert.equal(votersAdvice(poolOf("abcdef"), 1), undefined);
  assert.equal(votersAdvice(poolOf("abcd"), 2), undefined);
  assert.equal(votersAdvice(poolOf("abcdef", 5), 2), undefined);
});
