// What the tests of a growing pool share: nodes as the README starts them, and the end state.

import assert from "node:assert/strict";
import { join } from "node:path";
import { until } from "../../e2e/until.ts";
import type { LocalNode, LocalPool } from "../local_pool.ts";

/** Makes the pool's folder the data/ of this node, so that it finds its neighbours. */
export function underData(pool: LocalPool, node: LocalNode): LocalNode {
  node.overrides = { dataRoot: pool.folder, invitedSecret: undefined };
  return node;
}

/** The secret in a node's data folder, if it has one. */
export function secretOf({ folder }: LocalNode): Promise<string | undefined> {
  return Deno.readTextFile(join(folder, "secret")).then((text) => text.trim(), () => undefined);
}

/** Waits until the running nodes are one pool, and checks that they have stored one secret. */
export async function untilWhole(pool: LocalPool): Promise<string | undefined> {
  await until("one pool", () =>
    pool.running.every((node) => {
      const { isReady, nodes } = node.look();
      return isReady &&
        nodes.filter(({ state }) => state === "alive").length >= pool.running.length;
    }), { detail: () => pool.logs() });
  if (pool.running.length === pool.nodes.length) await pool.settled();
  const [secret, ...others] = new Set(await Promise.all(pool.running.map(secretOf)));
  assert.deepEqual(others, [], "the nodes have different secrets");
  return secret;
}

/** The lines of a node's log about one event. */
export function logged({ log }: LocalNode, event: string): string[] {
  return log.filter((line) => line.includes(event));
}

/** Restarts a node whenever it asks for that, as its process does, until `using` ends. */
export function restartingOnRequest(nodes: readonly LocalNode[]): AsyncDisposable {
  const ended = Promise.withResolvers<"ended">();
  const loops = nodes.map(async (node) => {
    while (await Promise.race([node.running.exited, ended.promise]) === "again") {
      await node.restartOnRequest();
    }
  });
  return {
    async [Symbol.asyncDispose]() {
      ended.resolve("ended");
      await Promise.all(loops);
    },
  };
}
