// Limits how long one peer's messages keep this node busy. Reading one message can take a tenth of
// a second, and several may arrive together. They would delay everything else, even health checks.
// So after expensive messages, the next ones of that peer wait, on all channels.

import type { NodeId } from "../../../../shared/base/ids.ts";
import { peerBusyBurstMs, peerBusyMsPerSecond } from "../../../../shared/base/connection_limits.ts";
import { AskPace } from "../../../../shared/peer/ask_pace.ts";

/** The processing time of peers' messages. */
export interface PeerTurns {
  /** Whether a peer's next message must wait. If so, `then` is called when the wait is over. */
  rest(peer: NodeId, then: () => void): boolean;
  /** Runs a message handler and measures its time. @throws as `handle` */
  run<T>(peer: NodeId, handle: () => T): T;
  /** The peer has gone. */
  forget(peer: NodeId): void;
  /** Ends all waits without a call. */
  stop(): void;
}

/** The turns of one node; `now` is in milliseconds and never goes back. @throws never */
export function createPeerTurns(now: () => number): PeerTurns {
  const paces = new Map<NodeId, AskPace>();
  const timers = new Set<ReturnType<typeof setTimeout>>();
  const paceOf = (peer: NodeId) => {
    const known = paces.get(peer) ??
      new AskPace({ perSecond: peerBusyMsPerSecond, burst: peerBusyBurstMs, now: now() });
    paces.set(peer, known);
    return known;
  };
  return {
    rest(peer, then) {
      const waitMs = paceOf(peer).take(0, now());
      if (waitMs === 0) return false;
      const timer = setTimeout(() => {
        timers.delete(timer);
        then();
      }, waitMs);
      timers.add(timer);
      return true;
    },
    run(peer, handle) {
      const startMs = now();
      try {
        return handle();
      } finally {
        const endMs = now();
        paceOf(peer).take(endMs - startMs, endMs);
      }
    },
    forget: (peer) => void paces.delete(peer),
    stop: () => timers.forEach(clearTimeout),
  };
}
