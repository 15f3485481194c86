// Decides whether a browser reached a node directly, from this machine or its LAN.
//
// The source address proves nothing by itself: behind a proxy, a tunnel or a forwarded port, it is
// that of the last hop. So the names in Host and Origin must be local too. Gateways and edge nodes
// remove Origin from HTTP requests, and programs other than browsers send none.

/** Where a host name or IP address leads. */
export type HostPlace = "machine" | "lan" | "elsewhere";

/** The addresses and headers of an HTTP request, or of the handshake of a WebSocket. */
export interface VisitFacts {
  /** The source IP address. */
  readonly peer: string;
  readonly origin: { readonly protocol: string; readonly hostname: string };
  /** The Host header without its port. */
  readonly hostname: string;
  /** In lowercase. */
  readonly headerNames: readonly string[];
}

const proxyHeader = /^(forwarded|via|x-real-ip|x-forwarded-.*|skyring-gateway)$/;

/** Whether a browser sent the request without any intermediary that can be detected. */
export function isDirectVisit(
  { peer, origin, hostname, headerNames }: VisitFacts,
  placeOf: (host: string) => HostPlace,
): boolean {
  const [from, page, host] = [peer, origin.hostname, hostname].map(placeOf);
  if ([from, page, host].includes("elsewhere")) return false;
  // Another machine can reach "localhost" only through a forwarded port.
  if (from === "lan" && (page === "machine" || host === "machine")) return false;
  // A node with --https-lan sets this header itself.
  const ownHeader = from === "lan" && origin.protocol === "https:" ? "x-forwarded-proto" : "";
  return !headerNames.some((name) => name !== ownHeader && proxyHeader.test(name));
}
