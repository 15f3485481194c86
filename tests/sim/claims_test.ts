// One member lies about the roster. Nobody believes it while the council is there.

import assert from "node:assert/strict";
import { asLineage } from "../../shared/base/ids.ts";
import type { Roster } from "../../shared/cluster/ring/roster.ts";
import type { RosterBody } from "../../shared/cluster/consensus/roster_message.ts";
import { launch } from "./nemesis.ts";
import { feed } from "./sim_node.ts";
import { createStage, type Stage } from "./stage.ts";
import { addNode } from "./world.ts";

const liar = 4;

/** A pool of four, its present roster, and a function that sends lies to the three others. */
function pool(): { stage: Stage; roster: Roster; tell: (body: RosterBody) => void } {
  const stage = createStage(4);
  stage.pass(3_000);
  const roster = stage.node(1).machine?.status().roster;
  assert.ok(roster !== undefined && roster.council.length === 3);
  const tell = (body: RosterBody) => {
    const { lineage, epoch } = roster;
    for (const node of [1, 2, 3]) {
      const message = { lineage, epoch, body };
      feed(stage.world, stage.node(node), { kind: "message", from: stage.id(liar), message });
    }
  };
  return { stage, roster, tell };
}

function assertUnmoved({ stage, roster }: { stage: Stage; roster: Roster }): void {
  stage.pass(5_000);
  for (const node of [1, 2, 3]) {
    assert.deepEqual(stage.node(node).machine?.status().roster, roster, `node ${node}`);
  }
  assert.equal(stage.answered(1).outcome, "ok");
  assert.deepEqual(stage.violations(), []);
}

Deno.test("nobody follows a roster that one member forged", () => {
  const { stage, roster, tell } = pool();
  const council = [stage.id(liar)];
  const next = { ...roster, epoch: roster.epoch + 1, council };
  const later = { ...roster, epoch: roster.epoch + 70, council };
  tell({ kind: "rosters", rosters: [next], oldest: 1 });
  tell({ kind: "rosters", rosters: [later], oldest: later.epoch });
  assertUnmoved({ stage, roster });
});

Deno.test("a newcomer does not believe for ever what its first peer said", () => {
  const { stage, roster } = pool();
  const council = [stage.id(liar)];
  stage.drop(({ to }) => to === stage.id(5));
  const fresh = addNode(stage.world);
  launch(stage.world, fresh);
  const message = (epoch: number, rosters: readonly Roster[]) => ({
    kind: "message" as const,
    from: stage.id(liar),
    message: {
      lineage: roster.lineage,
      epoch,
      body: { kind: "rosters", rosters, oldest: 1 } as const,
    },
  });
  feed(stage.world, fresh, message(1e9, [{ ...roster, epoch: 1 }]));
  stage.pass(30_000);
  const [held] = fresh.machine?.history() ?? [];
  assert.equal(held?.epoch, 1);
  feed(stage.world, fresh, message(1e9, [{ ...roster, epoch: 2, council }]));
  assert.equal(fresh.machine?.status().roster?.epoch, 1);
});

Deno.test("one member cannot end a pool, by a forged last roster or by proposing one", () => {
  const { stage, roster, tell } = pool();
  const last = { ...roster, epoch: roster.epoch + 1, into: asLineage("e".repeat(64)) };
  const ballot = [1_000, stage.id(liar), 1] as const;
  tell({ kind: "rosters", rosters: [last], oldest: last.epoch });
  tell({ kind: "r-prepare", ballot });
  tell({ kind: "r-accept", ballot, roster: last });
  assertUnmoved({ stage, roster });
});
