// Both ends of the WebRTC connection between two visitors. It has one ordered data channel, and no
// STUN or TURN server, so it works only inside one network.
//
//   child to parent   text: the first leaf that it lacks; sent at the start and after each leaf
//   parent to child   binary: the file's bytes, from the first leaf that the child has named
//                     text: a heartbeat, so that waiting for a slow download is no failure
//
// A data channel cannot slow its sender down, so the parent stays within a window of leaves.

import type { CrowdReport, ParentFailure } from "../../shared/api/crowd_answers.ts";
import { blockBytesMax, KiB } from "../../shared/base/limits.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import type { LeafStore } from "./leaf_store.ts";

/** Chromium refuses messages above 256 KiB. */
const messageBytes = 64 * KiB;
const windowLeaves = 3;
const heartbeatMs = 1_000;
/**
 * Counted in timer ticks, so that a page that was suspended does not blame its parent. While the
 * browser still hears the parent's device, heartbeats may only be stuck behind lost packets.
 */
const missedHeartbeatsMax = { disconnected: 4, connected: 10 } as const;
/** Where the network blocks a connection, browsers may never report a failure. */
const connectMsMax = 20_000;
/** Local addresses are normally known at once. */
const gatherMsMax = 3_000;

/** What both ends need of the page. */
export interface NeighbourPorts {
  readonly store: LeafStore;
  /** The browser's storage has failed. */
  readonly onError: (error: unknown) => void;
}

/** What the connection to a parent tells the page. */
export interface ParentPorts extends NeighbourPorts {
  readonly onOpen: () => void;
  readonly onReceived: (bytes: number) => void;
  readonly onStored: (bytes: number) => void;
  /** `isBlocked`: the parent has answered, but the network did not let them connect. */
  readonly onFailure: (isBlocked: boolean) => void;
}

/** Downloads from a parent. */
export class ParentConnection {
  readonly pair: string;
  readonly #ports: ParentPorts;
  readonly #peer = new Peer();
  readonly #queue: Uint8Array[] = [];
  #queuedBytes = 0;
  #arrived = Promise.withResolvers<void>();
  #missedHeartbeats = 0;
  #offer: string | undefined;
  #isAnswered = false;
  #failure: ParentFailure | undefined;

  constructor(pair: string, ports: ParentPorts) {
    this.pair = pair;
    this.#ports = ports;
    this.#peer.channel.onopen = () => void this.#download().catch(ports.onError);
    this.#peer.channel.onmessage = ({ data }) => this.#receive(data);
    this.#peer.onBroken = () => this.fail(this.#peer.wasOpen ? "lost" : "unreachable");
  }

  get isOpen(): boolean {
    return this.#peer.isOpen;
  }

