// What one pull knows about one holder: how fast it answers, how many requests it has, and whether
// it rests. Requests are pipelined, so the fifth of five should take five times as long as one.
// Therefore the smoothed value is the time per block in the queue. The number of requests begins
// small and grows with answers, so a slow line does not fill up. Source of the smoothing: RFC 6298,
// section 2.

import type { NodeId } from "../base/ids.ts";

/** One holder within one pull. Only the functions here and its plan change it. */
export interface Peer {
  readonly id: NodeId;
  /** Smoothed milliseconds per block, if one block is requested after the other. */
  serviceMs: number;
  /**
   * How long this peer took to deliver its latest block, including queueing, if it has sent any.
   */
  lastAnswerMs?: number;
  /** The latest unsmoothed sample of `serviceMs`. */
  lastServiceMs?: number;
  /** Requests at this holder now, and the present limit. */
  inFlight: number;
  window: number;
  /** All its requests so far. */
  asked: number;
  /** Before this time it is asked only if no other holder is left. */
  restUntil: number;
  /** The holder gave wrong bytes. */
  banned: boolean;
}

const smoothing = 0.2;
const windowFirst = 4;
/** A holder gets only as many requests as it can answer in this time. */
const queueMsMax = 4_000;
const overdueFactor = 4;
/** The minimum wait before a block request counts as overdue, or the peer as unresponsive. */
export const overdueMinMs = 150;

/** A holder about which only an estimate is known. @throws never */
export function createPeer(id: NodeId, expectedMs: number): Peer {
  return {
    id,
    serviceMs: Math.max(0.1, expectedMs),
    inFlight: 0,
    asked: 0,
    window: windowFirst,
    restUntil: 0,
    banned: false,
  };
}

/** Whether the holder may get one more request. */
export function hasRoom(peer: Peer, inFlightMax: number): boolean {
  const inTime = Math.max(1, queueMsMax / peer.serviceMs);
  return peer.inFlight < Math.min(peer.window, inTime, inFlightMax);
}

/** Learns from a block that arrived. @throws never */
export function recordAnswer(
  peer: Peer,
  answer: { readonly elapsedMs: number; readonly depth: number },
): void {
  const sample = Math.max(0.1, answer.elapsedMs / answer.depth);
  peer.serviceMs += smoothing * (sample - peer.serviceMs);
  peer.lastServiceMs = sample;
  peer.lastAnswerMs = answer.elapsedMs;
  peer.restUntil = 0;
  peer.window++;
}

/** Lets a holder rest until then, or longer if it rests already. @throws never */
export function restPeer(peer: Peer, until: number): void {
  peer.window = Math.max(windowFirst, Math.floor(peer.window / 2));
  peer.restUntil = Math.max(peer.restUntil, until);
}

/** When a request counts as late, so that a second holder may be asked. @throws never */
export function overdueAt(
  request: { readonly startedAt: number; readonly depth: number; readonly peer: Peer },
): number {
  const expected = request.peer.serviceMs * request.depth;
  return request.startedAt + Math.max(overdueMinMs, overdueFactor * expected);
}

/**
 * Whether `peer` is expected to deliver a block in a fraction of `waitedMs`, the time already spent
 * waiting for another peer. Only then is it worth asking `peer` too, since both requests share this
 * node's bandwidth.
 * @throws never
 */
export function isMuchFaster(peer: Peer, waitedMs: number): boolean {
  const guessMs = peer.inFlight === 0 ? overdueFactor * peer.serviceMs : Infinity;
  return overdueFactor * (peer.lastAnswerMs ?? guessMs) < waitedMs;
}
