// Counts the streams that a peer opens on one connection. libp2p limits only streams that are open
// at once, after a negotiation for each. A peer that opens them endlessly would keep a node busy.
// The muxer reports each stream before the negotiation.

import type { Connection } from "@libp2p/interface";
import { assert } from "../../../../shared/base/assert.ts";
import { peerStreamsPerMinuteMax } from "../../../../shared/base/tab_limits.ts";

const minuteMs = 60_000;

/**
 * Calls `onFlood` for each stream above the limit per minute; `now` is in milliseconds.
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
