// Decides which copies of an upload's blocks the owners fetch from each other, so that each block
// crosses this node's uplink once. Every copy waits in the send queue of its owner, and the plan
// only holds some of them back:
//
//   queued ── another owner is getting it ──► held ── that owner has it ──► ordered ──► stored
//      ▲                                        │                             │
//      └──── no source, or the uplink is free ──┴────── failed or late ───────┘
//
// Forwarding speeds up some owners more than others, and a write leaves an owner that falls behind
// to repair (lagging_peers.ts). So copies that wait during forwarding are excused from that rule,
// and new blocks wait until their owners have caught up. If that makes the upload no faster than
// direct copies, forwarding stops (forward_gain.ts).
//
// Invariants: a copy is withdrawn only after its own owner has confirmed it. A copy gets at most
// one order, whose source has confirmed the block. No copy is held for ever.

import type { NodeId } from "../base/ids.ts";
import { blockBytesMax } from "../base/limits.ts";
import { type Activity, ForwardGain } from "./forward_gain.ts";
import {
  ForwardRoutes,
  proveRoute,
  restRoute,
  restSlowRoute,
  type Route,
} from "./forward_routes.ts";

/** The interval of ticks while `needsTicks`. */
export const forwardTickMs = 100;
/** The most orders that one node has at another one. */
export const ordersMax = 16;
/** A transfer is overdue after the time in which this node can send so many blocks. */
const overdueBlocks = 4;
const overdueRoundTrips = 8;
/** Forwarding one block takes four messages, and its deadline lets each wait in a queue. */
const orderQueues = 4;
/** A trial gets time to open a connection, and at least this share of the usual deadline. */
const connectMs = 1_000;
const trialShare = 0.75;
/**
 * An overdue fetch cannot be cancelled and may still succeed. So this node sends other blocks
 * first, for up to this many times the fetch's deadline, before it sends that copy itself.
 */
const lateDeadlinesMax = 4;
/** A route has orders for this much of the uplink's time, so that a fast one does not run idle. */
const routeQueueMs = 500;
const routeOrdersMin = 3;
/** With fewer unsent blocks, the upload would have to wait for a slow trial. */
const trialBlocksMin = 2;
/** Owners that share this node's uplink can be so many blocks apart. */
const behindBlocksMax = 3;
/** After a longer time without a step, the process was paused. That says nothing about a rate. */
const stepMsMax = 20_000;
/** How long the queues that an order has filled can still show in round-trip times. */
const congestionMs = 5_000;

/** One copy of a block for one owner. */
export interface PlannedCopy {
  readonly copy: number;
  /** The same for all copies of a block. */
  readonly block: number;
  readonly peer: NodeId;
  readonly bytes: number;
  /** The round trip to the owner without queueing. */
  readonly roundTripMs: number;
  /** A relayed owner is never a source, since its block would cross the relay twice. */
  readonly isRelayed: boolean;
  /** False for shards and small blocks. They get no orders, but can wait behind other copies. */
  readonly isFetchable: boolean;
}

export type ForwardInput =
  | { readonly kind: "add" } & PlannedCopy
  /** The queue has begun to send the copy. */
  | { readonly kind: "started"; readonly copy: number }
  /** The put has been answered, has failed, or was cancelled. */
  | { readonly kind: "ended"; readonly copy: number; readonly isStored: boolean }
  /** The result of an order. The driver reports one for each, even if its copy has ended. */
  | { readonly kind: "answered"; readonly copy: number; readonly isStored: boolean }
  | { readonly kind: "gone"; readonly peer: NodeId }
  | { readonly kind: "tick" };

export type ForwardOutput =
  /** The queue must skip the copy until it is released. */
  | { readonly kind: "hold" | "release"; readonly copy: number }
  /** Tell the copy's owner to fetch the block from `source`. */
  | { readonly kind: "order"; readonly copy: number; readonly source: NodeId }
  /** The owner has fetched and stored the block, so the queued put is not needed. */
  | { readonly kind: "withdraw"; readonly copy: number }
  /** From now on, the copy's time says nothing about its owner's speed. */
  | { readonly kind: "excuse"; readonly copy: number };

interface Block {
  readonly copies: Set<Copy>;
  /** Its copies that are stored. */
  readonly stored: Copy[];
}

interface Copy extends PlannedCopy {
  readonly of: Block;
  startedAt?: number;
  order?: Order;
  isHeld: boolean;
  isExcused: boolean;
}

interface Order {
  readonly copy: Copy;
  readonly route: Route;
  state: "running" | "late" | "answered";
  lateAt: number;
}

