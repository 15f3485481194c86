// Injects bugs into the nodes, to show that the checks of the campaign of years can fail.

import assert from "node:assert/strict";
import { loadBroken } from "../sim/broken_copy.ts";

const mutants = [{
  bug: "the trash expires a day early",
  check: "trash",
  file: "apps/node/engines/node_catalog.ts",
  from: "database, tombstoneAgeMs,",
  to: "database, tombstoneAgeMs: tombstoneAgeMs - 86_400_000,",
}, {
  bug: "the scrub skips the first blocks",
  check: "scrub",
  file: "engine/upkeep/replication/scrub.ts",
  from: "bytes += await this.#verify(",
  to: "if (position > 3) bytes += await this.#verify(",
}, {
  bug: "unused blocks are kept for three weeks",
  check: "blocks",
  file: "engine/upkeep/replication/collect.ts",
  from: "const dueBy = this.#options.trustedNow() - keepMs;",
  to: "const dueBy = this.#options.trustedNow() - 21 * keepMs;",
}, {
  bug: "a blocked task waits for the next maintenance window",
  check: "warning",
  file: "platform/work/workers.ts",
  from: "step(signal, !isPending, task)",
  to: "step(signal, this.#isDiskResting(), task)",
}, {
  bug: "a blocked collector counts as finished",
  check: "warning",
  file: "engine/upkeep/replication/collect.ts",
  from: "obstacle: state,",
  to: "completedAt: Date.now(),",
}, {
  bug: "snapshots never count as finished",
  check: "clean health",
  file: "engine/upkeep/rescue/snapshots.ts",
  from: "obstacle === undefined ? now() : undefined",
  to: "undefined",
}, {
  bug: "catalogs keep their tombstones",
  check: "tombstones",
  file: "engine/names/catalog_sync.ts",
  from: "await catalog.dropOldTombstones()",
  to: "await null",
}, {
  bug: "the vote log is never trimmed",
  check: "level",
  file: "engine/names/record_sweep.ts",
  from: "await trimVoteLog(",
  to: "void (",
}, {
  bug: "abandoned uploads are kept",
  check: "empty",
  file: "engine/upkeep/lifecycle/expiry_task.ts",
  from: "dropIdleUploads(own, now())",
  to: "dropIdleUploads(own, 0)",
}];

for (const { bug, check, ...patch } of mutants) {
  Deno.test(`the check "${check}" fails if ${bug}`, async () => {
    const [{ runYears }] = await loadBroken({
      name: "years",
      folders: ["server", "tests/pool"],
      patched: "server",
      patches: [patch],
      files: ["tests/pool/years/campaign.ts"],
    });
    // Seed 1 includes the period of neglect, which is slow.
    const seed = ["warning", "clean health"].includes(check) ? 1 : 3;
    await assert.rejects(runYears(seed, 2), { message: new RegExp(`^${check}: `) });
  });
}
