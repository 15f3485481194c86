// Fetches blocks for one pull: first from this node's store, then from holders, last from tabs. The
// fetch plan decides whom to ask and when. This file sends the requests and tells the plan about
// answers and time.
//
// A leaf may be stored whole, or as the shards of some code. The fetcher begins with the form that
// the caller names or that gave the last leaf. A search asks for all forms, and goes on with
// another one if that has enough holders.
//
// Invariants: all bytes given out match their CID. This file hashes local blocks, and the exchange
// hashes remote ones. Every get() settles. After stop() nothing of this pull runs.

import { equals } from "uint8arrays/equals";
import { hasCode, messageOf, SkyringError } from "../../../shared/base/errors.ts";
import type { Cid, NodeId } from "../../../shared/base/ids.ts";
import {
  fetchHedgesMax,
  fetchPatienceMs,
  fetchRoundsMax,
  fetchTimeoutMs,
  ownersMax,
  replicasDefault,
  silenceMsMax,
  wantsPerPeerMax,
} from "../../../shared/base/limits.ts";
import { codecOf, digestOf } from "../../../shared/blocks/cid.ts";
import {
  type FetchInput,
  type FetchOutput,
  FetchPlan,
  type Holder,
} from "../../../shared/blocks/fetch_plan.ts";
import {
  holdersWanted,
  isShardId,
  needOf,
  storedIdOf,
  wholeCidOf,
} from "../../../shared/blocks/shard_id.ts";
import type { ExchangeOptions } from "../../../shared/peer/block_exchange.ts";
import { workIsOver } from "../../../shared/peer/wait.ts";
import { slotOfCid } from "../../../shared/cluster/ring/slot.ts";
import { hashBlock } from "./block_hash.ts";
import type { FindHolders } from "./dht_holders.ts";
import type { ExtraCopies, ExtraSearch } from "./extra_copies.ts";
import { formsOf, KnownHolders, searchHolders } from "./holders.ts";
import { pointOfShard } from "./shards/shard_format.ts";
import { type HeldShard, leafFrom, ownShard, type ShardPorts } from "./shards/shard_transfer.ts";
import { untilAborted } from "../../platform/work/until_aborted.ts";

const fetchLimits = {
  perPeerMax: wantsPerPeerMax,
  hedgesMax: fetchHedgesMax,
  requestTimeoutMs: fetchTimeoutMs,
  patienceMs: fetchPatienceMs,
  roundsMax: fetchRoundsMax,
} as const;
/**
 * The timeout for asking nodes which blocks they have. The search waits for all nodes, so one
 * unresponsive node delays it by this long.
 */
const haveTimeoutMs = 3_000;
/** The expected time of a holder without a rating. */
const unknownMs = 50;
/** A new TCP connection needs about this many round trips for a typical block. */
const slowStartTrips = 5;
const typicalBlockBytes = 256 * 1024;

export interface FetchPorts extends ShardPorts {
  /** Searches for a block that no member gave. */
  readonly extra?: ExtraCopies;
  /** Asked once in a pull, before all members are. */
  readonly findHolders?: FindHolders;
}

export interface FetchOptions {
  readonly replicas?: number;
  /** The form of the leaves, as their record has it. Without it, the fetcher finds out. */
  readonly need?: number | undefined;
  /** Peers that may have the blocks although they do not own them, most likely first. */
  readonly hints?: readonly NodeId[];
  /** Returns the request option that marks a block's fetch as low-priority repair traffic. */
  readonly repairOf?: (id: Cid) => ExchangeOptions["repair"];
  /** Called for each peer that sent wrong bytes. This pull does not ask that peer again. */
  readonly onLiar?: (peer: NodeId) => void;
}

/** One call of get(). */
interface Sought {
  /** The ids under which the block was asked for. */
  readonly tried: Cid[];
  /** Whether it has waited for silent members already. */
  readonly hasWaited?: boolean;
  readonly resolve: (bytes: Uint8Array) => void;
  readonly reject: (cause: unknown) => void;
}

/** A block that the plan fetches in one form. */
interface Waiting extends Sought {
  /** Its CID, or the id of its shards. */
  readonly cid: Cid;
  /** What has arrived from others: the block, or shards at different points. */
  readonly arrived: HeldShard[];
  /** This node's shard, which is read meanwhile. */
  readonly own:
    | { readonly point: number; readonly read: Promise<HeldShard | undefined> }
    | undefined;
}

type Faults = Extract<FetchOutput, { kind: "fail" }>["faults"];

