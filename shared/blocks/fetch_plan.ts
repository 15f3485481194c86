// Decides for one pull which holder is asked for which block, when, and what follows a failure. It
// asks several holders at once for the wanted blocks, the fastest first.
//
//   wanted -> asked of one holder -> (overdue: asked of a second one too) -> ready
//        \-> failed there -> next holder -> ... -> search everyone -> next -> fail, loudly
//
// The shards of a leaf are fetched in the same way, but it takes answers of several holders. So
// many are asked at once, and one more for each that fails or is late.
//
// A slow or absent holder rests for a while. One that sent wrong bytes is banned for the whole
// pull. A busy one is asked again after a growing pause. The driver must report a result for every
// request and search, since only it can tell a slow transfer from a stalled one.
// Invariants: a block is ready once at most, after a verified answer. No holder has more than
// `perPeerMax` requests. Every wanted block becomes ready or fails after finitely many requests.
// Source of the second request: Dean and Barroso, The Tail at Scale, CACM 2013.

import { assert } from "../base/assert.ts";
import { backoffMs } from "../base/backoff.ts";
import type { NodeId } from "../base/ids.ts";
import {
  createPeer,
  hasRoom,
  isMuchFaster,
  overdueAt,
  overdueMinMs,
  type Peer,
  recordAnswer,
  restPeer,
} from "./fetch_peer.ts";

/** A peer that may have a block, and the expected time for one block from it. */
export interface Holder {
  readonly id: NodeId;
  readonly expectedMs: number;
}

/** Why a request brought no block. */
export type FetchFault = "dont_have" | "busy" | "bad_block" | "unreachable" | "timeout";

export type FetchInput =
  /** Adds a block to the window. `holders`: the most likely first. Indexes only grow. */
  | {
    readonly kind: "want";
    readonly index: number;
    readonly holders: readonly Holder[];
    /** How many different holders must answer. By default one. */
    readonly answers?: number;
  }
  /** The block is not wanted any more. */
  | { readonly kind: "drop"; readonly index: number }
  /** The answer to a search: all peers that claim to hold the block. */
  | { readonly kind: "holders"; readonly index: number; readonly holders: readonly Holder[] }
  /** Verified bytes arrived. */
  | { readonly kind: "done"; readonly request: number }
  | { readonly kind: "failed"; readonly request: number; readonly fault: FetchFault }
  | { readonly kind: "tick" };

export type FetchOutput =
  | {
    readonly kind: "fetch";
    readonly request: number;
    readonly index: number;
    readonly peer: NodeId;
    readonly timeoutMs: number;
  }
  /** The plan does not need this request any more, and ignores reports about it. */
  | { readonly kind: "cancel"; readonly request: number }
  /** All known holders failed. The driver asks everyone, then gives "holders" for this index. */
  | { readonly kind: "search"; readonly index: number }
  | { readonly kind: "ready"; readonly index: number; readonly request: number }
  | { readonly kind: "ban"; readonly peer: NodeId }
  /** No holder gave the block. `faults` counts the failures of its requests. */
  | {
    readonly kind: "fail";
    readonly index: number;
    readonly faults: Readonly<Partial<Record<FetchFault, number>>>;
  };

export interface FetchLimits {
  /** Maximum number of requests at one holder. */
  readonly perPeerMax: number;
  /** Maximum number of second and third requests, for all blocks together. */
  readonly hedgesMax: number;
  readonly requestTimeoutMs: number;
  /** How long after a block's first failed request a new round of retries may still begin. */
  readonly patienceMs: number;
  /** Rounds over holders that failed but sent no wrong bytes. Busy ones get more rounds. */
  readonly roundsMax: number;
}

interface Request {
  readonly id: number;
  readonly peer: Peer;
  readonly task: Task;
  readonly startedAt: number;
  /** Requests at the peer when this one began, including this one. */
  readonly depth: number;
  overdue: boolean;
}

