// Where a new node can enter the pool besides at this node. A node behind a router has only private
// addresses, so its invitation would work in its own home alone.

import { dialableAddress, hostOf, isLoopbackAddress, isStrangersAddress } from "./address.ts";
import { hostsOf } from "./http_address.ts";
import type { PeerInfo } from "../network.ts";

/** More would only make an invitation longer. */
const entriesMax = 2;

/**
 * The public addresses and host names of other members. Those that they have `announced` come
 * first: a connection shows the IP address behind a name, or a private one within the same home.
 */
export function entryAddresses(
  peers: readonly Pick<PeerInfo, "role" | "direction" | "address">[],
  announced: readonly string[] = [],
): readonly string[] {
  const dialled = peers.filter(({ role, direction }) =>
    role === "member" && direction === "outbound"
  );
  const lists = [announced, dialled.map(({ address }) => address)];
  return [...new Set(lists.flatMap((list) => list.filter(isPublicAddress).slice(0, entriesMax)))];
}

/**
 * Whether members at other sites can find the pool only at the IP address of this node's router. If
 * that address changes, no node can tell them the new one. All addresses are multiaddrs.
 */
export function dependsOnRouterAddress({ own, others, peers }: {
  readonly own: { readonly advertised: readonly string[]; readonly all: readonly string[] };
  readonly others: readonly string[];
  readonly peers: readonly Pick<PeerInfo, "role" | "address">[];
}): boolean {
  const advertised = own.advertised.filter(isPublicAddress);
  // The HTTP port takes WebSockets on each of the machine's own interfaces.
  const bound = own.all.filter((address) => /\/wss?(\/|$)/.test(address));
  if (!advertised[0]?.startsWith("/ip4/") || bound.some(isPublicAddress)) return false;
  const hosts = hostsOf([...advertised, ...others.filter(isPublicAddress)]);
  const connected = peers.filter(({ role }) => role === "member").map(({ address }) => address);
  return hosts.length === 1 &&
    hostsOf(connected.filter(isPublicAddress)).some((host) => host !== hosts[0]);
}

/** Whether a multiaddr has a public IP address or DNS name. */
export function isPublicAddress(text: string): boolean {
  const address = dialableAddress(text);
  if (address === undefined || isLoopbackAddress(address)) return false;
  if (/\.(local|lan|internal|home\.arpa)$/i.test(hostOf(address))) return false;
  return isStrangersAddress(address) || (text.startsWith("/dns") && hostOf(address).includes("."));
}
