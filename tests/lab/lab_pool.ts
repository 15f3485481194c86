// Forms a pool of the lab's nodes.

import type { NodeSnapshot } from "../../shared/cluster/membership/status.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { until } from "../e2e/until.ts";

/** The flag that lets nodes of different hosts admit each other. */
export const labSecret = "--secret=the-secret-of-the-lab";

/** Waits until each node is ready and sees just these nodes, with nothing left to take over. */
export async function untilWhole(nodes: readonly NodeChild[]): Promise<void> {
  for (const node of nodes) {
    await until(`a whole pool at ${node.name}`, async () => {
      const ready = await node.request("/ready");
      await ready.body?.cancel();
      const rows: NodeSnapshot[] = (await node.json("/api/nodes")).items ?? [];
      return ready.ok && rows.length === nodes.length &&
        rows.every((row) => row.state === "alive" && !row.arriving);
    }, { everyMs: 250, detail: () => node.output().slice(-3_000) });
  }
}

/** Starts the first node, then the others with `--join`, and waits until the pool is whole. */
export async function formPool(nodes: readonly NodeChild[], joinAt: string): Promise<void> {
  await nodes[0]?.start();
  await untilWhole(nodes.slice(0, 1));
  await Promise.all(nodes.slice(1).map((node) => node.start([`--join=${joinAt}`])));
  await untilWhole(nodes);
}
