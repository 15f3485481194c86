// The addresses that a node tells others. Lists in messages are cut at their end, so the addresses
// that help most come first, and the two ports of one interface stand together.

import { getThinWaistAddresses } from "@libp2p/utils";
import { multiaddr } from "@multiformats/multiaddr";
import { rankHosts } from "./lan_interfaces.ts";

/**
 * `own` in the order for others: announced ones, then each interface by its rank. A listener on
 * `::` also takes IPv4, which libp2p does not announce, so those are added. @throws never
 */
export function ownAddresses(
  own: readonly string[],
  { announced, listen, ip4 = ip4OfMachine }: {
    readonly announced: readonly string[];
    readonly listen: readonly string[];
    readonly ip4?: () => readonly string[];
  },
): readonly string[] {
  const isAnnounced = (address: string) => announced.includes(address.replace(/\/p2p\/[^/]+$/, ""));
  const first = own.filter(isAnnounced);
  const bound = own.filter((address) => !isAnnounced(address));
  const isDual = listen.some((address) => address.startsWith("/ip6/::/"));
  const more = isDual
    ? ip4().flatMap((host) => tailsOf(bound).map((tail) => `/ip4/${host}${tail}`))
    : [];
  const byHost = Map.groupBy([...bound, ...more], (address) => address.split("/")[2] ?? "");
  const ordered = rankHosts([...byHost.keys()]);
  return [...new Set([...first, ...ordered.flatMap((host) => byHost.get(host) ?? [])])];
}

/** What follows the host: ports and protocols, each once. */
function tailsOf(addresses: readonly string[]): readonly string[] {
  return [...new Set(addresses.map((address) => `/${address.split("/").slice(3).join("/")}`))];
}

function ip4OfMachine(): readonly string[] {
  const all = getThinWaistAddresses(multiaddr("/ip4/0.0.0.0/tcp/1"));
  return all.flatMap((address) => address.toString().split("/")[2] ?? []);
}
