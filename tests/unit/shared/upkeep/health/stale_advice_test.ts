import assert from "node:assert/strict";
import { staleReadsAdvice } from "../../../../../shared/upkeep/health/stale_advice.ts";

/** The advised nodes. A name starts with its zone, and ends in "!" with --stale-reads. */
function advised(...names: string[]): string | undefined {
  const members = names.map((name, index) => (
    { name, zone: name[0], isInCouncil: index === 0, servesStale: name.endsWith("!") }
  ));
  return staleReadsAdvice(members)[0]?.action.match(/start (.*) with/)?.[1];
}

Deno.test("staleReadsAdvice() names the nodes of a pool of two that cannot read alone", () => {
  assert.equal(advised("a1", "b1"), "b1");
  assert.equal(advised("a1", "a2", "a3", "b1"), "b1");
  assert.equal(advised("a1", "a2!", "b1", "b2!"), "a1 and b1");
  for (const names of [["a1"], ["a1", "b1!"], ["a1", "a2", "a3"], ["a1", "b1", "c1"]]) {
    assert.equal(advised(...names), undefined, names.join());
  }
});
