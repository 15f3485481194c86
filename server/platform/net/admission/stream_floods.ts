// Limits what a peer can make the muxer of one connection do. libp2p limits only streams that are
// open at once, after a negotiation for each. A peer that opens them endlessly would keep a node
// busy, and one that never reads the replies to its pings would fill the node's memory.

import type { Connection, StreamMuxerFactory } from "@libp2p/interface";
import { assert } from "../../../../shared/base/assert.ts";
import { streamsPerConnectionMax } from "../../../../shared/base/limits.ts";
import { peerStreamsPerMinuteMax } from "../../../../shared/base/tab_limits.ts";

const minuteMs = 60_000;
/** Streams stop writing while their connection is full, so each adds only a few frames. */
const queuedFramesMax = 32 * streamsPerConnectionMax;

/** Makes each muxer abort its connection if too many frames wait for the peer to read. */
export function limitQueuedFrames(factory: StreamMuxerFactory): StreamMuxerFactory {
  const createStreamMuxer = factory.createStreamMuxer.bind(factory);
  factory.createStreamMuxer = (connection) => {
    const send = connection.send.bind(connection);
    let queued = 0;
    connection.addEventListener("drain", () => queued = 0);
    connection.send = (frame) => {
      if (send(frame)) return true;
      if (++queued === queuedFramesMax) {
        connection.abort(new Error(`Cannot send: the peer has not read ${queued} frames`));
      }
      return false;
    };
    return createStreamMuxer(connection);
  };
  return factory;
}

/**
 * Calls `onFlood` for each stream above the limit per minute, before the stream's negotiation.
 * `now` is in milliseconds.
 * @throws {AssertionError} when the connection has no muxer; libp2p's connections always have one
 */
export function watchFloods(
  connection: Connection,
  { now, onFlood }: { readonly now: () => number; readonly onFlood: () => void },
): void {
  const muxer = muxerOf(connection);
  assert(muxer !== undefined, "a libp2p connection has a muxer that tells of its streams");
  let since = now();
  let count = 0;
  muxer.addEventListener("stream", () => {
    if (now() - since >= minuteMs) {
      since = now();
      count = 0;
    }
    count += 1;
    if (count > peerStreamsPerMinuteMax) onFlood();
  });
}

/** The muxer is a public field of libp2p that its interface does not list. */
function muxerOf(connection: Connection): EventTarget | undefined {
  const muxer = "muxer" in connection ? connection.muxer : undefined;
  const tells = typeof muxer === "object" && muxer !== null && "addEventListener" in muxer;
  return tells ? muxer as EventTarget : undefined;
}
