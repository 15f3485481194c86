// The block protocol of one node. The node asks other peers for blocks over one link per peer, and
// serves its own blocks. Engines see only BlockExchange and TabExchange (blocks in the tabs of
// other members). Members may do everything. Tabs may read and say what they hold. Strangers may
// read a few blocks slowly, and only under `public`.

import type { Cid, NodeId } from "../../../shared/base/ids.ts";
import {
  blockBytesMax,
  creditWindowBytes,
  strangerBytesPerSecondMax,
} from "../../../shared/base/limits.ts";
import {
  tabAsksBurst,
  tabAsksPerSecond,
  tabCreditBytes,
  tabReadBytesMax,
  tabsAsksBurst,
  tabsAsksPerSecond,
  tabStallMs,
} from "../../../shared/base/tab_limits.ts";
import type { BlockStore } from "../../../shared/blocks/block_store.ts";
import { codecOf } from "../../../shared/blocks/cid.ts";
import { AskPace } from "../../../shared/peer/ask_pace.ts";
import { type Answer, BlockAsker } from "../../../shared/peer/block_asker.ts";
import { memberDeadline } from "../../../shared/peer/block_deadline.ts";
import type {
  BlockExchange,
  ExchangeOptions,
  OfferOutcome,
  WantOutcome,
} from "../../../shared/peer/block_exchange.ts";
import type { BlockPart } from "../../../shared/peer/block_message.ts";
import { type BlockServerOptions, serveBlocks } from "../../../shared/peer/block_server.ts";
import type { Caller } from "../../../shared/peer/caller.ts";
import type { ByteStream, Link } from "../../../shared/peer/link.ts";
import { PeerRating } from "../../../shared/peer/peer_rating.ts";
import type { TabCopies } from "../../../shared/peer/tab_copies.ts";
import { channelProtocol } from "../../../shared/peer/protocol.ts";
import { smallBlockBytesMax } from "../../../shared/upkeep/replication/repair_window.ts";
import { Semaphore } from "../../platform/work/semaphore.ts";
import {
  createDemandLinks,
  type DemandLinks,
  heavyBytes,
} from "../../platform/net/streams/demand_links.ts";
import type { BufferPool } from "./buffer_pool.ts";
import { startNodeHash } from "./block_hash.ts";
import { Forwarder, type GiveOrder } from "./forwarder.ts";
import { IncomingCopies } from "./incoming_copies.ts";
import { PacedFetch } from "./paced_fetch.ts";
import { LineQueue, type QueuedBlock } from "./line_queue.ts";
import { isIntactShard } from "./shards/shard_format.ts";
import type { StreamPort } from "../../platform/net/stream_port.ts";
import { untilAborted } from "../../platform/work/until_aborted.ts";

const streamsPerConnectionMax = 2;
/**
 * So long a block waits for TLS. A busy machine needs much of that, and blocks that start on the
 * slower link are overtaken, so that an upload takes their node for slow.
 */
const tlsWaitMs = 1_000;

export interface BlockDriverOptions {
  readonly streams: StreamPort;
  readonly group: string;
  readonly store: BlockStore;
  readonly getPart?: BlockServerOptions["getPart"];
  /** Whether strangers may want blocks by CID. */
  readonly public: boolean;
  /** The store failed while serving. The store's owner decides what follows. */
  readonly onFailure?: (error: unknown) => void;
  /** Buffers for blocks that arrive. By default each block gets fresh memory. */
  readonly buffers?: BufferPool;
  /** A peer sent bytes that do not match their CID. */
  readonly onLie?: (peer: NodeId) => void;
  /** A peer broke the protocol; its stream was reset. */
  readonly onFault?: (peer: NodeId, reason: string) => void;
  /** What this node's tabs hold, for members that ask. */
  readonly tabs?: TabCopies;
  /** Tells an owner to fetch a block from another one. Without it, this node sends every copy. */
  readonly order?: GiveOrder;
}

