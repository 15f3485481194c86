// H4: when a former voter may delete its registers of a slot.

import assert from "node:assert/strict";
import { createPrng } from "../../../../../shared/base/prng.ts";
import { consensusSettings } from "../../../../../shared/cluster/consensus/consensus.ts";
import { createCore } from "../../../../../shared/cluster/consensus/consensus_core.ts";
import { createSettling } from "../../../../../shared/cluster/consensus/settle.ts";

const slot = 0;

/** Node A, which has the registers of the only slot. Each letter is a node. */
function startNode({ voters, members = "ABCD" }: { voters: string; members?: string }) {
  const roster = { epoch: 1, council: ["B"], members: [...members].map((id) => ({ id })) };
  const core = createCore({
    self: "A",
    boot: 1,
    prng: createPrng(1),
    settings: consensusSettings,
    placement: { slotCount: 1, decidersOf: () => [...voters] },
    disk: { saved: { rosters: [roster], slots: [{ slot, state: { kind: "held" } }], ended: [] } },
  });
  const settling = createSettling(core);
  return {
    settling,
    /** Lets the node ask. @returns the number of its last question */
    ask(): number {
      core.now += 2 * consensusSettings.settleMs;
      settling.tick();
      return core.flush().at(-1)?.message.body.ask;
    },
    /** These nodes confirm that they serve the slot. @returns whether A deletes its registers */
    confirm(nodes: string, ask: number): boolean {
      for (const from of nodes) settling.reply(from, { kind: "settled", ask, slots: [slot] });
      return core.flush().some(({ writes }) => writes?.some(({ kind }) => kind === "drop slot"));
    },
    nextEpoch(): void {
      core.history.push({ ...roster, epoch: core.history.length + 1 });
      settling.adopted();
    },
    setVoters: (next: string) => void (voters = next),
  };
}

Deno.test("a former voter keeps its registers until every new voter serves the slot", () => {
  const node = startNode({ voters: "BCD" });
  const ask = node.ask();
  assert.equal(node.confirm("BCC", ask), false);
  assert.equal(node.confirm("D", ask), true);
  assert.equal(node.confirm("BCD", ask), false, "it deletes only slots that it is handing over");
});

Deno.test("in a pool of two, a former voter also waits for the second copy", () => {
  const node = startNode({ voters: "B", members: "BC" });
  const ask = node.ask();
  assert.deepEqual([node.confirm("B", ask), node.confirm("C", ask)], [false, true]);
});

Deno.test("confirmations of a hand-over do not count under a later roster", () => {
  const node = startNode({ voters: "BCD" });
  const earlier = node.ask();
  node.confirm("BC", earlier);
  node.nextEpoch();
  const ask = node.ask();
  assert.equal(node.confirm("D", ask), false, "B and C answered before the change");
  assert.equal(node.confirm("BC", earlier), false, "late answers to the earlier question");
  assert.equal(node.confirm("BC", ask), true);
});

Deno.test("a node keeps the registers of a slot that it votes on, or that has no voters", () => {
  const voter = startNode({ voters: "ABC" });
  assert.equal(voter.confirm("ABC", voter.ask()), false);
  const former = startNode({ voters: "BCD" });
  const ask = former.ask();
  former.setVoters("");
  assert.equal(former.confirm("BCD", ask), false);
});

Deno.test("a catalog counts as a second copy only under the roster that it was compared in", () => {
  const { settling, nextEpoch } = startNode({ voters: "B", members: "AB" });
  assert.equal(settling.hasCopies(slot), false);
  settling.copied(1);
  assert.equal(settling.hasCopies(slot), true);
  nextEpoch();
  settling.copied(1);
  assert.equal(settling.hasCopies(slot), false);
});
