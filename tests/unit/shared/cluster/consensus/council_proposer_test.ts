// When the first council member proposes a requested change.

import assert from "node:assert/strict";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { createPrng } from "../../../../../shared/base/prng.ts";
import { consensusSettings } from "../../../../../shared/cluster/consensus/consensus.ts";
import { createCouncilProposer } from "../../../../../shared/cluster/consensus/council_proposer.ts";
import { foundingRoster } from "../../../../../shared/cluster/consensus/roster_change.ts";
import type { RosterChange } from "../../../../../shared/cluster/consensus/roster_message.ts";

const entry = { capacity: 1, zone: "" };

/** The delay of a change that is requested at `askedAt`, after a new roster at time 0. */
function delayOf(change: RosterChange, { size = 12, askedAt = 0 } = {}): number {
  const self = asNodeId("n0");
  const ids = Array.from({ length: size }, (_, index) => asNodeId(`n${index}`));
  const first = foundingRoster({ ...entry, founder: self, foundedAt: 1, salt: "0".repeat(32) });
  let hasProposed = false;
  const proposer = createCouncilProposer({
    self,
    boot: 1,
    prng: createPrng(1),
    settings: consensusSettings,
    distanceMs: () => 0,
    history: () => [{ ...first, members: ids.map((id) => ({ ...entry, id, since: 1 })) }],
    alive: () => new Set(ids),
    followers: () => new Set(ids),
    isCalm: () => false,
    send: (_, { kind }) => hasProposed ||= kind === "r-prepare",
    better: () => undefined,
    decided: () => assert.fail("nobody has voted"),
  });
  proposer.adopted(0);
  proposer.want(change, { own: false, now: askedAt });
  for (let delay = 0; delay < 20_000; delay += 100) {
    proposer.tick(askedAt + delay);
    if (hasProposed) return delay;
  }
  return Infinity;
}

Deno.test("a large pool batches the joins that follow a roster change, and nothing else", () => {
  const join = { ...entry, kind: "join", id: asNodeId("new"), at: 1 } as const;
  assert.equal(delayOf(join), 8_200);
  assert.equal(delayOf(join, { askedAt: 60_000 }), 200);
  assert.equal(delayOf(join, { size: 10 }), 200);
  assert.equal(delayOf({ ...join, offers: true }), 200);
  assert.equal(delayOf({ kind: "expel", id: asNodeId("n5"), since: 1 }), 200);
});
