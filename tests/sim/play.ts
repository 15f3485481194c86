// Common steps of the simulator's plays: to let time pass, to wait until a group of nodes is whole,
// and to read a key in a calm world.

import type { Value } from "../../shared/cluster/consensus/value.ts";
import { ask } from "./clients.ts";
import { historyOf } from "./history.ts";
import type { SimNode } from "./sim_node.ts";
import { upNodes, type World } from "./world.ts";

const patienceMs = 40_000;
const readMs = 6_000;

/** Lets virtual time pass. */
export function runFor(world: World, ms: number): void {
  const until = world.queue.now + ms;
  while (world.queue.runNext(until));
}

/** Waits until these nodes are the members of one roster. @returns what is missing, or null */
export function settleGroup(world: World, nodes: readonly SimNode[]): string | null {
  for (let waited = 0; waited < patienceMs; waited += 100) {
    const states = nodes.map(({ machine }) => machine?.status());
    const whole = states.every((status) =>
      status?.roster?.members.length === nodes.length && status.arriving === 0
    );
    if (whole) return null;
    runFor(world, 100);
  }
  return `${nodes.map(({ id }) => id).join(", ")} never became a pool`;
}

/** The decided value of a key at any node; undefined when no majority answered. */
export function readValue(
  world: World,
  key: string,
): { readonly value: Value | undefined } | undefined {
  const node = world.prng.pick(upNodes(world));
  if (node === undefined) return undefined;
  let told: { readonly value: Value | undefined } | undefined;
  let answered = false;
  // Read outside the history, since its versions belong to another lineage.
  const { operations } = historyOf(world.history, key);
  ask(world, {
    node,
    request: { key, kind: "get", condition: { kind: "none" } },
    then: (_, outcome) => {
      answered = true;
      if (outcome.kind === "ok") told = { value: outcome.value };
    },
  });
  operations.pop();
  const end = world.queue.now + readMs;
  while (!answered && world.queue.runNext(end));
  return told;
}
