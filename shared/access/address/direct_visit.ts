// Decides whether a browser reached a node directly, from this machine or its LAN.
//
// The source address proves nothing by itself: behind a proxy, a tunnel or a forwarded port, it is
// that of the last hop. So the names in Host and Origin must be local too. Gateways and edge nodes
// remove Origin from HTTP requests, and programs other than browsers send none.

/** Where a host name or IP address leads. */
export type HostPlace = "machine" | "lan" | "elsewhere";

/** An HTTP request, or the handshake of a WebSocket. */
export interface Visit {
  /** The source IP address. */
  readonly peer: string;
  /** By lowercase name. */
  readonly headers: ReadonlyMap<string, string>;
}

const proxyHeader = /^(forwarded|via|x-real-ip|x-forwarded-.*|skyring-gateway)$/;

/** Whether a browser sent the request without any intermediary that can be detected. */
export function isDirectVisit(
  { peer, headers }: Visit,
  placeOf: (host: string) => HostPlace,
): boolean {
  const origin = URL.parse(headers.get("origin") ?? "");
  const target = URL.parse(`http://${headers.get("host") ?? ""}`);
  if (origin === null || target === null) return false;
  const [from, page, host] = [peer, origin.hostname, target.hostname].map(placeOf);
  if ([from, page, host].includes("elsewhere")) return false;
  // Another machine can reach "localhost" only through a forwarded port.
  if (from === "lan" && (page === "machine" || host === "machine")) return false;
  // A node with --https-lan sets this header itself.
  const ownHeader = from === "lan" && origin.protocol === "https:" ? "x-forwarded-proto" : "";
  return ![...headers.keys()].some((name) => name !== ownHeader && proxyHeader.test(name));
}
