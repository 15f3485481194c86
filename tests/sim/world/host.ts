// A node's peer transport in the simulator. It replaces libp2p, TLS and the handshake, and
// carries the product's own channels, block protocol, peer timing and choice of keys. Gossip goes
// directly to each connected node, and the DHT finds nothing.

import { peerIdFromPrivateKey } from "@libp2p/peer-id";
import { createChannel, type OwnedChannel } from "../../../server/platform/net/streams/channel.ts";
import { notAdmitted, unreachable } from "../../../server/platform/net/dial_refusal.ts";
import type { HostOptions } from "../../../server/platform/net/host/host.ts";
import type { ChannelLimits, PeerEvent } from "../../../server/platform/net/network.ts";
import { createPeerTurns } from "../../../server/platform/net/streams/peer_turns.ts";
import { createTimingDriver } from "../../../server/platform/net/streams/timing_driver.ts";
import { asNodeId, type NodeId } from "../../../shared/base/ids.ts";
import type { Caller } from "../../../shared/peer/caller.ts";
import { Pipe } from "./pipe.ts";
import { PeerStream } from "./peer_stream.ts";
import { currentProcess, type Process } from "./world.ts";
import { deriveGroupKeys, includesKey } from "../../../server/platform/net/admission/group_keys.ts";
import { PeerKeys } from "../../../server/platform/net/admission/peer_keys.ts";
import { type RefusalReason, secretsMax } from "../../../shared/peer/admission.ts";
import { ownSpeech, type Speaks } from "../../../shared/peer/speech.ts";

const redialMs = 1_000;
/** A silent connection closes after this long: the earliest that connection_monitor.ts does it. */
const silenceMsMax = 20_000;

/** This node's end of a connection. Both ends have the same `token`. */
interface Link {
  readonly token: object;
  readonly peer: SimulatedHost;
  readonly pipe: Pipe;
  readonly streams: Set<PeerStream>;
  readonly since: number;
  silentMs: number;
  readonly shown: Parameters<PeerKeys["allows"]>[1];
}

export class SimulatedHost {
  readonly process = currentProcess() as Process;
  readonly self: NodeId;
  readonly #links = new Map<NodeId, Link>();
  readonly #kept = new Map<NodeId, readonly string[]>();
  readonly #handlers = new Map<string, (stream: PeerStream, caller: Caller) => void>();
  readonly #topics = new Map<string, ((message: Uint8Array, from: NodeId) => void)[]>();
  readonly #listeners: ((event: PeerEvent) => void)[] = [];
  readonly #channels: OwnedChannel[] = [];
  readonly #turns = createPeerTurns(() => performance.now());
  #freePort: (() => void) | undefined;

