// Creates the libp2p node with every limit set. Some defaults are too generous (1,000 streams per
// connection, unbounded buffers), others too strict (five connections per second, although all of
// loopback is one host). Admission is passed in, so this file knows no groups.

import { gossipsub } from "@libp2p/gossipsub";
import { identify } from "@libp2p/identify";
import type { Connection, PeerDiscovery, PrivateKey, StreamMuxerFactory } from "@libp2p/interface";
import { kadDHT, passthroughMapper } from "@libp2p/kad-dht";
import { noise } from "@libp2p/noise";
import { ping } from "@libp2p/ping";
import { tcp } from "@libp2p/tcp";
import { yamux } from "@libp2p/yamux";
import type { Multiaddr } from "@multiformats/multiaddr";
import { peerIdFromString } from "@libp2p/peer-id";
import { createLibp2p } from "libp2p";
import type { Cid } from "../../../../shared/base/ids.ts";
import {
  connectionsMax,
  dhtReplication,
  handshakeMsMax,
  handshakesMax,
  inboundConnectionsPerSecond,
  inboundConnectionsPerSecondLoopback,
  strangersKnownMax,
} from "../../../../shared/base/connection_limits.ts";
import {
  gossipMeshPeersMax,
  MiB,
  streamBufferBytesMax,
  streamsPerConnectionMax,
  streamWindowBytesMax,
} from "../../../../shared/base/limits.ts";
import { dialOrder } from "../addresses/address.ts";
import { type Gate, gatedComponents } from "../admission/gated_registrar.ts";
import type { OnAnnounced } from "../discovery/found_peers.ts";
import type { HandshakePlaces } from "../admission/handshake_places.ts";
import { lanDiscovery } from "../discovery/lan_discovery.ts";
import { patchedEncrypter } from "./patched_encrypter.ts";
import { createProviderRecords } from "./provider_records.ts";
import type { Relay } from "./relay.ts";
import { type SelfSighting, watchedEncrypter } from "./self_watch.ts";
import type { UpgradePort } from "../websockets/upgrade_listener.ts";
import { websocketTransport } from "../websockets/websocket_transport.ts";
import { allowSlowHandshakes } from "./slow_handshakes.ts";
import { limitQueuedFrames } from "../admission/stream_floods.ts";

/** The protocol of our own DHT. It has no group name, so public roots are found across groups. */
export const dhtProtocol = "/skyring/kad/1.0.0";

export interface Libp2pOptions {
  /** Ed25519 key: the node's identity. */
  readonly privateKey: PrivateKey;
  /** TCP multiaddrs to listen on, `/ip4/127.0.0.1/tcp/0`. */
  readonly listen: readonly string[];
  /** Additional addresses to announce. */
  readonly announce: readonly string[];
  readonly upgrade?: UpgradePort;
  /** How to find other peers by mDNS. */
  readonly discovery: {
    readonly tag: string;
    readonly onAnnounced: OnAnnounced;
    /** Whether all known members are connected. */
    readonly isComplete: () => boolean;
  } | undefined;
  /** `local`: all nodes share one address, so limits per address are higher. */
  readonly profile: "local" | "normal";
  /** Whether a connection may take part in gossip (members only) or in the DHT. */
  readonly gossipGate: Gate;
  readonly dhtGate: Gate;
  readonly mayDial: (address: Multiaddr) => boolean;
  /** Eight random bytes as hex; they identify this start. */
  readonly bootId: string;
  readonly handshakes: HandshakePlaces;
  readonly relay: Pick<Relay, "service" | "transport">;
  readonly holds: (cid: Cid) => boolean;
  readonly isMember: (peer: string) => boolean;
  readonly onSelf: (sighting: SelfSighting) => void;
}

type GossipComponents = Parameters<ReturnType<typeof gossipsub>>[0];
type DiscoveryComponents = Parameters<ReturnType<typeof lanDiscovery>>[0];
type DhtComponents = Parameters<ReturnType<typeof kadDHT>>[0];

/** A libp2p node, not started. */
export async function createNode(options: Libp2pOptions) {
  const { handshakes } = options;
  const upgradeAddress = options.upgrade === undefined ? [] : ["/ip4/0.0.0.0/tcp/0/ws"];
  return await createLibp2p({
    start: false,
    privateKey: options.privateKey,
    addresses: {
      listen: [...options.listen, ...upgradeAddress],
      appendAnnounce: [...options.announce],
    },
    transports: [
      (components) => handshakes.guard(allowSlowHandshakes(tcpTransport(components))),
      (components) =>
        handshakes.guard(allowSlowHandshakes(websocketTransport(options.upgrade)(components))),
      (components) => allowSlowHandshakes(options.relay.transport(components)),
    ],
    connectionEncrypters: [(components) =>
      watchedEncrypter(patchedEncrypter(noise()(components)), {
        selfId: components.peerId,
        bootId: options.bootId,
        onSelf: options.onSelf,
      })],
    streamMuxers: [() => limitQueuedFrames(muxer())],
    connectionGater: {
      denyDialMultiaddr: (address) => !options.mayDial(address),
    },
    connectionManager: {
      maxConnections: connectionsMax,
      // Higher than the real limit: the library refuses the newest, handshake_places.ts chooses.
      maxIncomingPendingConnections: 2 * handshakesMax,
      inboundConnectionThreshold: options.profile === "local"
        ? inboundConnectionsPerSecondLoopback
        : inboundConnectionsPerSecond,
      inboundUpgradeTimeout: handshakeMsMax,
      dialTimeout: 10_000,
      addressSorter: (left, right) => dialOrder(left.multiaddr, right.multiaddr),
      // keep_peers.ts dials again by itself.
      reconnectRetries: 0,
    },
    // connection_monitor.ts replaces libp2p's monitor.
    connectionMonitor: { enabled: false },
    peerDiscovery: discoveryOf(options.discovery),
    services: {
      identify: identify({ maxInboundStreams: 2, maxOutboundStreams: 2, timeout: handshakeMsMax }),
      ping: ping({ maxInboundStreams: 4, maxOutboundStreams: 4 }),
      relay: options.relay.service,
      inner: innerParts,
      gossip: (components: GossipComponents) =>
        gossipService(gatedComponents(components, options.gossipGate)),
      dht: (components: DhtComponents) =>
        dhtService(Object.create(gatedComponents(components, options.dhtGate), {
          datastore: { value: recordsOf(components, options) },
        })),
    },
  });
}

