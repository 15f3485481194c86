// A member that was expelled asks for its old point, so that its shards count again (R10).

import assert from "node:assert/strict";
import { pointOf } from "../../shared/cluster/ring/points.ts";
import { calm, launch, populate } from "./nemesis.ts";
import { runFor } from "./play.ts";
import { askForErasure } from "./points.ts";
import { type Profile, profileNamed } from "./profiles.ts";
import { settleWithin } from "./run.ts";
import { feed, type SimNode } from "./sim_node.ts";
import { addNode, crash, createWorld, upNodes } from "./world.ts";

/** Six members with points. The last one is expelled, and then a lower point becomes free. */
function expelled() {
  const world = createWorld({ seed: 1, profile: profileNamed("points") as Profile });
  const settle = () => assert.equal(settleWithin(world, 25_000), null);
  populate(world, 6);
  settle();
  const [first] = upNodes(world) as [SimNode];
  const point = ({ id }: SimNode) => pointOf(first.machine?.status().roster, id);
  const holderOf = (wanted: number) => upNodes(world).find((one) => point(one) === wanted);
  askForErasure(world, first);
  runFor(world, 2_000);
  const [last, lower] = [holderOf(3), holderOf(2)] as [SimNode, SimNode];
  crash(world, last);
  runFor(world, 8_000);
  assert.equal(point(last), undefined);
  const free = () => {
    lower.leaving = true;
    feed(world, lower, { kind: "propose", proposal: { kind: "leave" } });
    runFor(world, 8_000);
    assert.equal(point(lower), undefined);
  };
  const comeBack = () => {
    calm(world);
    settle();
    assert.deepEqual(world.violations, []);
    return point(last);
  };
  return { world, point, free, comeBack };
}

Deno.test("an expelled member gets its old point back, though an earlier one is free", () => {
  const { free, comeBack } = expelled();
  free();
  assert.equal(comeBack(), 3);
});

Deno.test("an expelled member gets the first free point if a new member has its old one", () => {
  const { world, point, comeBack } = expelled();
  const newcomer = addNode(world);
  launch(world, newcomer);
  runFor(world, 8_000);
  assert.equal(point(newcomer), 3);
  assert.equal(comeBack(), 4);
});
