// Applies isDirectVisit() to this machine's networks, and remembers which WebSockets passed it.

import type { IncomingMessage } from "node:http";
import { isIP } from "node:net";
import { type HostPlace, isDirectVisit } from "../../../../shared/access/address/direct_visit.ts";
import { isInRanges } from "./address_ranges.ts";
import { type LanInterface, lanInterfaces } from "./lan_interfaces.ts";
import { isLoopback } from "./loopback.ts";

/** An HTTP request, or the handshake of a WebSocket. */
interface Visit {
  /** The source IP address. */
  readonly peer: string;
  /** By lowercase name. */
  readonly headers: ReadonlyMap<string, string>;
}

/** Names that the public DNS cannot resolve: single labels, and the suffixes of home networks. */
const lanName = /^[a-z0-9-]+(\.(local|lan|home\.arpa))?$/;

/** Whether a browser on this machine or its LAN sent a request directly. */
export function isDirect(
  { peer, headers }: Visit,
  interfaces: () => readonly LanInterface[] = lanInterfaces,
): boolean {
  const origin = URL.parse(headers.get("origin") ?? "");
  const hostname = URL.parse(`http://${headers.get("host") ?? ""}`)?.hostname;
  if (origin === null || hostname === undefined) return false;
  const placeOf = (host: string): HostPlace => {
    if (isLoopback(host)) return "machine";
    const isOnLan = isIP(host) === 0
      ? lanName.test(host)
      : isInRanges(host, interfaces().map(({ cidr }) => cidr));
    return isOnLan ? "lan" : "elsewhere";
  };
  return isDirectVisit({ peer, origin, hostname, headerNames: [...headers.keys()] }, placeOf);
}

/** The open WebSockets that browsers opened directly, by their remote multiaddr. */
export class DirectSockets {
  readonly #addresses = new Set<string>();

  /** Classifies a socket by its handshake. @returns a function to call when it closes */
  note({ headers, socket }: IncomingMessage, address: string): () => void {
    const named = new Map(Object.entries(headers).map(([name, value]) => [name, String(value)]));
    if (!isDirect({ peer: socket.remoteAddress ?? "", headers: named })) return () => undefined;
    this.#addresses.add(address);
    return () => void this.#addresses.delete(address);
  }

  /** @param address a connection's remote multiaddr, with or without its peer ID */
  has(address: string): boolean {
    return this.#addresses.has(address.replace(/\/p2p\/[^/]+$/, ""));
  }
}
