// Slow disks and distance (CONSENSUS.md P12): they delay only the operations that need them, cause
// no extra fsyncs, and fail no operation.

import assert from "node:assert/strict";
import type { Request } from "./clients.ts";
import { pauseNode } from "./sim_node.ts";
import { createStage, type Stage } from "./stage.ts";
import { calmNetwork } from "./sim_network.ts";
import { repetitions } from "../repetitions.ts";

// Some tests vary their case with the parity of the seed.
const seeds = repetitions({ gate: [1, 2], exhaustive: [1, 2, 3, 4, 5] });
const voters = [1, 2, 3];

function stageOf(seed: number): Stage {
  const profile = { mistakes: 0, slowness: { delayMsMax: 0, fsyncMsMax: 0 } };
  const stage = createStage(3, { seed, profile });
  stage.pass(3_000);
  return stage;
}

/** Runs an operation that must succeed. @returns its duration in virtual milliseconds */
function timed(stage: Stage, node: number, request: Partial<Request>): number {
  const beganAt = stage.world.queue.now;
  assert.equal(stage.answered(node, request).outcome, "ok");
  return stage.world.queue.now - beganAt;
}

Deno.test("a write costs each voter one fsync per phase at any latency, from the first write on", () => {
  for (const seed of seeds) {
    for (const fsyncMs of [30, 400, 1_000, 2_000]) {
      for (const [isNew, phases] of [[true, 1], [false, 2]] as const) {
        const stage = stageOf(seed);
        // Use a constant delay to keep messages in order, as TCP does. A voter's promise then
        // arrives before its reply to a retransmitted prepare.
        stage.world.network.faults = { ...calmNetwork, delayMin: seed, delayMax: seed };
        const nodes = voters.map(stage.node);
        for (const node of nodes) Object.assign(node, { fsyncMs, fsyncs: 0 });
        for (let count = 0; count < 5; count++) timed(stage, 1, { key: `new${count}`, isNew });
        assert.deepEqual(nodes.map(({ fsyncs }) => fsyncs), voters.map(() => 5 * phases));
      }
    }
  }
});

Deno.test("a write survives a 12 s pause of all disks, and a 2 s queue", () => {
  for (const seed of seeds) {
    const stage = stageOf(seed);
    for (const node of voters) stage.node(node).fsyncMs = 12_000;
    const put = stage.ask(1, { isNew: seed % 2 === 0 });
    stage.pass(100);
    for (const node of voters) stage.node(node).fsyncMs = 0;
    stage.until(() => put.outcome !== "pending", "outcome");
    assert.equal(put.outcome, "ok");
    stage.node(2).delayMs = 1_150;
    timed(stage, 2, {});
    timed(stage, 2, { kind: "get" });
    assert.deepEqual(stage.violations(), []);
  }
});

Deno.test("a majority does not wait for a voter that is distant or has a slow disk", () => {
  for (const seed of seeds) {
    for (const slowness of [{ delayMs: 50 }, { fsyncMs: 150 }, { fsyncMs: 2_000 }]) {
      const stage = stageOf(seed);
      Object.assign(stage.node(3), slowness);
      for (let count = 0; count < 10; count++) {
        for (const node of [1, 2]) {
          const key = `new${node}-${count}`;
          const times = [
            timed(stage, node, { key, isNew: true }),
            timed(stage, node, { key, kind: "get" }),
          ];
          const isLearning = "fsyncMs" in slowness && count < 3;
          assert.ok(isLearning || Math.max(...times) < 50, `${JSON.stringify(slowness)}: ${times}`);
          stage.pass(5_000);
        }
      }
      assert.deepEqual(stage.violations(), []);
    }
  }
});

Deno.test("a deadline is not extended while most voters are frozen", () => {
  const stage = stageOf(1);
  for (const node of [2, 3]) pauseNode(stage.world, stage.node(node));
  const put = stage.ask(1);
  stage.pass(3_100);
  assert.equal(put.outcome, "unsent");
});

Deno.test("the roster changes although every uplink has a 2 s queue", () => {
  for (const seed of seeds) {
    const stage = stageOf(seed);
    for (const node of voters) stage.node(node).delayMs = 1_075;
    const before = stage.epoch(1);
    stage.newRoster(1);
    stage.pass(20_000);
    assert.deepEqual(voters.map(stage.epoch), voters.map(() => before + 1));
  }
});
