// Connections to a node's HTTP port, with or without TLS.

import { connect, isIP, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { addBackpressure } from "./tls_backpressure.ts";

/** Opens a connection to the node with this base URL; errors come as events. @throws never */
export function connectToNode(base: string): Socket {
  const { hostname, port, protocol } = new URL(base);
  const host = hostname.replace(/^\[|\]$/g, "");
  if (protocol !== "https:") return connect({ host, port: Number(port || 80) });
  // TLS names no IP addresses.
  const servername = isIP(host) === 0 ? { servername: host } : {};
  const socket = connectTls({ host, port: Number(port || 443), ...servername });
  return socket.once("secureConnect", () => addBackpressure(socket));
}
