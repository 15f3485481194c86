// Who may open a WebSocket to a node. Browsers let every page try, so its origin decides.

import type { IncomingHttpHeaders } from "node:http";
import type { NodeSnapshot } from "../../../shared/cluster/membership/status.ts";
import { isHttpHost } from "../../platform/net/addresses/http_address.ts";
import { isLoopback } from "../../platform/net/addresses/loopback.ts";

/** The node that is asked. It listens at `host` and `port`. */
interface SocketHost {
  readonly host: string;
  readonly port: number;
  readonly allowHosts: readonly string[];
  readonly members: () => readonly Pick<NodeSnapshot, "http" | "addresses">[];
}

/** Whether a request with these headers may become a WebSocket. */
export function maySocketOpen(
  { origin, host }: IncomingHttpHeaders,
  node: SocketHost,
): boolean {
  return origin === undefined || isOwnOrigin(origin, node) || isOriginOfHost(origin, host, node);
}

/** A page may open a socket only if this node or another member served it. */
function isOwnOrigin(origin: string, node: SocketHost): boolean {
  if (!URL.canParse(origin)) return false;
  const { hostname, port, host, protocol } = new URL(origin);
  if (isLoopback(hostname) && port === String(node.port)) return true;
  return node.members().some(({ http, addresses }) =>
    http?.startsWith(protocol) && isHttpHost({ http, addresses }, host)
  );
}

/**
 * A page may also open a socket to the host name that served it: one of the network or of
 * --allow-host. On loopback, only names that HTTP accepts count. Otherwise an attacker could use
 * any name that points here.
 */
function isOriginOfHost(origin: string, host: string | undefined, node: SocketHost): boolean {
  if (!URL.canParse(origin) || new URL(origin).host !== host?.toLowerCase()) return false;
  const { hostname } = new URL(origin);
  return !isLoopback(node.host) || isLoopback(hostname) || node.allowHosts.includes(hostname);
}
