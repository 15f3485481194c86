// Two of three voters have forgotten a decided value, which the catalogs still know (B1, B2), or
// rosters, which the third node still has (B4).

import assert from "node:assert/strict";
import { compareBallots } from "../../shared/cluster/consensus/ballot.ts";
import type { Outcome } from "../../shared/cluster/consensus/consensus_port.ts";
import { generationOf } from "../../shared/cluster/ring/roster.ts";
import { ask } from "./clients.ts";
import { launch } from "./nemesis.ts";
import { createSimDisk } from "./sim_disk.ts";
import { feed } from "./sim_node.ts";
import { createStage, type Stage, stageKey } from "./stage.ts";
import { crash } from "./world.ts";

function forget(stage: Stage): void {
  const slot = stage.world.placement.slotOf(stageKey);
  for (const number of [1, 2]) {
    const { disk } = stage.node(number);
    disk.write([{ kind: "drop row", slot, key: stageKey }]);
    disk.sync(disk.unsynced);
  }
}

Deno.test("a proposer reports forgetful voters, and waits for the one that has the content", () => {
  const stage = createStage(3, { hasCatalogs: true });
  stage.pass(3_000);
  const { body } = stage.answered(3, { asEdit: true });
  stage.pass(1_000);
  forget(stage);
  // The sweep of the intact voter would repair the others first.
  const release = stage.hold(({ from }) => from === stage.id(3));
  let found: Outcome | undefined;
  const request = {
    key: stageKey,
    kind: "get",
    settle: true,
    needsContent: true,
    condition: { kind: "none" },
  } as const;
  ask(stage.world, { node: stage.node(1), request, then: (_, outcome) => found = outcome });
  stage.pass(500);
  assert.equal(found, undefined);
  assert.match(stage.world.violations[0], /n01 reports a rollback/);
  release();
  stage.until(() => found !== undefined, "answer");
  assert.equal(new TextDecoder().decode(found?.kind === "ok" && found.value?.content), body);
});

function change(stage: Stage, number: number, kind: "put" | "delete" = "put"): Outcome {
  let found: Outcome | undefined;
  const request = { key: stageKey, kind, condition: { kind: "none" } } as const;
  ask(stage.world, { node: stage.node(number), request, then: (_, outcome) => found = outcome });
  stage.until(() => found !== undefined, "answer");
  return found;
}

for (const kind of ["put", "delete"] as const) {
  Deno.test(`a change gets a higher version than a ${kind} that its voters have forgotten`, () => {
    const stage = createStage(3, { hasCatalogs: true });
    stage.pass(3_000);
    for (let count = 0; count < 20; count++) change(stage, 3);
    const forgotten = change(stage, 3, kind).version;
    stage.pass(1_000);
    forget(stage);
    stage.drop(({ from }) => from === stage.id(3));
    for (const number of [1, 2]) stage.restart(number);
    stage.pass(1_000);
    assert.ok(compareBallots(change(stage, 1).version, forgotten) > 0);
  });
}

const rosterAt = (stage: Stage, number: number) => stage.node(number).machine?.status().roster;

/** Has a node decide rosters that differ from any that another node decides. */
function decideRosters(stage: Stage, number: number, count: number): void {
  for (let left = count; left > 0; left--) {
    const at = stage.epoch(number);
    const proposal = { kind: "feature", name: `by-${number}-at-${at}`, at } as const;
    feed(stage.world, stage.node(number), { kind: "propose", proposal });
    stage.until(() => stage.epoch(number) > at, "roster");
    stage.pass(1_000);
  }
}

function revoke(stage: Stage, number: number, key = "ab"): void {
  const sealedKey = "ab".repeat(48);
  const survivors = [1, 2, 3].map((one) => ({ id: stage.id(one), sealedKey }));
  const revocation = { generation: 1, publicKey: key.repeat(32), survivors, contents: sealedKey };
  const proposal = { kind: "revoke", lost: [], revocation } as const;
  feed(stage.world, stage.node(number), { kind: "propose", proposal });
  stage.pass(2_000);
}

/** Nodes 1 and 2 lose what `forgotten` did, apart from their catalogs. Node 3 is then stopped. */
function rolledBack(forgotten: (stage: Stage) => void): Stage {
  const stage = createStage(3, { hasCatalogs: true });
  stage.pass(3_000);
  const snapshots = [1, 2].map((number) => stage.node(number).disk.open().saved);
  forgotten(stage);
  stage.pass(1_000);
  for (const number of [1, 2, 3]) crash(stage.world, stage.node(number));
  for (const [at, { rosters, slots }] of snapshots.entries()) {
    const node = stage.node(at + 1);
    const disk = Object.assign(createSimDisk(), { boot: node.disk.boot });
    Object.assign(disk.catalog, node.disk.catalog);
    disk.write(rosters.map((roster) => ({ kind: "roster", roster })));
    disk.write(slots.map(({ slot, state }) => ({ kind: "slots", slots: [slot], state })));
    disk.sync(disk.unsynced);
    launch(stage.world, Object.assign(node, { disk }));
  }
  stage.pass(2_000);
  return stage;
}

function reunite(stage: Stage): void {
  launch(stage.world, stage.node(3));
  stage.pass(30_000);
  for (const number of [1, 2]) assert.deepEqual(rosterAt(stage, number), rosterAt(stage, 3));
  assert.match(stage.world.violations.join(), /reports a rollback/);
  assert.equal(change(stage, 3).kind, "ok");
}

Deno.test("a council decides the rosters that it has forgotten again", () => {
  const stage = rolledBack((stage) => decideRosters(stage, 3, 3));
  const decided = [...stage.world.decided];
  reunite(stage);
  assert.deepEqual(stage.node(1).machine?.history(), decided);
  assert.deepEqual(stage.world.violations.filter((one) => !/reports a rollback/.test(one)), []);
});

for (const [intact, restored] of [[3, 1], [2, 2]]) {
  Deno.test(`${intact} forgotten and ${restored} other rosters end in one chain`, () => {
    const stage = rolledBack((stage) => decideRosters(stage, 3, intact));
    decideRosters(stage, 1, restored);
    reunite(stage);
  });
}

Deno.test("a longer chain does not undo a revocation of the restored nodes", () => {
  const stage = rolledBack((stage) => decideRosters(stage, 3, 3));
  revoke(stage, 1);
  reunite(stage);
  assert.equal(generationOf(rosterAt(stage, 3)), 1);
});

Deno.test("one node's longer chain never replaces the revocation of a council", () => {
  const stage = rolledBack((stage) => (revoke(stage, 3, "cd"), decideRosters(stage, 3, 3)));
  revoke(stage, 1);
  launch(stage.world, stage.node(3));
  stage.pass(30_000);
  assert.equal(rosterAt(stage, 1).revocation.publicKey, "ab".repeat(32));
  assert.match(stage.world.violations.join(), /reports a rollback/);
});

Deno.test("a change waits for the epoch of the catalog's value, even if no node has it", () => {
  let forgotten: Outcome | undefined;
  const stage = rolledBack((stage) => {
    decideRosters(stage, 3, 1);
    forgotten = change(stage, 1);
  });
  assert.ok(stage.epoch(1) < forgotten.version[0]);
  assert.ok(compareBallots(change(stage, 1).version, forgotten.version) > 0);
});
