// Lets blocks start over one line, as its window allows. Senders take turns by bytes, and the
// blocks of each keep their order. An upload queues many seconds of a slow line: a key's value or a
// second upload would give up behind that. Blocks with the same signal have the same sender.
// Source: self-clocked fair queueing; Golestani, IEEE INFOCOM 1994.

import type { NodeId } from "../../../shared/base/ids.ts";
import type { Answer } from "../../../shared/peer/block_asker.ts";
import type { ExchangeOptions } from "../../../shared/peer/block_exchange.ts";
import { LineWindow, type Transfer } from "../../../shared/peer/line_window.ts";
import { blockBytesMax } from "../../../shared/base/limits.ts";

/** A block to move. The size of one that is asked for is not known. */
export interface QueuedBlock extends ExchangeOptions {
  readonly peer: NodeId;
  readonly bytes?: number;
}

interface Waiter {
  readonly block: QueuedBlock;
  /** The lowest goes first. */
  readonly rank: number;
  readonly settle: (transfer: Transfer | undefined) => void;
}

/** The blocks of one direction of a line. */
export class LineQueue {
  readonly #window = new LineWindow();
  readonly #waiting = new Set<Waiter>();
  /** The size of the blocks that came lately, as a guess for the next one. */
  #likelyBytes = blockBytesMax / 2;
  /** The rank of each sender's last block, and the highest rank that has started. */
  readonly #ranks = new WeakMap<object, number>();
  #startedRank = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** Calls `move` in the block's turn, with the time that is left. Never rejects. */
  async run(block: QueuedBlock, move: (timeoutMs: number) => Promise<Answer>): Promise<Answer> {
    const askedAt = performance.now();
    const transfer = (this.#waiting.size === 0 && this.#waitMs(block) === 0)
      ? this.#start(block)
      : await this.#turn(block);
    if (transfer === undefined) return { kind: "timeout" };
    const answer = await move(Math.max(1, block.timeoutMs - (performance.now() - askedAt)));
    const came = answer.kind === "block" ? answer.bytes.length : 0;
    if (came > 0) this.#likelyBytes = Math.max(came, Math.ceil(this.#likelyBytes * 3 / 4));
    const bytes = answer.kind === "stored" ? transfer.bytes : came;
    this.#window.end(transfer, { bytes, now: performance.now() });
    this.#next();
    return answer;
  }

  /** Resolves with undefined when the caller gives up first. */
  #turn(block: QueuedBlock): Promise<Transfer | undefined> {
    if (block.signal?.aborted) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      const giveUp = () => {
        waiter.settle(undefined);
        this.#next();
      };
      const timer = setTimeout(giveUp, block.timeoutMs);
      const waiter: Waiter = {
        block,
        rank: this.#rank(block),
        settle: (transfer) => {
          clearTimeout(timer);
          block.signal?.removeEventListener("abort", giveUp);
          this.#waiting.delete(waiter);
          resolve(transfer);
        },
      };
      block.signal?.addEventListener("abort", giveUp);
      this.#waiting.add(waiter);
      this.#next();
    });
  }

  #rank({ signal, bytes = this.#likelyBytes }: QueuedBlock): number {
    const sender = signal ?? this;
    const rank = Math.max(this.#startedRank, this.#ranks.get(sender) ?? 0) + bytes;
    this.#ranks.set(sender, rank);
    return rank;
  }

  /** Starts what may start. A peer that must wait does not hide the peers behind it. */
  #next(): void {
    clearTimeout(this.#timer);
    const waits = new Map<NodeId, number>();
    const ranked = [...this.#waiting].sort((one, other) => one.rank - other.rank);
    for (const { block, rank, settle } of ranked) {
      if (waits.has(block.peer)) continue;
      const waitMs = this.#waitMs(block);
      if (waitMs === 0) {
        this.#startedRank = Math.max(this.#startedRank, rank);
        settle(this.#start(block));
      } else waits.set(block.peer, waitMs);
    }
    const soonest = Math.min(...waits.values());
    if (soonest < Infinity) this.#timer = setTimeout(() => this.#next(), Math.ceil(soonest));
  }

  #waitMs({ peer, bytes = this.#likelyBytes }: QueuedBlock): number {
    return this.#window.waitMs({ peer, bytes }, performance.now());
  }

  #start({ peer, bytes = this.#likelyBytes }: QueuedBlock): Transfer {
    return this.#window.start({ peer, bytes }, performance.now());
  }
}
