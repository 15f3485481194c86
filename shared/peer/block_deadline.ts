// Decides when a block request has failed. Its timeout limits the time without progress, never its
// total duration, so a transfer survives a slow or shared connection.

import type { NodeId } from "../base/ids.ts";
import type { PeerTiming, ReplyDeadline } from "./peer_timing.ts";

/** The timeout multiplier for a peer that still answers probes, as its disk may be spinning up. */
export const livePeerTimeouts = 3;
/**
 * The maximum number of timeout periods that a request to or from a browser tab may last. Without
 * this limit, an untrusted peer could keep a request open by trickling bytes.
 */
const untrustedTimeoutsMax = 6;

/** Calls `expire` when a request has failed. @returns a function that cancels the deadline */
export type BlockDeadline = (
  request: Required<Omit<ReplyDeadline, "sentBytes">>,
  expire: () => void,
) => () => void;

/** The deadline of requests to another node, extended by the measured round trip. */
export function memberDeadline(timing: PeerTiming, peer: NodeId): BlockDeadline {
  return (request, expire) => {
    const cancels = [
      timing.onStall(peer, request.workMs, expire),
      timing.onOverdue(peer, { ...request, workMs: livePeerTimeouts * request.workMs }, expire),
    ];
    return () => cancels.forEach((cancel) => cancel());
  };
}

/** The deadline of requests from and to browser tabs. Progress renews it only a few times. */
export const tabDeadline: BlockDeadline = ({ workMs, isProgressing }, expire) => {
  let timeouts = 0;
  const timer = setInterval(() => {
    if (!isProgressing() || ++timeouts === untrustedTimeoutsMax) expire();
  }, workMs);
  return () => clearInterval(timer);
};
