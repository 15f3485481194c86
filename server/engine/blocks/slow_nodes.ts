// Remembers, from one push to the next, which nodes kept a small write waiting. A small push is
// over before it can learn that itself, so each one would wait for the slowest of its three nodes.

import type { NodeId } from "../../../shared/base/ids.ts";

/** How long a write that has enough copies waits for a further one, and from a slow node. */
const patienceMs = 1_500;
export const slowPatienceMs = 25;
/** A node gets its full time again this long after it was last too slow for that. */
const rememberedMs = 30_000;

/** The slow nodes that one node has met. Times are milliseconds of the push's clock. */
export class SlowNodes {
  readonly #until = new Map<NodeId, number>();

  /** How long to wait for this node's copy of a block that is safe without it. */
  patienceMs(id: NodeId, now: number): number {
    return now < (this.#until.get(id) ?? 0) ? slowPatienceMs : patienceMs;
  }

  /** Whether any node is slow. */
  any(now: number): boolean {
    for (const [id, until] of this.#until) if (now >= until) this.#until.delete(id);
    return this.#until.size > 0;
  }

  /** The node has used up its time. */
  missed(id: NodeId, now: number): void {
    if (this.patienceMs(id, now) === patienceMs) this.#until.set(id, now + rememberedMs);
  }

  /** The node has stored a copy in the short time. */
  keptUp(id: NodeId): void {
    this.#until.delete(id);
  }
}
