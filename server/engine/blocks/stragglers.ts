// Stops one write from waiting for peers that it does not need. Requests that go to several peers
// together form a round. A write stops waiting for one of them in two cases:
//
//   deferred   the round has its quorum, and the peer's grace period has passed
//   stalled    the peer's connection makes no progress, and another node can replace it
//
// A peer that the write depends on is awaited until the block exchange reports a failure.

import type { NodeId } from "../../../shared/base/ids.ts";
import { pauseMs, pushBehindMs, pushStallMs } from "../../../shared/base/limits.ts";
import { LaggingPeers } from "../../../shared/blocks/lagging_peers.ts";
import type { HoldersPorts } from "./holders.ts";

/**
 * How long a slow peer may make no progress, once a write has its quorum, before its copy is sent
 * to another node. Leaving the copy to repair is unsafe, since a stalled peer may never fetch it.
 */
const deferredStallMs = 1_000;

/** The timing of a group of requests that a write sends to several peers for the same blocks. */
export interface Round {
  readonly startedAt: number;
  /**
   * The time at which the responses reached a quorum, and the longest round-trip time among the
   * peers in that quorum. Absent until then.
   */
  quorum?: { readonly at: number; readonly roundTripMs: number };
}

/** A request to one of several peers that are contacted together for the same blocks. */
export interface RoundRequest {
  readonly peer: NodeId;
  readonly round: Round;
  readonly isReplaceable: () => boolean;
  /** Whether the request stores a copy on a node that does not own the block. */
  readonly isStandIn?: boolean;
  readonly isShard?: boolean;
  /** Whether this request's copy would add a second zone to the block's confirmed copies. */
  readonly addsZone?: () => boolean;
  /** When the peer began rejecting this request as busy. The time since then counts as a stall. */
  busySince?: number;
  /** Set if forwarding delays the request. Its grace period begins once this returns false. */
  isInTime?: () => boolean;
}

type Abandoned = "deferred" | "stalled";

interface Wait {
  readonly request: RoundRequest;
  readonly startedAt: number;
  /** When the request was last excused by forwarding. */
  excusedAt?: number;
  readonly abandon: (reason: Abandoned) => void;
}

/** The pending requests of one write. Call sweep() a few times a second. */
export class Stragglers {
  /** Peers that this write did not wait for. They fetch their missing blocks by repair. */
  readonly deferred = new Set<NodeId>();
  readonly #ports: HoldersPorts;
  readonly #lagging: LaggingPeers;
  readonly #waits = new Set<Wait>();
  readonly #startedAt: number;
  #stallMs = pushStallMs;
  #sweptAt: number;
  #sawForwarding = false;
  /**
   * When this process last resumed after being frozen. Peers' delays are counted only from then.
   */
  #resumedAt = -Infinity;

  constructor(ports: HoldersPorts) {
    this.#ports = ports;
    this.#lagging = ports.lagging ?? new LaggingPeers();
    this.#startedAt = this.#sweptAt = ports.clock.now();
  }

