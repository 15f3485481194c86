// A node that an operator declared lost begins as a new one, but only while its old council is
// away.

import assert from "node:assert/strict";
import { asSlot } from "../../shared/base/ids.ts";
import { launch } from "./nemesis.ts";
import { profileNamed } from "./profiles.ts";
import { run } from "./run.ts";
import { feed, type SimNode } from "./sim_node.ts";
import { createStage, type Stage } from "./stage.ts";
import { addNode, crash } from "./world.ts";

/** Nodes 2 and 3 are down, and node 1 goes on without them by force. */
function forceWithout(stage: Stage, lost: readonly SimNode[]): void {
  const { world } = stage;
  const forcer = stage.node(1);
  stage.pass(3_000); // all three are in the council then
  assert.equal(stage.answered(1).outcome, "ok");
  for (const node of lost) crash(world, node);
  const [foundedAt, salt] = [Math.round(world.queue.now), "f0".repeat(16)];
  const ids = lost.map(({ id }) => id);
  feed(world, forcer, { kind: "propose", proposal: { kind: "force", lost: ids, foundedAt, salt } });
  stage.until(() => forcer.machine?.status().roster?.members.length === 1, "forced roster");
}

Deno.test("a node that was declared lost keeps its registers when its old council comes back", () => {
  const stage = createStage(3);
  const { world } = stage;
  const [early, late] = [stage.node(2), stage.node(3)];
  forceWithout(stage, [early, late]);
  launch(world, early);
  stage.pass(2_000); // it learns that it was declared lost, and its council is away
  crash(world, stage.node(1));
  launch(world, late);
  stage.until(() => early.machine?.status().roster?.members.length === 2, "roster of the council");
  stage.pass(30_000);
  assert.equal(world.counts.returned, 0, "its council lives, so nobody begins anew");
  assert.equal(stage.answered(2, { kind: "get" }).seen, "#1");
});

Deno.test("a node that wants to leave a council that is gone begins anew, as any other", () => {
  const stage = createStage(3);
  const { world } = stage;
  const [leaver, dead] = [stage.node(2), stage.node(3)];
  forceWithout(stage, [leaver, dead]);
  launch(world, leaver);
  leaver.leaving = true;
  feed(world, leaver, { kind: "propose", proposal: { kind: "leave" } });
  stage.pass(30_000);
  assert.equal(world.counts.returned, 1);
});

Deno.test("a node that left a forced pool does not count for the old council", () => {
  const stage = createStage(3);
  const { world } = stage;
  const [forcer, lost] = [stage.node(1), stage.node(2)];
  forceWithout(stage, [lost, stage.node(3)]);
  const heir = addNode(world);
  launch(world, heir);
  stage.until(() => heir.machine?.status().member === true, "the heir as a member");
  stage.pass(3_000);
  // The forcer keeps running outside the roster, since nobody confirms its handover.
  stage.drop(({ body }) => body.kind === "settled");
  forcer.leaving = true;
  stage.until(() => forcer.machine?.status().member === false, "roster without the forcer");
  crash(world, heir);
  launch(world, lost);
  stage.pass(30_000);
  assert.equal(forcer.state, "up");
  assert.equal(world.counts.returned, 1, "it waits for a council that can decide nothing");
});

Deno.test("an outsider joins the pool that declared its whole council lost", () => {
  const stage = createStage(5);
  const [survivor, outsider] = [stage.node(4), stage.node(5)];
  const dead = [1, 2, 3].map((number) => stage.node(number));
  stage.decidersNext([1, 2, 5]);
  stage.newRoster(1);
  const answersAll = () => [0, 1, 2].every((slot) => outsider.machine?.answers(asSlot(slot)));
  stage.until(answersAll, "registers at the outsider");
  stage.decidersNext([1, 2, 3]);
  const epoch = stage.epoch(4);
  // The survivor does not hear of the last roster, and nobody takes over the outsider's registers.
  stage.drop(({ body, to }) => body.kind === "rosters" && to === survivor.id);
  stage.drop(({ body, to }) => body.kind === "settled" && to === outsider.id);
  stage.until(() => {
    // A living member's expulsion is dropped again and again.
    const proposal = { kind: "expel", id: outsider.id } as const;
    feed(stage.world, stage.node(1), { kind: "propose", proposal });
    return outsider.machine?.status().member === false;
  }, "roster without the outsider");
  for (const node of dead) crash(stage.world, node);
  assert.equal(stage.epoch(4), epoch);
  const lost = dead.map(({ id }) => id);
  const force = { kind: "force", lost, foundedAt: 2_000_000, salt: "f0".repeat(16) } as const;
  feed(stage.world, survivor, { kind: "propose", proposal: force });
  stage.pass(40_000);
  const lineageOf = (node: typeof survivor) => node.machine?.status().roster?.lineage;
  stage.until(() => outsider.machine?.status().member === true, "the outsider as a member");
  assert.equal(lineageOf(outsider), lineageOf(survivor));
});

Deno.test("a force is possible while a council member lives in the pool of another force", () => {
  const profile = profileNamed("disks");
  assert.ok(profile);
  const { stuck, violations, gaveUp } = run({ seed: 41_700_018, profile });
  assert.deepEqual({ stuck, violations, gaveUp }, { stuck: null, violations: [], gaveUp: true });
});
