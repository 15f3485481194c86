// Fetches blocks for one pull: first from this node's store, then from holders, last from tabs. The
// fetch plan decides whom to ask and when. This file sends the requests and tells the plan about
// answers and time.
//
// Invariants: all bytes given out match their CID. This file hashes local blocks, and the exchange
// hashes remote ones. Every get() settles. After stop() nothing of this pull runs.

import { hasCode, messageOf, SkyringError } from "../../../shared/base/errors.ts";
import type { Cid, NodeId } from "../../../shared/base/ids.ts";
import {
  fetchHedgesMax,
  fetchPatienceMs,
  fetchRoundsMax,
  fetchSearchMs,
  fetchTimeoutMs,
  replicasDefault,
  wantsPerPeerMax,
} from "../../../shared/base/limits.ts";
import type { BlockStore } from "../../../shared/blocks/block_store.ts";
import { digestOf } from "../../../shared/blocks/cid.ts";
import {
  type FetchInput,
  type FetchOutput,
  FetchPlan,
  type Holder,
} from "../../../shared/blocks/fetch_plan.ts";
import { workIsOver } from "../../../shared/peer/wait.ts";
import { slotOfCid } from "../../../shared/ring/slot.ts";
import { hashBlock } from "./block_hash.ts";
import type { ExtraCopies, ExtraSearch } from "./extra_copies.ts";
import { holdersOf, type HoldersPorts, KnownHolders } from "./holders.ts";
import { untilAborted } from "../../platform/work/until_aborted.ts";

const fetchLimits = {
  perPeerMax: wantsPerPeerMax,
  hedgesMax: fetchHedgesMax,
  requestTimeoutMs: fetchTimeoutMs,
  searchTimeoutMs: fetchSearchMs,
  patienceMs: fetchPatienceMs,
  roundsMax: fetchRoundsMax,
} as const;
/** Shorter than a search, so that one silent member does not cost the answers of the others. */
const haveTimeoutMs = 3_000;
/** The expected time of a holder without a rating. */
const unknownMs = 50;
const typicalBlockBytes = 256 * 1024;

export interface FetchPorts extends HoldersPorts {
  /** The same store without its own hash check, so that each block is hashed only once. */
  readonly unchecked?: BlockStore;
  /** Searches for a block that no member gave. */
  readonly extra?: ExtraCopies;
}

export interface FetchOptions {
  readonly replicas?: number;
  /** Peers that may have the blocks although they do not own them, most likely first. */
  readonly hints?: readonly NodeId[];
  /** Called for each peer that sent wrong bytes. This pull does not ask that peer again. */
  readonly onLiar?: (peer: NodeId) => void;
}

interface Waiting {
  readonly cid: Cid;
  readonly resolve: (bytes: Uint8Array) => void;
  readonly reject: (cause: unknown) => void;
}

/** Blocks for one pull. Call stop() at its end, whatever happened. */
export class BlockFetcher {
  readonly #ports: FetchPorts;
  readonly #options: FetchOptions;
  readonly #plan = new FetchPlan(fetchLimits);
  readonly #known: KnownHolders;
  /** Members that had blocks when the owners did not. The latest is last. */
  readonly #helpers = new Set<NodeId>();
  readonly #extra: ExtraSearch | undefined;
  readonly #end = new AbortController();
  readonly #waiting = new Map<number, Waiting>();
  readonly #requests = new Map<number, AbortController>();
  readonly #arrived = new Map<number, Uint8Array>();
  readonly #running = new Set<Promise<void>>();
  #nextIndex = 0;
  #wakeAt = Infinity;

