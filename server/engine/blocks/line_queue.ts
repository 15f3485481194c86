// Queues block transfers for one direction of a connection, to limit the bytes in flight. Time in
// the queue does not count towards a timeout.
//
// Uploads are served in the order of arrival, a few MiB per turn. With equal bandwidth they would
// all finish late, and their clients would time out together. Small blocks and repair are separate
// traffic classes, so that small writes overtake uploads, and no class can starve another. Source
// for the classes: start-time fair queueing; Goyal et al., ACM SIGCOMM 1996.

import type { NodeId } from "../../../shared/base/ids.ts";
import type { Answer } from "../../../shared/peer/block_asker.ts";
import type { ExchangeOptions } from "../../../shared/peer/block_exchange.ts";
import { LineWindow, type Transfer } from "../../../shared/peer/line_window.ts";
import { blockBytesMax, KiB, MiB } from "../../../shared/base/limits.ts";

/** How much one upload sends before yielding to the next: the AWS CLI's default part size. */
const turnBytes = 8 * MiB;
/** Blocks up to this size skip the bulk queue. Every shard of a 1 MiB block is larger. */
export const smallBytesMax = 127 * KiB;
/** The scheduling cost per byte of each traffic class. A higher cost means less bandwidth. */
const byteCosts = { small: 1, bulk: 1, repair: 8 } as const;

/** A block to transfer. `bytes` is undefined for a download, whose size is not known. */
export interface QueuedBlock extends ExchangeOptions {
  readonly peer: NodeId;
  readonly bytes?: number;
  readonly turn?: Turn;
}

/** Lets the caller keep a block in the queue. */
export interface Turn {
  /** A held block keeps its position, but later blocks overtake it. */
  isHeld(): boolean;
  /** Called if the block has to wait. Call `wake` once it is no longer held. */
  onQueued(wake: () => void): void;
  /** Called when the transfer starts, before the queue chooses its next block. */
  onStart(): void;
}

interface Waiter {
  readonly block: QueuedBlock;
  readonly kind: keyof typeof byteCosts;
  /** The position in the queue. Within a traffic class, the lowest ticket starts first. */
  readonly ticket: number;
  readonly queuedAt: number;
  readonly settle: (transfer: Transfer | undefined) => void;
}

/** The queue of block transfers for one direction of a connection. */
export class LineQueue {
  readonly #window: LineWindow;
  readonly #waiting = new Set<Waiter>();
  /** The size of recently received blocks, as an estimate for the next one. */
  #likelyBytes = blockBytesMax / 2;
  readonly #turns = new WeakMap<object, { readonly ticket: number; bytes: number }>();
  #lastTicket = 0;
  /** The fair-queueing virtual time at which each traffic class may start its next block. */
  readonly #dueAt = { small: 0, bulk: 0, repair: 0 };
  #virtualNow = 0;
  readonly #answeredAt = new Map<NodeId, number>();
  #timer: ReturnType<typeof setTimeout> | undefined;
  readonly #wake = () => this.#next();

  constructor(roundTripMs?: () => number) {
    this.#window = new LineWindow(roundTripMs);
  }

  /**
   * Queues a block, and calls `move` to transfer it when its turn comes. `onReceived` removes it
   * from the window before it is stored, so that many blocks can share one fsync. Never rejects.
   */
  async run(
    block: QueuedBlock,
    move: (onReceived: () => void) => Promise<Answer>,
  ): Promise<Answer> {
    const ticket = this.#ticketOf(block);
    const transfer = this.#waiting.size === 0 && !block.turn?.isHeld() && this.#waitMs(block) === 0
      ? this.#start(block)
      : await this.#turn(block, ticket);
    if (transfer === undefined) return { kind: "timeout" };
    const answer = await move(() => {
      this.#window.end(transfer, { bytes: transfer.bytes, now: performance.now() });
      this.#next();
    });
    const came = answer.kind === "block" ? answer.bytes.length : 0;
    if (came > 0) this.#likelyBytes = Math.max(came, Math.ceil(this.#likelyBytes * 3 / 4));
    const bytes = answer.kind === "stored" ? transfer.bytes : came;
    const now = performance.now();
    this.#window.end(transfer, { bytes, now });
    if (answer.kind !== "timeout") this.#answeredAt.set(block.peer, now);
    else if (!block.signal?.aborted) this.#failStalled(transfer, now);
    this.#next();
    return answer;
  }

