// Filters the headers that gateways and edge nodes forward.

/** Headers of one connection. Source: RFC 9110, 7.6.1 */
export const hopByHop: ReadonlySet<string> = new Set([
  "connection",
  "keep-alive",
  "proxy-authenticate",
  "proxy-authorization",
  "proxy-connection",
  "te",
  "trailer",
  "transfer-encoding",
  "upgrade",
]);
/** These describe the request to the forwarder, or the proxies in front of it. */
const localHeader = /^(host|origin|expect|skyring-gateway|forwarded|x-forwarded-.*)$/;

/** A CDN describes its visitor with these. Cloudflare refuses a request that has them already. */
export const cdnVisitorHeader = /^(cf-(connecting-ip(v6)?|ipcountry|ray|visitor)|true-client-ip)$/;

/** Whether a proxy has responded in place of a node that it cannot reach. */
export function isProxyOutage(
  { status, headers }: { readonly status: number; readonly headers: Headers },
): boolean {
  // A node also responds with 503 or 504, if other nodes fail. Cloudflare uses 520 to 530.
  const isOutage = status >= 502 && status <= 504 || status >= 520 && status <= 530;
  return isOutage && !headers.has("skyring-version");
}

/** All headers that do not belong to a single connection. */
export function endToEndHeaders(headers: Headers): [string, string][] {
  const named = connectionOptions(headers);
  return [...headers].filter(([name]) => !hopByHop.has(name) && !named.has(name));
}

/** The headers for a node, of a request that a client has sent to `host`. */
export function headersForNode(headers: Headers, host: string | null): Record<string, string> {
  const passed: Record<string, string> = {};
  for (const [name, value] of endToEndHeaders(headers)) {
    if (localHeader.test(name) || cdnVisitorHeader.test(name)) continue;
    passed[name] = name === "destination" ? pathIn(value, host) : value;
  }
  return passed;
}

/** The further hop-by-hop headers that Connection lists. */
export function connectionOptions(headers: Headers): ReadonlySet<string> {
  const names = (headers.get("connection") ?? "").split(",");
  return new Set(names.map((name) => name.trim().toLowerCase()));
}

/** Removes the forwarder's own host from a URL, because the node does not know it. */
function pathIn(address: string, host: string | null): string {
  const [, named, path = ""] = /^https?:\/\/([^/]*)(\/.*)$/i.exec(address) ?? [];
  return named !== undefined && named.toLowerCase() === host?.toLowerCase() ? path : address;
}
