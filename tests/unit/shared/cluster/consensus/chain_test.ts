// H1: which owners go on answering when the deciders change.

import assert from "node:assert/strict";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { carries } from "../../../../../shared/cluster/consensus/chain.ts";

const ids = (names: string) => names.split("").map(asNodeId);

function carried(before: string, after: string, self: string, sole = false): boolean {
  return carries({ before: ids(before), after: ids(after), self: asNodeId(self), sole });
}

Deno.test("carries() goes on when one decider becomes three", () => {
  assert.equal(carried("A", "ABC", "A"), true);
});

Deno.test("carries() goes on when two of three stay", () => {
  assert.equal(carried("ABC", "ABD", "A"), true);
  assert.equal(carried("ABC", "CBA", "B"), true);
});

Deno.test("carries() makes the last one read when three become one", () => {
  assert.equal(carried("ABC", "A", "A"), false);
});

Deno.test("carries() goes on when three become one before the two others had read anything", () => {
  assert.equal(carried("ABC", "A", "A", true), true);
  assert.equal(carried("ABC", "B", "A", true), false);
});

Deno.test("carries() ends for a node that does not decide any more", () => {
  assert.equal(carried("ABC", "BCD", "A"), false);
  assert.equal(carried("A", "B", "A"), false);
});
