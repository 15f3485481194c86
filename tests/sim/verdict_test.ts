// Every run checks the health report against the deciders (verdict.ts). Here it is checked against
// real operations: the faults of a moment stay, and a node that is green must serve every key.

import assert from "node:assert/strict";
import { ask, simKeys } from "./clients.ts";
import type { Operation } from "./history.ts";
import { populate, startNemesis } from "./nemesis.ts";
import { profiles } from "./profiles.ts";
import { settleWithin } from "./run.ts";
import { calmNetwork } from "./sim_network.ts";
import type { SimNode } from "./sim_node.ts";
import { isGreen } from "./verdict.ts";
import { createWorld, upNodes, type World } from "./world.ts";
import { repetitions } from "../repetitions.ts";

/** A higher seed also lets the faults act for longer. */
const seeds = [1, 2, 3];

/** The outcomes of a put and a get of every key; undefined if the node was not green throughout. */
function outcomesAt(world: World, node: SimNode): string[] | undefined {
  const outcomes: string[] = [];
  for (const kind of ["put", "get"] as const) {
    for (const key of simKeys) {
      let told: Operation | undefined;
      const request = { key, kind, condition: { kind: "none" }, final: true } as const;
      if (!isGreen(world, node)) return undefined;
      ask(world, { node, request, then: (operation) => told = operation });
      while (told === undefined) {
        const until = world.queue.now + 20;
        while (world.queue.runNext(until));
        if (!isGreen(world, node)) return undefined;
      }
      outcomes.push(told.outcome);
    }
  }
  return outcomes;
}

Deno.test("a node that says that all is well writes and reads every key", () => {
  const seen = { green: 0, troubled: 0 };
  for (const [index, profile] of profiles.entries()) {
    for (const seed of repetitions({ gate: [seeds[index % seeds.length]], exhaustive: seeds })) {
      const world = createWorld({ seed, profile });
      populate(world, profile.nodesMax);
      settleWithin(world, 6_000);
      const until = world.queue.now + profile.lengthMs * seed / seeds.length / 2;
      startNemesis(world, until);
      while (world.queue.runNext(until));
      // Lost messages and clocks fail single operations, which is no state of the pool.
      world.network.faults = calmNetwork;
      for (const node of world.nodes.values()) node.clockOffMs = 0;
      for (const node of upNodes(world)) {
        const outcomes = outcomesAt(world, node);
        seen[outcomes === undefined ? "troubled" : "green"]++;
        const failed = outcomes?.filter((outcome) => outcome !== "ok") ?? [];
        assert.deepEqual(failed, [], `${profile.name}, seed ${seed}, at ${node.id}`);
      }
    }
  }
  const least = repetitions({ gate: 7, exhaustive: 20 });
  assert.ok(seen.green > least && seen.troubled > least, JSON.stringify(seen));
});
