// Decides how long a write that already has enough copies waits for one more peer. A peer that
// usually keeps up is worth waiting for, because repair costs more than a direct copy. A peer that
// is distant or consistently slow is not, or it would set the pace of every write. The exception is
// a second machine on the LAN, without which one failure would lose the block.

import type { NodeId } from "../base/ids.ts";

const graceMsMin = 1_500;
const graceMsMax = 10_000;
/**
 * The longest time that a distant peer may lag behind the other peers during an upload. It is about
 * the time needed to send all of an upload's in-flight blocks over a fast home connection.
 */
const distantQueueMsMax = 5_000;
/** Latency differences between peers below this are ignored as scheduling noise. */
const noiseMs = 15;
/**
 * A late copy adds 1 to a peer's lag score, up to `max`, and a timely one subtracts `recovery`. A
 * peer counts as slow once its score reaches `lagging`.
 */
const score = { lagging: 4, max: 6, recovery: 2 } as const;
/**
 * For this long after a peer has timed out with a block's only copy in a second zone, writes that
 * have enough copies do not wait for it, unless it recovers.
 */
const missedMs = 30_000;

/** The timing of a block write that a peer has confirmed. Times are in ms, from the same clock. */
export interface CopyTiming {
  readonly uploadStartedAt: number;
  readonly startedAt: number;
  /** When the block had enough copies to be acknowledged. */
  readonly quorumAt: number;
  readonly confirmedAt: number;
  /** The longest round-trip time among the peers that stored the block's required copies. */
  readonly quorumRoundTripMs: number;
}

/** A response that is still pending after a quorum has responded. */
export interface PendingResponse {
  readonly now: number;
  /**
   * How long it took until enough peers had responded. If the transfers share a slow uplink, the
   * remaining peer can need about as long again.
   */
  readonly quorumMs: number;
  /** How long the whole upload has been running. */
  readonly uploadMs: number;
  readonly roundTripMs: number;
  /** The longest round-trip time among the peers that stored the block's required copies. */
  readonly quorumRoundTripMs: number;
  /** Whether this is the block's first copy in a second zone, which justifies a longer wait. */
  readonly addsZone: boolean;
  /** Whether the peer gets a shard, which repair could only make from a whole leaf. */
  readonly isShard?: boolean;
  /** Whether the peer is on this LAN, and its connection makes progress. */
  readonly isNearAndActive?: boolean;
  /**
   * Whether the peer is a substitute for a node that should store the block. If this write to a
   * substitute fails, repair does not repeat it.
   */
  readonly isStandIn: boolean;
}

/** Tracks which peers are slow to confirm this node's writes. No method throws. */
export class LaggingPeers {
  readonly #scores = new Map<NodeId, { readonly value: number; readonly at: number }>();
  readonly #missedAt = new Map<NodeId, number>();

  /** How long to wait for `peer` after the quorum. */
  graceMs(peer: NodeId, pending: PendingResponse): number {
    const { now, quorumMs, roundTripMs, quorumRoundTripMs, addsZone, isStandIn } = pending;
    const isLagging = (this.#scores.get(peer)?.value ?? 0) >= score.lagging;
    const hasMissed = Math.abs(now - (this.#missedAt.get(peer) ?? -Infinity)) < missedMs;
    if (isLagging && (hasMissed || !addsZone)) return 0;
    // Queues on a LAN can make the round trip as long as that to a distant peer.
    if ((addsZone || pending.isShard) && pending.isNearAndActive) return graceMsMax;
    const isDistant = roundTripMs > 2 * quorumRoundTripMs + noiseMs;
    if (isDistant && !(addsZone && isStandIn)) return 0;
    const queuedMs = toleratedQueueMs(pending.uploadMs, quorumRoundTripMs);
    return Math.min(graceMsMax, Math.max(graceMsMin, quorumMs, queuedMs));
  }

  /**
   * Updates a peer's lag score when it confirms a block, based on how long after the quorum it
   * responded. This includes confirmations that the write did not wait for.
   */
  confirmed(peer: NodeId, copy: CopyTiming): void {
    const { uploadStartedAt, startedAt, quorumAt, confirmedAt } = copy;
    const known = this.#scores.get(peer);
    // Count overlapping transfers as one sample, since a single stall of the peer delays them all.
    if (known !== undefined && startedAt < known.at && known.at <= confirmedAt) return;
    const queuedMs = toleratedQueueMs(quorumAt - uploadStartedAt, copy.quorumRoundTripMs);
    const isLate = confirmedAt - quorumAt > Math.max(noiseMs, 2 * (quorumAt - startedAt), queuedMs);
    const value = Math.min(score.max, (known?.value ?? 0) + (isLate ? 1 : -score.recovery));
    if (value > 0) this.#scores.set(peer, { value, at: confirmedAt });
    else this.#scores.delete(peer);
  }

  /** Marks a peer as slow because a write timed out while waiting for its confirmation. */
  missed(peer: NodeId, { now, addsZone }: Pick<PendingResponse, "now" | "addsZone">): void {
    this.#scores.set(peer, { value: score.lagging, at: now });
    if (addsZone) this.#missedAt.set(peer, now);
  }
}

/**
 * Returns how long a peer may lag behind the others during an upload. The limit grows with the
 * upload's duration, because blocks queue up at even a slightly slower peer. The limit is higher
 * for distant peers, which get uneven shares of this node's uplink. Waiting for a lagging peer
 * frees the whole uplink for it to catch up.
 */
function toleratedQueueMs(uploadMs: number, quorumRoundTripMs: number): number {
  return Math.min(quorumRoundTripMs > noiseMs ? distantQueueMsMax : graceMsMin, uploadMs / 2);
}