  /**
   * Waits for a peer's response. Resolves with "deferred" or "stalled" instead if the write stops
   * waiting for that peer. Rejects if `response` rejects first.
   */
  wait<T>(request: RoundRequest, response: Promise<T>): Promise<T | Abandoned> {
    if (request.peer === this.#ports.ring.self) return response;
    const { promise, resolve, reject } = Promise.withResolvers<T | Abandoned>();
    const wait = { request, startedAt: this.#ports.clock.now(), abandon: resolve };
    this.#waits.add(wait);
    response.finally(() => this.#waits.delete(wait)).then(resolve, reject);
    if (request.round.quorum !== undefined) this.#check(wait);
    return promise;
  }

  /**
   * Queries peers until `isQuorum` accepts their responses and the grace periods have passed.
   * @returns the responses that arrived by then @throws as `ask`
   */
  async gather<T>(
    peers: readonly NodeId[],
    { ask, isQuorum }: {
      readonly ask: (peer: NodeId) => Promise<T | undefined>;
      readonly isQuorum: (responses: ReadonlyMap<NodeId, T>) => boolean;
    },
  ): Promise<ReadonlyMap<NodeId, T>> {
    const round: Round = { startedAt: this.#ports.clock.now() };
    // Do not substitute another node for a peer that is slow to answer a query. The peer still has
    // its blocks, and all of them would be sent again to the substitute.
    const isReplaceable = () => false;
    const responses = new Map<NodeId, T>();
    await Promise.all(peers.map(async (peer) => {
      const response = await this.wait({ peer, round, isReplaceable }, ask(peer));
      if (response === undefined || response === "deferred" || response === "stalled") return;
      responses.set(peer, response);
      if (round.quorum === undefined && isQuorum(responses)) {
        this.reachQuorum(round, [...responses.keys()]);
      }
    }));
    return responses;
  }

  /** Records that a quorum has responded, which limits the wait for the rest. It is idempotent. */
  reachQuorum(round: Round, members: readonly NodeId[]): void {
    if (round.quorum !== undefined) return;
    const roundTripMs = Math.max(...members.map((id) => this.#roundTripMs(id)));
    round.quorum = { at: this.#ports.clock.now(), roundTripMs };
    for (const wait of this.#waits) {
      if (wait.request.round === round && !members.includes(wait.request.peer)) this.#check(wait);
    }
  }

  /**
   * Records how long a peer took to store a copy compared with the quorum, to detect slow peers.
   */
  noteCopy({ peer, round }: RoundRequest, startedAt: number): void {
    const confirmedAt = this.#ports.clock.now();
    const [uploadStartedAt, quorumAt] = [this.#startedAt, round.quorum?.at ?? confirmedAt];
    const quorumRoundTripMs = round.quorum?.roundTripMs ?? 0;
    const timing = { uploadStartedAt, startedAt, quorumAt, confirmedAt, quorumRoundTripMs };
    this.#lagging.confirmed(peer, timing);
    this.#stallMs = Math.min(pushStallMs, Math.max(pushBehindMs, 2 * (quorumAt - startedAt)));
  }

  /** Those of a block's `owners` for which a write would wait, once it has `quorum` copies. */
  awaitedAmong(owners: readonly NodeId[], quorum: number): NodeId[] {
    const trips = owners.map((peer) => this.#roundTripMs(peer));
    const quorumRoundTripMs = trips.toSorted((one, other) => one - other)[quorum - 1] ?? 0;
    const now = this.#ports.clock.now();
    const pending = { now, quorumRoundTripMs, quorumMs: 0, uploadMs: 0, isStandIn: false };
    return owners.filter((peer) => {
      const roundTripMs = this.#ports.exchange.minRoundTripMs?.(peer) ?? 0;
      return this.#lagging.graceMs(peer, { ...pending, addsZone: false, roundTripMs }) > 0;
    });
  }

  sweep(): void {
    const now = this.#ports.clock.now();
    if (now - this.#sweptAt > pauseMs) this.#resumedAt = now;
    this.#sweptAt = now;
    for (const wait of this.#waits) this.#check(wait);
  }

  #check(wait: Wait): void {
    const { peer, round: { quorum, startedAt }, isReplaceable, busySince } = wait.request;
    const { exchange, clock } = this.#ports;
    const now = clock.now();
    if (wait.request.isInTime?.()) wait.excusedAt = now;
    const quietMs = exchange.stalledMs?.(peer) ?? now - (wait.excusedAt ?? wait.startedAt);
    const stalledMs = Math.min(now - this.#resumedAt, Math.max(quietMs, now - (busySince ?? now)));
    const addsZone = quorum !== undefined && wait.request.addsZone?.() === true;
    const graceMs = quorum === undefined ? Infinity : this.#lagging.graceMs(peer, {
      now,
      addsZone,
      isNearAndActive: stalledMs < pushBehindMs && exchange.minRoundTripMs?.(peer) === 0,
      isStandIn: wait.request.isStandIn ?? false,
      isShard: wait.request.isShard ?? false,
      quorumMs: quorum.at - startedAt,
      uploadMs: now - this.#startedAt,
      roundTripMs: this.#distanceMs(peer),
      quorumRoundTripMs: quorum.roundTripMs,
    });
    const waitsSince = Math.max(wait.excusedAt ?? wait.startedAt, this.#resumedAt);
    const isOver = now - Math.max(quorum?.at ?? now, waitsSince) >= graceMs;
    const isStalled = stalledMs >= (isOver ? deferredStallMs : this.#stallMs) && isReplaceable();
    if (!isStalled && !isOver) return;
    if (isOver && graceMs > 0) this.#lagging.missed(peer, { now, addsZone });
    if (!isStalled) this.deferred.add(peer);
    this.#waits.delete(wait);
    wait.abandon(isStalled ? "stalled" : "deferred");
  }

  /** Queues that this node's forwarding has filled must not make a peer look distant. */
  #distanceMs(peer: NodeId): number {
    const { exchange } = this.#ports;
    this.#sawForwarding ||= exchange.isForwarding?.() ?? false;
    if (!this.#sawForwarding) return this.#roundTripMs(peer);
    return exchange.minRoundTripMs?.(peer) ?? 0;
  }

  #roundTripMs(peer: NodeId): number {
    return this.#ports.exchange.roundTripMs?.(peer) ?? 0;
  }
}
