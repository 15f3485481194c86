// Decides whether to believe what a peer says about its blocks. After a peer sent wrong bytes for a
// block, this node no longer counts that copy. It asks the peer to read the copy back from its
// disk, and then asks for the block again. If the bytes are wrong again, the peer counts as a liar
// for an hour: none of its copies counts, it gets no new blocks, and other nodes keep their copies.

import type { Cid, NodeId } from "../../../shared/base/ids.ts";
import { doubtsMax, liarMs } from "../../../shared/base/connection_limits.ts";
import type { BlockExchange, WantOutcome } from "../../../shared/peer/block_exchange.ts";

export interface DoubtPorts {
  readonly exchange: BlockExchange;
  /** Asks a peer to read its copy of a block back from disk. Never rejects. */
  readonly check: (peer: NodeId, cid: Cid) => Promise<unknown>;
  /** A peer sent wrong bytes even after it had read them back. */
  readonly onLiar: (peer: NodeId) => void;
  /** A clock in milliseconds that never goes back. */
  readonly now: () => number;
}

/** A block exchange whose answers leave out doubtful copies. */
export interface DoubtingExchange extends BlockExchange {
  /** Whether this node ignores everything that the peer says about its blocks. */
  isLiar(peer: NodeId): boolean;
}

const wantTimeoutMs = 10_000;

/** Creates an exchange that believes every peer at first. */
export function createDoubtingExchange(ports: DoubtPorts): DoubtingExchange {
  const { exchange, check, onLiar, now } = ports;
  const doubts = new Map<NodeId, Set<Cid>>();
  const liars = new Map<NodeId, number>();

  function isLiar(peer: NodeId): boolean {
    const until = liars.get(peer);
    if (until !== undefined && until <= now()) liars.delete(peer);
    return liars.has(peer);
  }

  function unmask(peer: NodeId): void {
    doubts.delete(peer);
    if (!isLiar(peer)) onLiar(peer);
    liars.set(peer, now() + liarMs);
  }

  function believe(peer: NodeId, cid: Cid): void {
    const some = doubts.get(peer);
    some?.delete(cid);
    if (some?.size === 0) doubts.delete(peer);
  }

  async function doubt(peer: NodeId, cid: Cid): Promise<void> {
    const some = doubts.get(peer) ?? new Set();
    if (isLiar(peer) || some.has(cid)) return;
    doubts.set(peer, some.add(cid));
    if (some.size > doubtsMax) return unmask(peer);
    await check(peer, cid);
    const again = await exchange.want(peer, cid, { timeoutMs: wantTimeoutMs });
    if (!again.ok && again.code === "bad_block") unmask(peer);
    else judge(again, { peer, cid });
  }

  /** Without an answer the doubt remains until the next one. */
  function judge(outcome: WantOutcome, { peer, cid }: { peer: NodeId; cid: Cid }): void {
    if (outcome.ok || outcome.code === "dont_have") believe(peer, cid);
    else if (outcome.code === "bad_block") void doubt(peer, cid);
  }

  return {
    isLiar,
    async want(peer, cid, options) {
      const outcome = await exchange.want(peer, cid, options);
      judge(outcome, { peer, cid });
      return outcome;
    },
    async have(peer, cids, options) {
      const answer = await exchange.have(peer, cids, options);
      if (!answer.ok) return answer;
      const some = doubts.get(peer);
      const none = isLiar(peer);
      if (!none && some === undefined) return answer;
      const held = cids.map((cid, index) => {
        return !none && answer.held[index] === true && some?.has(cid) !== true;
      });
      return { ok: true, held };
    },
    put: async (peer, block, options) =>
      isLiar(peer) ? { ok: false, code: "refused" } : await exchange.put(peer, block, options),
    rating: (peer) => exchange.rating(peer),
    roundTripMs: (peer) => exchange.roundTripMs?.(peer),
    minRoundTripMs: (peer) => exchange.minRoundTripMs?.(peer),
    isForwarding: () => exchange.isForwarding?.() ?? false,
    stalledMs: (peer) => exchange.stalledMs?.(peer),
  };
}
