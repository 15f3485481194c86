// The network port: what engines and protocol drivers see of the network. Only this room uses
// libp2p. All peers here are admitted.

import type { NodeId } from "../../../shared/base/ids.ts";
import type { PeerRole } from "../../../shared/peer/caller.ts";
import type { PeerRefusal } from "../../../shared/peer/refusal_advice.ts";
import type { VersionClash } from "../../../shared/peer/speech.ts";

/**
 * One message protocol, `/skyring/<group>/<name>/1.0.0`, over one long-lived stream per peer and
 * direction.
 */
export interface Channel {
  readonly name: string;
  /**
   * Sends a message and awaits its reply.
   * @throws {SkyringError} unreachable, timeout, busy (queue full), stopped
   */
  request(to: NodeId, message: Uint8Array, options: RequestOptions): Promise<Uint8Array>;
  /** Sends a message without a reply. It is dropped when the peer is away or its queue is full. */
  notify(to: NodeId, message: Uint8Array): void;
  /** Sets the handler; a returned Uint8Array is the reply to a request. */
  handle(handler: ChannelHandler): void;
}

export interface RequestOptions {
  /**
   * The request's timeout for a LAN peer. It is extended for slow or distant peers (PeerTiming).
   */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

export type ChannelHandler = (
  from: NodeId,
  message: Uint8Array,
) => Promise<Uint8Array | undefined> | Uint8Array | undefined;

export interface ChannelLimits {
  /** Largest message accepted or sent. */
  readonly messageBytesMax: number;
  /** Requests of one peer that are handled at once. More wait in its stream. */
  readonly concurrencyMax: number;
  /** Unsent messages for one peer. Above it, notify() drops and request() fails with busy. */
  readonly queueMax: number;
  /** Roles that may open this channel. */
  readonly roles: readonly PeerRole[];
  /**
   * Whether it uses TLS connections under heavy traffic. `notices`: nobody replies on this channel,
   * and it also uses TLS to a distant or congested peer, so that it does not queue behind blocks.
   */
  readonly overTls?: "notices" | "busy";
}

/** One connection as shown by /api/peers. Bytes since it opened. */
export interface PeerInfo {
  readonly id: NodeId;
  readonly role: PeerRole | "stranger";
  readonly address: string;
  /** The member that relays it; absent for a direct connection. */
  readonly via?: NodeId;
  readonly direction: "inbound" | "outbound";
  readonly since: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
  /** The smoothed round trip, if one was measured. */
  readonly roundTripMs?: number;
}

/** The libp2p host, with admission. */
export interface Network {
  readonly self: NodeId;
  /** Opens a channel by name; call once per name, before start(). */
  channel(name: string, limits: ChannelLimits): Channel;
  /** Starts to listen. Resolves with the multiaddrs of the listeners. */
  start(): Promise<readonly string[]>;
  /** Addresses for other nodes, with `/p2p/` at the end; announced ones first. */
  addresses(): readonly string[];
  /** Admitted members connected now. */
  connected(): readonly NodeId[];
  /** Keeps a connection to this peer: dials again after a growing delay until forget(). */
  keep(id: NodeId, addresses: readonly string[]): void;
  forget(id: NodeId): void;
  /** Dials an address (a multiaddr, or the resolved URL of a node) and admits the peer there. */
  dial(address: string, signal?: AbortSignal): Promise<NodeId>;
  /** Calls `listener` when a peer was admitted, or when its last connection closed. */
  onPeer(listener: (event: PeerEvent) => void): void;
  peers(): readonly PeerInfo[];
  stop(): Promise<void>;
}

export type PeerEvent =
  | { readonly kind: "admitted"; readonly id: NodeId; readonly role: PeerRole }
  | { readonly kind: "gone"; readonly id: NodeId }
  | {
    readonly kind: "refused";
    readonly id: NodeId | undefined;
    readonly reason: string;
    /** Set if a handshake failed. */
    readonly refusal?: PeerRefusal;
    /** Set if the reason is the version of one of the two programs. */
    readonly clash?: VersionClash;
  }
  /** Another running process has our key, so the data folder was copied. */
  | { readonly kind: "copied_identity"; readonly address: string }
  /** A member showed a later start with our signature, so the data folder was restored. */
  | { readonly kind: "restored_disk"; readonly id: NodeId; readonly address: string };
