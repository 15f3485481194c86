// Lets an outbound handshake outlive its dial's timeout if the peer is responding. Dial timeouts
// must be short, so that dead addresses are skipped quickly. But a handshake takes several round
// trips, and behind a full router queue every attempt would be aborted shortly before it succeeds.

import type { MultiaddrConnection, Transport, Upgrader } from "@libp2p/interface";
import { handshakeMsMax } from "../../../../shared/base/connection_limits.ts";

/**
 * The minimum time after which an aborted dial is assumed to have timed out. An earlier abort is a
 * deliberate cancellation, and always stops the handshake.
 */
const slowMsMin = 2_000;
/** Just below libp2p's timeout for one address. An earlier failure has another cause. */
const busyMsMin = 5_000;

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

/** Follows one dial through libp2p's progress events, until it is disposed. */
export interface HandshakeWatch extends Disposable {
  readonly onProgress: (event: { readonly type: string }) => void;
  /** Whether the failed dial timed out on a connected socket, as it does if the peer is busy. */
  wasSlow(): boolean;
}

/** Calls `onChange` when a dial begins a handshake, moves to its next address, or ends. */
export function watchHandshake(onChange?: (isRunning: boolean) => void): HandshakeWatch {
  let beganAt = Infinity;
  let hasTimedOut = false;
  const wasSlow = () => hasTimedOut || performance.now() - beganAt >= busyMsMin;
  return {
    onProgress({ type }) {
      const isRunning = type === "upgrader:encrypt-outbound-connection";
      if (!isRunning && type !== "transport-manager:selected-transport") return;
      hasTimedOut = wasSlow();
      beganAt = isRunning ? performance.now() : Infinity;
      onChange?.(isRunning);
    },
    wasSlow,
    [Symbol.dispose]: () => onChange?.(false),
  };
}

/**
 * Returns a function that tells whether the peer has sent any data. It wraps dispatchEvent(),
 * because a message listener would consume bytes that the handshake needs.
 */
function watchResponse(connection: MultiaddrConnection): () => boolean {
  const dispatch = connection.dispatchEvent.bind(connection);
  let hasResponded = false;
  connection.dispatchEvent = (event) => {
    hasResponded ||= event.type === "message";
    return dispatch(event);
  };
  return () => hasResponded;
}
