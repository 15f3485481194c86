// Where a new node can enter the pool besides at this node. A node behind a router has only private
// addresses, so its invitation would work in its own home alone.

import { dialableAddress, hostOf, isLoopbackAddress, isStrangersAddress } from "./address.ts";
import type { PeerInfo } from "./network.ts";

/** More would only make an invitation longer. */
const entriesMax = 2;

/** The public addresses and host names at which this node has dialled members. */
export function entryAddresses(
  peers: readonly Pick<PeerInfo, "role" | "direction" | "address">[],
): readonly string[] {
  const dialled = peers.filter(({ role, direction }) =>
    role === "member" && direction === "outbound"
  );
  return [...new Set(dialled.map(({ address }) => address))].filter(isPublic).slice(0, entriesMax);
}

function isPublic(text: string): boolean {
  const address = dialableAddress(text);
  if (address === undefined || isLoopbackAddress(address)) return false;
  return isStrangersAddress(address) || (text.startsWith("/dns") && hostOf(address).includes("."));
}