  readonly timing = createTimingDriver((probe) =>
    this.#send(
      probe.peer,
      0,
      (peer) => peer.#send(this.self, 0, () => this.timing.answered(probe, performance.now())),
    )
  );

  readonly streams = {
    timing: this.timing,
    firstHop: (id: NodeId) =>
      this.process.world.network.uplinks.get(this.process.machine)?.isRemote ? id : undefined,
    reachable: (id: NodeId) => this.#links.has(id),
    onPeer: (listener: (event: PeerEvent) => void) => this.onPeer(listener),
    accept: (protocol: string, _: unknown, handler: never) => this.#handlers.set(protocol, handler),
    open: (id: NodeId, protocol: string) => Promise.try(() => this.#open(id, protocol)),
  };

  readonly gossip = {
    subscribers: () => this.connected(),
    subscribe: (topic: string, listener: never) =>
      this.#topics.set(topic, [...this.#topics.get(topic) ?? [], listener]),
    publish: (topic: string, message: Uint8Array) => {
      const { world, machine } = this.process;
      world.note(`${machine.name} gossips ${topic}`, message);
      for (const id of this.#links.keys()) {
        const copy = new Uint8Array(message);
        world.counts.messages++;
        this.#send(id, copy.length, (peer) => {
          for (const listener of peer.#topics.get(topic) ?? []) listener(copy, this.self);
        });
      }
      return Promise.resolve();
    },
  };

  readonly providers = {
    findPeer: () => Promise.resolve([]),
    provide: () => Promise.resolve(),
    async *findProviders() {},
  };

  static async create(options: HostOptions): Promise<SimulatedHost> {
    const keys = await deriveGroupKeys(options.group, options.secrets);
    return new SimulatedHost(options, new PeerKeys(keys));
  }

  constructor(readonly options: HostOptions, readonly keys: PeerKeys) {
    this.self = asNodeId(peerIdFromPrivateKey(options.privateKey).toString());
  }

  channel(name: string, limits: ChannelLimits): OwnedChannel {
    const { group, onChannelFailure } = this.options;
    const onFailure = (error: unknown) => onChannelFailure?.(name, error);
    const streams = this.streams as never;
    const channel = createChannel({ streams, group, name, limits, turns: this.#turns, onFailure });
    this.#channels.push(channel);
    return channel;
  }

  start(): Promise<readonly string[]> {
    this.#freePort = this.process.world.network.listen(portOf(this.options.listen[0]), this);
    this.process.cleanups.add(() => this.#links.forEach((link) => this.#reset(link)));
    this.#watchLinks();
    return Promise.resolve(this.addresses());
  }

  addresses(): string[] {
    return this.options.listen.map((address) => `${address}/p2p/${this.self}`);
  }

  /** Connects to the node that listens on the address's peer port or HTTP port. */
  async dial(address: string): Promise<NodeId> {
    const { machine, world: { network } } = this.process;
    const target = network.listeners.get(portOf(address))?.process;
    await this.process.sleep(4 * network.transitMs(machine, target?.machine ?? machine));
    const peer = network.listeners.values()
      .find((one) => one instanceof SimulatedHost && one.process === target) as SimulatedHost;
    const id = /\/p2p\/(\w+)$/.exec(address)?.[1] ?? peer?.self;
    const isThere = peer !== undefined && peer !== this && peer.self === id;
    if (!isThere || !this.#freePort || network.isCut(machine, peer.process.machine)) {
      throw unreachable(address, "connection refused");
    }
    if (peer.process.machine.isSuspended(peer.process)) {
      throw unreachable(address, "no reply to the handshake");
    }
    const token = this.#links.get(peer.self)?.token;
    const isLinked = token !== undefined && peer.#links.get(this.self)?.token === token;
    if (!isLinked && !this.#connect(peer)) throw await this.#refuse(peer);
    return peer.self;
  }

  keep(id: NodeId, addresses: readonly string[]): void {
    const isNew = !this.#kept.has(id);
    this.#kept.set(id, addresses);
    if (isNew) this.#redial(id);
  }

  forget(id: NodeId): void {
    this.#kept.delete(id);
  }

  connected(): NodeId[] {
    return [...this.#links.keys()];
  }

  peers() {
    return [...this.#links].map(([id, { peer, since }]) => {
      const address = peer.addresses()[0]?.replace("0.0.0.0", "127.0.0.1");
      return { id, role: "member", address, direction: "outbound", since, bytesIn: 0, bytesOut: 0 };
    });
  }

  onPeer(listener: (event: PeerEvent) => void): void {
    this.#listeners.push(listener);
  }

  async stop(): Promise<void> {
    this.#freePort?.();
    this.#freePort = undefined;
    for (const channel of this.#channels) channel.stop();
    this.#turns.stop();
    // A clean close delivers what was sent before it.
    await this.process.sleep(this.process.world.network.jitterMs);
    for (const link of this.#links.values()) this.#drop(link);
  }

  refusals = () => new Map();
  relayedBytes = () => 0;
  onDiscovered(): void {}
  barTabs(): void {}
  dismissUnfit(): void {}

  dismissRevoked(): void {
    for (const [id, link] of this.#links) if (!this.keys.allows(id, link.shown)) this.#drop(link);
  }

  /** Both ends act on a handshake that has failed for lack of a common secret. */
  async #refuse(other: SimulatedHost): Promise<Error> {
    const code: RefusalReason = "wrong_secret";
    this.keys.noteRefusal(other.self);
    const ends = [[this, other, "them"], [other, this, "us"]] as const;
    const speeches = ends.map(([host, peer]) => peer.#speechFor(host.self));
    // Neither end waits for the other, which may crash meanwhile.
    const [own] = ends.map(([host, { self: id }, by], index) =>
      host.process.run(async () => {
        const speaks = speeches[index];
        if (await host.keys.handover?.resolve({ peer: id, speaks })) return;
        const refusal = { code, by };
        for (const listener of host.#listeners) {
          listener({ kind: "refused", id, reason: code, refusal });
        }
      })
    );
    await own;
    return notAdmitted(other.self, code);
  }

  #speechFor(peer: NodeId): Speaks {
    const firstSecret = this.keys.handover?.offerFor(peer);
    return { ...this.options.speech?.() ?? ownSpeech, ...firstSecret && { firstSecret } };
  }

  /** @returns false if the two have no secret in common */
  #connect(other: SimulatedHost): boolean {
    const offered = this.keys.forPeer(other.self).proofs.slice(0, secretsMax);
    const accepted = other.keys.forPeer(this.self).proofs;
    const key = accepted.find((one) => includesKey(offered, one));
    const shownTo = (host, peer) => ({ key, speaks: peer.keys.forPeer(host.self) });
    const [token, ends] = [{}, [[this, other], [other, this]] as const];
    const isAdmitted = key !== undefined &&
      ends.every(([host, peer]) => host.keys.allows(peer.self, shownTo(host, peer)));
    if (!isAdmitted) return false;
    for (const [host, peer] of ends) {
      const shown = shownTo(host, peer);
      if (host.keys.hear(shown)) host.process.run(() => host.dismissRevoked());
      const old = host.#links.get(peer.self);
      if (old !== undefined) host.process.run(() => host.#drop(old));
      const [pipe, since] = [new Pipe(host.process, peer.process), Date.now()];
      host.#links.set(peer.self, {
        token,
        peer,
        pipe,
        since,
        streams: new Set(),
        silentMs: 0,
        shown,
      });
    }
    for (const [host, { self: id }] of ends) {
      host.process.run(() => host.#announce({ kind: "admitted", id, role: "member" }));
    }
    return true;
  }

  #open(id: NodeId, protocol: string): PeerStream {
    const link = this.#links.get(id);
    if (link === undefined) throw unreachable(id, "not connected");
    const { peer } = link;
    const [near, far] = [this.#streamTo(peer, protocol), peer.#streamTo(this, protocol)];
    [near.other, far.other] = [far, near];
    track(link, near);
    near.pipe.send(0, () => {
      const [back, handler] = [peer.#links.get(this.self), peer.#handlers.get(protocol)];
      if (back?.token !== link.token || handler === undefined) return far.abort();
      track(back, far);
      handler(far, { id: this.self, role: "member" });
    });
    return near;
  }

  #streamTo(peer: SimulatedHost, protocol: string): PeerStream {
    const onReceived = (bytes: number) => this.timing.received(peer.self, bytes);
    return new PeerStream(new Pipe(this.process, peer.process), protocol, onReceived);
  }

  #send(id: NodeId, bytes: number, deliver: (peer: SimulatedHost) => void): void {
    const link = this.process.isAlive ? this.#links.get(id) : undefined;
    link?.pipe.send(bytes, () => {
      if (link.peer.#links.get(this.self)?.token === link.token) deliver(link.peer);
    });
  }

  #watchLinks(): void {
    if (this.#freePort === undefined) return;
    const { machine, world: { network } } = this.process;
    for (const link of this.#links.values()) {
      link.silentMs = network.isCut(machine, link.pipe.to.machine) ? link.silentMs + redialMs : 0;
      if (link.silentMs >= silenceMsMax) this.#drop(link);
    }
    for (const id of this.#kept.keys()) this.#redial(id);
    this.process.after(redialMs, () => this.#watchLinks());
  }

  #redial(id: NodeId): void {
    const address = this.#kept.get(id)?.[0];
    if (address !== undefined && !this.#links.has(id)) this.dial(address).catch(() => undefined);
  }

  #drop(link: Link): void {
    const id = link.peer.self;
    this.#links.delete(id);
    this.#reset(link);
    for (const stream of link.streams) stream.close();
    this.#turns.forget(id);
    this.#announce({ kind: "gone", id });
  }

  /** Tells the peer that the connection is closed, as the kernel does even for a killed process. */
  #reset({ pipe, peer, token }: Link): void {
    pipe.send(0, () => {
      const back = peer.#links.get(this.self);
      if (back?.token === token) peer.#drop(back);
    });
  }

  #announce(event: PeerEvent & { id: NodeId }): void {
    this.timing.reset(event.id, { isConnected: event.kind === "admitted" });
    for (const listener of this.#listeners) listener(event);
  }
}

function track({ streams }: Link, stream: PeerStream): void {
  streams.add(stream);
  stream.addEventListener("close", () => streams.delete(stream));
}

function portOf(address = ""): number {
  return Number(/(?:\/tcp\/|:)(\d+)/.exec(address)?.[1]);
}
