// The time by which a voter judges the age of tombstones.

import assert from "node:assert/strict";
import { createTombstones } from "../../../../../shared/cluster/consensus/tombstone.ts";

Deno.test("tombstones expire by the strict time, and never while the clock is in doubt", () => {
  const cutoffAt = (wallMs: number | null) => {
    let cutoff: number | undefined;
    const core = {
      now: 1,
      wallMs,
      strictMs: 100,
      history: [{}],
      settings: { tombstoneAgeMs: 30, tombstoneRestMs: 0, tombstoneStepMs: 1 },
      rows: { removable: ({ beforeMs }) => void (cutoff = beforeMs) },
    };
    createTombstones(core, { submit: assert.fail }).tick();
    return cutoff;
  };
  assert.deepEqual([cutoffAt(500), cutoffAt(null)], [70, -Infinity]);
});
