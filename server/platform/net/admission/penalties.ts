// Tabs that are blocked for a while because they misbehaved. A new id starts without a penalty, but
// needs a new ticket. A penalty by address would hit everybody behind one gateway.

import type { NodeId } from "../../../../shared/base/ids.ts";
import { tabPenaltiesMax, tabPenaltyMs } from "../../../../shared/base/tab_limits.ts";

/** Penalties by peer. There is a limit, and the oldest are dropped first. No method throws. */
export class Penalties {
  readonly #until = new Map<NodeId, number>();

  get size(): number {
    return this.#until.size;
  }

  /** Blocks a peer from `now` on, in ms. */
  add(peer: NodeId, now: number): void {
    this.#until.delete(peer);
    this.#until.set(peer, now + tabPenaltyMs);
    for (const [oldest, until] of this.#until) {
      if (this.#until.size <= tabPenaltiesMax && until > now) break;
      this.#until.delete(oldest);
    }
  }

  /** Milliseconds for which a peer is still blocked; 0 if it is not. */
  leftMs(peer: NodeId, now: number): number {
    const left = (this.#until.get(peer) ?? 0) - now;
    if (left <= 0) this.#until.delete(peer);
    return Math.max(0, left);
  }
}