  constructor(ports: FetchPorts, options: FetchOptions = {}) {
    this.#ports = ports;
    this.#options = options;
    const query = { lease: false, timeoutMs: haveTimeoutMs, signal: this.#end.signal };
    this.#known = new KnownHolders((cids) => holdersOf(ports, cids, query));
    this.#extra = ports.extra?.search(this.#end.signal);
  }

  /**
   * Returns a block's bytes. `hints` are more peers that may have this block.
   * @throws {SkyringError} unavailable, disk_failed, stopped
   */
  async get(cid: Cid, hints: readonly NodeId[] = []): Promise<Uint8Array> {
    return await this.#local(cid) ?? await this.#remote(cid, hints);
  }

  /** Ends all requests; open get() calls fail with `stopped`. */
  async stop(): Promise<void> {
    this.#end.abort(workIsOver);
    for (const waiting of this.#waiting.values()) waiting.reject(workIsOver);
    this.#waiting.clear();
    for (const request of this.#requests.values()) request.abort(workIsOver);
    await Promise.allSettled(this.#running);
  }

  async #local(cid: Cid): Promise<Uint8Array | undefined> {
    const store = this.#ports.unchecked ?? this.#ports.store;
    try {
      const bytes = await store.get(cid);
      if (bytes === undefined) return undefined;
      if (equal(await (this.#ports.hash ?? hashBlock)(bytes), digestOf(cid))) return bytes;
    } catch (cause) {
      if (!hasCode(cause, "corrupt")) throw cause;
    }
    await store.quarantine(cid);
    return undefined;
  }

  #remote(cid: Cid, hints: readonly NodeId[]): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      if (this.#end.signal.aborted) return reject(this.#end.signal.reason);
      const index = this.#nextIndex++;
      this.#waiting.set(index, { cid, resolve, reject });
      this.#step({ kind: "want", index, holders: this.#holdersOf(cid, hints) });
    });
  }

  /** Owners first, then members that helped before, then hints. */
  #holdersOf(cid: Cid, hints: readonly NodeId[]): Holder[] {
    const { ring } = this.#ports;
    const owners = this.#ownersOf(cid).filter((id) => ring.isUsable(id));
    const others = [...[...this.#helpers].reverse(), ...hints, ...this.#options.hints ?? []];
    return [...new Set([...owners, ...others])].filter((id) => id !== ring.self)
      .map((id) => this.#holder(id));
  }

  #ownersOf(cid: Cid): readonly NodeId[] {
    const replicas = this.#options.replicas ?? replicasDefault;
    return this.#ports.ring.placement().ownersOf(slotOfCid(cid), replicas);
  }

  #holder(id: NodeId): Holder {
    const { bytesPerSecond, latencyMs } = this.#ports.exchange.rating(id);
    const expectedMs = bytesPerSecond > 0
      ? latencyMs + 1_000 * typicalBlockBytes / bytesPerSecond
      : unknownMs;
    return { id, expectedMs };
  }

  #step(input: FetchInput): void {
    if (this.#end.signal.aborted) return;
    const { clock } = this.#ports;
    for (const output of this.#plan.step(input, clock.now())) this.#carry(output);
    const wakeAt = this.#plan.wakeAt() ?? Infinity;
    if (wakeAt < this.#wakeAt) this.#run(this.#wake(wakeAt));
  }

  /** Ticks at this time, unless an earlier timer has replaced this one. */
  async #wake(at: number): Promise<void> {
    const { clock } = this.#ports;
    this.#wakeAt = at;
    await clock.sleep(Math.max(1, at - clock.now()), this.#end.signal);
    if (this.#wakeAt !== at) return;
    this.#wakeAt = Infinity;
    this.#step({ kind: "tick" });
  }

  #carry(output: FetchOutput): void {
    if (output.kind === "fetch") {
      this.#run(this.#ask(output));
    } else if (output.kind === "cancel") {
      this.#requests.get(output.request)?.abort();
    } else if (output.kind === "ready") {
      const waiting = this.#take(output.index);
      const bytes = this.#arrived.get(output.request);
      if (bytes !== undefined) waiting?.resolve(bytes);
    } else if (output.kind === "fail") {
      this.#run(this.#lastResort(output.index, output.faults));
    } else if (output.kind === "search") {
      this.#run(this.#find(output.index));
    } else {
      output.kind satisfies "ban";
      this.#options.onLiar?.(output.peer);
    }
  }

  async #ask(fetch: FetchOutput & { kind: "fetch" }): Promise<void> {
    const waiting = this.#waiting.get(fetch.index);
    if (waiting === undefined) return;
    const stop = new AbortController();
    const { request } = fetch;
    this.#requests.set(request, stop);
    const options = { timeoutMs: fetch.timeoutMs, signal: stop.signal };
    try {
      const wanted = this.#ports.exchange.want(fetch.peer, waiting.cid, options);
      const outcome = await untilAborted(wanted, stop.signal);
      if (outcome === undefined || stop.signal.aborted) return;
      if (outcome.ok) {
        this.#arrived.set(request, outcome.bytes);
        this.#step({ kind: "done", request });
      } else {
        this.#step({ kind: "failed", request, fault: outcome.code });
      }
    } catch (cause) {
      // A cancelled request may fail, and nobody waits for it any more.
      if (!stop.signal.aborted) throw cause;
    } finally {
      this.#arrived.delete(request);
      this.#requests.delete(request);
    }
  }

  async #find(index: number): Promise<void> {
    const waiting = this.#waiting.get(index);
    if (waiting === undefined) return;
    const others = [...this.#waiting.values()].map((other) => other.cid);
    const { ring } = this.#ports;
    const isOther = (id: NodeId) => id !== ring.self;
    const found = (await this.#known.find(waiting.cid, others)).filter(isOther);
    for (const id of found) this.#helpers.add(id);
    // The owners may be suspected and therefore not asked. Most are only slow and have the block.
    const sources = found.length > 0 ? found : this.#ownersOf(waiting.cid).filter(isOther);
    this.#step({ kind: "holders", index, holders: sources.map((id) => this.#holder(id)) });
  }

  /** No member gave the block: a tab may have it. */
  async #lastResort(
    index: number,
    faults: Extract<FetchOutput, { kind: "fail" }>["faults"],
  ): Promise<void> {
    const cid = this.#waiting.get(index)?.cid;
    if (cid === undefined) return;
    const others = [...this.#waiting.values()].map((other) => other.cid);
    const bytes = await this.#extra?.get(cid, others);
    const waiting = this.#take(index);
    if (bytes === undefined) waiting?.reject(unavailable(cid, faults));
    else waiting?.resolve(bytes);
  }

  #take(index: number): Waiting | undefined {
    const waiting = this.#waiting.get(index);
    this.#waiting.delete(index);
    return waiting;
  }

  /** Tracks a piece of work until it ends. If it fails, every waiting get() fails. */
  #run(work: Promise<void>): void {
    const owned = work.catch((cause) => {
      if (this.#end.signal.aborted) return;
      for (const index of [...this.#waiting.keys()]) this.#take(index)?.reject(failed(cause));
    }).finally(() => this.#running.delete(owned));
    this.#running.add(owned);
  }
}

function equal(one: Uint8Array, other: Uint8Array): boolean {
  return one.length === other.length && one.every((byte, at) => byte === other[at]);
}

function failed(cause: unknown): SkyringError {
  return cause instanceof SkyringError
    ? cause
    : new SkyringError("internal", `Cannot fetch block: ${messageOf(cause)}`, { cause });
}

function unavailable(cid: Cid, faults: Readonly<Record<string, number>>): SkyringError {
  const met = Object.entries(faults).map(([fault, count]) => `${fault} ${count}`);
  return new SkyringError(
    "unavailable",
    `Cannot fetch block: no holder gave it (${met.join(", ") || "none known"})`,
    { data: { cid, faults: met }, retriable: true },
  );
}
