// How much more a pool can store. Nodes fill at the pace that the placement gives them. When one is
// full, stand-ins take its copies, until fewer nodes have space than a file has copies.

import { fairCopies } from "../ring/spread.ts";
import type { MemberFacts, PoolFacts } from "./facts.ts";
import type { Room } from "./problem.ts";

/** The rest of each node stays free for repair. */
const usableShare = 0.9;
/** A node limits the room if more than this part of the free space is left over. */
const strandedShareMax = 0.2;

/** The room of the members that answer. */
export function roomOf(
  { members, layout, replicas }: Pick<PoolFacts, "members" | "layout" | "replicas">,
): Room {
  const alive = members.filter(({ state }) => state === "alive");
  const copies = Math.min(replicas, Math.max(1, alive.length));
  const nodes = alive.map((node) => {
    return { name: node.name, load: layout.loads.get(node.id) ?? 0, free: freeOf(node) };
  }).sort((one, other) => one.free - other.free);
  const freeOfAll = sum(nodes.map(({ free }) => free));
  let open = nodes.filter(({ free }) => free > 0);
  let last = nodes[0];
  let free = 0;
  while (open.length >= copies) {
    const paces = fairCopies(open.map(({ load }) => load + Number.EPSILON), copies);
    const lasts = open.map((node, index) => node.free / (paces[index] ?? 1));
    const step = Math.min(...lasts);
    last = open[lasts.indexOf(step)];
    for (const [index, node] of open.entries()) node.free -= step * (paces[index] ?? 1);
    open = open.filter((node) => node !== last);
    free += step;
  }
  const isLimited = sum(open.map((node) => node.free)) > freeOfAll * strandedShareMax;
  return {
    used: Math.floor(sum(alive.map(({ used }) => used)) / copies),
    free: Math.max(0, Math.round(free)),
    copies,
    limitedBy: isLimited ? last?.name ?? null : null,
  };
}

/** Whether a member takes no more blocks. */
export function isFull({ phase, report }: MemberFacts): boolean {
  return phase.phase === "full" || report?.diskFull === true;
}

function freeOf(node: MemberFacts): number {
  return isFull(node) ? 0 : Math.max(0, node.capacity * usableShare - node.used);
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((all, each) => all + each, 0);
}
