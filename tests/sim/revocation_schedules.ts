// Schedules for the rules of revocation that the roster enforces. Those of admission need whole
// nodes, and are tested in tests/soak/revocation_test.ts.

import { has } from "../../shared/cluster/consensus/roster_change.ts";
import { generationOf } from "../../shared/cluster/ring/roster.ts";
import { feed } from "./sim_node.ts";
import type { Stage } from "./stage.ts";
import { crash } from "./world.ts";

function rosterAt(stage: Stage, node = 1) {
  return stage.node(node).machine.status().roster;
}

function expect(stage: Stage, isTrue: boolean, rule: string): void {
  if (!isTrue) stage.world.violations.push(rule);
}

function proposeRevocation(stage: Stage, generation: number, survivors: number[]): void {
  const revocation = {
    generation,
    publicKey: String(generation).repeat(64),
    survivors: survivors.map((node) => ({ id: stage.id(node), sealedKey: "" })),
    contents: "",
  };
  const proposal = { kind: "revoke", lost: [], revocation } as const;
  feed(stage.world, stage.node(1), { kind: "propose", proposal });
}

function revoke(stage: Stage, generation: number, survivors = [1, 2, 3]): void {
  proposeRevocation(stage, generation, survivors);
  stage.until(() => generationOf(rosterAt(stage)) === generation, "revocation");
}

/** Node 1 continues without nodes 2 and 3. */
function forceAlone(stage: Stage): void {
  const lost = [2, 3].map(stage.id);
  const proposal = { kind: "force", lost, foundedAt: 2e12, salt: "f0".repeat(16) } as const;
  feed(stage.world, stage.node(1), { kind: "propose", proposal });
  stage.until(() => rosterAt(stage).members.length === 1, "forced roster");
}

function joinsAfterPlan(stage: Stage): void {
  stage.join(1);
  proposeRevocation(stage, 1, [1, 2, 3]);
  stage.pass(5_000);
  expect(stage, generationOf(rosterAt(stage)) === 0, "V2: a member is not a survivor");
}

function repeatsOldRequest(stage: Stage): void {
  revoke(stage, 1);
  revoke(stage, 2);
  proposeRevocation(stage, 1, [1, 2, 3]);
  stage.pass(5_000);
  expect(stage, generationOf(rosterAt(stage)) === 2, "V2: an earlier secret has returned");
}

/** A survivor that missed the revocation still holds the lost machine's request to join. */
function staleSurvivorSponsorsJoin(stage: Stage): void {
  stage.pass(3_000);
  // The first revocation enables a feature, which alone would void the request (R9).
  revoke(stage, 1);
  stage.pass(3_000);
  const reconnect = stage.drop(({ from, to }) => [from, to].includes(stage.id(3)));
  revoke(stage, 2);
  const { lineage, epoch } = rosterAt(stage, 3);
  const id = stage.id(9);
  const change = { kind: "join", id, at: epoch, capacity: 1_000_000, zone: "lost" } as const;
  const message = { lineage, epoch, body: { kind: "want", change } } as const;
  feed(stage.world, stage.node(3), { kind: "message", from: id, message });
  reconnect();
  stage.pass(10_000);
  const hasJoined = stage.node(1).machine.history().some((roster) => has(roster, id));
  expect(stage, !hasJoined, "V5: the lost machine has joined");
}

function forcesAfterRevocation(stage: Stage): void {
  stage.pass(3_000);
  revoke(stage, 1);
  for (const node of [2, 3]) crash(stage.world, stage.node(node));
  forceAlone(stage);
  expect(stage, generationOf(rosterAt(stage)) === 1, "V6: a forced roster lacks the revocation");
}

/** The old council outlives a forced change, and meets the forced pool after its revocation. */
function oldCouncilReturns(stage: Stage): void {
  stage.pass(3_000);
  const reconnect = stage.drop(({ from, to }) => (from === stage.id(1)) !== (to === stage.id(1)));
  forceAlone(stage);
  revoke(stage, 1, [1]);
  stage.newRoster(2);
  stage.pass(10_000);
  reconnect();
  stage.pass(30_000);
  expect(stage, generationOf(rosterAt(stage)) === 1, "V6: a merge has undone the revocation");
}

export const revocationSchedules = [
  { mutant: "revocation-overlooks-member", nodes: 3, play: joinsAfterPlan },
  { mutant: "revocation-out-of-order", nodes: 3, play: repeatsOldRequest },
  { mutant: "join-before-revocation", nodes: 3, play: staleSurvivorSponsorsJoin },
  { mutant: "force-forgets-revocation", nodes: 3, play: forcesAfterRevocation },
  { mutant: "merge-undoes-revocation", nodes: 3, play: oldCouncilReturns },
] as const;
