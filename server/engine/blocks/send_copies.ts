// Makes the copies of a file's blocks, for a push and for a new name. Each block goes to owners
// first, then to stand-ins, until enough nodes confirmed it. At the end the node asks every claimed
// holder again, which also renews the leases. Blocks with too few copies are then fetched and sent
// again. Holders that were asked just now, or were just sent a file's only block, are not asked.
//
// Once a block has two copies or k+1 shards, slow nodes are left to repair (stragglers.ts).
//
// Distant owners may fetch a large leaf from each other instead (forwarder.ts).
//
// With a code, a leaf goes out as shards instead: each node gets the one at its own point.
//
// Invariant: settle() returns copies that were confirmed in its last pass over the blocks, by nodes
// that are still alive.

import { SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import type { Cid, NodeId } from "../../../shared/base/ids.ts";
import { blockBytesMax } from "../../../shared/base/limits.ts";
import { counted } from "../../../shared/base/words.ts";
import type { NewBlock } from "../../../shared/blocks/block_store.ts";
import { codecOf } from "../../../shared/blocks/cid.ts";
import {
  holdersAwaited,
  holdersMinimum,
  holdersQuorum,
} from "../../../shared/upkeep/replication/push_rule.ts";
import { holdersWanted, isShardId, needOf, storedIdOf } from "../../../shared/blocks/shard_id.ts";
import { slotOfCid } from "../../../shared/cluster/ring/slot.ts";
import { workIsOver } from "../../../shared/peer/wait.ts";
import { forEachConcurrent, Semaphore } from "../../platform/work/semaphore.ts";
import { untilAborted } from "../../platform/work/until_aborted.ts";
import { reportProgress } from "../../platform/work/work_progress.ts";
import { CopyLedger } from "./copies.ts";
import { type CopyCount, heldBy, type Holders, type HoldersPorts, weakest } from "./holders.ts";
import { smallBytesMax } from "./line_queue.ts";
import { outsideOnlyZone, pointOf, secondZoneTargets, targetsOf, usableRemotes } from "./place.ts";
import { PresentCopies } from "./present_copies.ts";
import { PushLanes } from "./push_lanes.ts";
import { fetchBlock } from "./pull.ts";
import { encodeShards } from "./shards/coder.ts";
import { type Round, Stragglers } from "./stragglers.ts";
import type { TransferShare } from "./transfer_shares.ts";

const safeCopies = 2;
const sweepMs = 250;
const haveTimeoutMs = 10_000;
const wantTimeoutMs = 10_000;
const retryPausesMs = [100, 400, 1_500] as const;
/**
 * A push with too few nodes also waits as long as it has run, up to this time. So a short cut does
 * not end a long upload.
 */
const patienceMsMax = 30_000;
const topUpAtOnce = 8;
/** A large leaf and its shards. */
const topUpBlockBytes = 2 * blockBytesMax;
const topUpRounds = 3;
/** Far below the time for which a put protects its block. */
const leaseFreshMs = 5_000;
/** A holder rarely dies so soon after it got a block, and could as well die after a question. */
const justSentMs = 250;

export interface SendOptions {
  readonly replicas: number;
  /** Above 1, leaves are stored as shards, of which so many give the leaf. */
  readonly need?: number | undefined;
  /** Whether to wait for every holder, however slow, instead of only a quorum. */
  readonly waitsForAll?: boolean | undefined;
  /** Ends all sending, as stop() does. */
  readonly signal?: AbortSignal | undefined;
  /** Receives the position in the file, from 0 to 1, while missing copies are made. */
  readonly onProgress?: ((share: number) => void) | undefined;
  /** The memory that blocks may take while they are sent again. By default there is no limit. */
  readonly share?: TransferShare;
  /** Gets the whole block of an id that has too few holders. By default its holders are asked. */
  readonly fetch?: (cid: Cid, holders: readonly NodeId[]) => Promise<Uint8Array | undefined>;
}

/** One attempt to give a block its missing holders. */
interface Attempt {
  readonly row: number;
  readonly block: NewBlock;
  readonly round: Round;
  readonly targets: Iterator<NodeId>;
  readonly tried: Set<NodeId>;
  /** The nodes whose copies go through the forwarding plan. */
  readonly planned: readonly NodeId[];
  /** Shards that are made and not sent yet, by their point. */
  readonly shards: Map<number, Uint8Array>;
}

/** The copies of one file's blocks. Always call stop() at the end. */
export class SentCopies {
  readonly #ports: HoldersPorts;
  readonly #options: SendOptions;
  readonly #end = new AbortController();
  /** Aborts with the caller's signal, and with stop(). */
  readonly signal: AbortSignal = this.#end.signal;
  readonly #follow = () => this.fail(this.#options.signal?.reason);
  readonly #stragglers: Stragglers;
  readonly #lanes: PushLanes;
  readonly #ledger: CopyLedger;
  readonly #present: PresentCopies;
  readonly #begunAt: number;
  readonly #sweeper: Promise<void>;
  /** When the first block began to go to nodes, if none had it before. */
  #firstSentAt = -Infinity;
  /** When findHolders() began, and the members at that time. */
  #search: { readonly at: number; readonly members: string } | undefined;

  constructor(ports: HoldersPorts, options: SendOptions) {
    this.#ports = ports;
    this.#options = options;
    // AbortSignal.any() would keep this push in memory until a full collection.
    if (options.signal?.aborted) this.#follow();
    options.signal?.addEventListener("abort", this.#follow);
    const stragglers = this.#stragglers = new Stragglers(ports);
    this.#lanes = new PushLanes(ports, stragglers);
    this.#ledger = new CopyLedger(options.replicas + (options.need ?? 1) + 1);
    this.#present = new PresentCopies(ports, {
      signal: this.signal,
      replicas: options.replicas,
      stragglers,
    });
    this.#begunAt = ports.clock.now();
    this.#sweeper = this.#sweep();
  }

  /** The id under which a block is stored. */
  idOf(cid: Cid): Cid {
    return storedIdOf(cid, this.#options.need ?? 1);
  }

  /** Adds a block without holders. @returns its row */
  add(cid: Cid): number {
    this.#lanes.retryRested();
    return this.#ledger.add(this.idOf(cid));
  }

  /** Finds the holders of all added blocks, and renews their leases. @throws the signal's reason */
  async findHolders(): Promise<void> {
    const ledger = this.#ledger;
    this.#search = { at: this.#ports.clock.now(), members: this.#membersKey() };
    for (const rows of ledger.batches()) {
      const holders = await this.#holdersOf(rows.map((row) => ledger.cidAt(row)));
      this.signal.throwIfAborted();
      rows.forEach((row, at) => holders[at]?.forEach((id) => ledger.confirm(row, id)));
      reportProgress(this.#options.signal);
    }
  }

  async #holdersOf(cids: readonly Cid[]): Promise<Holders> {
    const { ring } = this.#ports;
    const peers = [ring.self, ...usableRemotes(ring)];
    const query = { cids, lease: true, timeoutMs: haveTimeoutMs, signal: this.signal };
    const holdersAt = (at: number, held: ReadonlyMap<NodeId, readonly boolean[]>) =>
      peers.filter((id) => held.get(id)?.[at]);
    const responses = await this.#stragglers.gather(peers, {
      ask: (peer) => heldBy(this.#ports, { ...query, peer }),
      isQuorum: (held) =>
        cids.every((cid, at) => holdersAt(at, held).length >= this.#quorum(needOf(cid))),
    });
    return cids.map((_, at) => holdersAt(at, responses));
  }

  /**
   * Sends one block. Resolves when enough nodes have it, or all nodes that would take it. With
   * `maybePresent`, it asks who has the block already. @returns whether nothing reads `bytes` now
   * @throws {SkyringError} too_few_copies below the minimum; full when only full nodes are the
   * reason
   */
  async send(
    row: number,
    bytes: Uint8Array,
    { maybePresent = false }: { readonly maybePresent?: boolean } = {},
  ): Promise<boolean> {
    const { signal } = this;
    const { replicas } = this.#options;
    const { ring, clock } = this.#ports;
    const cid = this.#ledger.cidAt(row);
    if (maybePresent) {
      for (const id of await this.#present.find(cid)) this.#ledger.confirm(row, id);
    }
    if (row === 0 && this.#ledger.countOf(row) === 0) this.#firstSentAt = clock.now();
    const giveUpAt = clock.now() + Math.min(patienceMsMax, clock.now() - this.#begunAt);
    let isFree = true;
    for (let attempt = 0;; attempt++) {
      const missing = holdersWanted(cid, replicas) - this.#ledger.countOf(row);
      const kind = codecOf(cid) === "raw" ? "leaf" : "inner";
      const block: NewBlock = { cid, bytes, kind };
      const round: Round = { startedAt: clock.now() };
      const shards = this.#firstShards(row, { block, missing });
      const targets = targetsOf(ring, cid);
      const planned = this.#plannedPeers(block);
      const sending: Attempt = { row, block, round, shards, targets, planned, tried: new Set() };
      this.#checkQuorum(sending);
      const copies = Array.from({ length: missing }, () => this.#sendOne(sending));
      await Promise.allSettled(copies); // no copy may run on after an error
      const areFree = await Promise.all(copies);
      isFree &&= areFree.every(Boolean);
      if (!await this.#toSecondZone(sending)) isFree = false;
      const have = this.#ledger.countOf(row);
      const need = needOf(cid);
      const needed = holdersMinimum({ need, replicas }, ring.placement().members.length);
      if (have >= needed || signal.aborted) return isFree && !signal.aborted;
      const failure = this.#tooFew({ need, needed, have });
      const mayWait = failure.retriable && clock.now() < giveUpAt;
      const hasTimedOut = attempt > 0 && clock.now() - round.startedAt >= patienceMsMax;
      if ((attempt >= retryPausesMs.length || hasTimedOut) && !mayWait) throw failure;
      await clock.sleep(retryPausesMs[attempt] ?? retryPausesMs[2], signal);
      this.#lanes.forgive();
    }
  }

  /** Counts again, makes missing copies, and returns the count. @throws as send() */
  async settle(): Promise<CopyCount> {
    for (let round = 0;; round++) {
      const ageMs = this.#ports.clock.now() - (this.#search?.at ?? -Infinity);
      const isFresh = round === 0 && ageMs >= 0 && ageMs < justSentMs;
      // A second pass would take as long as the search, so its results would be no more recent.
      // It is still needed if blocks are moving, and before a conversion deletes the old form.
      const mayStopEarly = round === 0 && !this.#options.waitsForAll &&
        this.#search !== undefined && this.#search.members === this.#membersKey();
      if (!isFresh) await this.#recount({ mayStopEarly });
      const [weak] = this.#weakRows();
      if (weak === undefined) return this.countOf(this.#ledger.distinctRows());
      if (round === topUpRounds) {
        const need = this.#ledger.needAt(weak);
        throw this.#tooFew({ need, needed: this.#needed(need), have: this.#ledger.countOf(weak) });
      }
      this.#lanes.forgive();
      await this.#topUp();
    }
  }

  /** Ends all sending with this reason, as the caller's signal does. */
  fail(reason: unknown): void {
    this.#end.abort(reason);
  }

  /** Ends all sending. Every send() settles. */
  async stop(): Promise<void> {
    this.#options.signal?.removeEventListener("abort", this.#follow);
    this.#end.abort(workIsOver);
    this.#lanes.stop();
    await this.#sweeper;
  }

  /**
   * Tries the shared list of targets until one node confirms.
   * @returns false when a node before it was given up, since its connection may keep the bytes
   */
  async #sendOne(attempt: Attempt): Promise<boolean> {
    const { row, block, round, targets, tried } = attempt;
    const { ring, buffers } = this.#ports;
    const isCoded = isShardId(block.cid);
    const isCandidate = (id: NodeId) => !tried.has(id) && this.#mayGet(id, row);
    const isReplaceable = () => targetsOf(ring, block.cid).some(isCandidate);
    let isFree = true;
    while (!this.signal.aborted) {
      const { done, value: peer } = targets.next();
      if (done) break;
      if (!isCandidate(peer)) continue;
      tried.add(peer);
      // Once a quorum has the block, send no copy to an owner that this write already found slow.
      // That node may have the block already, or be fetching it through repair.
      if (round.quorum !== undefined && this.#isDeferredOwner(peer, block.cid)) break;
      const bytes = isCoded ? this.#shardAt(pointOf(ring, peer), attempt) : block.bytes;
      if (bytes === undefined) continue;
      const onStored = () => {
        if (isCoded) buffers?.free(bytes);
        this.#ledger.confirm(row, peer);
        this.#checkQuorum(attempt);
      };
      const isStandIn = !this.#isOwner(peer, block.cid);
      const addsZone = () => outsideOnlyZone(ring, this.#ledger.holdersOf(row))(peer);
      const outcome = await this.#lanes.send({
        peer,
        round,
        block: { ...block, bytes },
        isPlanned: attempt.planned.includes(peer),
        isStandIn,
        isShard: isCoded,
        addsZone,
        isReplaceable,
        onStored,
      });
      if (outcome !== "stored") isFree = isCoded;
      // "deferred" means that the write stopped waiting for a slow node. If that node owns the
      // block, repair will deliver its copy. If it does not, continue with another node.
      if (outcome === "stored" || outcome === "deferred" && !isStandIn) break;
    }
    return isFree;
  }

  /** Small blocks overtake the queues anyway, and a copy that is left to repair needs no plan. */
  #plannedPeers({ cid, bytes }: NewBlock): NodeId[] {
    if (bytes.length <= smallBytesMax) return [];
    const targets = targetsOf(this.#ports.ring, cid).filter((id) => !this.#lanes.isOut(id))
      .take(holdersWanted(cid, this.#options.replicas)).toArray();
    return this.#stragglers.awaitedAmong(targets, this.#quorum(needOf(cid)));
  }

  #isDeferredOwner(peer: NodeId, cid: Cid): boolean {
    return this.#stragglers.deferred.has(peer) && this.#isOwner(peer, cid);
  }

  #isOwner(peer: NodeId, cid: Cid): boolean {
    const place = { slot: slotOfCid(cid), replicas: holdersWanted(cid, this.#options.replicas) };
    return this.#ports.ring.placement().isOwner(peer, place);
  }

  #checkQuorum({ row, round }: Attempt): void {
    if (this.#ledger.countOf(row) < this.#quorum(this.#ledger.needAt(row))) return;
    this.#stragglers.reachQuorum(round, this.#ledger.holdersOf(row));
  }

  #quorum(need: number): number {
    const { replicas, waitsForAll } = this.#options;
    return waitsForAll ? need + replicas - 1 : holdersQuorum({ need, replicas });
  }

  /**
   * Sends an extra copy to another zone if substitutes for unavailable owners have left all copies
   * in one zone.
   * @returns as #sendOne()
   */
  #toSecondZone(attempt: Attempt): Promise<boolean> | boolean {
    const { row, block: { cid } } = attempt;
    const { replicas } = this.#options;
    if (isShardId(cid) || replicas < safeCopies || this.#ledger.countOf(row) !== replicas) {
      return true;
    }
    const holders = this.#ledger.holdersOf(row);
    const targets = secondZoneTargets(this.#ports.ring, { cid, holders });
    return this.#sendOne({ ...attempt, targets });
  }

  #mayGet(id: NodeId, row: number): boolean {
    return !this.#lanes.isOut(id) && !this.#ledger.has(row, id);
  }

  /** The shards of the nodes that are tried first. Made together, they read the leaf only once. */
  #firstShards(
    row: number,
    { block, missing }: { readonly block: NewBlock; readonly missing: number },
  ): Attempt["shards"] {
    if (!isShardId(block.cid) || missing <= 0) return new Map();
    const { ring, buffers } = this.#ports;
    const points = targetsOf(ring, block.cid).filter((id) => this.#mayGet(id, row)).take(missing)
      .toArray().flatMap((id) => pointOf(ring, id) ?? []);
    const shards = encodeShards({ id: block.cid, leaf: block.bytes }, { points, buffers });
    return new Map(points.map((point, at) => [point, shards[at] as Uint8Array]));
  }

  #shardAt(point: number | undefined, { block, shards }: Attempt): Uint8Array | undefined {
    if (point === undefined) return undefined;
    const made = shards.get(point);
    shards.delete(point);
    const making = { points: [point], buffers: this.#ports.buffers };
    return made ?? encodeShards({ id: block.cid, leaf: block.bytes }, making)[0];
  }

  /**
   * Asks every claimed holder again, renews leases, and removes copies that are not there. With
   * `mayStopEarly`, only a holder's first batch is rechecked, unless blocks are missing from it.
   */
  async #recount(how: { readonly mayStopEarly: boolean }): Promise<void> {
    const sentMs = this.#ports.clock.now() - this.#firstSentAt;
    if (this.#ledger.rows === 1 && sentMs >= 0 && sentMs < justSentMs) return;
    const ledger = this.#ledger;
    const peers = [...ledger.peers];
    const counted = await this.#stragglers.gather(peers, {
      ask: (peer) => this.#recountAt(peer, how).then(() => true),
      isQuorum: (responses) =>
        ledger.distinctRows().every((row) =>
          ledger.holdersOf(row).filter((id) => responses.has(id)).length >=
          this.#quorum(ledger.needAt(row))
        ),
    });
    for (const peer of peers.filter((id) => !counted.has(id))) {
      for (let row = 0; row < ledger.rows; row++) ledger.revoke(row, peer);
    }
  }

  async #recountAt(
    peer: NodeId,
    { mayStopEarly }: { readonly mayStopEarly: boolean },
  ): Promise<void> {
    const { ring, clock } = this.#ports;
    const { signal } = this;
    for (const rows of this.#ledger.batches(peer)) {
      if (signal.aborted) return;
      const cids = rows.map((row) => this.#ledger.cidAt(row));
      const lease = clock.now() - this.#begunAt > leaseFreshMs;
      const query = { peer, cids, lease, timeoutMs: haveTimeoutMs, signal };
      const held = await heldBy(this.#ports, query);
      if (held?.includes(false) && peer !== ring.self) this.#lanes.exclude(peer);
      for (const [at, row] of rows.entries()) if (!held?.[at]) this.#ledger.revoke(row, peer);
      reportProgress(this.#options.signal);
      mayStopEarly &&= held?.every(Boolean) === true;
      if (mayStopEarly) return;
    }
  }

  /** Changes whenever blocks may get other owners. */
  #membersKey(): string {
    const { rule, members } = this.#ports.ring.placement();
    return JSON.stringify([rule, members]);
  }

  /** Counts the confirmed copies of these blocks, and returns the lowest count. */
  countOf(rows: readonly number[]): CopyCount {
    const ledger = this.#ledger;
    const holders = rows.map((row) => ledger.holdersOf(row));
    return weakest(this.#ports, holders, rows.map((row) => ledger.needAt(row)));
  }

  /** The blocks with fewer holders than this push waits for. */
  *#weakRows(): Generator<number> {
    const [copies, shards] = [this.#needed(1), this.#needed(this.#options.need ?? 1)];
    for (let row = 0; row < this.#ledger.rows; row++) {
      if (this.#isWeak(row, this.#ledger.needAt(row) > 1 ? shards : copies)) yield row;
    }
  }

  /**
   * Whether a block needs more copies. Once a quorum has the block, a slow owner counts as having a
   * copy, because it will fetch one through repair.
   */
  #isWeak(row: number, needed: number): boolean {
    const count = this.#ledger.countOf(row);
    if (count >= needed) return false;
    if (count < this.#quorum(this.#ledger.needAt(row))) return true;
    const { ring } = this.#ports;
    const cid = this.#ledger.cidAt(row);
    const { deferred } = this.#stragglers;
    const lacking = [...deferred].filter((id) => !this.#ledger.has(row, id));
    if (count + lacking.filter((id) => this.#isOwner(id, cid)).length >= needed) return false;
    // The write has stopped waiting for the slow nodes in `lacking`, so resending the block to them
    // is pointless. If there are any, resend only if a different node can take a copy.
    return lacking.length === 0 ||
      targetsOf(ring, cid).some((id) => !deferred.has(id) && this.#mayGet(id, row));
  }

  /** Fetches and sends again all blocks with too few holders. */
  async #topUp(): Promise<void> {
    const weak = [...this.#weakRows()];
    const fetch = this.#options.fetch ?? ((cid, holders) => this.#fromHolders(cid, holders));
    const { share } = this.#options;
    const memory = new Semaphore(() =>
      this.signal.aborted || !share ? Infinity : share.windowBytes()
    );
    const sendAgain = async (row: number) => {
      if (this.signal.aborted || !this.#isWeak(row, this.#needed(this.#ledger.needAt(row)))) return;
      this.#options.onProgress?.(row / this.#ledger.rows);
      const bytes = await fetch(this.#ledger.cidAt(row), this.#ledger.holdersOf(row));
      if (bytes !== undefined && await this.send(row, bytes)) this.#ports.buffers?.free(bytes);
    };
    await forEachConcurrent(weak, topUpAtOnce, async (row) => {
      const release = await memory.take(topUpBlockBytes);
      await sendAgain(row).finally(release);
      reportProgress(this.#options.signal);
    });
  }

  async #fromHolders(cid: Cid, holders: readonly NodeId[]): Promise<Uint8Array | undefined> {
    const { store, exchange } = this.#ports;
    const { signal } = this;
    if (isShardId(cid)) {
      const options = { hints: holders, replicas: this.#options.replicas, signal };
      return await undefinedIf("unavailable", fetchBlock(this.#ports, cid, options));
    }
    const local = await store.get(cid);
    if (local !== undefined) return local;
    for (const peer of holders) {
      const wanted = exchange.want(peer, cid, { timeoutMs: wantTimeoutMs, signal });
      const outcome = await untilAborted(wanted, signal);
      if (outcome?.ok) return outcome.bytes;
    }
    return undefined;
  }

  /** As many holders as asked for, or as nodes took all the time, but at least the minimum. */
  #needed(need: number): number {
    const { ring } = this.#ports;
    const { replicas } = this.#options;
    const { members } = ring.placement();
    const willing = members.filter(({ id }) => ring.isUsable(id) && !this.#lanes.wasOut(id)).length;
    return holdersAwaited({ need, replicas }, { members: members.length, willing });
  }

  #tooFew(
    { need, needed, have }: Readonly<Record<"need" | "needed" | "have", number>>,
  ): SkyringError {
    const pieces = counted(needed, need > 1 ? "shard" : "copy");
    const text = `Cannot store file: a block needs at least ${pieces}, but got ${have}`;
    const full = this.#lanes.fullCount();
    if (full > 0 && have + full >= needed) {
      const data = { needed, have, full };
      return new SkyringError("full", `${text}, because ${counted(full, "node", "is")} full`, {
        data,
      });
    }
    const message = `${text}, because too few nodes responded in time; try again`;
    return new SkyringError("too_few_copies", message, { data: { needed, have }, retriable: true });
  }

  async #sweep(): Promise<void> {
    while (!this.signal.aborted) {
      await this.#ports.clock.sleep(sweepMs, this.signal);
      this.#lanes.sweep();
      this.#stragglers.sweep();
    }
    this.#lanes.stop();
  }
}
