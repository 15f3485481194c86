// The stream port on libp2p. Streams use admitted connections only, TCP first. Incoming streams are
// not read until their connection is settled. Streams with many bytes go over TLS between nodes.

import type { Connection, Libp2p, Stream } from "@libp2p/interface";
import { StreamMessageEvent } from "@libp2p/interface";
import { multiaddr } from "@multiformats/multiaddr";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { asNodeId, type NodeId } from "../../../../shared/base/ids.ts";
import { hostOf, isLoopbackAddress, relayOf } from "../addresses/address.ts";
import type { Admission } from "../admission/admission.ts";
import type { PeerEvent } from "../network.ts";
import type { Caller } from "../../../../shared/peer/caller.ts";
import type { ByteStream } from "../../../../shared/peer/link.ts";
import type { AcceptOptions, StreamPort } from "../stream_port.ts";
import { type Dials, oneWayProtocol, TlsStreams } from "../tls/tls_streams.ts";
import type { PeerTiming } from "../../../../shared/peer/peer_timing.ts";
import { ConnectionMonitor } from "./connection_monitor.ts";
import { TlsStream } from "../tls/tls_stream.ts";
import { batchWindowUpdates } from "../../../../shared/peer/stream_window.ts";

interface Accepted {
  readonly protocol: string;
  readonly options: AcceptOptions;
  readonly handler: (stream: ByteStream, caller: Caller) => void;
}

/** A stream port that works after attach() has given it the node. */
export class PeerStreams implements StreamPort {
  readonly #admission: Admission;
  readonly #monitor = new ConnectionMonitor((peer) => this.#connectionTo(peer));
  readonly timing: PeerTiming = this.#monitor.timing;
  readonly #public: boolean;
  readonly #accepted: Accepted[] = [];
  readonly #listeners: ((event: PeerEvent) => void)[] = [];
  readonly #tls: TlsStreams | undefined;
  readonly #counts = new WeakMap<Connection, { bytesIn: number; bytesOut: number }>();

