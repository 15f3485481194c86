// Sends the blocks of one push. Each node that takes copies has a lane with a limit of blocks in
// flight. A node that is unreachable, full or behind is out: its blocks go to the next node.
//
// A push compares nodes with each other, so that a slow uplink, which slows all, excludes nobody. A
// node is behind in two cases. Another node confirmed the same block 2 s ago or more, in less than
// half the time. Or another node confirmed several blocks while this one confirmed none for 2 s.
// Without others to compare, a node may take 10 s without progress. If this process was stopped for
// a while, all nodes start afresh.
//
// A small push is in a hurry. Once a block has two copies, a further node gets
// less time than otherwise, and almost none if it was too slow for that lately (slow_nodes.ts).
//
// A long push tries such a node again, after a rest that doubles each time. Otherwise one stall
// would send all further blocks to stand-ins, and repair would write them a second time.

import type { NodeId } from "../../../shared/base/ids.ts";
import { pauseMs, pushBehindMs, pushStallMs, putsPerPeerMax } from "../../../shared/base/limits.ts";
import type { NewBlock } from "../../../shared/blocks/block_store.ts";
import { workIsOver } from "../../../shared/peer/wait.ts";
import { Semaphore } from "../../platform/work/semaphore.ts";
import { untilAborted } from "../../platform/work/until_aborted.ts";
import type { HoldersPorts } from "./holders.ts";
import { SlowNodes } from "./slow_nodes.ts";

/** Only an upper bound: a full window on a slow line takes minutes. sweep() judges earlier. */
const putTimeoutMs = 300_000;
/** Lanes on a shared line take turns. So many blocks in a row are no longer chance. */
const outpacedBlocksMin = 4;
const busyPauseFirstMs = 25;
const busyPauseMaxMs = 400;
/** To try a node that is still behind costs the push 2 s, or 10 s without another node. */
const restFirstMs = 8_000;
const restMaxMs = 256_000;

/** Why a node gets no copies of this push at present. */
export type OutReason = "full" | "refused" | "unreachable" | "timeout" | "behind";

/** A block on its way, with the time of its first remote copy. */
export interface Flight extends NewBlock {
  /** When the first remote copy was confirmed, and how long it took. */
  first: { readonly at: number; readonly tookMs: number } | undefined;
  /** When the block got its second copy. */
  safeAt?: number;
}

interface Sending {
  readonly flight: Flight;
  startedAt: number;
}

interface Lane {
  readonly peer: NodeId;
  readonly remote: boolean;
  readonly sending: Set<Sending>;
  readonly places: Semaphore;
  progressAt: number;
  /** When another remote lane first confirmed a block since this lane's last progress. */
  outpacedAt: number | undefined;
  /** How many blocks each other lane has confirmed since then. */
  readonly outpacedBy: Map<Lane, number>;
  out: OutReason | undefined;
  /** When it went out last; undefined if it never did, or was forgiven. */
  outAt: number | undefined;
  restMs: number;
  stop: AbortController;
}

/** Sends blocks to nodes for one push. Call sweep() a few times a second. */
export class PushLanes {
  readonly #ports: HoldersPorts;
  readonly #lanes = new Map<NodeId, Lane>();
  readonly #slow: SlowNodes;
  #sweptAt: number;

  constructor(ports: HoldersPorts) {
    this.#ports = ports;
    this.#slow = ports.slow ?? new SlowNodes();
    this.#sweptAt = ports.clock.now();
  }

  isOut(peer: NodeId): boolean {
    return this.#lanes.get(peer)?.out !== undefined;
  }

  /** Whether a node was out, also if it takes copies again. It lacks the blocks of that time. */
  wasOut(peer: NodeId): boolean {
    return this.#lanes.get(peer)?.outAt !== undefined;
  }

