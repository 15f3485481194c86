// A node's libp2p transport for WebSockets. It dials with `@libp2p/websockets` and listens on the
// HTTP port (upgrade_listener.ts). Tabs and nodes behind proxies need it; otherwise TCP is faster.
//
// The library would open Deno's own WebSocket. That one delays small messages by 40 ms (Nagle's
// algorithm), and has no message limit before admission. So this opens the sockets of `ws`.

import { once } from "node:events";
import type { Transport } from "@libp2p/interface";
import type { Multiaddr } from "@multiformats/multiaddr";
// @ts-types="@types/ws"
import { WebSocket } from "ws";
import { socketMessageBytesMax } from "../../../../shared/base/limits.ts";
import { socketUrl } from "../../../../shared/peer/socket_address.ts";
import { type SocketComponents, webSocketDialer } from "../../../../shared/peer/websockets.ts";
import { UpgradeListener, type UpgradePort } from "./upgrade_listener.ts";

const handshakeTimeoutMs = 5_000;

/** Factory for libp2p's `transports`. Without a port, use it only to dial. */
export function websocketTransport(
  port: UpgradePort | undefined,
): (components: SocketComponents) => Transport {
  return (components) => {
    const transport = Object.assign(webSocketDialer()(components), { _connect: openSocket });
    if (port === undefined) return transport;
    const { logger } = components;
    transport.createListener = (options) => new UpgradeListener(port, { ...options, logger });
    return transport;
  };
}

/** Takes the place of the library's method. @throws when refused or when the signal aborts */
async function openSocket(
  address: Multiaddr,
  { signal }: { readonly signal: AbortSignal },
): Promise<WebSocket> {
  signal.throwIfAborted();
  const socket = new WebSocket(socketUrl(`${address}`) ?? "", {
    perMessageDeflate: false,
    maxPayload: socketMessageBytesMax,
    handshakeTimeout: handshakeTimeoutMs,
  });
  socket.binaryType = "arraybuffer";
  // terminate() during the handshake causes an error event later.
  socket.on("error", () => undefined);
  try {
    await once(socket, "open", { signal });
  } catch (error) {
    socket.terminate();
    throw error;
  }
  return socket;
}
