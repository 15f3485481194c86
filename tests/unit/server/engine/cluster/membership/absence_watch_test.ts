import assert from "node:assert/strict";
import { watchAbsences } from "../../../../../../server/engine/cluster/membership/absence_watch.ts";

/** A node that has just started, with a saved absence of desk. */
function restart(incarnation: number) {
  const desk = { state: "dead", incarnation, countedMs: 5_000, beganAt: 0 };
  return watchAbsences({
    netmap: {
      roster: () => ({ council: ["peer"] }),
      stateOf: (id) => id === "desk" ? "dead" : "alive",
    },
    saved: { current: { desk }, sleeps: [] },
    save: () => Promise.resolve(),
    graceMs: () => undefined,
    now: () => 0,
  });
}

Deno.test("a node drops its saved count if another one saw the member return meanwhile", () => {
  for (const [seenByPeer, countedMs] of [[1, 5_000], [2, 0]]) {
    const node = restart(1);
    const peer = { id: "peer", incarnation: 0, facts: { report: restart(seenByPeer).report() } };
    node.follow([{ id: "desk", incarnation: 0 }, peer]);
    assert.equal(node.countedMs("desk", "dead"), countedMs);
  }
});