  /** How many nodes refused a copy because they are full. */
  fullCount(): number {
    return [...this.#lanes.values()].filter(({ out }) => out === "full").length;
  }

  /**
   * Stores one copy, or with `shard` that shard of the block.
   * @returns true once it is durable, false when the node is out @throws disk_failed
   */
  async send(peer: NodeId, flight: Flight, shard?: Uint8Array): Promise<boolean> {
    const block = shard === undefined ? flight : { ...flight, bytes: shard };
    const lane = this.#lane(peer);
    const release = await lane.places.take();
    const sending: Sending = { flight, startedAt: this.#ports.clock.now() };
    try {
      if (lane.out !== undefined) return false;
      lane.sending.add(sending);
      const stored = lane.remote ? await this.#offer(lane, block) : await this.#keep(lane, block);
      if (stored) this.#progress(lane, sending);
      return stored;
    } finally {
      lane.sending.delete(sending);
      release();
    }
  }

  /** Excludes nodes that are behind or no longer usable. */
  sweep({ isSmall = false }: { readonly isSmall?: boolean } = {}): void {
    const { clock, ring } = this.#ports;
    const now = clock.now();
    const paused = now - this.#sweptAt > pauseMs;
    this.#sweptAt = now;
    for (const lane of this.#lanes.values()) {
      if (!lane.remote || lane.out !== undefined) continue;
      if (paused) {
        matched(lane, now);
        for (const sending of lane.sending) sending.startedAt = now;
      } else if (!ring.isUsable(lane.peer)) {
        this.#putOut(lane, "unreachable");
      } else if (isBehind(lane, now)) {
        this.#putOut(lane, "behind");
      } else if (
        isSmall && holdsUp(lane, { now, patienceMs: this.#slow.patienceMs(lane.peer, now) })
      ) {
        this.#slow.missed(lane.peer, now);
        this.#putOut(lane, "behind");
      }
    }
  }

  /** Gives nodes that were unreachable or behind another chance, when they are usable now. */
  forgive(): void {
    for (const lane of this.#lanes.values()) if (this.#reopen(lane)) lane.outAt = undefined;
  }

  /** The same for those whose rest is over. Call it before each new block. */
  retryRested(): void {
    for (const lane of this.#lanes.values()) {
      if (lane.outAt === undefined || this.#ports.clock.now() - lane.outAt < lane.restMs) continue;
      if (this.#reopen(lane)) lane.restMs = Math.min(restMaxMs, 2 * lane.restMs);
    }
  }

  /** @returns whether the lane was out, and takes copies again */
  #reopen(lane: Lane): boolean {
    const passing = lane.out === "unreachable" || lane.out === "timeout" || lane.out === "behind";
    if (!passing || !this.#ports.ring.isUsable(lane.peer)) return false;
    lane.out = undefined;
    lane.stop = new AbortController();
    matched(lane, this.#ports.clock.now());
    return true;
  }

  /** Excludes a node that lost a copy after it had confirmed it. */
  exclude(peer: NodeId): void {
    this.#putOut(this.#lane(peer), "refused");
  }

  /** Ends all sending; every send() settles. */
  stop(): void {
    for (const lane of this.#lanes.values()) this.#putOut(lane, lane.out ?? "refused");
  }

  async #keep(lane: Lane, block: NewBlock): Promise<boolean> {
    const outcome = await this.#ports.store.put(block.cid, block.bytes, block.kind);
    if (!outcome.ok) this.#putOut(lane, "full");
    return outcome.ok;
  }

  async #offer(lane: Lane, block: NewBlock): Promise<boolean> {
    const { clock, exchange } = this.#ports;
    const { signal } = lane.stop;
    for (let pause = busyPauseFirstMs;; pause = Math.min(busyPauseMaxMs, pause * 2)) {
      const put = exchange.put(lane.peer, block, { timeoutMs: putTimeoutMs, signal });
      const outcome = await untilAborted(put, signal);
      if (outcome === undefined || lane.out !== undefined) return false;
      if (outcome.ok) return true;
      if (outcome.code !== "busy") {
        this.#putOut(lane, outcome.code);
        return false;
      }
      await clock.sleep(pause, signal);
    }
  }

  #progress(lane: Lane, sending: Sending): void {
    const now = this.#ports.clock.now();
    matched(lane, now);
    if (!lane.remote) return;
    if (now - sending.startedAt < this.#slow.patienceMs(lane.peer, now)) {
      this.#slow.keptUp(lane.peer);
    }
    sending.flight.first ??= { at: now, tookMs: now - sending.startedAt };
    for (const other of this.#lanes.values()) {
      if (other === lane || other.sending.size === 0) continue;
      other.outpacedAt ??= now;
      other.outpacedBy.set(lane, (other.outpacedBy.get(lane) ?? 0) + 1);
    }
  }

  #putOut(lane: Lane, reason: OutReason): void {
    lane.out = reason;
    lane.outAt = this.#ports.clock.now();
    if (lane.sending.size > 0) lane.stop.abort(workIsOver); // abort() is slow
  }

  #lane(peer: NodeId): Lane {
    let lane = this.#lanes.get(peer);
    if (lane === undefined) {
      lane = {
        peer,
        remote: peer !== this.#ports.ring.self,
        sending: new Set(),
        places: new Semaphore(() => putsPerPeerMax),
        progressAt: this.#ports.clock.now(),
        outpacedAt: undefined,
        outpacedBy: new Map(),
        out: undefined,
        outAt: undefined,
        restMs: restFirstMs,
        stop: new AbortController(),
      };
      this.#lanes.set(peer, lane);
    }
    return lane;
  }
}

/** Starts the comparison of a lane with others afresh. */
function matched(lane: Lane, now: number): void {
  lane.progressAt = now;
  lane.outpacedAt = undefined;
  lane.outpacedBy.clear();
}

function isBehind(lane: Lane, now: number): boolean {
  const clearly = [...lane.outpacedBy.values()].some((blocks) => blocks >= outpacedBlocksMin);
  for (const { flight, startedAt } of lane.sending) {
    const outpaced = clearly && lane.outpacedAt !== undefined &&
      now - Math.max(lane.outpacedAt, startedAt) >= pushBehindMs;
    const late = flight.first !== undefined &&
      now - Math.max(flight.first.at, startedAt) >= Math.max(pushBehindMs, flight.first.tookMs);
    const stalled = now - Math.max(lane.progressAt, startedAt) >= pushStallMs;
    if (outpaced || late || stalled) return true;
  }
  return false;
}

/** Whether only safe blocks wait for a lane, for at least as long as they took to become safe. */
function holdsUp(
  { sending }: Lane,
  { now, patienceMs }: { readonly now: number; readonly patienceMs: number },
): boolean {
  return sending.size > 0 &&
    [...sending].every(({ flight: { safeAt }, startedAt }) =>
      safeAt !== undefined &&
      now - Math.max(safeAt, startedAt) >= Math.max(patienceMs, safeAt - startedAt)
    );
}
