// The names for which the pool CA may sign. They are written into its certificate as name
// constraints, so a device that trusts the CA still rejects its signature for any public site.

import { isIP } from "node:net";
import { isInRanges } from "../../../platform/net/addresses/address_ranges.ts";

/** Domains outside the public DNS. Bare host names are excluded, since one could be a TLD. */
export const privateDomains: readonly string[] = [
  "local",
  "lan",
  "internal",
  "home.arpa",
  "localhost",
];

/**
 * The IP ranges that the pool CA may certify: loopback, private networks (RFC 1918, RFC 4193), and
 * the shared range that VPNs such as Tailscale use (RFC 6598).
 */
export const privateRanges: readonly string[] = [
  "10.0.0.0/8",
  "172.16.0.0/12",
  "192.168.0.0/16",
  "100.64.0.0/10",
  "127.0.0.0/8",
  "fc00::/7",
];

/** Whether a lower-case host name or an IP address is within the pool CA's constraints. */
export function isPrivateName(name: string): boolean {
  if (isIP(name) !== 0) return isInRanges(name, privateRanges);
  return /^[a-z0-9-]+(\.[a-z0-9-]+)*$/.test(name) &&
    privateDomains.some((domain) => `.${name}`.endsWith(`.${domain}`));
}
