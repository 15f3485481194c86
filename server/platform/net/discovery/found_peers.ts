// Decides which announced peers are dialled. Anyone on the local network can announce anything. So
// a peer is dialled only at the machine that announced it and under its own id, and only a few per
// machine and time.

import type { Multiaddr } from "@multiformats/multiaddr";
import { sha256Text, toHex } from "../../../../shared/base/hash.ts";
import {
  announcedDialsMax,
  announcedDialsPerSenderMax,
  announcedWindowMs,
} from "../../../../shared/base/connection_limits.ts";
import { addressPeerId, dialableAddress, isLoopbackAddress } from "../addresses/address.ts";

/** An announced peer; `from` is the IP address of the sender. */
export interface Announced {
  readonly id: string;
  readonly addresses: readonly Multiaddr[];
  readonly from: string;
}
export type OnAnnounced = (announced: Announced) => void;

/** The tag for discovery. It is public, so the group's name is hashed. @throws never */
export function discoveryTag(group: string): string {
  return `_skyring-${toHex(sha256Text(group)).slice(0, 7)}`;
}

export interface FoundPeersOptions {
  /** Milliseconds of a clock that never goes back. */
  readonly now: () => number;
  /** Whether an IP address belongs to this machine. */
  readonly isOwn: (ip: string) => boolean;
}

/** Selects the announced peers to dial. */
export interface FoundPeers {
  /** Addresses to dial, each with the peer's id; empty if the peer is ignored. @throws never */
  toDial(announced: Announced): readonly string[];
}

/** A selection without any announced peers yet. @throws never */
export function createFoundPeers({ now, isOwn }: FoundPeersOptions): FoundPeers {
  /** Peers that were accepted within the window, and who announced them. */
  const taken = new Map<string, string>();
  let windowEnds = -Infinity;
  return {
    toDial({ id, addresses, from }) {
      if (now() >= windowEnds) {
        taken.clear();
        windowEnds = now() + announcedWindowMs;
      }
      const ofSender = [...taken.values()].filter((sender) => sender === from).length;
      if (taken.has(id) || taken.size >= announcedDialsMax) return [];
      if (ofSender >= announcedDialsPerSenderMax) return [];
      const near = isOwn(from);
      const usable = addresses.filter((address) => {
        if (dialableAddress(address.toString()) === undefined) return false;
        const named = addressPeerId(address);
        if (named !== undefined && named !== id) return false;
        const ip = address.getComponents()[0]?.value ?? "";
        return ip === from || (near && (isLoopbackAddress(address) || isOwn(ip)));
      });
      if (usable.length > 0) taken.set(id, from);
      return usable.map((address) =>
        addressPeerId(address) === undefined ? `${address}/p2p/${id}` : address.toString()
      );
    },
  };
}