  /**
   * After a transfer times out, fails the overdue queued blocks for the same peer, unless the peer
   * has responded meanwhile. Otherwise the blocks would time out one after another.
   */
  #failStalled({ peer, startedAt }: Transfer, now: number): void {
    for (const { block, queuedAt, settle } of this.#waiting) {
      if (block.peer !== peer || (this.#answeredAt.get(block.peer) ?? 0) > startedAt) continue;
      if (now - Math.max(queuedAt, startedAt) >= block.timeoutMs) settle(undefined);
    }
  }

  /** Waits until a block's transfer may start; undefined if it is aborted or the peer stalls. */
  #turn(block: QueuedBlock, ticket: number): Promise<Transfer | undefined> {
    if (block.signal?.aborted) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      const withdraw = () => {
        waiter.settle(undefined);
        this.#next();
      };
      const isSmall = (block.bytes ?? Infinity) <= smallBytesMax;
      const waiter: Waiter = {
        block,
        kind: block.repair !== undefined ? "repair" : isSmall ? "small" : "bulk",
        ticket,
        queuedAt: performance.now(),
        settle: (transfer) => {
          block.signal?.removeEventListener("abort", withdraw);
          this.#waiting.delete(waiter);
          resolve(transfer);
        },
      };
      block.signal?.addEventListener("abort", withdraw);
      block.turn?.onQueued(this.#wake);
      this.#waiting.add(waiter);
      this.#next();
    });
  }

  #ticketOf({ upload, bytes = 0 }: QueuedBlock): number {
    if (upload === undefined || bytes <= smallBytesMax) return ++this.#lastTicket;
    let turn = this.#turns.get(upload);
    if (turn === undefined || turn.bytes >= turnBytes) {
      this.#turns.set(upload, turn = { ticket: ++this.#lastTicket, bytes: 0 });
    }
    turn.bytes += bytes;
    return turn.ticket;
  }

  /**
   * Starts as many queued transfers as the limit on bytes in flight allows. If one peer's next
   * block cannot start yet, the blocks of other peers may overtake it.
   */
  #next(): void {
    clearTimeout(this.#timer);
    const waits = new Map<NodeId, number>();
    for (let first = this.#first(waits); first !== undefined; first = this.#first(waits)) {
      const waitMs = this.#waitMs(first.block);
      if (waitMs > 0) {
        waits.set(first.block.peer, waitMs);
        continue;
      }
      const transfer = this.#start(first.block);
      this.#virtualNow = Math.max(this.#virtualNow, this.#dueAt[first.kind]);
      this.#dueAt[first.kind] = this.#virtualNow + transfer.bytes * byteCosts[first.kind];
      first.settle(transfer);
    }
    const soonest = Math.min(...waits.values());
    if (soonest < Infinity) this.#timer = setTimeout(() => this.#next(), Math.ceil(soonest));
  }

  #first(blocked: ReadonlyMap<NodeId, unknown>): Waiter | undefined {
    let first: Waiter | undefined;
    for (const waiter of this.#waiting) {
      if (blocked.has(waiter.block.peer) || waiter.block.turn?.isHeld()) continue;
      first ??= waiter;
      const order = this.#dueAt[waiter.kind] - this.#dueAt[first.kind];
      if ((order || waiter.ticket - first.ticket) < 0) first = waiter;
    }
    return first;
  }

  #waitMs({ peer, bytes = this.#likelyBytes }: QueuedBlock): number {
    return this.#window.waitMs({ peer, bytes }, performance.now());
  }

  #start({ peer, bytes = this.#likelyBytes, turn }: QueuedBlock): Transfer {
    turn?.onStart();
    return this.#window.start({ peer, bytes }, performance.now());
  }
}
