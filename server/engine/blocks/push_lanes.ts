// Sends the block copies of one upload, and tracks each destination node's state (its "lane"). A
// node that is unreachable, full or stalled is excluded, and its blocks go to the next node.
//
// A long upload retries an excluded node with exponential backoff. Otherwise one stall would send
// all further blocks to substitute nodes, and repair would write them a second time.
//
// If the upload stops waiting for a copy that is already being sent, the transfer completes in the
// background. A copy that is still queued is cancelled, so a slow node cannot fill our memory.

import { backoffMs } from "../../../shared/base/backoff.ts";
import { undefinedIf } from "../../../shared/base/errors.ts";
import type { NodeId } from "../../../shared/base/ids.ts";
import { chunkBytesDefault, pushStallMs } from "../../../shared/base/limits.ts";
import type { NewBlock } from "../../../shared/blocks/block_store.ts";
import { isShardId } from "../../../shared/blocks/shard_id.ts";
import { livePeerTimeouts } from "../../../shared/peer/block_deadline.ts";
import type { OfferOutcome, SharedCopy } from "../../../shared/peer/block_exchange.ts";
import { workIsOver } from "../../../shared/peer/wait.ts";
import { untilAborted } from "../../platform/work/until_aborted.ts";
import type { HoldersPorts } from "./holders.ts";
import type { RoundRequest, Stragglers } from "./stragglers.ts";

const busyBackoff = { firstMs: 25, maxMs: 400 };
const exclusionBackoff = { firstMs: 8_000, maxMs: 256_000 };

/** Why a node is currently excluded from this upload. */
type OutReason = "full" | "refused" | "unreachable" | "timeout" | "busy" | "stalled";

/** One copy or shard for one node. */
export interface Copy extends RoundRequest {
  readonly block: NewBlock;
  /** Whether the forwarding plan decides when and how the copy travels. */
  readonly isPlanned: boolean;
  /** Called once the copy is durable, even if the upload has stopped waiting for it. */
  readonly onStored: () => void;
}

interface Lane {
  readonly peer: NodeId;
  readonly sending: Set<AbortController>;
  out: OutReason | undefined;
  /** When the node was last excluded from the upload; undefined if never, or once readmitted. */
  outAt: number | undefined;
  retries: number;
}

/** Sends blocks to nodes for one upload. Call sweep() a few times a second. */
export class PushLanes {
  readonly #ports: HoldersPorts;
  readonly #stragglers: Stragglers;
  readonly #lanes = new Map<NodeId, Lane>();

  constructor(ports: HoldersPorts, stragglers: Stragglers) {
    this.#ports = ports;
    this.#stragglers = stragglers;
  }

  isOut(peer: NodeId): boolean {
    return this.#lanes.get(peer)?.out !== undefined;
  }

  /** Whether a node was excluded at some time, and so lacks some blocks. */
  wasOut(peer: NodeId): boolean {
    return this.#lanes.get(peer)?.outAt !== undefined;
  }