/** What one pass over the queued copies knows and has decided. */
interface Pass {
  readonly now: number;
  readonly outputs: ForwardOutput[];
  readonly held: Set<Copy>;
  /** Unproven routes for which a copy is waiting. */
  readonly trials: Set<Route>;
  /** Owners whose put is overdue. */
  readonly stalled: ReadonlySet<NodeId>;
  /** Owners that have fallen behind without forwarding. It would make the upload wait for them. */
  readonly slow: ReadonlySet<NodeId>;
  /** The number of blocks that no owner has stored, and that have not begun to leave. */
  readonly unstored: number;
  readonly unsent: number;
  usesProvenRoute: boolean;
}

/** The plan for all uploads of one node. Times are from one monotonic clock. No method throws. */
export class ForwardPlan {
  readonly #queueMs: (peer: NodeId) => number;
  readonly #gain = new ForwardGain();
  readonly #routes = new ForwardRoutes();
  readonly #blocks = new Map<number, Block>();
  /** Oldest first. */
  readonly #copies = new Map<number, Copy>();
  readonly #orders = new Map<number, Order>();
  #excused = 0;
  #isHolding = false;
  #isThrottled = false;
  /** When a copy last waited for another owner. */
  #heldAt = -Infinity;
  /** From the first use of a proven route until the owners have had time to catch up. */
  #isForwarding = false;
  #steppedAt = 0;
  #answeredAt = -Infinity;

  /** @param queueMs how much longer than its minimum the round trip to a peer takes now */
  constructor(queueMs: (peer: NodeId) => number) {
    this.#queueMs = queueMs;
  }

  get needsTicks(): boolean {
    return this.#excused > 0 || this.#isHolding || this.#orders.size > 0;
  }

  /** Whether an excused copy is still in time, so that its write must keep waiting for it. */
  isInTime(id: number, now: number): boolean {
    const copy = this.#copies.get(id);
    return copy !== undefined && this.#mayCatchUp(copy, now) && !this.#isOverdue(copy, now);
  }

  /** Whether orders may have filled the owners' connections, and so raised their round trips. */
  mayCongest(now: number): boolean {
    return this.needsTicks || now - this.#answeredAt < congestionMs;
  }

  step(input: ForwardInput, now: number): readonly ForwardOutput[] {
    const outputs: ForwardOutput[] = [];
    const activity = this.#activity();
    const elapsedMs = Math.min(stepMsMax, now - this.#steppedAt);
    if (activity !== undefined) this.#gain.addTime(elapsedMs, activity);
    this.#steppedAt = now;
    if (input.kind === "add") this.#add(input);
    else if (input.kind === "answered") this.#answered(input, { now, outputs });
    else if (input.kind === "gone") this.#routes.forget(input.peer);
    else if (input.kind !== "tick") {
      const copy = this.#copies.get(input.copy);
      if (copy !== undefined && input.kind === "started") copy.startedAt = now;
      if (copy !== undefined && input.kind === "ended") this.#end(copy, input.isStored, now);
    }
    const mayBegin = this.#gain.mayForward(now) && this.#hasFetchable();
    if (mayBegin || this.needsTicks || this.#isForwarding) this.#plan(now, outputs);
    return outputs;
  }

  /** Undefined without large blocks, since round trips limit the rate of small writes. */
  #activity(): Activity | undefined {
    if (!this.#hasFetchable()) return undefined;
    const hasBacklog = this.#blocks.values().some((block) => !hasLeft(block));
    return { isForwarding: this.#isForwarding, hasBacklog, isThrottled: this.#isThrottled };
  }

  #hasFetchable(): boolean {
    return this.#copies.values().some(({ isFetchable }) => isFetchable);
  }

  #add(planned: PlannedCopy): void {
    const of = this.#blocks.get(planned.block) ?? { copies: new Set(), stored: [] };
    const copy: Copy = { ...planned, of, isHeld: false, isExcused: false };
    this.#blocks.set(planned.block, of);
    this.#copies.set(planned.copy, copy);
    of.copies.add(copy);
  }

  #end(copy: Copy, isStored: boolean, now: number): void {
    const activity = this.#activity();
    if (isStored && activity !== undefined) {
      this.#gain.addCopy({ ...activity, bytes: copy.bytes, isSent: isStarted(copy) }, now);
    }
    if (isStored) copy.of.stored.push(copy);
    this.#copies.delete(copy.copy);
    copy.of.copies.delete(copy);
    if (copy.of.copies.size === 0) this.#blocks.delete(copy.block);
    if (copy.isExcused) this.#excused--;
  }

