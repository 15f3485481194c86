// What channels and the block protocol need from the host: streams to and from peers whose role is
// known. It hides libp2p, so drivers can be tested alone.

import type { NodeId } from "../../../shared/base/ids.ts";
import type { Caller, PeerRole } from "../../../shared/peer/caller.ts";
import type { ByteStream } from "../../../shared/peer/link.ts";
import type { PeerEvent } from "./network.ts";
import type { PeerTiming } from "../../../shared/peer/peer_timing.ts";

export interface AcceptOptions {
  /** Roles that may open this protocol. */
  readonly roles: readonly PeerRole[];
  /** Whether strangers may too (only ever under `public`). */
  readonly strangers: boolean;
  readonly streamsPerConnectionMax: number;
  /** Whether nodes use TLS connections for it where they can: each message costs less. */
  readonly overTls?: boolean;
  /** Only the opener writes, so one TLS connection is enough. */
  readonly isOneWay?: boolean;
}

export interface StreamPort {
  readonly timing: PeerTiming;
  /** Whether an admitted connection to the peer is open; if asked for, a stranger's counts too. */
  reachable(peer: NodeId): boolean;
  /** Where bytes for a peer go first: to its relay, or to itself. Undefined on this machine. */
  firstHop?(peer: NodeId): NodeId | undefined;
  /** Identifies the present route of streams. It changes when there may be a better one. */
  route?(peer: NodeId): object | undefined;
  /** Opens a stream on the peer's libp2p connection. @throws {SkyringError} unreachable */
  open(peer: NodeId, protocol: string, signal: AbortSignal): Promise<ByteStream>;
  /** Opens a stream on new TLS connections. @returns undefined if that is not possible now */
  openTls?(peer: NodeId, protocol: string, signal: AbortSignal): Promise<ByteStream | undefined>;
  /** Accepts streams of a protocol. Streams of peers without the right role are reset. */
  accept(
    protocol: string,
    options: AcceptOptions,
    handler: (stream: ByteStream, caller: Caller) => void,
  ): void;
  onPeer(listener: (event: PeerEvent) => void): void;
}
