// The block protocol for engines: put and want by CID at one peer. The driver uses one long-lived
// stream per peer and direction. Arriving bytes are hashed once, before the promise resolves.

import type { NewBlock } from "../blocks/block_store.ts";
import type { Cid, NodeId } from "../base/ids.ts";
import type { FetchFault } from "../blocks/fetch_plan.ts";
import type { Have } from "./block_message.ts";
import type { Rating } from "./peer_rating.ts";

/** The peer's answer to a want. */
export type WantOutcome =
  | { readonly ok: true; readonly bytes: Uint8Array }
  | { readonly ok: false; readonly code: FetchFault };

/** The peer's answer to a put. `ok` means that the block is on its disk. */
export type OfferOutcome =
  | { readonly ok: true }
  | {
    readonly ok: false;
    readonly code: "full" | "busy" | "refused" | "unreachable" | "timeout";
  };

/** One of several copies or shards of a block that a write sends at the same time. */
export interface SharedCopy {
  /** The same object for all copies of the block. */
  readonly block: object;
  /** Whether the owners may fetch the block from each other. */
  readonly isFetchable: boolean;
  /**
   * Called if forwarding may delay the copy, so that its time says nothing about its owner. The
   * write must keep waiting for it while `isInTime` returns true.
   */
  onExcused(isInTime: () => boolean): void;
}

export interface ExchangeOptions {
  /** How long the request may go without progress on a LAN; see block_deadline.ts. */
  readonly timeoutMs: number;
  /** Cancels the request. A put that is already being sent still completes. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Identifies the upload that a block belongs to. The send queue alternates between uploads,
   * rather than between individual blocks.
   */
  readonly upload?: object;
  /** Submits a put to the forwarding plan (forward_plan.ts). */
  readonly shared?: SharedCopy | undefined;
  /** Marks a fetch as low-priority repair traffic. `bytes` is the block's size, or 0 if unknown. */
  readonly repair?: { readonly bytes: number } | undefined;
}

/** Exchanges blocks with other peers. A peer's fault is a returned result, not an exception. */
export interface BlockExchange {
  want(peer: NodeId, cid: Cid, options: ExchangeOptions): Promise<WantOutcome>;
  put(peer: NodeId, block: NewBlock, options: ExchangeOptions): Promise<OfferOutcome>;
  /** Which of these blocks the peer has on disk. With `lease`, the call renews their leases. */
  have(
    peer: NodeId,
    cids: readonly Cid[],
    options: ExchangeOptions & Omit<Have, "cids">,
  ): Promise<
    { readonly ok: true; readonly held: readonly boolean[] } | {
      readonly ok: false;
      readonly code: "busy" | "unreachable" | "timeout";
    }
  >;
  /** The current round trip to a distant or congested peer. Zero on a LAN. */
  roundTripMs?(peer: NodeId): number | undefined;
  /** The same without the time in queues. */
  minRoundTripMs?(peer: NodeId): number | undefined;
  /** Whether owners are passing this node's blocks to each other, which fills their queues. */
  isForwarding?(): boolean;
  /**
   * How long block requests to the peer have made no progress, minus an allowance for network
   * latency. Undefined while no stream to the peer is open.
   */
  stalledMs?(peer: NodeId): number | undefined;
  /** Smoothed bytes per second and waiting time, to choose among several peers. */
  rating(peer: NodeId): Rating & { readonly inFlight: number };
}
