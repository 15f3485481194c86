// The walk along all successors of the Chord ring. Each step is a question over the network, with
// its time.

import type { NodeId } from "../../../../shared/base/ids.ts";
import { chordBusyMs } from "../../../../shared/base/chord_limits.ts";
import { rosterMembersMax } from "../../../../shared/base/limits.ts";
import type { Hop } from "../../../../shared/cluster/chord/find_owner.ts";
import type { Contact, Neighbours } from "../../../../shared/cluster/chord/member.ts";

export interface Walk {
  /** The nodes in the order of the ring, from the one that began. */
  readonly steps: readonly Hop[];
  /** Where the walk ended before it came back; null if the ring is whole. */
  readonly broken: {
    readonly at: NodeId;
    readonly next: NodeId | null;
    readonly reason: string;
  } | null;
}

/** A ring that nodes have just joined or left is whole after a round or two. */
const walksMax = 3;

/**
 * Walks from node to node by their successors, until it comes back. If the ring breaks, it walks
 * again after a round. @returns null without a start @throws never
 */
export async function walkRing({ start, ask, after }: {
  readonly start: () => Neighbours | null;
  readonly ask: (to: Contact) => Promise<Neighbours | null>;
  readonly after: (ms: number, run: () => void) => void;
}): Promise<Walk | null> {
  for (let left = walksMax - 1;; left--) {
    const from = start();
    const walk = from && await walkOnce(from, ask);
    if (!walk?.broken || left === 0) return walk;
    await new Promise<void>((resolve) => after(chordBusyMs, resolve));
  }
}

async function walkOnce(
  start: Neighbours,
  ask: (to: Contact) => Promise<Neighbours | null>,
): Promise<Walk> {
  const steps: Hop[] = [];
  const seen = new Set<bigint>();
  let at = start;
  let ms = 0;
  while (at.self.peer !== null) {
    const { self: { peer, position }, successors: [next] } = at;
    steps.push({ node: peer, ms, answered: true });
    seen.add(position);
    const broken = (reason: string) => ({
      steps,
      broken: { at: peer, next: next?.peer ?? null, reason },
    });
    if (next === undefined || next.peer === null) return broken("it has no successor");
    if (next.position === start.self.position) break;
    if (seen.has(next.position)) return broken("its successor was already visited");
    if (steps.length > rosterMembersMax) return broken("the ring has too many nodes");
    const begin = performance.now();
    const answer = await ask(next);
    ms = performance.now() - begin;
    if (answer === null) return broken("its successor is not responding");
    at = answer;
  }
  return { steps, broken: null };
}