interface Task {
  readonly index: number;
  /** When the first request for this block failed. */
  failedAt: number | undefined;
  readonly candidates: Peer[];
  readonly tried: Set<Peer>;
  /** Holders that have answered, and how many more must. */
  readonly gave: Set<Peer>;
  missing: number;
  /** Holders that failed in this round, but may succeed later. */
  readonly soft: Map<Peer, FetchFault>;
  readonly running: Request[];
  readonly faults: Partial<Record<FetchFault, number>>;
  search: "not yet" | "running" | "done";
  round: number;
  pauseUntil: number;
}

const backoff = { firstMs: 100, maxMs: 1_000 };
const unreachableRestMs = 5_000;
const overdueRestMs = 2_000;
const busyRestMs = 100;
/** Maximum number of requests for one block beyond those that it needs. */
const hedgesPerBlockMax = 2;

/** A plan for one pull. @throws {AssertionError} on limits below 1 */
export class FetchPlan {
  readonly #limits: FetchLimits;
  readonly #isSending: (peer: Peer) => boolean;
  readonly #peers = new Map<NodeId, Peer>();
  /** In order of index, because wants come in order. */
  readonly #tasks = new Map<number, Task>();
  readonly #requests = new Map<number, Request>();
  #lastIndex = -1;
  #lastRequest = 0;
  #wakeAt: number | undefined;

  /** @param stalledMs how long a holder's connection has made no progress, if that is known */
  constructor(limits: FetchLimits, stalledMs?: (peer: NodeId) => number | undefined) {
    this.#isSending = ({ id }) => (stalledMs?.(id) ?? Infinity) < overdueMinMs;
    const isSome = limits.perPeerMax >= 1 && limits.roundsMax >= 1;
    assert(isSome, "a pull asks at least one holder, at least once");
    this.#limits = limits;
  }

  step(input: FetchInput, now: number): readonly FetchOutput[] {
    const outputs: FetchOutput[] = [];
    if (input.kind === "want") this.#want(input);
    else if (input.kind === "drop") this.#drop(input.index, outputs);
    else if (input.kind === "holders") this.#found(input, now);
    else if (input.kind === "done") this.#done(input.request, { now, outputs });
    else if (input.kind === "failed") this.#failed(input.request, input.fault, { now, outputs });
    else input.kind satisfies "tick";
    for (const task of this.#tasks.values()) this.#advance(task, { now, outputs });
    this.#wakeAt = this.#earliest(now);
    return outputs;
  }

  /** When the driver must send the next "tick" event; undefined if no timer is needed. */
  wakeAt(): number | undefined {
    return this.#wakeAt;
  }

  #want(input: FetchInput & { kind: "want" }): void {
    assert(input.index > this.#lastIndex, "blocks are wanted once, in order");
    this.#lastIndex = input.index;
    this.#tasks.set(input.index, {
      index: input.index,
      failedAt: undefined,
      candidates: [...new Set(input.holders.map((holder) => this.#peer(holder)))],
      tried: new Set(),
      gave: new Set(),
      missing: input.answers ?? 1,
      soft: new Map(),
      running: [],
      faults: {},
      search: "not yet",
      round: 0,
      pauseUntil: 0,
    });
  }

  #found(input: FetchInput & { kind: "holders" }, now: number): void {
    const task = this.#tasks.get(input.index);
    if (task === undefined || task.search === "done" || task.search === "not yet") return;
    task.search = "done";
    task.pauseUntil = now;
    for (const peer of input.holders.map((holder) => this.#peer(holder))) {
      if (!task.candidates.includes(peer)) task.candidates.push(peer);
      // A holder that now claims to have the block is asked again, even after a failure.
      if (task.running.some((request) => request.peer === peer)) continue;
      task.tried.delete(peer);
      task.soft.delete(peer);
    }
  }

  #done(id: number, at: Context): void {
    const request = this.#take(id);
    if (request === undefined) return;
    const { peer, task } = request;
    recordAnswer(peer, { elapsedMs: at.now - request.startedAt, depth: request.depth });
    task.gave.add(peer);
    if (--task.missing > 0) return;
    this.#drop(task.index, at.outputs);
    at.outputs.push({ kind: "ready", index: task.index, request: id });
  }

  #drop(index: number, outputs: FetchOutput[]): void {
    for (const { id } of this.#tasks.get(index)?.running.slice() ?? []) {
      this.#take(id);
      outputs.push({ kind: "cancel", request: id });
    }
    this.#tasks.delete(index);
  }

