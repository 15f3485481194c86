import assert from "node:assert/strict";
import {
  copyBasis,
  type CopyCount,
  CopyTally,
} from "../../../../../../shared/upkeep/replication/copy_count.ts";
import { placeTicks, ringTicks } from "../../../../../../shared/cluster/ring/ring_ticks.ts";
import { createRingReader } from "../../../../../../server/api/dashboard/views/ring_view.ts";
import type { RingSnapshot } from "../../../../../../server/api/app/services.ts";
import { node, now } from "../../../../../http/app_fixture.ts";

const slots = 16_384;
const ids = ["a", "b", "c"];
const ring: RingSnapshot = {
  epoch: 1,
  slotCount: slots,
  nodes: ids.map((id) => ({
    id,
    name: id,
    position: "00",
    tokens: 1,
    predecessor: null,
    successor: null,
  })),
  slots: ids.map((_, index) => ({
    from: Math.floor(index * slots / 3),
    to: Math.floor((index + 1) * slots / 3) - 1,
    owners: [...ids.slice(index), ...ids.slice(0, index)],
  })),
  zones: [],
  chord: null,
};

const lineage = "00";
const basisOf = (gone: readonly string[]) => copyBasis({ lineage, epoch: 1, gone });

/** What a node has counted: blocks with these copies, all of them in its own first tick. */
function countOf(id: string, copies: readonly number[], gone: readonly string[] = []): CopyCount {
  const tally = new CopyTally();
  const { tickOf } = placeTicks(ids, (slot) => ring.slots.find(({ to }) => slot <= to)?.owners[0]);
  const first = ring.slots[ids.indexOf(id)]?.from ?? 0;
  for (const each of copies) tally.add({ tick: tickOf[first] ?? 0, copies: each, wanted: 3 });
  return tally.result(basisOf(gone));
}

function rowsOf(counts: Partial<Record<string, CopyCount>>, dead?: string) {
  return ids.map((id) => ({
    ...node,
    id,
    name: id,
    state: id === dead ? "dead" as const : "alive" as const,
    ...(counts[id] === undefined ? {} : { copies: counts[id] }),
  }));
}

const moment = { epoch: 1, lineage, now, settled: true, cluster: null };

Deno.test("createRingReader() adds up the copies that the nodes have counted", () => {
  const reader = createRingReader(() => ring);
  const counts = { a: countOf("a", [3, 3]), b: countOf("b", [3, 2, 1]), c: countOf("c", []) };
  const view = reader.view(rowsOf(counts), moment);
  assert.deepEqual(view?.copies, { blocks: [0, 1, 1, 3], short: 2, at: now });
  const [a, b] = view?.arcs ?? [];
  for (const arc of [a, b]) {
    const [whole = 0, weak = 0] = [arc?.ticks.get(3), arc?.ticks.get(1)];
    assert.equal(whole, Math.ceil((whole + weak) * 3 / 5), "3 of 5 blocks have all their copies");
    assert.equal(arc?.ticks.size, 2, "the other ticks have the state of the weakest block");
  }
  const ticks = view?.arcs.flatMap((arc) => [...arc.ticks.values()]) ?? [];
  assert.equal(ticks.reduce((sum, count) => sum + count, 0), ringTicks);
});

Deno.test("createRingReader() keeps the last count with its time while nodes count again", () => {
  const reader = createRingReader(() => ring);
  const counts = { a: countOf("a", [3]), b: countOf("b", []), c: countOf("c", []) };
  assert.equal(reader.view(rowsOf({ a: countOf("a", [3]) }), moment)?.copies, null);
  reader.view(rowsOf(counts), moment);
  const later = { ...moment, now: now + 8_000 };
  assert.equal(reader.view(rowsOf(counts, "c"), later)?.copies?.at, now, "c may have copies");
  const gone = ["c"];
  const again = { a: countOf("a", [2], gone), b: countOf("b", [], gone) };
  const view = reader.view(rowsOf(again, "c"), later);
  assert.deepEqual(view?.copies, { blocks: [0, 0, 1, 0], short: 1, at: later.now });
});

Deno.test("createRingReader() tells how many slots have no owner that answers", () => {
  const rows = rowsOf({}).map((row) => ({ ...row, state: "dead" as const }));
  assert.equal(createRingReader(() => ring).view(rows, moment)?.uncovered, slots);
  assert.equal(createRingReader(() => ring).view(rowsOf({}, "a"), moment)?.uncovered, 0);
});
