// When a requested change is sent to the first council member, and when that one proposes it.

import assert from "node:assert/strict";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { createPrng } from "../../../../../shared/base/prng.ts";
import { consensusSettings } from "../../../../../shared/cluster/consensus/consensus.ts";
import {
  type CouncilHost,
  createCouncilProposer,
} from "../../../../../shared/cluster/consensus/council_proposer.ts";
import { foundingRoster } from "../../../../../shared/cluster/consensus/roster_change.ts";
import type { RosterChange } from "../../../../../shared/cluster/consensus/roster_message.ts";

const entry = { capacity: 1, zone: "" };
const join = { ...entry, kind: "join", id: asNodeId("new"), at: 1 } as const;

/** The first council member of a pool of `size` nodes, which drops what it sends. */
function hostOf(size: number): CouncilHost {
  const self = asNodeId("n0");
  const ids = Array.from({ length: size }, (_, index) => asNodeId(`n${index}`));
  const first = foundingRoster({ ...entry, founder: self, foundedAt: 1, salt: "0".repeat(32) });
  return {
    self,
    boot: 1,
    prng: createPrng(1),
    settings: consensusSettings,
    distanceMs: () => 0,
    history: () => [{ ...first, members: ids.map((id) => ({ ...entry, id, since: 1 })) }],
    alive: () => new Set(ids),
    followers: () => new Set(ids),
    isCalm: () => false,
    send: () => undefined,
    better: () => undefined,
    decided: () => assert.fail("nobody has voted"),
  };
}

/** The delay of a change that is requested at `askedAt`, after a new roster at time 0. */
function delayOf(change: RosterChange, { size = 12, askedAt = 0 } = {}): number {
  let hasProposed = false;
  const proposer = createCouncilProposer({
    ...hostOf(size),
    send: (_, { kind }) => hasProposed ||= kind === "r-prepare",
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
  assert.equal(delayOf(join), 8_200);
  assert.equal(delayOf(join, { askedAt: 60_000 }), 200);
  assert.equal(delayOf(join, { size: 10 }), 200);
  assert.equal(delayOf({ ...join, offers: true }), 200);
  assert.equal(delayOf({ kind: "expel", id: asNodeId("n5"), since: 1 }), 200);
});

Deno.test("a joining node asks the first council member at once under each new roster", () => {
  const asked: string[] = [];
  const proposer = createCouncilProposer({
    ...hostOf(5),
    self: join.id,
    send: (to) => asked.push(to),
  });
  proposer.want(join, { own: true, now: 0 });
  for (let now = 0; now < 20; now++) {
    proposer.adopted(now);
    proposer.tick(now);
    proposer.tick(now);
  }
  assert.deepEqual(asked, Array(20).fill("n0"));
  for (let repeat = 1; repeat <= 20; repeat++) {
    proposer.tick(2 * repeat * consensusSettings.helloMs);
  }
  assert.ok(new Set(asked).size > 1, "repeats also reach other members");
});