  #failed(id: number, fault: FetchFault, at: Context): void {
    const request = this.#take(id);
    if (request === undefined) return;
    const { peer, task } = request;
    task.failedAt ??= at.now;
    task.faults[fault] = (task.faults[fault] ?? 0) + 1;
    if (fault === "bad_block") {
      if (!peer.banned) at.outputs.push({ kind: "ban", peer: peer.id });
      peer.banned = true;
    } else if (fault !== "dont_have") {
      task.soft.set(peer, fault);
      restPeer(peer, at.now + (fault === "busy" ? busyRestMs : unreachableRestMs));
    }
  }

  #advance(task: Task, at: Context): void {
    if (task.running.length >= task.missing) return this.#hedge(task, at);
    if (task.search === "running" || at.now < task.pauseUntil) return;
    while (task.running.length < task.missing) {
      const peer = this.#choose(task, { now: at.now, hedge: false });
      if (peer === undefined) break;
      this.#start(task, peer, at);
    }
    if (task.running.length >= task.missing) return;
    if (!task.candidates.some((candidate) => isOpen(task, candidate))) this.#exhausted(task, at);
  }

  /** All candidates failed: search, begin another round, or give up. */
  #exhausted(task: Task, at: Context): void {
    if (task.search === "not yet") {
      this.#search(task, at);
      return;
    }
    if (task.running.length > 0) return;
    const soft = [...task.soft].filter(([peer]) => !peer.banned);
    const busy = soft.some(([, fault]) => fault === "busy");
    const patient = at.now - (task.failedAt ?? at.now) < this.#limits.patienceMs;
    const more = patient && (busy || task.round < this.#limits.roundsMax);
    if (soft.length < task.missing || !more) {
      this.#tasks.delete(task.index);
      at.outputs.push({ kind: "fail", index: task.index, faults: task.faults });
      return;
    }
    task.pauseUntil = at.now + backoffMs(task.round, backoff);
    task.round++;
    for (const [peer, fault] of soft) {
      if (fault === "busy" || task.round <= this.#limits.roundsMax) task.tried.delete(peer);
    }
    task.soft.clear();
  }

  #search(task: Task, at: Context): void {
    task.search = "running";
    at.outputs.push({ kind: "search", index: task.index });
  }

  /** If too few requests of a block are in time, asks another holder too, or searches for one. */
  #hedge(task: Task, at: Context): void {
    let inTime = 0;
    for (const request of task.running) {
      if (at.now < overdueAt(request) || this.#isWorthWaiting(request, at.now)) inTime++;
      else if (!request.overdue) {
        request.overdue = true;
        restPeer(request.peer, at.now + overdueRestMs);
      }
    }
    if (inTime >= task.missing || hedgesOf(task) >= hedgesPerBlockMax) return;
    if (!task.candidates.some((peer) => isOpen(task, peer))) {
      if (task.search === "not yet") this.#search(task, at);
      return;
    }
    const hedges = this.#tasks.values().reduce((sum, one) => sum + hedgesOf(one), 0);
    if (hedges >= this.#limits.hedgesMax) return;
    const peer = this.#choose(task, { now: at.now, hedge: true });
    if (peer === undefined) return;
    this.#start(task, peer, at);
    this.#hedge(task, at);
  }

  /**
   * Whether to keep waiting for an overdue block request: its peer is still sending data, and no
   * other peer with the block is known to be much faster.
   */
  #isWorthWaiting({ peer, task, startedAt }: Request, now: number): boolean {
    return this.#isSending(peer) &&
      !task.candidates.some((other) => isOpen(task, other) && isMuchFaster(other, now - startedAt));
  }

  /** The candidate that should answer first. Resting ones are used only if no other is left. */
  #choose(task: Task, options: { now: number; hedge: boolean }): Peer | undefined {
    const open = task.candidates.filter((peer) => isOpen(task, peer));
    const awake = open.filter((peer) => peer.restUntil <= options.now);
    const from = awake.length > 0 || options.hedge ? awake : open;
    const floorMs = this.#quickestMs();
    const costOf = (peer: Peer) => Math.max(floorMs, peer.serviceMs) * (peer.inFlight + 1);
    let best: Peer | undefined;
    for (const peer of from) {
      if (!hasRoom(peer, this.#limits.perPeerMax)) continue;
      const isBetter = best === undefined ||
        (costOf(peer) - costOf(best) || peer.asked - best.asked) < 0;
      if (isBetter) best = peer;
    }
    return best;
  }

  /**
   * The best time per block that a holder has just shown; 0 before the first answer. No holder is
   * expected to beat it, or the one with the most outdated estimate would get all requests.
   */
  #quickestMs(): number {
    let quickestMs = Infinity;
    for (const { lastServiceMs = Infinity } of this.#peers.values()) {
      quickestMs = Math.min(quickestMs, lastServiceMs);
    }
    return quickestMs === Infinity ? 0 : quickestMs;
  }

  #start(task: Task, peer: Peer, at: Context): void {
    peer.inFlight++;
    peer.asked++;
    task.tried.add(peer);
    const request: Request = {
      id: ++this.#lastRequest,
      peer,
      task,
      startedAt: at.now,
      depth: peer.inFlight,
      overdue: false,
    };
    task.running.push(request);
    this.#requests.set(request.id, request);
    at.outputs.push({
      kind: "fetch",
      request: request.id,
      index: task.index,
      peer: peer.id,
      timeoutMs: this.#limits.requestTimeoutMs,
    });
  }

  /** Removes a request from all lists. undefined when it had ended before. */
  #take(id: number): Request | undefined {
    const request = this.#requests.get(id);
    if (request === undefined) return undefined;
    this.#requests.delete(id);
    request.peer.inFlight--;
    const { running } = request.task;
    running.splice(running.indexOf(request), 1);
    return request;
  }

  #peer(holder: Holder): Peer {
    let peer = this.#peers.get(holder.id);
    if (peer === undefined) {
      // Each fault lowers a holder's rating, so its estimate can reach weeks.
      peer = createPeer(holder.id, Math.min(holder.expectedMs, this.#limits.requestTimeoutMs));
      this.#peers.set(holder.id, peer);
    }
    return peer;
  }

  #earliest(now: number): number | undefined {
    let earliest: number | undefined;
    const note = (time: number) => {
      if (time > now && (earliest === undefined || time < earliest)) earliest = time;
    };
    for (const task of this.#tasks.values()) {
      note(task.pauseUntil);
      // While another holder is late, these may be asked next.
      for (const peer of task.candidates) note(peer.restUntil);
    }
    for (const request of this.#requests.values()) {
      note(overdueAt(request) > now ? overdueAt(request) : now + overdueMinMs);
    }
    return earliest;
  }
}

interface Context {
  readonly now: number;
  readonly outputs: FetchOutput[];
}

function isOpen(task: Task, peer: Peer): boolean {
  return !peer.banned && !task.tried.has(peer) && !task.gave.has(peer);
}

function hedgesOf(task: Task): number {
  return Math.max(0, task.running.length - task.missing);
}
