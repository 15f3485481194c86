// Each phase from the fewest facts that give it, in order of precedence.

import { deepStrictEqual, strictEqual } from "node:assert/strict";
import {
  createPhaseHolder,
  type PhaseFacts,
  phaseOf,
} from "../../../../../../server/engine/cluster/membership/phases.ts";

const seeding: PhaseFacts = {
  peers: 4,
  members: 5,
  isMember: true,
  founds: false,
  leaving: false,
  council: { answering: 5, size: 5 },
  paused: false,
  catalog: { complete: true, records: 10 },
  wantedKnown: true,
  wanted: 0,
  held: 1,
  full: false,
};

Deno.test("phaseOf() gives each phase from its facts", () => {
  const cases: [Partial<PhaseFacts>, string, string][] = [
    [{}, "seeding", "1 block stored, none left to fetch"],
    [
      { members: 1, peers: 0, council: { answering: 1, size: 1 } },
      "seeding",
      "1 block stored, none left to fetch; it is the only node",
    ],
    [
      { isMember: false, peers: 0, members: 0 },
      "looking for peers",
      "no member of the pool is connected",
    ],
    [
      { isMember: false, founds: true, members: 0 },
      "looking for peers",
      "it is looking for a pool, and will create one if there is none",
    ],
    [{ peers: 0 }, "looking for peers", "no other node is connected"],
    [{ isMember: false, peers: 1 }, "joining", "it has sent a join request to 1 member"],
    [{ catalog: { complete: false, records: 7 } }, "fetching metadata", "7 records so far"],
    [{ wantedKnown: false }, "picking blocks", "it is computing which blocks it should store"],
    [{ wanted: 3 }, "fetching blocks", "3 blocks wanted"],
    [{ full: true }, "full", "it is full, so new copies go to other nodes"],
    [
      { leaving: true },
      "leaving",
      "it is transferring its blocks and metadata to other nodes",
    ],
    [
      { council: { answering: 2, size: 5 } },
      "read-only",
      "it cannot reach enough nodes for a quorum",
    ],
    [{ paused: true }, "read-only", "it was paused, and is catching up with the others"],
  ];
  for (const [facts, phase, because] of cases) {
    deepStrictEqual(phaseOf({ ...seeding, ...facts }), { phase, because });
  }
});

Deno.test("phaseOf() puts leaving before read-only before metadata before blocks", () => {
  const all: PhaseFacts = {
    ...seeding,
    leaving: true,
    council: { answering: 1, size: 3 },
    catalog: { complete: false, records: 0 },
    full: true,
    wanted: 9,
  };
  strictEqual(phaseOf(all).phase, "leaving");
  const staying = { ...all, leaving: false };
  strictEqual(phaseOf(staying).phase, "read-only");
  const writable = { ...staying, council: { answering: 2, size: 3 } };
  strictEqual(phaseOf(writable).phase, "fetching metadata");
  strictEqual(phaseOf({ ...writable, catalog: seeding.catalog }).phase, "full");
});

Deno.test("update() keeps since while the word stays, and tells only when it changes", () => {
  const holder = createPhaseHolder(100);
  strictEqual(holder.now().phase, "looking for peers");
  strictEqual(holder.update({ ...seeding, wanted: 5 }, 200)?.phase, "fetching blocks");
  strictEqual(holder.update({ ...seeding, wanted: 4 }, 300), undefined);
  deepStrictEqual(holder.now(), {
    phase: "fetching blocks",
    since: 200,
    because: "4 blocks wanted",
  });
  strictEqual(holder.update(seeding, 400)?.since, 400);
});
