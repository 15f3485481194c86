// For which nodes a slot waits: before they are expelled, afterwards, and after `forget`.

import assert from "node:assert/strict";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { awaitedBy } from "../../../../../shared/cluster/consensus/awaited.ts";

const ids = (names = "") => [...names].map(asNodeId);

Deno.test("awaitedBy() names the nodes without which most deciders cannot vote", () => {
  // `earlier` are the deciders of the epochs from 5 on. `readers` wait for D and E since epoch 6.
  const cases = [
    { present: "ABD", away: "DE", expected: "" },
    { present: "ADE", away: "DE", expected: "DE" },
    { present: "ABC", earlier: ["ADE", "ADE"], readers: "ABC", expected: "DE" },
    { present: "ABE", earlier: ["ADE", "ADE"], readers: "B", away: "E", expected: "DE" },
    { present: "ABC", earlier: ["ADE", "ABD"], readers: "ABC", expected: "" },
    { present: "ABC", earlier: ["ADE", "ADE"], readers: "", expected: "" },
    { present: "ABC", earlier: ["ADE", "ADE"], readers: "BC", lost: "D", expected: "E" },
    { present: "ABC", earlier: ["ADE", "ADE"], readers: "BC", lost: "DE", expected: "" },
    { present: "ABC", earlier: ["", "ABCDE"], readers: "ABC", lost: "C", expected: "DE" },
  ];
  for (const { present, earlier = [], away = "", readers = "", lost, expected } of cases) {
    const awaited = awaitedBy(ids(present), {
      earlier: earlier.map((names, index) => ({ epoch: 5 + index, ids: ids(names) })),
      isAway: (id) => away.includes(id),
      waitOf: (id) =>
        readers.includes(id) ? { awaits: (one) => "DE".includes(one), epoch: 6 } : undefined,
      lost: ids(lost),
    });
    assert.equal(awaited.join(""), expected, JSON.stringify({ present, earlier, readers, lost }));
  }
});
