// Forms a pool of the lab's nodes.

import type { NodeChild } from "../e2e/node_child.ts";
import { lookAt, type NodeLook, type SettleOptions, untilSettled } from "../settled.ts";

/** The flag that lets nodes of different hosts admit each other. */
export const labSecret = "--secret=the-secret-of-the-lab";

/**
 * Waits until these nodes are a settled pool that has no other member, and no handover left.
 * By default, clients may keep writing meanwhile.
 */
export async function untilWhole(
  nodes: readonly NodeChild[],
  options: SettleOptions = { membersOnly: true },
): Promise<void> {
  const look = async (node: NodeChild): Promise<NodeLook> => {
    const seen = await lookAt(node);
    return { ...seen, refusal: seen.refusal ?? unfinishedChange(seen, nodes.length) };
  };
  const detail = () => nodes.map((node) => node.output().slice(-2_000)).join("\n");
  await untilSettled(() => Promise.all(nodes.map(look)), { ...options, detail });
}

/** Starts the first node, then the others with `--join`, and waits until the pool is whole. */
export async function formPool(nodes: readonly NodeChild[], joinAt: string): Promise<void> {
  await nodes[0]?.start();
  await untilWhole(nodes.slice(0, 1));
  await Promise.all(nodes.slice(1).map((node) => node.start([`--join=${joinAt}`])));
  await untilWhole(nodes, { membersOnly: false });
}

function unfinishedChange({ nodes }: NodeLook, count: number): string | undefined {
  if (nodes.length !== count) return `it lists ${nodes.length} nodes instead of ${count}`;
  const receiver = nodes.find(({ arriving }) => arriving > 0);
  return receiver && `${receiver.name} is still taking over slots`;
}
