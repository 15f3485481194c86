import assert from "node:assert/strict";
import { DeferredVotes } from "../../../../../../server/engine/cluster/consensus/deferred_votes.ts";

function setUp() {
  const state = { served: new Set<string>(), isStalled: false };
  const votes = new DeferredVotes({
    isServed: (key) => state.served.has(key),
    isStalled: () => state.isStalled,
  });
  const receive = (kind: string, key: string, now = 0) => {
    const request = { kind: "message", from: "a", message: { body: { kind, key } } };
    const reply = { kind: "send", to: "a", message: { body: { kind: "arriving", key } } };
    const outputs = votes.defer(request as never, [{ kind: "persist" }, reply] as never, now);
    assert.equal(outputs[0]?.kind, "persist");
    return { request, reply, isDeferred: outputs.length === 1 };
  };
  return { state, votes, receive };
}

const nothing = { requests: [], replies: [] };

Deno.test("DeferredVotes repeats a proposer's newest request once, when its slot arrives", () => {
  const { state, votes, receive } = setUp();
  assert.ok(receive("create", "x").isDeferred);
  const { request } = receive("prepare", "x");
  assert.deepEqual(votes.takeDue(10), nothing);
  state.served.add("x");
  assert.deepEqual(votes.takeDue(20), { requests: [request], replies: [] });
  assert.deepEqual(votes.takeDue(5_000), nothing);
});

Deno.test("DeferredVotes only replies to an expired request, even if it was retransmitted", () => {
  const { state, votes, receive } = setUp();
  receive("create", "x");
  const { reply } = receive("create", "x", 900);
  state.served.add("x");
  assert.deepEqual(votes.takeDue(1_000), { requests: [], replies: [reply] });
});

Deno.test("DeferredVotes defers no read, nothing in a stalled handover, and a limited number", () => {
  const { state, receive } = setUp();
  assert.ok(!receive("get", "x").isDeferred);
  state.isStalled = true;
  assert.ok(!receive("create", "x").isDeferred);
  state.isStalled = false;
  const flood = Array.from({ length: 100 }, (_, at) => receive("create", `${at}`));
  assert.equal(flood.filter(({ isDeferred }) => isDeferred).length, 64);
});