  #answered(
    { copy: id, isStored }: ForwardInput & { kind: "answered" },
    { now, outputs }: Pick<Pass, "now" | "outputs">,
  ): void {
    const order = this.#orders.get(id);
    if (order === undefined) return;
    const { copy, route, state } = order;
    this.#orders.delete(id);
    order.state = "answered";
    route.orders--;
    route.progressAt = this.#answeredAt = now;
    if (state === "running") (isStored ? proveRoute : restRoute)(route, now);
    else if (isStored) restSlowRoute(route, { now, lateMs: now - order.lateAt });
    // A put that has started cannot be recalled, and its own answer ends the copy.
    if (!isStored || !this.#copies.has(id) || copy.startedAt !== undefined) return;
    this.#end(copy, true, now);
    outputs.push({ kind: "withdraw", copy: id });
  }

  #plan(now: number, outputs: ForwardOutput[]): void {
    this.#markLateOrders(now);
    const [copies, blocks] = [[...this.#copies.values()], [...this.#blocks.values()]];
    const queued = copies.filter(({ startedAt }) => startedAt === undefined);
    const pass: Pass = {
      now,
      outputs,
      held: new Set(),
      trials: new Set(),
      stalled: new Set(copies.filter((copy) => this.#isOverdue(copy, now)).map(({ peer }) => peer)),
      slow: this.#isForwarding ? new Set() : ownersWithMoreThan(behindBlocksMax, queued),
      unstored: blocks.filter(({ stored }) => stored.length === 0).length,
      unsent: blocks.filter((block) => !hasLeft(block)).length,
      usesProvenRoute: false,
    };
    for (const copy of queued) if (this.#awaitsSource(copy, pass)) pass.held.add(copy);
    this.#holdLateCopies(queued, pass);
    if (pass.held.size > 0) this.#heldAt = now;
    this.#isForwarding = pass.usesProvenRoute ||
      this.#isForwarding && copies.some((copy) => copy.isExcused && this.#mayCatchUp(copy, now));
    this.#excuse(copies, pass);
    const throttled = this.#isForwarding ? waitingForLaggards(queued, pass) : [];
    for (const copy of throttled) pass.held.add(copy);
    this.#isThrottled = throttled.length > 0;
    this.#isHolding = pass.held.size > 0;
    for (const copy of copies.filter((one) => one.isHeld !== pass.held.has(one))) {
      copy.isHeld = !copy.isHeld;
      outputs.push({ kind: copy.isHeld ? "hold" : "release", copy: copy.copy });
    }
  }

  /** Excuses the copies that forwarding delays, including those behind an earlier such copy. */
  #excuse(copies: readonly Copy[], { held, outputs, usesProvenRoute }: Pass): void {
    const delayed = copies.filter((copy) => copy.isExcused && !isStarted(copy));
    const behind = new Set(this.#isForwarding ? delayed.map(({ peer }) => peer) : []);
    // A trial lets its target skip a block, which leaves its source one block behind.
    for (const { state, route } of this.#orders.values()) {
      if (state === "running") behind.add(route.source);
    }
    for (const copy of copies) {
      const isDelayed = usesProvenRoute || held.has(copy) || behind.has(copy.peer);
      if (copy.isExcused || !isDelayed || !hasLeft(copy.of)) continue;
      copy.isExcused = true;
      this.#excused++;
      outputs.push({ kind: "excuse", copy: copy.copy });
    }
  }

  #markLateOrders(now: number): void {
    const orders = [...this.#orders.values()];
    const busy = [...new Set(orders.map(({ route }) => route))];
    const late = orders.filter(({ state, route, copy }) => {
      // Routes with the same source or target share its connection.
      const sharers = Math.max(
        busy.filter(({ source }) => source === route.source).length,
        busy.filter(({ target }) => target === route.target).length,
      );
      const deadlineMs = this.#deadlineMs(copy) * (1 + sharers) / 2 +
        orderQueues * this.#queueMs(copy.peer);
      const trialMs = route.isProven ? 0 : connectMs + trialShare * deadlineMs;
      return state === "running" && now - route.progressAt > Math.max(deadlineMs, trialMs);
    });
    for (const order of late) {
      order.state = "late";
      order.lateAt = now;
      restRoute(order.route, now);
    }
  }

  /** Whether a queued copy should come from another owner. Gives the order once that one has it. */
  #awaitsSource(copy: Copy, pass: Pass): boolean {
    const { of: block, order } = copy;
    if (order !== undefined) {
      if (order.state !== "running") return false;
      pass.usesProvenRoute ||= order.route.isProven;
      // An upload must not wait for a trial while the owner's connection is idle.
      return order.route.isProven ||
        this.#copies.values().some((other) => other !== copy && other.peer === copy.peer);
    }
    if (!copy.isFetchable || !this.#gain.mayForward(pass.now)) return false;
    if (pass.stalled.has(copy.peer) || pass.slow.has(copy.peer) && !copy.isHeld) return false;
    // Without another block to send, the uplink is the fastest way.
    const hasOtherWork = pass.unstored > (block.stored.length === 0 ? 1 : 0);
    if (!hasLeft(block)) return hasOtherWork && this.#isDeadEnd(copy, pass);
    const isStored = block.stored.length > 0;
    if (!hasOtherWork && !(isStored && copy.isHeld)) return false;
    const sources = isStored ? block.stored : [...block.copies].filter(isStarted);
    const [route] = sources.flatMap((source) => this.#openRoute(source, copy, pass) ?? [])
      .filter((one) => this.#hasRoom(one, { copy, pass }))
      .sort((one, other) => one.orders - other.orders);
    if (route === undefined) return false;
    if (route.isProven) pass.usesProvenRoute = true;
    else pass.trials.add(route);
    if (isStored) this.#order(copy, route, pass);
    return true;
  }

  /** The route between the owners of two copies, unless it cannot be used now. */
  #openRoute(source: Copy, target: Copy, { now, stalled }: Pass): Route | undefined {
    if (source.peer === target.peer || source.isRelayed || stalled.has(source.peer)) return;
    const route = this.#routes.get({ source: source.peer, target: target.peer });
    return now >= route.restsUntil ? route : undefined;
  }

  #hasRoom(route: Route, { copy, pass }: { copy: Copy; pass: Pass }): boolean {
    if (!route.isProven) {
      const isWorthTrying = copy.isHeld || pass.unsent >= trialBlocksMin;
      return isWorthTrying && route.orders === 0 && !pass.trials.has(route);
    }
    if (copy.of.stored.length === 0) return true;
    const queuedOrders = this.#gain.uplinkRate * routeQueueMs / blockBytesMax;
    const atTarget = this.#orders.values().filter((one) => one.copy.peer === copy.peer).toArray();
    return route.orders < Math.max(routeOrdersMin, queuedOrders) && atTarget.length < ordersMax;
  }

  /** Whether an owner cannot pass the block on, but can get it from another owner that can. */
  #isDeadEnd(copy: Copy, pass: Pass): boolean {
    const others = [...copy.of.copies];
    const isDeadEnd = !others.some((other) => this.#openRoute(copy, other, pass)) &&
      others.some((other) => this.#openRoute(other, copy, pass)?.isProven);
    pass.usesProvenRoute ||= isDeadEnd;
    return isDeadEnd;
  }

  #order(copy: Copy, route: Route, { now, outputs }: Pass): void {
    if (route.orders++ === 0) route.progressAt = now;
    copy.order = { copy, route, state: "running", lateAt: Infinity };
    this.#orders.set(copy.copy, copy.order);
    outputs.push({ kind: "order", copy: copy.copy, source: route.source });
  }

  /** Sends the copy of a late order last, so that it rarely crosses its owner's downlink twice. */
  #holdLateCopies(queued: readonly Copy[], { now, held }: Pass): void {
    const hasWork = new Set(
      queued.filter((copy) => !held.has(copy) && copy.order?.state !== "late")
        .map(({ peer }) => peer),
    );
    for (const copy of queued) {
      if (copy.order?.state !== "late" || !hasWork.has(copy.peer)) continue;
      if (now - copy.order.lateAt < lateDeadlinesMax * this.#deadlineMs(copy)) held.add(copy);
    }
  }

  /** An owner that needs longer to catch up is slow, and the write may leave it to repair. */
  #mayCatchUp(copy: Copy, now: number): boolean {
    return now - this.#heldAt <= 2 * this.#deadlineMs(copy);
  }

  #isOverdue(copy: Copy, now: number): boolean {
    return now - (copy.startedAt ?? now) > 2 * this.#deadlineMs(copy);
  }

  #deadlineMs({ roundTripMs }: Copy): number {
    return overdueBlocks * blockBytesMax / this.#gain.uplinkRate + overdueRoundTrips * roundTripMs;
  }
}

/** The copies of unsent blocks that must wait until an owner has caught up on excused copies. */
function waitingForLaggards(queued: readonly Copy[], pass: Pass): Copy[] {
  const { held, stalled, usesProvenRoute } = pass;
  const owed = queued.filter((copy) => copy.isExcused && !held.has(copy));
  const laggards = ownersWithMoreThan(usesProvenRoute ? 1 : 0, owed);
  const isBehind = ({ peer }: Copy) => laggards.has(peer) && !stalled.has(peer);
  return queued.filter(({ of }) => !hasLeft(of) && of.copies.values().some(isBehind));
}

/** The owners of more than `count` of these copies, among those whose block has left. */
function ownersWithMoreThan(count: number, copies: readonly Copy[]): Set<NodeId> {
  const byOwner = Map.groupBy(copies.filter(({ of }) => hasLeft(of)), ({ peer }) => peer);
  return new Set([...byOwner].filter(([, own]) => own.length > count).map(([peer]) => peer));
}

function isStarted({ startedAt }: Copy): boolean {
  return startedAt !== undefined;
}

/** Whether some owner has the block, or is receiving it from this node. */
function hasLeft({ stored, copies }: Block): boolean {
  return stored.length > 0 || copies.values().some(isStarted);
}
