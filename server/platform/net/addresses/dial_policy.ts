// Which addresses this node dials. On a public node, libraries may also dial addresses from
// strangers, and these must be global. An address from an operator or member is allowed while it is
// being dialled.

import type { Multiaddr } from "@multiformats/multiaddr";
import { dialableAddress, endpointOf, isStrangersAddress } from "./address.ts";

export interface DialPolicyOptions {
  readonly public: boolean;
  /** `local`: all nodes, and strangers too, are on this machine. */
  readonly profile: "local" | "normal";
}

export interface DialPolicy {
  /** Whether any code may dial this address now. */
  mayDial(address: Multiaddr): boolean;
  /** Dials addresses that an operator or member gave. */
  naming<T>(addresses: readonly Multiaddr[], dial: () => Promise<T>): Promise<T>;
}

/** The policy of one node. */
export function createDialPolicy(options: DialPolicyOptions): DialPolicy {
  const named = new Set<string>();
  return {
    mayDial(address) {
      if (dialableAddress(`${address}`) === undefined) return false;
      if (!options.public || options.profile === "local") return true;
      return isStrangersAddress(address) || named.has(endpointOf(address) ?? "");
    },
    async naming(addresses, dial) {
      const endpoints = addresses.map((address) => endpointOf(address) ?? "");
      for (const endpoint of endpoints) named.add(endpoint);
      try {
        return await dial();
      } finally {
        for (const endpoint of endpoints) named.delete(endpoint);
      }
    },
  };
}
