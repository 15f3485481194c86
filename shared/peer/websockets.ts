// `@libp2p/websockets` dials for nodes and tabs. This file mends its faults:
// - A reset uses close code 1006, which every WebSocket refuses, so dead connections stayed open.
// - A connection that libp2p cannot upgrade stays open too.
// - A socket that closes after a reset reports its end a second time.
// - Each piece of a record becomes a message, and each message costs an event at both ends.

import type { Connection, Upgrader } from "@libp2p/interface";
import type { AbstractMultiaddrConnection } from "@libp2p/utils";
import { webSockets } from "@libp2p/websockets";
import { Uint8ArrayList } from "uint8arraylist";
import { connectionUnsentBytesMax } from "../base/limits.ts";
import { socketMessages } from "./socket_messages.ts";

const limits = { maxBufferedAmount: connectionUnsentBytesMax, bufferedAmountPollInterval: 4 };

/** What the transport needs of libp2p. */
export type SocketComponents = Parameters<ReturnType<typeof webSockets>>[0];

/** Factory for libp2p's `transports`. */
export function webSocketDialer(): ReturnType<typeof webSockets> {
  return (components) => {
    const transport = webSockets(limits)(components);
    const dial = transport.dial.bind(transport);
    transport.dial = (address, options) => {
      const upgradeOutbound = { value: mendingUpgrade(options.upgrader) };
      const upgrader = Object.create(options.upgrader, { upgradeOutbound });
      return dial(address, { ...options, upgrader });
    };
    return transport;
  };
}

function mendingUpgrade(upgrader: Upgrader) {
  return async (
    raw: AbstractMultiaddrConnection,
    options: Parameters<Upgrader["upgradeOutbound"]>[1],
  ): Promise<Connection> => {
    const sendData = raw.sendData.bind(raw);
    raw.sendData = (data) => sendData(new Uint8ArrayList(...socketMessages(data)));
    raw.sendReset = () => void raw.sendClose();
    raw.onRemoteReset = () => raw.onTransportClosed();
    try {
      return await upgrader.upgradeOutbound(raw, options);
    } catch (error) {
      raw.abort(error instanceof Error ? error : new Error(String(error)));
      throw error;
    }
  };
}
