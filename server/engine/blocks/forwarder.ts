// Runs the forwarding plan (forward_plan.ts) for the puts of one node: it tells the plan what the
// send queues do, and carries out its orders.
//
// Invariant: put() succeeds only after the copy's own owner has confirmed it, and only once this
// node has stopped sending the caller's bytes.

import type { Cid, NodeId } from "../../../shared/base/ids.ts";
import {
  type ForwardInput,
  type ForwardOutput,
  ForwardPlan,
  forwardTickMs,
  type PlannedCopy,
} from "../../../shared/blocks/forward_plan.ts";
import type { OfferOutcome, SharedCopy } from "../../../shared/peer/block_exchange.ts";
import type { CopyOrder } from "../../../shared/peer/copy_order.ts";
import { workIsOver } from "../../../shared/peer/wait.ts";
import type { Turn } from "./line_queue.ts";

/** Tells `peer` to fetch a block. @returns whether it has stored the block. Never rejects. */
export type GiveOrder = (peer: NodeId, order: CopyOrder) => Promise<boolean>;

export interface ForwarderPorts {
  readonly order: GiveOrder;
  /** How much longer than its minimum the round trip to a peer takes now. */
  readonly queueMs: (peer: NodeId) => number;
}

/** A put that another owner may serve. */
export interface SharedPut extends Omit<PlannedCopy, "copy" | "block" | "isFetchable"> {
  readonly cid: Cid;
  readonly shared: SharedCopy;
  readonly signal: AbortSignal | undefined;
}

interface Pending extends SharedPut {
  readonly withdraw: () => void;
  /** Makes its queue look for released copies. */
  wake?: () => void;
  isHeld: boolean;
  isFetched: boolean;
}

/** The forwarded puts of one node. No method throws. */
export class Forwarder {
  readonly #ports: ForwarderPorts;
  readonly #plan: ForwardPlan;
  readonly #pending = new Map<number, Pending>();
  readonly #blockIds = new WeakMap<object, number>();
  #lastId = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isStopped = false;

  constructor(ports: ForwarderPorts) {
    this.#ports = ports;
    this.#plan = new ForwardPlan(ports.queueMs);
  }

  /** Whether the owners' round trips may be raised by this node's orders. */
  get mayCongest(): boolean {
    return this.#plan.mayCongest(performance.now());
  }

  /** Stores one copy, by an order or by `send`, which must queue it with the given turn. */
  async put(
    put: SharedPut,
    send: (how: { turn: Turn; signal: AbortSignal }) => Promise<OfferOutcome>,
  ): Promise<OfferOutcome> {
    const { peer, bytes, roundTripMs, isRelayed, shared, signal } = put;
    const copy = ++this.#lastId;
    const block = this.#blockIds.get(shared.block) ?? copy;
    this.#blockIds.set(shared.block, block);
    const end = new AbortController();
    const withdraw = () => end.abort(workIsOver);
    if (signal?.aborted) withdraw();
    signal?.addEventListener("abort", withdraw);
    const pending: Pending = { ...put, withdraw, isHeld: false, isFetched: false };
    this.#pending.set(copy, pending);
    const { isFetchable } = shared;
    this.#step({ kind: "add", copy, block, peer, bytes, roundTripMs, isRelayed, isFetchable });
    // The plan must know the block's other copies before an idle connection starts this one.
    await Promise.resolve();
    const turn: Turn = {
      isHeld: () => pending.isHeld,
      onQueued: (wake) => pending.wake = wake,
      onStart: () => this.#step({ kind: "started", copy }),
    };
    const outcome = await send({ turn, signal: end.signal });
    signal?.removeEventListener("abort", withdraw);
    this.#pending.delete(copy);
    if (pending.isFetched) return { ok: true };
    this.#step({ kind: "ended", copy, isStored: outcome.ok });
    return outcome;
  }

  /** Call it when a peer disconnects. */
  forget(peer: NodeId): void {
    this.#step({ kind: "gone", peer });
  }

  /** Cancels the puts that have not started, since nothing would release a held one. */
  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    for (const { withdraw } of this.#pending.values()) withdraw();
  }

  #step(input: ForwardInput): void {
    if (this.#isStopped) return;
    const outputs = this.#plan.step(input, performance.now());
    for (const output of outputs) this.#carry(output);
    const released = outputs.filter(({ kind }) => kind === "release");
    const wakes = new Set(released.flatMap(({ copy }) => this.#pending.get(copy)?.wake ?? []));
    // A queue may be the caller, in the middle of starting a block.
    for (const wake of wakes) queueMicrotask(wake);
    if (!this.#plan.needsTicks) return;
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.#step({ kind: "tick" });
    }, forwardTickMs);
  }

  #carry(output: ForwardOutput): void {
    const { copy } = output;
    const pending = this.#pending.get(copy);
    if (pending === undefined) return;
    if (output.kind === "order") {
      this.#ports.order(pending.peer, { cid: pending.cid, source: output.source })
        .then((isStored) => this.#step({ kind: "answered", copy, isStored }));
    } else if (output.kind === "withdraw") {
      pending.isFetched = pending.isHeld = true;
      queueMicrotask(pending.withdraw);
    } else if (output.kind === "excuse") {
      pending.shared.onExcused(() => this.#plan.isInTime(copy, performance.now()));
    } else pending.isHeld = output.kind === "hold";
  }
}
