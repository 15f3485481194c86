// Reads change nothing, so they wait for no disk, and a cut or a pause only delays them.

import assert from "node:assert/strict";
import { pauseNode, resumeNode } from "./sim_node.ts";
import { createStage } from "./stage.ts";

const seeds = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];

Deno.test("a read waits for no write, neither of its deciders nor of its own node", () => {
  for (const seed of seeds) {
    const stage = createStage(5, { seed });
    stage.pass(3_000);
    assert.equal(stage.answered(1).outcome, "ok");
    stage.world.syncMs = 100_000;
    for (const node of [1, 4]) stage.ask(node, { key: "k1" });
    stage.pass(50);
    for (const node of [1, 4, 5]) {
      const began = stage.world.queue.now;
      assert.equal(stage.answered(node, { kind: "get" }).seen, "#1");
      assert.ok(stage.world.queue.now - began < 1_000);
    }
  }
});

Deno.test("a read that nobody answers asks again, and makes nobody write", () => {
  for (const seed of seeds) {
    const stage = createStage(5, { seed });
    stage.pass(3_000);
    assert.equal(stage.answered(1).outcome, "ok");
    const prepares: string[] = [];
    stage.drop(({ body }) => body.kind === "prepare" && prepares.push(body.key) > 0);
    const heal = stage.drop(({ from, to }) => [from, to].includes(stage.id(5)));
    const read = stage.ask(5, { kind: "get" });
    stage.pass(2_000);
    assert.equal(read.outcome, "pending");
    heal();
    stage.pass(600);
    assert.deepEqual([read.outcome, read.seen, prepares], ["ok", "#1", []]);
  }
});

Deno.test("a read goes on after a pause of its node, and a change does not", () => {
  for (const seed of seeds) {
    const stage = createStage(5, { seed });
    stage.pass(3_000);
    assert.equal(stage.answered(1).outcome, "ok");
    const node = stage.node(5);
    const [read, change] = [stage.ask(5, { kind: "get" }), stage.ask(5, { key: "k1" })];
    pauseNode(stage.world, node);
    stage.pass(7_000);
    resumeNode(node);
    stage.pass(700);
    assert.deepEqual([read.outcome, read.seen], ["ok", "#1"]);
    assert.equal(change.outcome, "unsent");
  }
});

Deno.test("a thousand reads of one key share two round trips, and leave room for a change", () => {
  const stage = createStage(5);
  stage.pass(3_000);
  assert.equal(stage.answered(1).outcome, "ok");
  const asks = new Set<number>();
  stage.drop(({ body }) => body.kind === "get" && !asks.add(body.ask));
  const reads = Array.from({ length: 1_000 }, () => stage.ask(5, { kind: "get" }));
  assert.equal(stage.answered(5).outcome, "ok");
  assert.deepEqual([...new Set(reads.map(({ outcome, seen }) => `${outcome} ${seen}`))], ["ok #1"]);
  assert.equal(asks.size, 2);
});

Deno.test("two thousand reads of one key that nobody answers all end at their deadline", () => {
  const stage = createStage(5);
  stage.pass(3_000);
  stage.drop(({ from, to }) => [from, to].includes(stage.id(5)));
  const reads = Array.from({ length: 2_000 }, () => stage.ask(5, { kind: "get" }));
  stage.until(() => reads[0]?.outcome !== "pending", "first end");
  assert.deepEqual([...new Set(reads.map(({ outcome }) => outcome))], ["unsent"]);
});
