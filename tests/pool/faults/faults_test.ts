// A simulated pool under faults, and proof that the run repeats and can fail.

import assert from "node:assert/strict";
import { CommitQueue } from "../../../server/platform/disk/commit_queue.ts";
import { repetitions } from "../../repetitions.ts";
import { OpenFile } from "../../sim/world/open_file.ts";
import { Overrides } from "../../sim/world/overrides.ts";
import { runFaults } from "./fault_run.ts";

Deno.test("three nodes survive every fault", async () => {
  const trace = await runFaults(1, 3);
  // The gate repeats only the run on one node.
  if (repetitions({ gate: false, exhaustive: true })) assert.equal(await runFaults(1, 3), trace);
});

Deno.test("one node survives every fault, and only the seed decides its trace", async () => {
  const trace = await runFaults(1, 1);
  assert.equal(await runFaults(1, 1), trace);
  assert.notEqual(await runFaults(2, 1), trace);
});

async function assertLossIsFound(): Promise<void> {
  await assert.rejects(async () => {
    for (let seed = 1; seed <= 10; seed++) await runFaults(seed, 1);
  }, ({ cause }: Error) => cause instanceof assert.AssertionError);
}

Deno.test("the faults expose commits that are acknowledged without an fsync", async () => {
  using overrides = new Overrides();
  const { write } = CommitQueue.prototype;
  overrides.methods(CommitQueue.prototype, {
    write(_, statements) {
      return write.call(this, statements, { synced: false });
    },
  });
  await assertLossIsFound();
});

Deno.test("the faults expose blocks that are acknowledged without an fsync", async () => {
  using overrides = new Overrides();
  const { sync } = OpenFile.prototype;
  overrides.methods(OpenFile.prototype, {
    sync() {
      return this.opened.path.includes("/blocks/") ? Promise.resolve() : sync.call(this);
    },
  });
  await assertLossIsFound();
});
