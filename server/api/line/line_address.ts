// The address under which others reach a line listener, and how banners describe it.

import { isLoopback } from "../../platform/net/addresses/loopback.ts";

/**
 * `host:port` of a listener on `host`; on all addresses, by the first that is not loopback. @throws
 * never
 */
export function lineAddress(host: string, port: number, multiaddrs: readonly string[]): string {
  const bare = host.replace(/^\[|\]$/g, "");
  if (!["0.0.0.0", "::"].includes(bare)) return joined(bare, port);
  const family = bare === "::" ? /^\/ip[46]\/([^/]+)\// : /^\/ip4\/([^/]+)\//;
  const hosts = multiaddrs.flatMap((address) => family.exec(address)?.[1] ?? []);
  return joined(hosts.find((each) => !isLoopback(each)) ?? "127.0.0.1", port);
}

/** What a banner adds to the listener's address. */
export function lineHint({ lineAuth }: { readonly lineAuth: boolean }): string {
  return lineAuth ? "  (send `AUTH TOKEN` first)" : "  (open to every local user)";
}

function joined(host: string, port: number): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
