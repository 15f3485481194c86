// The network port on libp2p. It connects the network's drivers (admission, mesh, channels, gossip,
// DHT), starts them in order and stops them in reverse.

import type { Connection, Stream } from "@libp2p/interface";
import { peerIdFromPrivateKey } from "@libp2p/peer-id";
import type { Multiaddr } from "@multiformats/multiaddr";
import { assert } from "../../../../shared/base/assert.ts";
import { messageOf, SkyringError } from "../../../../shared/base/errors.ts";
import { asNodeId, type Cid, type NodeId } from "../../../../shared/base/ids.ts";
import { admissionDeadlineMs, ticketLifeMs } from "../../../../shared/base/limits.ts";
import { tabsMax } from "../../../../shared/base/tab_limits.ts";
import { makeTicket, type RefusalReason, type Ticket } from "../../../../shared/peer/admission.ts";
import {
  addressPeerId,
  dialableAddress,
  isLoopbackAddress,
  parseDialTarget,
  relayOf,
} from "../addresses/address.ts";
import { Admission, type AdmissionOptions } from "../admission/admission.ts";
import { createChannel, type OwnedChannel } from "../streams/channel.ts";
import { createDialPolicy, type DialPolicy } from "../addresses/dial_policy.ts";
import { notAdmitted, unreachable } from "../dial_refusal.ts";
import { type Announced, createFoundPeers, discoveryTag } from "../discovery/found_peers.ts";
import { createGossip } from "./gossip.ts";
import { deriveGroupKeys, type GroupKeys } from "../admission/group_keys.ts";
import { createKeepPeers } from "./keep_peers.ts";
import { createHandshakePlaces } from "../admission/handshake_places.ts";
import { isOwnIp } from "../discovery/lan_discovery.ts";
import {
  createNode,
  forgetStrangers,
  type Libp2pOptions,
  type SkyringLibp2p,
} from "./libp2p_node.ts";
import { watchHandshake } from "./slow_handshakes.ts";
import {
  type DialControl,
  dialMember,
  isWellConnected,
  type MemberDialPorts,
} from "./member_dial.ts";
import type { ChannelLimits, Network, PeerEvent, PeerInfo } from "../network.ts";
import { ownAddresses } from "../addresses/own_addresses.ts";
import { PeerStreams } from "../streams/peer_streams.ts";
import { createPeerTurns } from "../streams/peer_turns.ts";
import { createProviders, type Providers } from "./providers.ts";
import { Relay, type RelayOptions } from "./relay.ts";
import { createStartProofs, type StartProofs } from "../admission/start_proofs.ts";
import type { SelfSighting } from "./self_watch.ts";
import { createQuestionDoor } from "../admission/stranger_questions.ts";
import type { StreamPort } from "../stream_port.ts";
import type { UpgradePort } from "../websockets/upgrade_listener.ts";
import type { PeerTiming } from "../../../../shared/peer/peer_timing.ts";
import { PeerKeys } from "../admission/peer_keys.ts";

/** How long this node's addresses are cached. They are slow to list, and needed twice a second. */
const addressesCacheMs = 5_000;

/** The network settings of a node. */
export interface HostOptions
  extends
    Pick<Libp2pOptions, "privateKey" | "bootId" | "listen" | "announce" | "profile">,
    Omit<RelayOptions, "admission">,
    Pick<AdmissionOptions, "group" | "public" | "ticket" | "speech" | "marks"> {
  /** The pool secrets, newest first. Without one, no member is admitted. */
  readonly secrets: readonly string[];
  /** The HTTP server that accepts WebSocket peers on `/`. */
  readonly upgrade?: UpgradePort;
  readonly mdns: boolean;
  /** The port for TLS streams; by default the system chooses it. */
  readonly blockPort?: number | undefined;
  /** The number of this start. */
  readonly starts?: number;
  readonly now?: () => number;
  /** Called when a channel's handler threw. The peer has been told that it failed. */
  readonly onChannelFailure?: (channel: string, error: unknown) => void;
  readonly admissionDeadlineMs?: number;
  /** Whether this node has a block; it answers such questions in the DHT. */
  readonly holds?: (cid: Cid) => boolean;
  /** Which addresses are this machine; only tests replace it. */
  readonly isLoopback?: (address: Multiaddr) => boolean;
}

/** Makes a host; start() listens. @throws {SkyringError} bad_setting */
export async function createHost(options: HostOptions): Promise<Host> {
  const keys = await deriveGroupKeys(options.group, options.secrets);
  const proofs = await createStartProofs({ ...options, starts: options.starts });
  return new Host(options, { keys, proofs });
}