  /** How many nodes refused a copy because they are full. */
  fullCount(): number {
    return [...this.#lanes.values()].filter(({ out }) => out === "full").length;
  }

  /** Stores one copy. After "failed", the caller should try another node. @throws disk_failed */
  async send(copy: Copy): Promise<"stored" | "deferred" | "failed"> {
    const lane = this.#lane(copy.peer);
    const withdraw = new AbortController();
    lane.sending.add(withdraw);
    try {
      const offered = this.#offer(copy, withdraw.signal);
      const outcome = copy.peer === this.#ports.ring.self
        ? await offered
        : await this.#stragglers.wait(copy, untilAborted(offered, withdraw.signal));
      if (outcome === "stored") return outcome;
      if (withdraw.signal.aborted || outcome === undefined) return "failed";
      withdraw.abort(workIsOver);
      if (outcome === "deferred") return outcome;
      this.#putOut(lane, outcome);
      return "failed";
    } finally {
      lane.sending.delete(withdraw);
    }
  }

  /** Excludes nodes that are no longer usable. */
  sweep(): void {
    const { ring } = this.#ports;
    for (const lane of this.#lanes.values()) {
      if (lane.peer === ring.self || ring.isUsable(lane.peer)) continue;
      if (lane.out === undefined) this.#putOut(lane, "unreachable");
      withdrawAll(lane);
    }
  }

  /** Resumes sending to temporarily excluded nodes that are usable, ignoring their backoff. */
  forgive(): void {
    for (const lane of this.#lanes.values()) if (this.#reopen(lane)) lane.outAt = undefined;
  }

  /** Readmits nodes whose backoff has passed. Call it before each new block. */
  retryRested(): void {
    for (const lane of this.#lanes.values()) {
      if (lane.outAt === undefined) continue;
      const isDue =
        this.#ports.clock.now() - lane.outAt >= backoffMs(lane.retries, exclusionBackoff);
      if (isDue && this.#reopen(lane)) lane.retries++;
    }
  }

  /** Excludes a node that lost a copy after it had confirmed it. */
  exclude(peer: NodeId): void {
    this.#putOut(this.#lane(peer), "refused");
  }

  /** Withdraws all queued copies; every send() settles. */
  stop(): void {
    for (const lane of this.#lanes.values()) withdrawAll(lane);
  }

  /** Resumes sending to a peer that was temporarily excluded. @returns whether it did */
  #reopen(lane: Lane): boolean {
    const isTemporary = lane.out !== undefined && lane.out !== "full" && lane.out !== "refused";
    if (!isTemporary || !this.#ports.ring.isUsable(lane.peer)) return false;
    lane.out = undefined;
    return true;
  }

  /** Sends a copy, and retries while the node is busy. */
  async #offer(copy: Copy, signal: AbortSignal): Promise<"stored" | OutReason> {
    const { clock, ring } = this.#ports;
    const startedAt = clock.now();
    const isSample = copy.peer !== ring.self && copy.round.quorum === undefined;
    for (let retries = 0; !signal.aborted; retries++) {
      const outcome = await this.#put(copy, signal);
      if (outcome.ok) {
        if (isSample && copy.isInTime === undefined) this.#stragglers.noteCopy(copy, startedAt);
        copy.onStored();
        return "stored";
      }
      if (outcome.code !== "busy") return outcome.code;
      copy.busySince ??= clock.now();
      if (clock.now() - copy.busySince >= livePeerTimeouts * pushStallMs) break;
      await clock.sleep(backoffMs(retries, busyBackoff), signal);
    }
    return "busy";
  }

  async #put(copy: Copy, signal: AbortSignal): Promise<OfferOutcome> {
    const { exchange, ring, store } = this.#ports;
    const { peer, block } = copy;
    if (peer !== ring.self) {
      const shared = copy.isPlanned ? sharedCopyOf(copy) : undefined;
      const options = { timeoutMs: pushStallMs, signal, upload: this, shared };
      return await exchange.put(peer, block, options);
    }
    const outcome = await undefinedIf("busy", store.put(block.cid, block.bytes, block.kind));
    return outcome?.ok ? { ok: true } : { ok: false, code: outcome ? "full" : "busy" };
  }

  #putOut(lane: Lane, reason: OutReason): void {
    lane.out = reason;
    lane.outAt = this.#ports.clock.now();
  }

  #lane(peer: NodeId): Lane {
    let lane = this.#lanes.get(peer);
    if (lane === undefined) {
      lane = { peer, sending: new Set(), out: undefined, outAt: undefined, retries: 0 };
      this.#lanes.set(peer, lane);
    }
    return lane;
  }
}

/** Shards differ from each other, and a file of small leaves is sent before an order could help. */
function sharedCopyOf(copy: Copy): SharedCopy {
  const { cid, bytes, kind } = copy.block;
  return {
    block: copy.round,
    isFetchable: kind === "leaf" && !isShardId(cid) && bytes.length > chunkBytesDefault,
    onExcused: (isInTime) => copy.isInTime = isInTime,
  };
}

function withdrawAll({ sending }: Lane): void {
  for (const copy of sending) copy.abort(workIsOver);
}
