// Connections to a node's HTTP port, with or without TLS.

import { Agent } from "node:http";
import { connect, isIP, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";

/** Far below the times after which a node or a NAT ends a silent connection. */
const idleMs = 2_000;
/** Enough for two command lines, each of which moves 32 files at once. */
const idleMax = 64;

/**
 * Connections to one node that serve one request after another. For a small file, a new connection
 * costs more than the file. Idle ones end by themselves. @throws never
 */
export function keptConnections(base: string): Agent {
  const agent = new Agent({ keepAlive: true, maxFreeSockets: idleMax, timeout: idleMs });
  return Object.assign(agent, { createConnection: () => connectToNode(base) });
}

/** Opens a connection to the node with this base URL; errors come as events. @throws never */
export function connectToNode(base: string): Socket {
  const { hostname, port, protocol } = new URL(base);
  const host = hostname.replace(/^\[|\]$/g, "");
  if (protocol !== "https:") return connect({ host, port: Number(port || 80) });
  // TLS names no IP addresses.
  const servername = isIP(host) === 0 ? { servername: host } : {};
  return connectTls({ host, port: Number(port || 443), ...servername });
}