  get state(): NonNullable<CrowdReport["parent"]> {
    const offer = this.#isAnswered || this.#failure ? undefined : this.#offer;
    return { pair: this.pair, offer, failure: this.#failure };
  }

  /** Prepares the offer for the next report. @throws never */
  async start(): Promise<void> {
    this.#offer = await this.#peer.describe();
    if (this.#offer === undefined) this.fail("unreachable");
  }

  /** Connects to the parent that has sent this answer. */
  accept(sdp: string): void {
    if (this.#isAnswered) return;
    this.#isAnswered = true;
    this.#peer.connection.setRemoteDescription({ type: "answer", sdp })
      .catch(() => this.fail("unreachable"));
  }

  /** Closes the connection, and blames the parent. */
  fail(failure: ParentFailure): void {
    if (this.#peer.closed.aborted) return;
    this.#failure = failure;
    this.close();
    this.#ports.onFailure(failure === "unreachable" && this.#isAnswered);
  }

  close(): void {
    this.#peer.close();
    this.#arrived.resolve();
  }

  async #download(): Promise<void> {
    const { store, onOpen, onStored } = this.#ports;
    onOpen();
    void this.#watch();
    this.#peer.send(String(store.have));
    const isRight = await store.fill(this.#chunks(), ({ next, newBytes }) => {
      this.#peer.send(String(next));
      onStored(newBytes);
    });
    if (!isRight) this.fail("corrupt");
  }

  async #watch(): Promise<void> {
    while (!this.#peer.closed.aborted) {
      const isHeard = this.#peer.connection.iceConnectionState !== "disconnected";
      const missedMax = missedHeartbeatsMax[isHeard ? "connected" : "disconnected"];
      if (this.#missedHeartbeats++ >= missedMax) this.fail("lost");
      await waitFor(heartbeatMs, this.#peer.closed);
    }
  }

  #receive(data: unknown): void {
    this.#missedHeartbeats = 0;
    if (!(data instanceof ArrayBuffer) || data.byteLength === 0) return;
    this.#queuedBytes += data.byteLength;
    if (this.#queuedBytes > windowLeaves * blockBytesMax) return this.fail("corrupt");
    this.#queue.push(new Uint8Array(data));
    this.#ports.onReceived(data.byteLength);
    this.#arrived.resolve();
  }

  async *#chunks(): AsyncGenerator<Uint8Array> {
    while (!this.#peer.closed.aborted) {
      const chunk = this.#queue.shift();
      this.#queuedBytes -= chunk?.length ?? 0;
      if (chunk !== undefined) yield chunk;
      else await (this.#arrived = Promise.withResolvers()).promise;
    }
  }
}

/** What the connection to a child tells the page. */
export interface ChildPorts extends NeighbourPorts {
  /** The child has confirmed a leaf. */
  readonly onServed: (leaf: { readonly bytes: number; readonly isFirst: boolean }) => void;
  readonly onClose: () => void;
}

/** Serves a child. */
export class ChildConnection {
  readonly pair: string;
  readonly #ports: ChildPorts;
  readonly #peer = new Peer();
  #answer: string | undefined;
  /** The child's first missing leaf, and the next leaf to send. */
  #place: { confirmed: number; next: number } | undefined;
  #hasServed = false;
  #changed = Promise.withResolvers<void>();

  constructor(pair: string, ports: ChildPorts) {
    this.pair = pair;
    this.#ports = ports;
    this.#peer.channel.bufferedAmountLowThreshold = blockBytesMax;
    this.#peer.channel.onbufferedamountlow = () => this.#changed.resolve();
    this.#peer.channel.onmessage = ({ data }) => this.#confirm(Number(data));
    this.#peer.onBroken = () => this.close();
  }

  get state(): CrowdReport["children"][number] {
    return { pair: this.pair, answer: this.#peer.wasOpen ? undefined : this.#answer };
  }

  /** Prepares the answer for the next report. An unusable offer just times out. @throws never */
  async start(offer: string): Promise<void> {
    this.#answer = await this.#peer.describe(offer);
  }

  close(): void {
    if (this.#peer.closed.aborted) return;
    this.#peer.close();
    this.#changed.resolve();
    this.#ports.onClose();
  }

  #confirm(missing: number): void {
    const { store, onServed, onError } = this.#ports;
    const place = this.#place;
    if (place === undefined && Number.isInteger(missing) && missing >= 0) {
      this.#place = { confirmed: missing, next: missing };
      void this.#sendHeartbeats();
      this.#sendLeaves(this.#place).catch(onError);
    } else if (place !== undefined && missing === place.confirmed + 1 && missing <= place.next) {
      const bytes = store.list.leaves[place.confirmed++]?.size ?? 0;
      onServed({ bytes, isFirst: !this.#hasServed });
      this.#hasServed = true;
      this.#changed.resolve();
    } else this.close();
  }

  async #sendHeartbeats(): Promise<void> {
    while (!this.#peer.closed.aborted) {
      this.#peer.send(".");
      await waitFor(heartbeatMs, this.#peer.closed);
    }
  }

  async #sendLeaves(place: { readonly confirmed: number; next: number }): Promise<void> {
    const [{ store }, { channel, closed }] = [this.#ports, this.#peer];
    while (!closed.aborted) {
      this.#changed = Promise.withResolvers();
      const isFull = place.next >= place.confirmed + windowLeaves ||
        channel.bufferedAmount > channel.bufferedAmountLowThreshold;
      if (isFull) await this.#changed.promise;
      else if (place.next >= store.have) await Promise.race([store.grown(), this.#changed.promise]);
      else {
        const leaf = await store.read(place.next++);
        for (let at = 0; at < leaf.length; at += messageBytes) {
          this.#peer.send(leaf.subarray(at, at + messageBytes));
        }
      }
    }
  }
}

/** A connection with its channel and its deadline. */
class Peer {
  readonly connection = new RTCPeerConnection({ iceServers: [] });
  readonly channel = this.connection.createDataChannel("leaves", { negotiated: true, id: 0 });
  readonly #closing = new AbortController();
  readonly closed = this.#closing.signal;
  wasOpen = false;
  /** It did not open in time, or the other end is gone. */
  onBroken = (): void => undefined;

  constructor() {
    const { connection, channel } = this;
    channel.binaryType = "arraybuffer";
    channel.addEventListener("open", () => this.wasOpen = true);
    channel.onclose = () => this.onBroken();
    connection.onconnectionstatechange = () => {
      if (connection.connectionState === "failed") this.onBroken();
    };
    void waitFor(connectMsMax, this.closed).then(() => this.wasOpen || this.onBroken());
  }

  get isOpen(): boolean {
    return this.wasOpen && !this.closed.aborted;
  }

  /** An offer, or the answer to one, with all local addresses; undefined if that fails. */
  async describe(offer?: string): Promise<string | undefined> {
    const { connection } = this;
    const gathered = new AbortController();
    connection.onicecandidate = ({ candidate }) => candidate === null && gathered.abort();
    const describing = async () => {
      if (offer !== undefined) await connection.setRemoteDescription({ type: "offer", sdp: offer });
      await connection.setLocalDescription();
      await waitFor(gatherMsMax, gathered.signal);
      return connection.localDescription?.sdp;
    };
    // The operations of a connection that is closed meanwhile never settle.
    const late = waitFor(connectMsMax, this.closed).then(() => undefined);
    return await Promise.race([describing().catch(() => undefined), late]);
  }

  send(data: string | Uint8Array<ArrayBuffer>): void {
    try {
      if (typeof data === "string") this.channel.send(data);
      else this.channel.send(data);
    } catch {
      this.onBroken(); // the channel has closed, and its event has not arrived yet
    }
  }

  close(): void {
    this.#closing.abort();
    this.connection.close();
  }
}