type DiscoveryListener = (found: { id: NodeId; addresses: readonly string[] }) => void;

/** The network port, and methods for the composition root only. */
export class Host implements Network {
  readonly self: NodeId;
  readonly gossip: ReturnType<typeof createGossip>;
  readonly providers: Providers;
  readonly keys: PeerKeys;
  readonly #options: HostOptions;
  readonly #admission: Admission;
  #isBarred: AdmissionOptions["isBarred"] = () => Promise.resolve(false);
  readonly #streams: PeerStreams;
  readonly #relay: Relay;
  readonly #keeper: ReturnType<typeof createKeepPeers>;
  readonly #channels = new Map<string, OwnedChannel>();
  readonly #turns = createPeerTurns(() => performance.now());
  readonly #acceptQuestion = createQuestionDoor(() => performance.now());
  readonly #found = createFoundPeers({ now: () => performance.now(), isOwn: isOwnIp });
  readonly #discoveries: DiscoveryListener[] = [];
  readonly #policy: DialPolicy;
  /** Members that were ever connected. libp2p forgets all other peers that have gone. */
  readonly #members = new Set<string>();
  readonly #now: () => number;
  #addresses: { readonly list: readonly string[]; readonly at: number } | undefined;
  #node: SkyringLibp2p | undefined;

