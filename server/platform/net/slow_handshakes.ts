// Lets an outbound handshake outlive its dial's timeout if the peer is responding. Dial timeouts
// must be short, so that dead addresses are skipped quickly. But a handshake takes several round
// trips, and behind a full router queue every attempt would be aborted shortly before it succeeds.

import type { MultiaddrConnection, Transport, Upgrader } from "@libp2p/interface";
import { handshakeMsMax } from "../../../shared/base/connection_limits.ts";

/** A handshake that is aborted earlier than this was cancelled, rather than timed out. */
const slowMsMin = 2_000;

/** Patches a transport, so that a dial timeout does not abort a handshake in progress. */
export function allowSlowHandshakes<T extends Transport>(transport: T): T {
  const dial = transport.dial.bind(transport);
  transport.dial = (address, options) => {
    const upgradeOutbound: Upgrader["upgradeOutbound"] = async (connection, upgrade) => {
      const beganAt = performance.now();
      const hasResponded = watchResponse(connection);
      const abort = new AbortController();
      const timer = setTimeout(() => abort.abort(), handshakeMsMax);
      const onAbort = () => {
        if (hasResponded() && performance.now() - beganAt >= slowMsMin) return;
        abort.abort(upgrade.signal.reason);
      };
      if (upgrade.signal.aborted) onAbort();
      upgrade.signal.addEventListener("abort", onAbort);
      try {
        return await options.upgrader.upgradeOutbound(connection, {
          ...upgrade,
          signal: abort.signal,
        });
      } finally {
        clearTimeout(timer);
        upgrade.signal.removeEventListener("abort", onAbort);
      }
    };
    const upgrader = Object.create(options.upgrader, {
      upgradeOutbound: { value: upgradeOutbound },
    });
    return dial(address, { ...options, upgrader });
  };
  return transport;
}

/** Observes incoming data without a listener, which would take the bytes from the handshake. */
function watchResponse(connection: MultiaddrConnection): () => boolean {
  const dispatch = connection.dispatchEvent.bind(connection);
  let hasResponded = false;
  connection.dispatchEvent = (event) => {
    hasResponded ||= event.type === "message";
    return dispatch(event);
  };
  return () => hasResponded;
}
