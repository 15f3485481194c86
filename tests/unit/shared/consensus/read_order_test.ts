import assert from "node:assert/strict";
import { asNodeId } from "../../../../shared/base/ids.ts";
import { readOrder } from "../../../../shared/consensus/read_order.ts";

function order(self: string, { deciders, alive }: { deciders: string; alive: string }): string {
  const core = { self: asNodeId(self), alive: new Set([...alive].map(asNodeId)) };
  return readOrder(core, [...deciders].map(asNodeId)).join("");
}

Deno.test("readOrder() begins with this node, and goes round the ids of the living", () => {
  for (const deciders of ["abc", "acb", "bac", "bca", "cab", "cba"]) {
    const orders = [..."abcd"].map((self) => order(self, { deciders, alive: "abcd" }));
    assert.deepEqual(orders, ["abc", "bca", "cab", "abc"]);
    assert.equal(order("b", { deciders, alive: "ab" }), "bac");
    assert.equal(order("d", { deciders, alive: "cd" }), "cab");
  }
});