  constructor(
    options: HostOptions,
    { keys, proofs }: { readonly keys: GroupKeys; readonly proofs: StartProofs },
  ) {
    this.#options = options;
    this.keys = new PeerKeys(keys);
    const { isLoopback = isLoopbackAddress } = options;
    this.#policy = createDialPolicy(options);
    this.#now = options.now ?? Date.now;
    this.self = asNodeId(peerIdFromPrivateKey(options.privateKey).toString());
    this.gossip = createGossip(options.group);
    this.providers = createProviders({ node: () => this.#node, self: this.self });
    this.#admission = new Admission({
      ...options,
      selfId: this.self,
      isBarred: (tab) => this.#isBarred(tab),
      keys: this.keys,
      proofs,
      distanceMs: (peer) => this.timing.distanceMs(peer),
      now: this.#now,
      deadlineMs: options.admissionDeadlineMs ?? admissionDeadlineMs,
      onEvent: (event) => this.#announce(event),
    });
    this.#streams = new PeerStreams({ ...options, admission: this.#admission });
    this.#relay = new Relay({ ...options, admission: this.#admission });
    const dialling: MemberDialPorts = {
      isLoopback,
      connectionsOf: (id) => this.#admission.connectionsOf(id),
      relays: () => this.#relay.candidates(this.timing),
      dial: (addresses, how) => this.#connect(addresses, how),
      dialBeside: (address, how) =>
        this.#connect([address], { ...how, label: `${address}`, beside: address }),
    };
    this.#keeper = createKeepPeers({
      self: this.self,
      dial: (id, addresses, signal) => dialMember(dialling, { id, addresses, signal }),
      isConnected: (id, addresses) => isWellConnected(dialling, { id, addresses }),
      admission: this.#admission,
      find: async (id, signal) => {
        const found = await this.providers.findPeer(id, signal);
        // On a public node, strangers may have told these addresses.
        return found.filter((text) => {
          const address = dialableAddress(text);
          return address !== undefined && this.#policy.mayDial(address);
        });
      },
    });
  }

  get streams(): StreamPort {
    return this.#streams;
  }

  get timing(): PeerTiming {
    return this.#streams.timing;
  }

  channel(name: string, limits: ChannelLimits): OwnedChannel {
    assert(this.#node === undefined, "channels are opened before the network starts");
    assert(!this.#channels.has(name), `channel ${name} is opened once`);
    const channel = createChannel({
      streams: this.#streams,
      group: this.#options.group,
      name,
      limits,
      turns: this.#turns,
      onFailure: (error) => this.#options.onChannelFailure?.(name, error),
    });
    this.#channels.set(name, channel);
    return channel;
  }

  async start(): Promise<readonly string[]> {
    assert(this.#node === undefined, "a network starts once");
    const { group, mdns } = this.#options;
    const handshakes = createHandshakePlaces((ip) => this.#keeper.isAt(ip));
    const onAnnounced = (announced: Announced) => this.#onAnnounced(announced);
    const isComplete = () => this.#keeper.isComplete();
    const node = await createNode({
      ...this.#options,
      discovery: mdns ? { tag: discoveryTag(group), onAnnounced, isComplete } : undefined,
      gossipGate: async (connection) => {
        const standing = await this.#admission.settled(connection);
        return standing.kind === "admitted" && standing.role === "member";
      },
      dhtGate: (...asked) => this.#mayUseDht(...asked),
      holds: this.#options.holds ?? (() => false),
      isMember: (peer) => this.#members.has(peer),
      mayDial: this.#policy.mayDial,
      handshakes,
      relay: this.#relay,
      onSelf: (sighting) => this.#onSelf(sighting),
    });
    await this.#admission.attach(node);
    await this.#streams.attach(node);
    forgetStrangers(node, this.#members);
    node.addEventListener("connection:open", ({ detail }) => {
      void this.#admission.settled(detail).then(() => {
        handshakes.settled(detail);
        this.#relay.update(detail);
      });
    });
    node.addEventListener("connection:close", ({ detail }) => this.#relay.update(detail));
    await node.start();
    node.services.inner.confirmAddresses();
    this.#node = node;
    this.gossip.attach(node);
    return node.getMultiaddrs().map((address) => address.toString());
  }

  addresses(): readonly string[] {
    const at = performance.now();
    if (this.#addresses && at - this.#addresses.at < addressesCacheMs) return this.#addresses.list;
    if (this.#node === undefined) return [];
    this.#node.services.inner.confirmAddresses(); // the machine may have a new address
    const own = this.#node.getMultiaddrs().map((address) => address.toString());
    const list = ownAddresses(own, {
      announced: this.#options.announce,
      listen: this.#options.listen,
    });
    this.#addresses = { list, at };
    return list;
  }

  connected(): readonly NodeId[] {
    // This runs for every profile and Chord message, so it avoids the cost of peers().
    const members = new Set<NodeId>();
    for (const connection of this.#admission.connections()) {
      const standing = this.#admission.standing(connection);
      if (standing.kind !== "admitted" || standing.role !== "member") continue;
      members.add(asNodeId(connection.remotePeer.toString()));
    }
    return [...members];
  }

  keep(id: NodeId, addresses: readonly string[]): void {
    this.#keeper.keep(id, addresses);
  }

  forget(id: NodeId): void {
    this.#keeper.forget(id);
  }

  async dial(address: string, signal?: AbortSignal): Promise<NodeId> {
    const target = parseDialTarget(address);
    // An address with our own peer id is dialled without the id. libp2p would refuse it otherwise,
    // but it may lead to a copy of this node.
    const named = addressPeerId(target) === this.self;
    const dialled = named ? target.decapsulate(`/p2p/${this.self}`) : target;
    return await this.#connect([dialled], { label: address, signal });
  }

  onPeer(listener: (event: PeerEvent) => void): void {
    this.#streams.onPeer(listener);
  }

  /** Calls `listener` for announced peers that are not connected, with addresses to dial. */
  onDiscovered(listener: DiscoveryListener): void {
    this.#discoveries.push(listener);
  }

  peers(): readonly PeerInfo[] {
    return this.#admission.connections().flatMap((connection): PeerInfo[] => {
      const standing = this.#admission.standing(connection);
      if (standing.kind !== "admitted" && standing.kind !== "stranger") return [];
      const id = asNodeId(connection.remotePeer.toString());
      const via = relayOf(connection.remoteAddr);
      const roundTripMs = this.timing.roundTrip(id)?.smoothedMs;
      return [{
        id,
        ...(via === undefined ? {} : { via }),
        role: standing.kind === "admitted" ? standing.role : "stranger",
        address: connection.remoteAddr.toString(),
        direction: connection.direction,
        since: connection.timeline.open,
        ...this.#streams.traffic(connection),
        ...(roundTripMs === undefined ? {} : { roundTripMs }),
      }];
    });
  }

  /** A ticket that admits this tab's peer id for `lifeMs`. @throws {SkyringError} busy */
  issueTicket(peerId: string, lifeMs: number = ticketLifeMs): Ticket {
    const secondsLeft = Math.ceil(this.#admission.penaltyMs(asNodeId(peerId)) / 1_000);
    if (secondsLeft > 0 || this.#admission.tabs() >= tabsMax) {
      const state = secondsLeft > 0
        ? `it is blocked for ${secondsLeft} s`
        : `the limit of ${tabsMax} connected tabs has been reached`;
      throw new SkyringError("busy", `Cannot admit tab: ${state}`, { retriable: true });
    }
    const [key] = this.keys.current.tickets;
    assert(key !== undefined, "there is always a key for tickets");
    const expiresAt = this.#now() + lifeMs;
    return makeTicket(key, { group: this.#options.group, peerId, expiresAt });
  }

  /** From now on, a tab is refused if this test says that its ticket has ended early. */
  barTabs(isBarred: AdmissionOptions["isBarred"]): void {
    this.#isBarred = isBarred;
  }

  /** Closes a tab's connections. It can return at once with a valid ticket. */
  dropTab(tab: NodeId, reason: string): void {
    this.#admission.dropTab(tab, reason);
  }

  /** Ends a tab's connections and blocks it for a while. */
  punish(tab: NodeId, reason: string): void {
    this.#admission.punish(tab, reason);
  }

  /** Ends the connections of peers that lack a feature which the pool has just switched on. */
  dismissUnfit(): void {
    this.#admission.dismissUnfit();
  }

  /** Closes the connections that `keys` no longer allows. */
  dismissRevoked(): void {
    this.#admission.dismissRevoked();
  }

  /** Bytes that this node has passed on between other members since its start. */
  relayedBytes(): number {
    return this.#relay.bytes;
  }

  /** Connections refused since the start, by reason. */
  refusals(): ReadonlyMap<RefusalReason, number> {
    return this.#admission.refusals();
  }

  async stop(): Promise<void> {
    await this.#keeper.stop();
    for (const channel of this.#channels.values()) channel.stop();
    this.#turns.stop();
    await this.#node?.stop();
    await this.#streams.stop();
    this.#admission.stop();
    this.#relay.stop();
  }

  #announce(event: PeerEvent): void {
    this.#keeper.onEvent(event);
    if (event.kind === "gone") this.#turns.forget(event.id);
    if (event.kind === "admitted" && event.role === "member") this.#members.add(event.id);
    this.#streams.announce(event);
  }

  /** A peer with our id that names no start may be this process itself, reached through a relay. */
  #onSelf({ address, bootId }: SelfSighting): void {
    if (bootId === this.#options.bootId) return;
    if (bootId !== undefined) return this.#announce({ kind: "copied_identity", address });
    const reason =
      `a process at ${address} has this node's identity and may be a copy of this node`;
    this.#announce({ kind: "refused", id: this.self, reason });
  }

  /** Members may use the whole DHT, strangers a little under `public`, and tabs nothing. */
  async #mayUseDht(connection: Connection, stream?: Stream): Promise<boolean> {
    const standing = await this.#admission.callerStanding(connection);
    if (standing.kind === "admitted") return standing.role === "member";
    if (standing.kind !== "stranger" || !this.#options.public) return false;
    return stream === undefined || this.#acceptQuestion(stream);
  }

  #onAnnounced(announced: Announced): void {
    const id = asNodeId(announced.id);
    if (id === this.self || this.#admission.connectionsOf(id).length > 0) return;
    const addresses = this.#found.toDial(announced);
    if (addresses.length === 0) return;
    for (const listener of this.#discoveries) listener({ id, addresses });
  }

  /** Dials, then waits until the peer is admitted. @throws unreachable, not_admitted */
  async #connect(
    addresses: Multiaddr[],
    options: {
      readonly label: string;
      readonly signal: AbortSignal | undefined;
      /** Dials even if a connection is open. */
      readonly force?: boolean;
      /** Dials this address at once, even while another dial of the peer runs. */
      readonly beside?: Multiaddr;
      readonly onHandshake?: DialControl["onHandshake"];
    },
  ): Promise<NodeId> {
    const node = this.#node;
    if (node === undefined) {
      throw new SkyringError("not_ready", "Cannot connect: the network has not started yet");
    }
    const { beside, signal, force = false } = options;
    using handshake = watchHandshake(options.onHandshake);
    const how = { ...signal && { signal }, force, onProgress: handshake.onProgress };
    const dial = () => beside ? node.services.inner.dial(beside, how) : node.dial(addresses, how);
    const connection = await this.#policy.naming(addresses, dial).catch((error) => {
      if (handshake.wasSlow()) throw notAdmitted(options.label, "timeout");
      throw unreachable(options.label, messageOf(error), error);
    });
    const standing = await this.#admission.settled(connection);
    if (standing.kind === "admitted") return asNodeId(connection.remotePeer.toString());
    if (standing.kind === "stranger") return asNodeId(connection.remotePeer.toString());
    if (standing.kind !== "refused") throw notAdmitted(options.label, "timeout");
    throw notAdmitted(options.label, standing.reason, standing.detail);
  }
}
