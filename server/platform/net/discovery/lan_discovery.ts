// Discovery by mDNS on the local network. The library does not tell who announced a peer, and any
// machine can announce any address. So this code also notes the sender.

import { networkInterfaces } from "node:os";
import { peerDiscoverySymbol, TypedEventEmitter } from "@libp2p/interface";
import type { PeerDiscovery, PeerDiscoveryEvents, Startable } from "@libp2p/interface";
import { mdns } from "@libp2p/mdns";
import type { OnAnnounced } from "./found_peers.ts";

const intervalMs = 5_000;
/**
 * A node that is connected to all members sends only one in this many of its periodic mDNS queries.
 * New nodes are still found quickly, because they send queries themselves.
 */
const intervalsWhenComplete = 12;

type Components = Parameters<ReturnType<typeof mdns>>[0];

/** A private field of the library's discovery: its socket, once it has started. */
interface WithSocket {
  readonly mdns?: {
    query(packet: unknown): void;
    prependListener(event: "response", listener: (packet: unknown, from: Sender) => void): void;
  };
}

interface Sender {
  readonly address: string;
}

/** Factory for libp2p's `peerDiscovery`. It reports to `onAnnounced`, not to libp2p. */
export function lanDiscovery(
  tag: string,
  onAnnounced: OnAnnounced,
  isComplete: () => boolean = () => false,
): (components: Components) => PeerDiscovery {
  return (components) => new LanDiscovery(components, { tag, onAnnounced, isComplete });
}

class LanDiscovery extends TypedEventEmitter<PeerDiscoveryEvents>
  implements PeerDiscovery, Startable {
  readonly [peerDiscoverySymbol] = this;
  readonly [Symbol.toStringTag] = "skyring-lan-discovery";
  readonly #library: PeerDiscovery & Startable & WithSocket;
  /** The sender of the packet that is being read; the library reads each one without a pause. */
  #from = "";
  readonly #isComplete: () => boolean;

  constructor(
    components: Components,
    options: { tag: string; onAnnounced: OnAnnounced; isComplete: () => boolean },
  ) {
    super();
    this.#isComplete = options.isComplete;
    const serviceTag = `${options.tag}._udp.local`;
    this.#library = mdns({ serviceTag, interval: intervalMs })(components) as
      & PeerDiscovery
      & Startable;
    this.#library.addEventListener("peer", ({ detail }) => {
      const { id, multiaddrs: addresses } = detail;
      options.onAnnounced({ id: id.toString(), addresses, from: this.#from });
    });
  }

  async start(): Promise<void> {
    await this.#library.start();
    const socket = this.#library.mdns;
    if (socket === undefined) return;
    const query = socket.query.bind(socket);
    // A random start spreads the queries of nodes that started together.
    let intervals = Math.floor(Math.random() * intervalsWhenComplete);
    socket.query = (packet) => {
      if (++intervals % intervalsWhenComplete === 0 || !this.#isComplete()) query(packet);
    };
    socket.prependListener("response", (_packet, { address }) => {
      this.#from = address;
    });
  }

  async stop(): Promise<void> {
    await this.#library.stop();
  }
}

/** Whether an IP address is one of this machine's. @throws never */
export function isOwnIp(ip: string): boolean {
  return Object.values(networkInterfaces()).some((all) =>
    all?.some(({ address }) => address === ip)
  );
}
