// Adds a TLS link (tls_streams.ts) to a peer's libp2p link while there is much traffic. TLS needs
// less CPU per byte, but one or two more TCP connections per peer and protocol. When the traffic
// falls, requests return to the libp2p link, and the unused TLS stream closes itself.

import type { NodeId } from "../../../../shared/base/ids.ts";
import { KiB } from "../../../../shared/base/limits.ts";
import { within } from "../../work/until_aborted.ts";
import {
  type Closable,
  createPeerLinks,
  type PeerLinkOptions,
  type PeerLinks,
} from "./peer_links.ts";

/** This much traffic within `windowMs` selects TLS for the next `holdMs`. */
export const heavyBytes = 64 * KiB;
const windowMs = 1_000;
const holdMs = 30_000;
/** The fixed cost of a message, so that many small ones count as heavy traffic too. */
const messageBytes = 2 * KiB;

export interface DemandLinks<T extends Closable> extends PeerLinks<T> {
  /** Counts a message to or from a peer. Call it before choosing the link for a request. */
  count(peer: NodeId, bytes: number): void;
}

interface Demand<T> {
  bytes: number;
  windowEndsAt: number;
  heavyUntil: number;
  link?: T | undefined;
  isOpening?: boolean;
  hasFailed?: boolean;
  /** Set while requests wait for the TLS link. */
  waiting?: Promise<unknown> | undefined;
}

/** Links of one protocol to many peers. A large request waits up to `tlsWaitMs` for TLS. */
export function createDemandLinks<T extends Closable>(
  options: PeerLinkOptions<T> & { readonly tlsWaitMs?: number },
): DemandLinks<T> {
  const { streams, protocol, tlsWaitMs } = options;
  const plain = createPeerLinks(options);
  const demands = new Map<NodeId, Demand<T>>();
  const stopping = new AbortController();
  // A TLS stream closes with its peer's libp2p connection.
  streams.onPeer((event) => event.kind === "gone" && demands.delete(event.id));

  async function openTls(peer: NodeId, demand: Demand<T>): Promise<void> {
    demand.isOpening = true;
    const stream = await streams.openTls?.(peer, protocol, stopping.signal);
    demand.isOpening = false;
    demand.hasFailed = stream === undefined;
    demand.link = stream && options.attach(peer, stream);
    if (stopping.signal.aborted) demand.link?.close("stopping");
  }

  function peek(peer: NodeId): T | undefined {
    const demand = demands.get(peer);
    if (demand?.link?.open && performance.now() < demand.heavyUntil) return demand.link;
    return demand?.waiting ? undefined : plain.peek(peer);
  }

  return {
    count(peer, bytes) {
      if (streams.openTls === undefined) return;
      if (!demands.has(peer) && !streams.reachable(peer)) return;
      const now = performance.now();
      const demand = demands.get(peer) ?? { bytes: 0, windowEndsAt: 0, heavyUntil: 0 };
      demands.set(peer, demand);
      if (now >= demand.windowEndsAt) [demand.bytes, demand.windowEndsAt] = [0, now + windowMs];
      demand.bytes += messageBytes + bytes;
      if (demand.bytes < heavyBytes) return;
      demand.heavyUntil = now + holdMs;
      if (demand.link?.open || demand.isOpening) return;
      const opening = openTls(peer, demand);
      // Behind a firewall every attempt fails, so only the first one delays requests.
      if (tlsWaitMs === undefined || bytes < heavyBytes || demand.hasFailed) return;
      demand.waiting = within(opening, tlsWaitMs).then(() => demand.waiting = undefined);
    },
    peek,
    async get(peer) {
      const waiting = demands.get(peer)?.waiting;
      if (waiting !== undefined) await waiting;
      return peek(peer) ?? await plain.get(peer);
    },
    stop() {
      stopping.abort();
      plain.stop();
      for (const { link } of demands.values()) link?.close("stopping");
    },
  };
}
