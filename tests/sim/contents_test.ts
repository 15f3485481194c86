// Small contents lie only in registers. In a pool of two, one member decides alone. If its disk is
// lost, the other one still has the contents.

import assert from "node:assert/strict";
import type { Outcome } from "../../shared/cluster/consensus/consensus_port.ts";
import { ask } from "./clients.ts";
import { launch } from "./nemesis.ts";
import { feed, type SimNode } from "./sim_node.ts";
import { createStage, type Stage, stageKey } from "./stage.ts";
import { addNode, crash } from "./world.ts";

function leave({ world, until }: Stage, leaver: SimNode): void {
  leaver.leaving = true;
  feed(world, leaver, { kind: "propose", proposal: { kind: "leave" } });
  until(() => leaver.state === "gone", "exit of the leaver");
}

/** The elder's disk is lost, and `other` goes on by force. @returns what it has under a key */
function goOnWithout(stage: Stage, elder: SimNode, other: SimNode) {
  const { world } = stage;
  crash(world, elder);
  const [foundedAt, salt] = [Math.round(world.queue.now), "f0".repeat(16)];
  const proposal = { kind: "force", lost: [elder.id], foundedAt, salt } as const;
  feed(world, other, { kind: "propose", proposal });
  stage.until(() => other.machine?.status().roster?.members.length === 1, "forced roster");
  stage.until(() => other.machine?.status().arriving === 0, "registers from the catalog");
  return (key: string) => {
    let found: Outcome | undefined;
    const request = { key, kind: "get", condition: { kind: "none" } } as const;
    ask(world, { node: other, request, then: (_, outcome) => found = outcome });
    stage.until(() => found !== undefined, "answer");
    assert.ok(found?.kind === "ok" && found.value !== undefined, JSON.stringify([key, found]));
    const { body, content } = found.value;
    const text = (bytes?: Uint8Array) => bytes && new TextDecoder().decode(bytes);
    return { body: text(body), content: text(content) };
  };
}

Deno.test("contents survive the loss of the elder disk after a pool shrank to two nodes", () => {
  const stage = createStage(3, { hasCatalogs: true });
  const [elder, other, leaver] = [stage.node(1), stage.node(2), stage.node(3)];
  stage.pass(3_000); // all three are in the council then
  const lift = stage.drop(({ body, to }) => body.kind === "accept" && to === other.id);
  const first = stage.answered(3, { asEdit: true });
  lift();
  const second = stage.answered(1, { asEdit: true, key: "k1" });
  leave(stage, leaver);
  const later = stage.answered(1, { asEdit: true, key: "k1" });
  const copied = () => other.disk.catalog.values.get("k1");
  stage.until(
    () => copied()?.stamp[1] === later.id && copied()?.content !== undefined,
    "copy in the other catalog",
  );
  const contentOf = goOnWithout(stage, elder, other);
  assert.deepEqual(contentOf(stageKey), { body: first.body, content: first.body });
  assert.notEqual(second.body, later.body);
  assert.deepEqual(contentOf("k1"), { body: later.body, content: later.body });
  assert.deepEqual(stage.violations(), []);
});

Deno.test("a leaver still has the contents if the elder disk is lost before anybody read them", () => {
  const stage = createStage(3, { hasCatalogs: true });
  const [elder, other, leaver] = [stage.node(1), stage.node(2), stage.node(3)];
  stage.pass(3_000);
  const lift = stage.drop(({ body, to }) => body.kind === "accept" && to === other.id);
  const { body } = stage.answered(3, { asEdit: true });
  lift();
  stage.pass(1_000); // all catalogs know the name
  leaver.leaving = true;
  feed(stage.world, leaver, { kind: "propose", proposal: { kind: "leave" } });
  stage.until(() => other.machine?.status().roster?.members.length === 2, "roster of two");
  const contentOf = goOnWithout(stage, elder, other);
  assert.deepEqual(contentOf(stageKey), { body, content: body });
  stage.until(() => leaver.state === "gone", "exit of the leaver");
  assert.deepEqual(stage.violations(), []);
});

Deno.test("contents of a pool of one reach the disk of a node that joins", () => {
  const stage = createStage(3, { hasCatalogs: true });
  const { world } = stage;
  stage.pass(3_000);
  const { body } = stage.answered(3, { asEdit: true });
  for (const number of [3, 2]) leave(stage, stage.node(number));
  const newcomer = addNode(world);
  launch(world, newcomer);
  const copied = () => newcomer.disk.catalog.values.get(stageKey)?.content;
  stage.until(() => copied() !== undefined, "copy in its catalog");
  const contentOf = goOnWithout(stage, stage.node(1), newcomer);
  assert.deepEqual(contentOf(stageKey), { body, content: body });
  assert.deepEqual(stage.violations(), []);
});