/** Blocks for one pull. Call stop() at its end, whatever happened. */
export class BlockFetcher {
  readonly #ports: FetchPorts;
  readonly #options: FetchOptions;
  readonly #plan = new FetchPlan(fetchLimits, (peer) => this.#ports.exchange.stalledMs?.(peer));
  readonly #known: KnownHolders;
  /** Members that had blocks when the owners did not. The latest is last. */
  readonly #helpers = new Set<NodeId>();
  readonly #extra: ExtraSearch | undefined;
  readonly #end = new AbortController();
  readonly #waiting = new Map<number, Waiting>();
  readonly #requests = new Map<number, AbortController>();
  /** Holders of wrong shards. They are asked again only when a search needs them. */
  readonly #wrong = new Set<NodeId>();
  readonly #running = new Set<Promise<void>>();
  #need: number | undefined;
  #hasSearched = false;
  /** Whether a member that runs has left a question of this pull without an answer. */
  #metSilence = false;
  #hasAskedDht = false;
  #nextIndex = 0;
  #wakeAt = Infinity;

  constructor(ports: FetchPorts, options: FetchOptions = {}) {
    this.#ports = ports;
    this.#options = options;
    this.#need = options.need;
    const { signal } = this.#end;
    const query = { lease: false, anyPoint: true, timeoutMs: haveTimeoutMs, signal };
    this.#known = new KnownHolders(async (cids) => {
      const { holders, silent } = await searchHolders(ports, cids, query);
      this.#metSilence ||= silent.length > 0;
      return holders;
    });
    this.#extra = ports.extra?.search(this.#end.signal);
  }

  /**
   * Returns a block's bytes; for a shard id, the whole leaf. `hints` are more peers to ask.
   * @throws {SkyringError} unavailable, disk_failed, stopped
   */
  async get(cid: Cid, hints: readonly NodeId[] = []): Promise<Uint8Array> {
    return await localBlock(this.#ports, cid) ?? await this.getRemote(cid, hints);
  }

  /** Whether the leaves come as shards, as far as that is known. */
  get isCoded(): boolean {
    return (this.#need ?? 1) > 1;
  }

  /** Whether some block was not on this node's disk. */
  get needsPeers(): boolean {
    return this.#nextIndex > 0;
  }

  /** Ends all requests; open get() calls fail with `stopped`. */
  async stop(): Promise<void> {
    this.#end.abort(workIsOver);
    for (const waiting of this.#waiting.values()) waiting.reject(workIsOver);
    this.#waiting.clear();
    for (const request of this.#requests.values()) request.abort(workIsOver);
    await Promise.allSettled(this.#running);
  }

  /** Fetches a block from other peers, without looking for a local copy. @throws as get() */
  getRemote(cid: Cid, hints: readonly NodeId[] = []): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      this.#begin({ tried: [], resolve, reject }, { id: this.#firstForm(cid), hints });
    });
  }

  /** Without other knowledge, a shard on this node tells the form. */
  #firstForm(cid: Cid): Cid {
    if (isShardId(cid)) return cid;
    if (this.#need !== undefined) return storedIdOf(cid, this.#need);
    const { ring, store } = this.#ports;
    return formsOf(ring, cid).find((id) => id !== cid && store.sizeOf(id) !== undefined) ?? cid;
  }

  /** Gives a block to the plan, in one form. This node's own shard is the first. */
  #begin(
    sought: Sought,
    { id, hints }: { readonly id: Cid; readonly hints: readonly NodeId[] },
  ): void {
    if (this.#end.signal.aborted) return sought.reject(this.#end.signal.reason);
    sought.tried.push(id);
    const point = isShardId(id) ? this.#ports.store.pointOf(id) : undefined;
    const own = point === undefined ? undefined : { point, read: ownShard(this.#ports, id) };
    const index = this.#nextIndex++;
    this.#waiting.set(index, { ...sought, cid: id, arrived: [], own });
    if (own !== undefined) this.#run(own.read.then(() => undefined));
    const answers = needOf(id) - (own === undefined ? 0 : 1);
    this.#step({ kind: "want", index, answers, holders: this.#holdersOf(id, hints) });
  }

  /** Owners first, then members that helped before, then hints. */
  #holdersOf(cid: Cid, hints: readonly NodeId[]): Holder[] {
    const { ring } = this.#ports;
    const owners = this.#ownersOf(cid).filter((id) => ring.isUsable(id));
    const others = [...[...this.#helpers].reverse(), ...hints, ...this.#options.hints ?? []];
    return [...new Set([...owners, ...others])]
      .filter((id) => id !== ring.self && !this.#wrong.has(id)).map((id) => this.#holder(id));
  }

  #ownersOf(cid: Cid): readonly NodeId[] {
    const wanted = holdersWanted(cid, this.#options.replicas ?? replicasDefault);
    return this.#ports.ring.placement().ownersOf(slotOfCid(cid), Math.min(ownersMax, wanted));
  }

  #holder(id: NodeId): Holder {
    const { bytesPerSecond, latencyMs } = this.#ports.exchange.rating(id);
    const expectedMs = bytesPerSecond > 0
      ? latencyMs + 1_000 * typicalBlockBytes / bytesPerSecond
      : unknownMs + slowStartTrips * (this.#ports.exchange.roundTripMs?.(id) ?? 0);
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
      this.#ready(output.index);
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
    const repair = this.#options.repairOf?.(waiting.cid);
    const options = { timeoutMs: fetch.timeoutMs, signal: stop.signal, repair };
    try {
      const wanted = this.#ports.exchange.want(fetch.peer, waiting.cid, options);
      const outcome = await untilAborted(wanted, stop.signal);
      if (outcome === undefined || stop.signal.aborted) return;
      if (outcome.ok && isNews(waiting, outcome.bytes)) {
        waiting.arrived.push({ holder: fetch.peer, bytes: outcome.bytes });
        this.#step({ kind: "done", request });
      } else {
        // A damaged shard bans nobody: each later leaf needs k holders, and may need this one.
        const isUseless = outcome.ok || outcome.code === "bad_block" && isShardId(waiting.cid);
        this.#step({ kind: "failed", request, fault: isUseless ? "dont_have" : outcome.code });
      }
    } catch (cause) {
      // A cancelled request may fail, and nobody waits for it any more.
      if (!stop.signal.aborted) throw cause;
    } finally {
      this.#requests.delete(request);
    }
  }

  #ready(index: number): void {
    const waiting = this.#waiting.get(index);
    const [first] = waiting?.arrived ?? [];
    if (waiting === undefined || first === undefined) return;
    if (isShardId(waiting.cid)) this.#run(this.#decode(index, waiting));
    else this.#give(index, first.bytes);
  }

  async #decode(index: number, { cid: id, arrived, own }: Waiting): Promise<void> {
    const shards = [await own?.read, ...arrived].filter((shard) => shard !== undefined);
    const { signal } = this.#end;
    const { leaf, wrong, metSilence = false } = await leafFrom(this.#ports, { id, shards, signal });
    this.#metSilence ||= metSilence;
    for (const holder of wrong) this.#wrong.add(holder);
    if (leaf === undefined) await this.#lastResort(index, { bad_block: 1 });
    else this.#give(index, leaf);
  }

  #give(index: number, bytes: Uint8Array): void {
    const waiting = this.#take(index);
    if (waiting === undefined) return;
    if (codecOf(waiting.cid) === "raw") this.#need = needOf(waiting.cid);
    waiting.resolve(bytes);
  }

  async #find(index: number): Promise<void> {
    const waiting = this.#waiting.get(index);
    if (waiting === undefined) return;
    const { cid } = waiting;
    const asksDht = !this.#hasAskedDht && !isShardId(cid);
    this.#hasAskedDht = true;
    const named = asksDht && await this.#ports.findHolders?.(cid, this.#end.signal) || [];
    // The DHT's holder may fail, too. Then the last resort asks all members for this id.
    if (named.length > 0) waiting.tried.splice(waiting.tried.indexOf(cid), 1);
    const found = named.length > 0 ? named : await this.#search(cid);
    const isEnough = found.length >= needOf(cid);
    if (!isEnough && await this.#triesOtherForm(index)) return;
    const isOther = (id: NodeId) => id !== this.#ports.ring.self;
    for (const id of found.filter(isOther)) this.#helpers.add(id);
    // The owners may be suspected and therefore not asked. Most are only slow and have the block.
    const sources = (isEnough ? found : [...found, ...this.#ownersOf(cid)]).filter(isOther);
    this.#step({ kind: "holders", index, holders: sources.map((id) => this.#holder(id)) });
  }

  /** Who holds an id. The same question asks for all forms of all waiting blocks. */
  async #search(id: Cid): Promise<readonly NodeId[]> {
    const { ring } = this.#ports;
    this.#hasSearched = true;
    const ids = this.#waiting.values().flatMap(({ cid }) => formsOf(ring, wholeCidOf(cid)));
    const found = await this.#known.find(id, ids);
    return isShardId(id) ? found : found.filter((holder) => holder !== ring.self);
  }

  /** Goes on with another form that has enough holders. @returns false if the block still waits */
  async #triesOtherForm(index: number): Promise<boolean> {
    const waiting = this.#waiting.get(index);
    if (waiting === undefined) return true;
    for (const id of formsOf(this.#ports.ring, wholeCidOf(waiting.cid))) {
      const hints = waiting.tried.includes(id) ? [] : await this.#search(id);
      if (!this.#waiting.has(index)) return true;
      if (hints.length < needOf(id)) continue;
      this.#waiting.delete(index);
      this.#step({ kind: "drop", index });
      this.#begin(waiting, { id, hints });
      return true;
    }
    return false;
  }

  /** No member gave the block. It may have another form, or lie with a tab or a silent member. */
  async #lastResort(index: number, faults: Faults): Promise<void> {
    if (await this.#triesOtherForm(index)) return;
    const id = this.#waiting.get(index)?.cid;
    if (id === undefined) return;
    const others = [...this.#waiting.values()].map((other) => wholeCidOf(other.cid));
    const bytes = await this.#extra?.get(wholeCidOf(id), others);
    const held = bytes === undefined ? await this.#heldAfterSilence(index) : undefined;
    const waiting = this.#take(index);
    if (waiting === undefined) return;
    if (bytes !== undefined) waiting.resolve(bytes);
    else if (held !== undefined) this.#begin({ ...waiting, hasWaited: true }, held);
    else waiting.reject(unavailable(id, faults));
  }

  /** Waits until silent members answer or are dead. @returns a form that has enough holders then */
  async #heldAfterSilence(
    index: number,
  ): Promise<{ id: Cid; hints: readonly NodeId[] } | undefined> {
    const waiting = this.#waiting.get(index);
    if (waiting === undefined || waiting.hasWaited || !this.#metSilence) return undefined;
    const { ring, clock } = this.#ports;
    const ids = [...new Set([waiting.cid, ...formsOf(ring, wholeCidOf(waiting.cid))])];
    const { holders } = await searchHolders(this.#ports, ids, {
      lease: false,
      anyPoint: true,
      signal: this.#end.signal,
      waitsUntil: clock.now() + silenceMsMax,
    });
    return ids.map((id, at) => ({ id, hints: holders[at] ?? [] }))
      .find(({ id, hints }) => hints.length >= needOf(id));
  }

  #take(index: number): Waiting | undefined {
    const waiting = this.#waiting.get(index);
    this.#waiting.delete(index);
    if (waiting !== undefined && this.#hasSearched) {
      for (const id of formsOf(this.#ports.ring, wholeCidOf(waiting.cid))) this.#known.forget(id);
    }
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

/**
 * Reads and verifies this node's whole copy of a block. A damaged copy is quarantined.
 * @throws {SkyringError} disk_failed, stopped
 */
export async function localBlock(ports: FetchPorts, id: Cid): Promise<Uint8Array | undefined> {
  const store = ports.unchecked ?? ports.store;
  const cid = wholeCidOf(id);
  try {
    const bytes = await store.get(cid);
    if (bytes === undefined) return undefined;
    if (equals(await (ports.hash ?? hashBlock)(bytes), digestOf(cid))) {
      store.noteHashed?.(cid, bytes);
      return bytes;
    }
  } catch (cause) {
    if (!hasCode(cause, "corrupt")) throw cause;
  }
  await store.quarantine(cid);
  return undefined;
}

/** A member that joined again may have the same shard as another one. */
function isNews({ arrived, own }: Waiting, bytes: Uint8Array): boolean {
  const point = pointOfShard(bytes);
  return point !== own?.point && arrived.every((other) => pointOfShard(other.bytes) !== point);
}

function failed(cause: unknown): SkyringError {
  return cause instanceof SkyringError
    ? cause
    : new SkyringError("internal", `Cannot fetch block: ${messageOf(cause)}`, { cause });
}

function unavailable(id: Cid, faults: Readonly<Record<string, number>>): SkyringError {
  const met = Object.entries(faults).map(([fault, count]) => `${fault} ${count}`);
  const state = isShardId(id)
    ? `fewer than ${needOf(id)} nodes returned a valid shard`
    : "no online node has an intact copy";
  return new SkyringError(
    "unavailable",
    `Cannot fetch block: ${state}${met.length > 0 ? ` (${met.join(", ")})` : ""}`,
    { data: { cid: wholeCidOf(id), faults: met }, retriable: true },
  );
}