/** What libp2p offers only to its services. */
function innerParts(components: Parameters<Relay["transport"]>[0]) {
  return {
    /** Dials at once, beside the queue of dials and its gater. */
    dial: (
      address: Multiaddr,
      options: Parameters<typeof components.transportManager.dial>[1],
    ): Promise<Connection> => components.transportManager.dial(address, options),
    /** libp2p hides its public addresses until AutoNAT confirms them, which does not run here. */
    confirmAddresses(): void {
      const { addressManager } = components;
      for (const { multiaddr, type, verified } of addressManager.getAddressesWithMetadata()) {
        if (type === "transport" && !verified) {
          addressManager.confirmObservedAddr(multiaddr, { type });
        }
      }
    },
  };
}

/** The node with its services. */
export type SkyringLibp2p = Awaited<ReturnType<typeof createNode>>;

/**
 * Forgets all peers that are not members, except the newest. Tabs, scanners and peers named by
 * strangers always have new ids, and the peer store would grow with each. @throws never
 */
export function forgetStrangers(node: SkyringLibp2p, members: ReadonlySet<string>): void {
  const known = new Set<string>();
  // libp2p emits this event when it stores a peer's first address.
  node.addEventListener("peer:discovery", ({ detail: { id } }) => {
    known.delete(id.toString());
    known.add(id.toString());
    for (const oldest of known) {
      if (known.size <= strangersKnownMax) return;
      known.delete(oldest);
      if (members.has(oldest)) continue;
      node.peerStore.delete(peerIdFromString(oldest))
        .catch((error) => node.logger.forComponent("skyring").error(error));
    }
  });
}

function recordsOf({ peerStore, peerId }: DhtComponents, options: Libp2pOptions) {
  return createProviderRecords({
    self: peerId.toString(),
    holds: options.holds,
    isMember: options.isMember,
    isKnown: (peer) => peerStore.has(peerIdFromString(peer)),
    now: Date.now,
  });
}

function discoveryOf(
  discovery: Libp2pOptions["discovery"],
): ((components: DiscoveryComponents) => PeerDiscovery)[] {
  if (discovery === undefined) return [];
  return [lanDiscovery(discovery.tag, discovery.onAnnounced, discovery.isComplete)];
}

const tcpTransport = tcp({
  maxConnections: connectionsMax,
  inboundSocketInactivityTimeout: 120_000,
  outboundSocketInactivityTimeout: 120_000,
  dialOpts: { noDelay: true },
  listenOpts: { noDelay: true },
});

const muxer: () => StreamMuxerFactory = () =>
  yamux({
    maxInboundStreams: streamsPerConnectionMax,
    maxOutboundStreams: streamsPerConnectionMax,
    maxEarlyStreams: 10,
    // Ping rarely: yamux needs pings only to size its flow-control windows, because the connection
    // monitor sends the keep-alives.
    keepAliveInterval: 300_000,
    streamOptions: {
      // The initial window stays at its default, because it must be equal on both sides.
      maxStreamWindowSize: streamWindowBytesMax,
      maxReadBufferLength: streamBufferBytesMax,
      maxWriteBufferLength: streamBufferBytesMax,
    },
  })();

const gossipService = gossipsub({
  allowPublishToZeroTopicPeers: true,
  emitSelf: false,
  globalSignaturePolicy: "StrictSign",
  maxInboundStreams: 2,
  maxOutboundStreams: 2,
  // One frame has all messages that a peer has missed and asked for.
  maxInboundDataLength: 4 * MiB,
  // By default a publisher sends to every subscriber itself.
  floodPublish: false,
  // Members are honest, so a thin mesh is enough. Each link of it brings every message once more.
  D: 3,
  Dlo: 2,
  Dhi: gossipMeshPeersMax,
  Dscore: 2,
  Dout: 1,
  Dlazy: 3,
  maxOutboundBufferSize: 4 * MiB,
  maxTopicBytesPerPeer: 64 * 1024,
  tagMeshPeers: false,
  // Only admitted members get here. By default, many nodes on one address count as an attack.
  // Without penalties no score needs to decay, so that timer only frees old records.
  scoreParams: { IPColocationFactorWeight: 0, behaviourPenaltyWeight: 0, decayInterval: 30_000 },
});

const dhtService = kadDHT({
  kBucketSize: dhtReplication,
  protocol: dhtProtocol,
  clientMode: false,
  // The default mapper drops private addresses, which most nodes have.
  peerInfoMapper: passthroughMapper,
  allowQueryWithZeroPeers: true,
  maxInboundStreams: 16,
  maxOutboundStreams: 16,
  logPrefix: "skyring:dht",
});
