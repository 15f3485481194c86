import assert from "node:assert/strict";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { consensusSettings } from "../../../../../shared/cluster/consensus/consensus.ts";
import { createMeeting } from "../../../../../shared/cluster/consensus/meeting.ts";
import { foundingRoster } from "../../../../../shared/cluster/consensus/roster_change.ts";

/** Counts the roster discovery messages that a node sends to its only peer in two minutes. */
function greetings({ distanceMs = 100, isSettled = true, isAlive = true }) {
  const [self, peer] = [asNodeId("a"), asNodeId("b")];
  const founded = foundingRoster({ founder: self, foundedAt: 1, salt: "", capacity: 1, zone: "z" });
  const members = [self, peer].flatMap((id) => founded.members.map((one) => ({ ...one, id })));
  let count = 0;
  const core = {
    self,
    now: 0,
    settings: consensusSettings,
    history: [{ ...founded, members }],
    ended: [],
    alive: new Set(isAlive ? [self, peer] : [self]),
    settled: new Set(isSettled ? [self, peer] : [self]),
    settledEpoch: isSettled ? founded.epoch : 0,
    paths: { distanceMs: () => distanceMs },
    prng: { pick: ([first]: unknown[]) => first },
    send: () => count++,
  };
  const meeting = createMeeting(core as never, {} as never);
  for (; core.now < 120_000; core.now += 250) meeting.tick();
  return count;
}

Deno.test("a member greets less often only a distant, live peer of a settled pool", () => {
  assert.equal(greetings({}), 10);
  assert.equal(greetings({ distanceMs: 0 }), 120);
  assert.equal(greetings({ isSettled: false }), 120);
  assert.equal(greetings({ isAlive: false }), 120);
});