/** Reaches blocks in the tabs of other members. No method throws for a peer's fault. */
export interface TabExchange {
  /** Tells which of these blocks the peer's tabs say they hold. */
  seek(
    peer: NodeId,
    cids: readonly Cid[],
    options: ExchangeOptions,
  ): ReturnType<BlockExchange["have"]>;
  /** Gets a block from the peer, or from one of its tabs through it. */
  relay(peer: NodeId, cid: Cid, options: ExchangeOptions): Promise<WantOutcome>;
}

/** A block exchange that can be stopped. Create it before the network starts. */
export class BlockDriver implements BlockExchange, TabExchange {
  readonly #options: BlockDriverOptions;
  readonly incoming = new IncomingCopies();
  readonly #paced = new Map<NodeId, PacedFetch>();
  readonly #links: DemandLinks<BlockAsker>;
  readonly #ratings = new Map<NodeId, PeerRating>();
  /** By the peer at their other end, which may be a relay to several. */
  readonly #lines = new Map<NodeId, { readonly up: LineQueue; readonly down: LineQueue }>();
  readonly #servers = new Set<Link>();
  /** Connected tabs, and how fast each may ask over all its streams. */
  readonly #tabs = new Map<NodeId, AskPace>();
  readonly #allTabs = new AskPace({
    perSecond: tabsAsksPerSecond,
    burst: tabsAsksBurst,
    now: performance.now(),
  });
  readonly #tabReads = new Semaphore(() => tabReadBytesMax);
  readonly #forwarder: Forwarder | undefined;
  #servedAt = -Infinity;

  constructor(options: BlockDriverOptions) {
    this.#options = options;
    this.#forwarder = options.order && new Forwarder({
      order: options.order,
      queueMs: (peer) => {
        const trip = options.streams.timing.roundTrip(peer);
        return trip === undefined ? 0 : trip.smoothedMs - trip.minMs;
      },
    });
    const protocol = channelProtocol(options.group, "block");
    this.#links = createDemandLinks({
      streams: options.streams,
      protocol,
      tlsWaitMs,
      attach: (peer, stream) =>
        new BlockAsker(stream, {
          peer,
          windowBytes: this.#tabs.has(peer) ? tabCreditBytes : creditWindowBytes,
          deadline: this.#tabs.has(peer) ? undefined : memberDeadline(options.streams.timing, peer),
          startHash: startNodeHash,
          checkShard: isIntactShard,
          makeRoom: options.buffers?.take,
          onLie: (liar) => options.onLie?.(liar),
          onFault: (reason) => options.onFault?.(peer, reason),
        }),
    });
    options.streams.onPeer((event) => {
      if (event.kind === "gone") {
        this.#ratings.delete(event.id);
        this.#forwarder?.forget(event.id);
        this.#lines.delete(event.id);
        this.#paced.delete(event.id);
        this.#tabs.delete(event.id);
      } else if (event.kind === "admitted" && event.role === "tab") {
        const pace = { perSecond: tabAsksPerSecond, burst: tabAsksBurst, now: performance.now() };
        this.#tabs.set(event.id, new AskPace(pace));
      }
    });
    options.streams.accept(protocol, {
      roles: ["member", "tab"],
      strangers: options.public,
      streamsPerConnectionMax,
      overTls: true,
    }, (stream, caller) => this.#serve(stream, caller));
  }

  /** Not rated: the speed of a tab says nothing about the peer in front of it. */
  async relay(peer: NodeId, cid: Cid, ask: ExchangeOptions): Promise<WantOutcome> {
    const options = { timeoutMs: ask.timeoutMs, signal: ask.signal, relay: true };
    return wantOutcome(await this.#withLink({ peer, ...ask }, (link) => link.want(cid, options)));
  }

  async want(peer: NodeId, cid: Cid, ask: ExchangeOptions): Promise<WantOutcome> {
    let askedMs: number | undefined;
    let firstByteMs: number | undefined;
    const onFirstByte = () => firstByteMs ??= performance.now();
    const request = (link: BlockAsker, part?: BlockPart) => {
      askedMs ??= performance.now();
      const options = { timeoutMs: ask.timeoutMs, signal: ask.signal, onFirstByte };
      return part === undefined ? link.want(cid, options) : link.wantPart(part, options);
    };
    this.#links.count(peer, ask.repair?.bytes || heavyBytes); // an unknown size may be large
    const block = { peer, ...ask };
    const answer = (ask.repair && await this.#fetchPaced({ ...block, cid }, request)) ??
      await this.#move(block, (link) => request(link));
    const endMs = performance.now();
    if (askedMs === undefined) return wantOutcome(answer);
    // An inner block is so small that its rate would make a distant peer look slow for the leaves.
    if (answer.kind === "block" && codecOf(cid) === "raw") {
      const bytes = answer.bytes.length;
      this.#ratingOf(peer).add({ bytes, askedMs, firstByteMs: firstByteMs ?? endMs, endMs });
    } else if (answer.kind === "timeout" || answer.kind === "bad_block") {
      this.#ratingOf(peer).penalize(endMs - askedMs);
    }
    return wantOutcome(answer);
  }

  /** Unchecked bytes of a block, or undefined. Only a failure changes the peer's rating. */
  async wantPart(
    peer: NodeId,
    part: BlockPart,
    { timeoutMs }: Pick<ExchangeOptions, "timeoutMs">,
  ): Promise<Uint8Array | undefined> {
    const answer = await this.#withLink(
      { peer, timeoutMs, bytes: part.to - part.from },
      (link) => link.wantPart(part, { timeoutMs, signal: undefined }),
    );
    if (answer.kind === "timeout") this.#ratingOf(peer).penalize(timeoutMs);
    return answer.kind === "block" ? answer.bytes : undefined;
  }

  async put(
    peer: NodeId,
    block: Parameters<BlockExchange["put"]>[1],
    ask: ExchangeOptions,
  ): Promise<OfferOutcome> {
    const { shared, timeoutMs } = ask;
    const bytes = block.bytes.length;
    const send = (how: Pick<QueuedBlock, "turn" | "signal">) =>
      this.#move(
        { peer, ...ask, bytes, ...how },
        (link, onReceived) => link.put(block, { timeoutMs, signal: how.signal, onReceived }),
      ).then(offerOutcome);
    // On a LAN the uplink is rarely the limit, and a source would have to read its disk again.
    const roundTripMs = shared ? this.minRoundTripMs(peer) : 0;
    if (!shared || roundTripMs === 0 || !this.#forwarder) return await send(ask);
    const path = { roundTripMs, isRelayed: this.isRelayed(peer) };
    const put = { peer, cid: block.cid, bytes, shared, signal: ask.signal, ...path };
    return await this.#forwarder.put(put, send);
  }

  /** Whether the connection to a peer passes through another node. */
  isRelayed(peer: NodeId): boolean {
    return (this.#options.streams.firstHop?.(peer) ?? peer) !== peer;
  }

  async have(
    peer: NodeId,
    cids: readonly Cid[],
    { lease, anyPoint, timeoutMs, signal }: Parameters<BlockExchange["have"]>[2],
  ): ReturnType<BlockExchange["have"]> {
    const answer = await this.#withLink(
      { peer, timeoutMs, signal },
      (link) => link.have({ cids, lease, anyPoint }, { timeoutMs, signal }),
    );
    return haveOutcome(answer);
  }

  async seek(
    peer: NodeId,
    cids: readonly Cid[],
    { timeoutMs, signal }: ExchangeOptions,
  ): ReturnType<BlockExchange["have"]> {
    const answer = await this.#withLink(
      { peer, timeoutMs, signal },
      (link) => link.have({ cids, lease: false }, { timeoutMs, signal, seek: true }),
    );
    return haveOutcome(answer);
  }

  roundTripMs(peer: NodeId): number {
    const { streams } = this.#options;
    // Report zero for a peer on this machine, whose round trip reflects load rather than distance.
    if (streams.firstHop?.(peer) === undefined) return 0;
    // Keep the peer's round-trip time up to date here. If the only traffic is small writes, their
    // replies do not trigger a new measurement.
    streams.timing.refresh(peer);
    return streams.timing.distanceMs(peer);
  }

  minRoundTripMs(peer: NodeId): number {
    const { streams } = this.#options;
    const trip = streams.firstHop?.(peer) && streams.timing.roundTrip(peer);
    return trip && trip.isDistant ? trip.minMs : 0;
  }

  /** Whether a peer has sent or fetched a block within the last `lingerMs`. */
  isTransferring(lingerMs: number): boolean {
    return performance.now() - Math.max(this.#servedAt, this.incoming.lastAt) < lingerMs;
  }

  isForwarding(): boolean {
    return this.#forwarder?.mayCongest ?? false;
  }

  stalledMs(peer: NodeId): number | undefined {
    const { timing } = this.#options.streams;
    const link = this.#links.peek(peer);
    if (link === undefined) return undefined;
    return Math.max(0, link.stalledMs - timing.allowanceMs(peer));
  }

  rating(peer: NodeId): ReturnType<BlockExchange["rating"]> {
    const inFlight = this.#links.peek(peer)?.inFlight ?? 0;
    return { ...this.#ratingOf(peer).current, inFlight };
  }

  stop(): void {
    this.#forwarder?.stop();
    this.#links.stop();
    for (const link of [...this.#servers]) link.close("stopping");
  }

  /**
   * Sends or fetches a block. Transfers to or from another machine are queued, to limit the bytes
   * in flight on that connection.
   */
  #move(
    block: QueuedBlock,
    use: (link: BlockAsker, onReceived?: () => void) => Promise<Answer>,
  ): Promise<Answer> {
    const { peer } = block;
    const hop = this.#tabs.has(peer) ? undefined : this.#options.streams.firstHop?.(peer);
    if (hop === undefined) return this.#withLink(block, use);
    const move = (onReceived: () => void) => this.#withLink(block, (link) => use(link, onReceived));
    const roundTripMs = () => this.#options.streams.timing.roundTrip(hop)?.minMs ?? 0;
    const line = this.#lines.get(hop) ??
      { up: new LineQueue(roundTripMs), down: new LineQueue(roundTripMs) };
    this.#lines.set(hop, line);
    // Connect before queueing the block, so that the handshake is not measured as transfer time.
    const queue = block.bytes === undefined ? line.down : line.up;
    return this.#withLink(block, () => queue.run(block, move));
  }

  /**
   * Paces the repair of a small block, or of any block from a distant peer.
   * @returns undefined if the caller must request the whole block instead, for example to detect
   * that the peer's copy is corrupt
   */
  async #fetchPaced(
    block: QueuedBlock & { readonly cid: Cid },
    request: (link: BlockAsker, part?: BlockPart) => Promise<Answer>,
  ): Promise<Answer | undefined> {
    const { streams } = this.#options;
    const { peer, cid, repair: { bytes } = { bytes: 0 }, timeoutMs } = block;
    if (bytes === 0 || bytes > blockBytesMax) return undefined;
    const isInParts = bytes > smallBlockBytesMax;
    const isDistant = streams.timing.roundTrip(peer)?.isDistant && streams.firstHop?.(peer);
    if (isInParts && !isDistant) return undefined;
    const paced = this.#paced.get(peer) ?? new PacedFetch();
    this.#paced.set(peer, paced);
    const answer = await paced.fetch({ cid, bytes, signal: block.signal }, async (part) => {
      if (streams.timing.isStalled(peer, timeoutMs)) return { kind: "timeout" };
      return await this.#withLink(block, (link) => request(link, part));
    });
    return isInParts && ["absent", "bad_block"].includes(answer.kind) ? undefined : answer;
  }

  /** Uses the open link to a peer, or waits for a new one for as long as the peer responds. */
  async #withLink(
    { peer, timeoutMs, signal, bytes = 0 }: QueuedBlock,
    use: (link: BlockAsker) => Promise<Answer>,
  ): Promise<Answer> {
    this.#links.count(peer, bytes);
    let link = this.#links.peek(peer);
    if (link !== undefined) return await use(link);
    const stalled = Promise.withResolvers<undefined>();
    const { timing } = this.#options.streams;
    const cancel = timing.onStall(peer, timeoutMs, () => stalled.resolve(undefined));
    try {
      link = await untilAborted(Promise.race([this.#links.get(peer), stalled.promise]), signal);
    } catch {
      return { kind: "closed" }; // peer_links throws unreachable or stopped, nothing else
    } finally {
      cancel();
    }
    return link === undefined ? { kind: "timeout" } : await use(link);
  }

  #serve(stream: ByteStream, caller: Caller): void {
    const pace = this.#paceOf(caller);
    const link = serveBlocks(stream, {
      caller,
      store: this.#options.store,
      getPart: this.#options.getPart,
      startHash: startNodeHash,
      checkShard: isIntactShard,
      rooms: this.#options.buffers,
      pace: (bytes) => {
        this.#servedAt = performance.now();
        return pace(bytes);
      },
      askPace: this.#askPaceOf(caller),
      stallMs: caller.role === "member" ? undefined : tabStallMs,
      tabs: this.#options.tabs,
      incoming: this.incoming,
      onFault: (reason) => this.#options.onFault?.(caller.id, reason),
      onFailure: this.#options.onFailure ?? (() => undefined),
      onLie: () => this.#options.onLie?.(caller.id),
      onClosed: () => this.#servers.delete(link),
    });
    this.#servers.add(link);
  }

  /** Each question of a tab counts against the limit of that tab and the limit of all tabs. */
  #askPaceOf({ id }: Caller): Pick<AskPace, "take"> | undefined {
    const own = this.#tabs.get(id);
    if (own === undefined) return undefined;
    return { take: (asks, now) => Math.max(own.take(asks, now), this.#allTabs.take(asks, now)) };
  }

  /** Members get full speed, tabs share one memory budget, a stranger gets a fixed rate. */
  #paceOf({ role }: Caller): (bytes: number) => Promise<() => void> {
    switch (role) {
      case "member":
        return () => Promise.resolve(nothingHeld);
      case "tab":
        return (bytes) => this.#tabReads.take(bytes);
      case "stranger":
        return strangersPace();
    }
  }

  #ratingOf(peer: NodeId): PeerRating {
    const known = this.#ratings.get(peer) ?? new PeerRating();
    // Ratings of disconnected peers are not kept: tabs come under ever new ids.
    if (this.#options.streams.reachable(peer)) this.#ratings.set(peer, known);
    return known;
  }
}

function wantOutcome(answer: Answer): WantOutcome {
  if (answer.kind === "block") return { ok: true, bytes: answer.bytes };
  if (answer.kind === "absent") return { ok: false, code: "dont_have" };
  if (answer.kind === "closed") return { ok: false, code: "unreachable" };
  if (answer.kind === "held" || answer.kind === "stored") return { ok: false, code: "bad_block" };
  return { ok: false, code: answer.kind };
}

function offerOutcome(answer: Answer): OfferOutcome {
  if (answer.kind === "stored") {
    return answer.outcome === "ok" ? { ok: true } : { ok: false, code: answer.outcome };
  }
  if (answer.kind === "busy" || answer.kind === "timeout") return { ok: false, code: answer.kind };
  return { ok: false, code: "unreachable" };
}

function haveOutcome(answer: Answer): Awaited<ReturnType<BlockExchange["have"]>> {
  if (answer.kind === "held") return { ok: true, held: answer.held };
  const known = answer.kind === "busy" || answer.kind === "timeout";
  return { ok: false, code: known ? answer.kind : "unreachable" };
}

const nothingHeld = () => {};

function strangersPace(): (bytes: number) => Promise<() => void> {
  let freeAtMs = 0;
  return (bytes) => {
    const nowMs = performance.now();
    const waitMs = Math.max(0, freeAtMs - nowMs);
    freeAtMs = nowMs + waitMs + bytes / strangerBytesPerSecondMax * 1_000;
    return new Promise((resolve) => {
      if (waitMs === 0) resolve(nothingHeld);
      else setTimeout(() => resolve(nothingHeld), waitMs);
    });
  };
}
