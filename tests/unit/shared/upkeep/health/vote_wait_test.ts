import assert from "node:assert/strict";
import { handoverStuckMs } from "../../../../../shared/base/limits.ts";
import { VoteWait } from "../../../../../shared/upkeep/health/vote_wait.ts";

const voter = {
  self: "C",
  council: ["A", "B", "C"],
  livingMembers: 3,
  arriving: 0,
  needsOfflineNodes: false,
  countServedSlots: () => 1,
};

/** The codes of a new VoteWait's refusals, for facts at several times. */
function codesOf(...looks) {
  const wait = new VoteWait();
  return looks.map(([awakeMs, facts]) => wait.refusal({ ...voter, ...facts }, awakeMs)?.code);
}

Deno.test("VoteWait waits for a council seat only if the pool can have a safer council", () => {
  const council = ["A"];
  assert.deepEqual(codesOf([0, { council }], [1, {}]), ["starting", undefined]);
  const others = [{ council, livingMembers: 2 }, { council, self: "A" }, { self: "D" }];
  for (const facts of others) assert.deepEqual(codesOf([0, facts]), [undefined]);
  assert.deepEqual(codesOf([0, { council }], [handoverStuckMs, { council }]), [
    "starting",
    undefined,
  ]);
});

Deno.test("VoteWait gives up on living voters only if the node votes on most of its slots", () => {
  for (const [served, last] of [[0, "handover"], [100, "handover"], [101, undefined]]) {
    const facts = { arriving: 100, countServedSlots: () => served };
    const looks = [0, handoverStuckMs - 1, handoverStuckMs].map((at) => [at, facts]);
    assert.deepEqual(codesOf(...looks), ["handover", "handover", last]);
  }
});

Deno.test("VoteWait gives up on offline voters after ten seconds without them or progress", () => {
  const [slow, offline] = [{ arriving: 100 }, { arriving: 100, needsOfflineNodes: true }];
  assert.deepEqual(
    codesOf([0, slow], [30_000, offline], [39_999, offline], [40_000, offline], [40_001, slow]),
    ["handover", "handover", "handover", undefined, "handover"],
  );
  const voteless = { ...offline, countServedSlots: () => 0 };
  assert.deepEqual(codesOf([0, voteless], [10 * handoverStuckMs, voteless]), [
    "handover",
    "handover",
  ]);
  const advanced = { ...offline, arriving: 50 };
  assert.deepEqual(
    codesOf([0, offline], [9_000, advanced], [18_000, advanced], [19_000, advanced]),
    ["handover", "handover", "handover", undefined],
  );
});
