// Both ends of the channel "copy", on which a node that receives an upload tells an owner to fetch
// a block from another owner.
//
// Invariant: a node confirms only its own copy, after the same steps as for a put. The exchange has
// checked the hash, and the store has checked its space, started the lease and synced the block.

import type { NodeId } from "../../../shared/base/ids.ts";
import { pushStallMs } from "../../../shared/base/limits.ts";
import type { BlockStore } from "../../../shared/blocks/block_store.ts";
import { ordersMax } from "../../../shared/blocks/forward_plan.ts";
import { livePeerTimeouts } from "../../../shared/peer/block_deadline.ts";
import type { BlockExchange } from "../../../shared/peer/block_exchange.ts";
import {
  type CopyOrder,
  decodeCopyOrder,
  decodeCopyReply,
  encodeCopyOrder,
  encodeCopyReply,
} from "../../../shared/peer/copy_order.ts";
import type { Channel, ChannelLimits } from "../../platform/net/network.ts";
import type { BufferPool } from "./buffer_pool.ts";
import type { GiveOrder } from "./forwarder.ts";
import type { IncomingCopies } from "./incoming_copies.ts";
import type { RingView } from "./place.ts";

/** Only members may give orders. Each running order can hold one block in memory. */
export const copyChannelLimits: ChannelLimits = {
  messageBytesMax: 256,
  concurrencyMax: ordersMax,
  queueMax: ordersMax,
  roles: ["member"],
};

const orderTimeoutMs = livePeerTimeouts * pushStallMs;

/** What a node needs to carry out orders. */
export interface OrderPorts {
  readonly ring: Pick<RingView, "self" | "placement" | "isUsable">;
  readonly exchange: Pick<BlockExchange, "want">;
  readonly store: Pick<BlockStore, "put">;
  readonly incoming: Pick<IncomingCopies, "begin" | "end">;
  readonly buffers?: Pick<BufferPool, "free"> | undefined;
  readonly isRelayed: (peer: NodeId) => boolean;
}

/** Returns the function that gives orders on this channel. */
export function createOrderSender(channel: Pick<Channel, "request">): GiveOrder {
  return (peer, order) =>
    channel.request(peer, encodeCopyOrder(order), { timeoutMs: orderTimeoutMs })
      .then(decodeCopyReply, () => false);
}

/** Carries out the orders that arrive on this channel, and refuses malformed ones. */
export function serveOrders(channel: Pick<Channel, "handle">, ports: OrderPorts): void {
  channel.handle(async (from, message) => {
    const order = decodeCopyOrder(message);
    const isAllowed = order !== undefined && mayFetch(ports, { from, source: order.source });
    return encodeCopyReply(isAllowed && await fetchCopy(ports, order));
  });
}

/** A relayed source is refused, because the block would cross the relay's connection twice. */
function mayFetch(
  { ring, isRelayed }: OrderPorts,
  { from, source }: { readonly from: NodeId; readonly source: NodeId },
): boolean {
  const isMember = (peer: NodeId) => ring.placement().members.some(({ id }) => id === peer);
  return isMember(from) && isMember(source) && source !== ring.self && ring.isUsable(source) &&
    !isRelayed(source);
}

/** @returns whether the block is durable on this node @throws as the store */
async function fetchCopy(
  { exchange, store, incoming, buffers }: OrderPorts,
  { cid, source }: CopyOrder,
): Promise<boolean> {
  incoming.begin();
  try {
    const fetched = await exchange.want(source, cid, { timeoutMs: pushStallMs });
    if (!fetched.ok) return false;
    const outcome = await store.put(cid, fetched.bytes, "leaf");
    buffers?.free(fetched.bytes);
    return outcome.ok;
  } finally {
    incoming.end();
  }
}
