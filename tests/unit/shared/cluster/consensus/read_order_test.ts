import assert from "node:assert/strict";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { readOrder } from "../../../../../shared/cluster/consensus/read_order.ts";

function order(self: string, { deciders = "abc", alive = "abc", far = "", slow = "" }): string {
  const paths = { distanceMs: (id: string) => far.includes(id) ? 100 : 0 };
  const core = { self: asNodeId(self), alive: new Set([...alive].map(asNodeId)), paths };
  return readOrder(core, [...deciders].map(asNodeId), (id) => slow.includes(id)).join("");
}

Deno.test("readOrder() begins with this node, and goes round the ids of the living", () => {
  for (const deciders of ["abc", "acb", "bac", "bca", "cab", "cba"]) {
    const orders = [..."abcd"].map((self) => order(self, { deciders, alive: "abcd" }));
    assert.deepEqual(orders, ["abc", "bca", "cab", "abc"]);
    assert.equal(order("b", { deciders, alive: "ab" }), "bac");
    assert.equal(order("d", { deciders, alive: "cd" }), "cab");
  }
});

Deno.test("readOrder() prefers near voters, and among them those with a fast disk", () => {
  assert.equal(order("a", { far: "b" }), "acb");
  assert.equal(order("a", { slow: "b" }), "acb");
  assert.equal(order("a", { far: "b", slow: "c" }), "acb");
  assert.equal(order("a", { far: "b", alive: "ab" }), "abc");
});