  constructor(options: {
    readonly admission: Admission;
    readonly public: boolean;
    /** Where this node listens for libp2p. For TLS it takes another port of the first host. */
    readonly listen: readonly string[];
    /** That port; by default the system chooses it. */
    readonly blockPort?: number | undefined;
  }) {
    this.#admission = options.admission;
    this.#public = options.public;
    const [address] = options.listen;
    this.#tls = address === undefined ? undefined : new TlsStreams({
      hostname: hostOf(multiaddr(address)),
      port: options.blockPort ?? 0,
      allowanceMs: ({ remotePeer }) => this.timing.allowanceMs(asNodeId(`${remotePeer}`)),
    });
  }

  reachable(peer: NodeId): boolean {
    return this.#connectionTo(peer) !== undefined;
  }

  firstHop(peer: NodeId): NodeId | undefined {
    const address = this.#connectionTo(peer)?.remoteAddr;
    if (address === undefined || isLoopbackAddress(address)) return undefined;
    return relayOf(address) ?? peer;
  }

  route(peer: NodeId): object | undefined {
    return this.#connectionTo(peer);
  }

  async open(peer: NodeId, protocol: string, signal: AbortSignal): Promise<ByteStream> {
    const connection = this.#connectionTo(peer);
    if (connection === undefined) {
      throw new SkyringError("unreachable", `Cannot reach ${peer}: not connected`, {
        data: { peer },
        retriable: true,
      });
    }
    const stream = await connection.newStream(protocol, { signal, maxOutboundStreams: 8 });
    return this.#counted(stream, connection);
  }

  async openTls(
    peer: NodeId,
    protocol: string,
    signal: AbortSignal,
  ): Promise<ByteStream | undefined> {
    const connection = this.#connectionTo(peer);
    const { overTls, isOneWay = false } =
      this.#accepted.find((one) => one.protocol === protocol)?.options ?? {};
    if (!overTls || connection === undefined || !this.#isMember(connection)) return undefined;
    if (relayOf(connection.remoteAddr) !== undefined) return undefined;
    const options = { protocol: tlsProtocol(protocol), signal, isOneWay };
    const stream = await this.#tls?.open(connection, options);
    return stream && this.#counted(stream, connection);
  }

  accept(
    protocol: string,
    options: AcceptOptions,
    handler: (stream: ByteStream, caller: Caller) => void,
  ): void {
    this.#accepted.push({ protocol, options, handler });
  }

  onPeer(listener: (event: PeerEvent) => void): void {
    this.#listeners.push(listener);
  }

  /** Informs listeners; the host calls it for every event of admission. */
  announce(event: PeerEvent): void {
    if (event.kind === "admitted" || event.kind === "gone") this.#monitor.update(event.id);
    for (const listener of this.#listeners) listener(event);
  }

  /** Bytes of our protocols on a connection since it opened. */
  traffic(connection: Connection): { readonly bytesIn: number; readonly bytesOut: number } {
    return this.#counts.get(connection) ?? { bytesIn: 0, bytesOut: 0 };
  }

  async attach(node: Libp2p): Promise<void> {
    node.addEventListener("start", () => this.#monitor.start());
    node.addEventListener("connection:open", ({ detail }) => {
      this.#monitor.watch(detail);
      const peer = asNodeId(detail.remotePeer.toString());
      void this.#admission.settled(detail).then(() => this.#monitor.update(peer));
    });
    for (const entry of this.#accepted) {
      await node.handle(
        entry.protocol,
        (stream, connection) => this.#take(entry, stream, connection),
        { maxInboundStreams: entry.options.streamsPerConnectionMax, maxOutboundStreams: 8 },
      );
      if (!entry.options.overTls || this.#tls === undefined) continue;
      await node.handle(
        tlsProtocol(entry.protocol),
        (talk, connection) => this.#meet(entry, { talk, connection, dials: "both" }),
        { maxInboundStreams: 1 },
      );
      if (!entry.options.isOneWay) continue;
      await node.handle(
        oneWayProtocol(tlsProtocol(entry.protocol)),
        (talk, connection) => this.#meet(entry, { talk, connection, dials: "peer" }),
        { maxInboundStreams: 1 },
      );
    }
  }

  async stop(): Promise<void> {
    this.#monitor.stop();
    await this.#tls?.stop();
  }

  #isMember(connection: Connection): boolean {
    const standing = this.#admission.standing(connection);
    return standing.kind === "admitted" && standing.role === "member";
  }

  /** Answers a member that wants a stream over TLS. */
  async #meet(
    entry: Accepted,
    { talk, connection, dials }: {
      readonly talk: Stream;
      readonly connection: Connection;
      readonly dials: Dials;
    },
  ): Promise<void> {
    await this.#admission.settled(connection);
    try {
      if (!this.#isMember(connection)) throw new Error("only members get TLS streams");
      const stream = await this.#tls?.meet(talk, connection, dials);
      if (stream !== undefined) await this.#take(entry, stream, connection);
    } catch (error) {
      talk.abort(error instanceof Error ? error : new Error(String(error)));
    }
  }

  #counted(stream: ByteStream, connection: Connection): ByteStream {
    const count = this.#counts.get(connection) ?? { bytesIn: 0, bytesOut: 0 };
    this.#counts.set(connection, count);
    if (stream instanceof TlsStream) {
      const peer = asNodeId(connection.remotePeer.toString());
      stream.onRead((bytes) => this.#monitor.timing.received(peer, bytes));
    } else batchWindowUpdates(stream);
    return countStream(stream, count);
  }

  #connectionTo(peer: NodeId): Connection | undefined {
    const [best] = this.#admission.connectionsOf(peer);
    if (best !== undefined || !this.#public) return best;
    return this.#admission.connections().find((connection) =>
      connection.remotePeer.toString() === peer && connection.status === "open" &&
      this.#admission.standing(connection).kind === "stranger"
    );
  }

  async #take(entry: Accepted, stream: ByteStream, connection: Connection): Promise<void> {
    const standing = await this.#admission.callerStanding(connection);
    const role = standing.kind === "admitted" ? standing.role : standing.kind;
    const id = asNodeId(connection.remotePeer.toString());
    const mayOpen = role === "member" || role === "tab"
      ? entry.options.roles.includes(role)
      : role === "stranger" && entry.options.strangers && this.#public;
    if (!mayOpen || role === "pending" || role === "refused") {
      stream.abort(new Error(`Cannot open ${entry.protocol}: peer is ${role}`));
      return;
    }
    if (stream.status === "open") entry.handler(this.#counted(stream, connection), { id, role });
  }
}

const tlsProtocol = (protocol: string) => `${protocol}/tls`;

/**
 * Counts the bytes of a stream by replacing its methods. A `message` listener would take bytes away
 * from the stream's owner, who may listen later.
 */
export function countStream(
  stream: ByteStream,
  count: { bytesIn: number; bytesOut: number },
): ByteStream {
  const send = stream.send.bind(stream);
  const dispatch = stream.dispatchEvent.bind(stream);
  stream.send = (data) => {
    count.bytesOut += data.byteLength;
    return send(data);
  };
  stream.dispatchEvent = (event: Event) => {
    if (event instanceof StreamMessageEvent) count.bytesIn += event.data.byteLength;
    return dispatch(event);
  };
  const listen = stream.listen?.bind(stream);
  stream.listen = ({ onBytes, onDrain }) =>
    listen?.({
      onBytes(bytes) {
        count.bytesIn += bytes.byteLength;
        onBytes(bytes);
      },
      onDrain,
    });
  return stream;
}
