// How long an operation waits while registers are handed over: hardly longer than the handover
// itself. A refusal makes no attempt longer. And no other writer makes it wait for ever.

import assert from "node:assert/strict";
import { ask } from "./clients.ts";
import { createStage, stageKey } from "./stage.ts";

const seeds = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];

Deno.test("a put is done soon after its slot's new deciders have arrived", () => {
  for (const seed of seeds) {
    const stage = createStage(7, { seed });
    const { queue } = stage.world;
    const fresh = [4, 5, 6];
    stage.decidersNext(fresh);
    const before = stage.epoch(7);
    const lift = stage.hold(({ body }) => body.kind === "slot-rows");
    stage.newRoster(1);
    stage.until(() => [...fresh, 7].every((node) => stage.epoch(node) > before), "new roster");
    const put = stage.ask(7);
    stage.pass(600);
    lift();
    const arrived = () => fresh.every((node) => stage.node(node).machine?.status().arriving === 0);
    stage.until(arrived, "arrival");
    const arrivedAt = queue.now;
    stage.until(() => put.outcome !== "pending", "answer");
    assert.equal(put.outcome, "ok");
    assert.ok(queue.now - arrivedAt < 250, `seed ${seed}: ${queue.now - arrivedAt} ms later`);
  }
});

Deno.test("a put waits for nobody while more nodes join the only decider", () => {
  for (const seed of seeds) {
    const stage = createStage(2, { seed });
    const unread = stage.hold(({ body }) => body.kind === "slot-read");
    stage.join(1);
    const began = stage.world.queue.now;
    assert.equal(stage.answered(3).outcome, "ok");
    assert.equal(stage.answered(2, { kind: "get" }).seen, "#1");
    assert.ok(stage.world.queue.now - began < 150, "no owner had arrived");
    unread();
    stage.until(() => stage.node(3).machine?.status().arriving === 0, "arrival");
    assert.equal(stage.answered(3, { kind: "get" }).seen, "#1");
    assert.deepEqual(stage.violations(), []);
  }
});

Deno.test("a put is done soon while another node changes its key without a pause", () => {
  for (const seed of seeds) {
    const stage = createStage(5, { seed });
    const { world } = stage;
    const request = { key: stageKey, kind: "put", condition: { kind: "none" } } as const;
    const then = () => world.queue.put(world.queue.now, putAgain);
    const putAgain = (): unknown => ask(world, { node: stage.node(1), request, then });
    putAgain();
    stage.pass(200);
    for (let turn = 0; turn < 5; turn++) {
      const began = world.queue.now;
      assert.equal(stage.answered(4).outcome, "ok", `seed ${seed}`);
      assert.ok(world.queue.now - began < 1_000, `seed ${seed}: ${world.queue.now - began} ms`);
    }
    assert.deepEqual(stage.violations(), []);
  }
});
