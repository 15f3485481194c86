// Members relay for each other: two that cannot dial each other connect through a third one.
// Noise, the muxer and admission run from end to end, so the relay sees only encrypted bytes, and
// the rest of the node sees an ordinary connection.
//
// The library is made for relays among strangers, where a peer asks for a reservation and announces
// it. Here every member has one for as long as it is connected, and nobody announces anything.
//
// A relay passes on all that it gets, without a limit of its own. The windows of the streams inside
// a circuit bound what it holds for a member that reads nothing.
//
// Invariant: both halves of a circuit are direct connections between admitted members.
// Source: libp2p specs, Circuit Relay v2.

import {
  circuitRelayServer,
  circuitRelayTransport,
  type RelayReservation,
} from "@libp2p/circuit-relay-v2";
import type { Connection, PeerId, Stream, Transport } from "@libp2p/interface";
import { type Multiaddr, multiaddr } from "@multiformats/multiaddr";
import { asNodeId, type NodeId } from "../../../../shared/base/ids.ts";
import { streamsPerConnectionMax } from "../../../../shared/base/limits.ts";
import { relayOf } from "../addresses/address.ts";
import type { Admission } from "../admission/admission.ts";
import { gatedComponents } from "../admission/gated_registrar.ts";
import { countStream } from "../streams/peer_streams.ts";
import type { PeerTiming } from "../../../../shared/peer/peer_timing.ts";

type ServerComponents = Parameters<ReturnType<typeof circuitRelayServer>>[0];
type TransportComponents = Parameters<ReturnType<typeof circuitRelayTransport>>[0];
type Server = ReturnType<ReturnType<typeof circuitRelayServer>>;

/** Running requests get so long to finish after a direct connection has opened. */
const retireMsDefault = 10_000;
/** Each circuit takes a stream of a connection. The other half stays for the member's own use. */
const circuitsMax = streamsPerConnectionMax / 2;

export interface RelayOptions {
  readonly admission: Admission;
  /** Whether this node refuses to relay for others. It still uses their relays. */
  readonly noRelay?: boolean;
  /** Only tests change it. */
  readonly relayRetireMs?: number;
}

/** The relay of one node, and its way through the relays of others. */
export class Relay {
  readonly #options: RelayOptions;
  readonly #count = { bytesIn: 0, bytesOut: 0 };
  readonly #timers = new Set<ReturnType<typeof setTimeout>>();
  #server: Server | undefined;

  constructor(options: RelayOptions) {
    this.#options = options;
  }

  /** Bytes that this node has passed on for others since its start. */
  get bytes(): number {
    return this.#count.bytesIn + this.#count.bytesOut;
  }

  /** The factory for libp2p's `services`. */
  readonly service = (components: ServerComponents): Server => {
    const gate = async (connection: Connection, stream?: Stream) => {
      if (this.#options.noRelay || !await this.#mayCarry(connection)) return false;
      if (stream !== undefined) countStream(stream, this.#count);
      return true;
    };
    return this.#server = circuitRelayServer({
      reservations: { applyDefaultLimit: false },
      maxInboundHopStreams: circuitsMax,
      maxOutboundHopStreams: circuitsMax,
      maxOutboundStopStreams: circuitsMax,
    })(this.#directOnly(gatedComponents(components, gate)));
  };

  /** The factory for libp2p's `transports`. */
  readonly transport = (components: TransportComponents): Transport => {
    const gated = gatedComponents(components, (connection) => this.#mayCarry(connection));
    // The library would ask for a reservation when the first circuit arrives.
    const transportManager = { value: { listen: () => Promise.resolve() } };
    return circuitRelayTransport()(Object.create(this.#directOnly(gated), { transportManager }));
  };

  /** The direct connections to other members, the nearest first. */
  candidates(timing: PeerTiming): readonly Connection[] {
    const distanceMs = ({ remotePeer }: Connection) =>
      timing.roundTrip(asNodeId(`${remotePeer}`))?.minMs ?? Number.MAX_VALUE;
    const { admission } = this.#options;
    const peers = new Set(admission.connections().map(({ remotePeer }) => `${remotePeer}`));
    return [...peers].flatMap((peer) => this.#direct(peer).slice(0, 1))
      .toSorted((one, other) => distanceMs(one) - distanceMs(other));
  }

  /** Call it for each connection when it has settled or closed. */
  update({ remotePeer, remoteAddr }: Connection): void {
    const reservations = this.#server?.reservations;
    if (this.#direct(`${remotePeer}`).length === 0) return void reservations?.delete(remotePeer);
    if (!reservations?.has(remotePeer)) reservations?.set(remotePeer, endless(remoteAddr));
    if (this.#relayed(remotePeer).length === 0) return;
    const timer = setTimeout(() => {
      this.#timers.delete(timer);
      if (this.#direct(`${remotePeer}`).length === 0) return;
      for (const old of this.#relayed(remotePeer)) old.close().catch((error) => old.abort(error));
    }, this.#options.relayRetireMs ?? retireMsDefault);
    this.#timers.add(timer);
  }

  stop(): void {
    for (const timer of this.#timers) clearTimeout(timer);
  }

  #relayed(peer: PeerId): readonly Connection[] {
    return this.#options.admission.connectionsOf(asNodeId(`${peer}`))
      .filter(({ remoteAddr }) => relayOf(remoteAddr) !== undefined);
  }

  #direct(peer: string): Connection[] {
    return this.#options.admission.connectionsOf(asNodeId(peer))
      .filter((connection) => this.#isDirectMember(connection));
  }

  #isDirectMember(connection: Connection): boolean {
    const standing = this.#options.admission.standing(connection);
    return standing.kind === "admitted" && standing.role === "member" &&
      relayOf(connection.remoteAddr) === undefined;
  }

  async #mayCarry(connection: Connection): Promise<boolean> {
    await this.#options.admission.settled(connection);
    return this.#isDirectMember(connection);
  }

  /** The library takes a peer's first connection, whatever it is, or dials one. */
  #directOnly<T extends object>(components: T): T {
    const value = {
      getConnections: (peer: PeerId) => this.#direct(`${peer}`),
      openConnection: () => Promise.reject(new Error("Cannot use relay: it is not connected")),
    };
    return Object.create(components, { connectionManager: { value } });
  }
}

/** The address of `target` through the member at the other end of a direct connection. */
export function addressThrough({ remoteAddr, remotePeer }: Connection, target: NodeId): Multiaddr {
  const place = `${remoteAddr}`.replace(/\/p2p\/[^/]+$/, "");
  return multiaddr(`${place}/p2p/${remotePeer}/p2p-circuit/p2p/${target}`);
}

/** A reservation without limits of time or bytes. Circuits end with their connections. */
function endless(addr: Multiaddr): RelayReservation {
  const signal = Object.assign(new AbortController().signal, { reset() {}, clear() {} });
  return { addr, signal, expiry: new Date(8.64e15) };
}
