// When a voter agrees to remove an expired tombstone.

import assert from "node:assert/strict";
import { tombstoneAgeMs, tombstoneRestMs } from "../../../../../shared/base/limits.ts";
import { createTombstones } from "../../../../../shared/cluster/consensus/tombstone.ts";

Deno.test("a voter removes no tombstone for a while after a long suspension", () => {
  let scans = 0;
  const core = {
    now: 0,
    wallMs: 0,
    history: [{}],
    settings: { tombstoneAgeMs, tombstoneRestMs, tombstoneScanMs: 1, tombstoneStepMs: 1 },
    rows: { removable: () => void scans++ },
  };
  const tombstones = createTombstones(core, {});
  const scansAfter = (ms: number, { sleptMs = 0 } = {}) => {
    [scans, core.now, core.wallMs] = [0, core.now + ms, core.wallMs + ms + sleptMs];
    tombstones.tick();
    return scans;
  };
  assert.deepEqual([scansAfter(0), scansAfter(tombstoneRestMs)], [0, 1]);
  assert.equal(scansAfter(10, { sleptMs: 86_400_000 }), 1);
  assert.equal(scansAfter(10, { sleptMs: tombstoneAgeMs }), 0);
  assert.deepEqual([scansAfter(tombstoneRestMs - 10), scansAfter(10)], [0, 1]);
});
