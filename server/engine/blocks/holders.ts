// Finds the holders of blocks: one question asks many peers about many blocks. Copy counts,
// repairs, pushes and pulls use it. KnownHolders keeps the answers for a caller that searches block
// by block.

import { backoffMs } from "../../../shared/base/backoff.ts";
import type { Cid, NodeId } from "../../../shared/base/ids.ts";
import { haveCidsMax } from "../../../shared/base/limits.ts";
import type { BlockStore } from "../../../shared/blocks/block_store.ts";
import type { LaggingPeers } from "../../../shared/blocks/lagging_peers.ts";
import { holdersWanted, needOf, shardIdsOf } from "../../../shared/blocks/shard_id.ts";
import { livePeerTimeouts } from "../../../shared/peer/block_deadline.ts";
import type { BlockExchange } from "../../../shared/peer/block_exchange.ts";
import { heldIn } from "../../../shared/peer/held_blocks.ts";
import { copiesOf } from "../../../shared/upkeep/replication/shard_rule.ts";
import type { Clock } from "../../platform/work/clock.ts";
import { untilAborted } from "../../platform/work/until_aborted.ts";
import type { BlockHasher } from "./block_hash.ts";
import type { BufferPool } from "./buffer_pool.ts";
import type { HaveBatches, Held } from "./have_batches.ts";
import { hasShards, incompleteMembers, type RingView, usableRemotes } from "./place.ts";
import { slotOfCid } from "../../../shared/cluster/ring/slot.ts";

export interface HoldersPorts {
  readonly ring: RingView;
  readonly store: BlockStore;
  readonly exchange: BlockExchange;
  readonly clock: Clock;
  /** Buffers for blocks; new memory without it. */
  readonly buffers?: BufferPool;
  /** The peers that delayed earlier writes. If omitted, each write detects slow peers anew. */
  readonly lagging?: LaggingPeers;
  /** Combines short `have` queries. By default, each query is a separate message. */
  readonly batches?: HaveBatches;
  /** By default, blocks are hashed on this thread. */
  readonly hash?: BlockHasher;
}

/** Who holds each of some blocks, in the order of the blocks. */
export type Holders = readonly (readonly NodeId[])[];

/** The holders that answered, and the members that may be holders too: they run, but did not. */
export interface FoundHolders {
  readonly holders: Holders;
  readonly silent: readonly NodeId[];
}

/** How to ask. `lease` renews the leases of held blocks. `timeoutMs` is for one list of blocks. */
export interface HoldersQuery {
  readonly lease: boolean;
  /** Whether a shard counts although its point is not its holder's: it can still be read. */
  readonly anyPoint?: boolean;
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
}

interface PeerQuery extends HoldersQuery {
  readonly peer: NodeId;
  readonly cids: readonly Cid[];
}

/** The fewest copies and the fewest zones of any block. */
export interface CopyCount {
  readonly least: number;
  readonly zones: number;
  /** Set if the numbers rely on the states of the nodes, because not every block was looked up. */
  readonly estimated?: true;
  /** Set for an estimate while nodes are offline or lack blocks: the file may be unreadable. */
  readonly uncertain?: true;
}

const haveTimeoutMs = 5_000;
const busyBackoff = { firstMs: 100, maxMs: 1_000 };
/** Longer queries gain little from sharing a message. */
const batchedCidsMax = 16;
/** How often a question that takes long looks whether the peer can still be used. */
const lookMs = 250;
/** The index of this many blocks is assumed to stay in memory, even on a small machine. */
const cachedBlocksMax = 200_000;

/** Whether the largest member may have to seek for each block that it looks up. */
export function areLookupsCostly({ ring, store }: Pick<HoldersPorts, "ring" | "store">): boolean {
  const { members } = ring.placement();
  const largest = Math.max(...members.map(({ capacity }) => capacity));
  const own = members.find(({ id }) => id === ring.self)?.capacity || largest;
  return store.use().blocks * largest / own > cachedBlocksMax;
}

/** Asks this node and every usable member which blocks they hold. @throws as the store */
export async function holdersOf(
  ports: HoldersPorts,
  cids: readonly Cid[],
  query: HoldersQuery,
): Promise<Holders> {
  return (await searchHolders(ports, cids, query)).holders;
}

/**
 * The same for a caller that concludes something from too few holders: it also names the silent
 * members. Until the time `waitsUntil`, they are asked again. @throws as the store
 */
export async function searchHolders(
  ports: HoldersPorts,
  cids: readonly Cid[],
  { waitsUntil = -Infinity, ...query }: HoldersQuery & { readonly waitsUntil?: number },
): Promise<FoundHolders> {
  const { ring, clock } = ports;
  const mayAnswer = (id: NodeId) => ring.isUsable(id) || ring.isSilent?.(id) === true;
  const others = ring.placement().members.map(({ id }) => id)
    .filter((id) => id !== ring.self && mayAnswer(id));
  const silent: NodeId[] = [];
  const holders = await askPeers([ring.self, ...others], cids, async (peer, some) => {
    for (;;) {
      const held = await heldBy(ports, { ...query, peer, cids: some });
      if (held !== undefined || !mayAnswer(peer)) return held;
      if (query.signal?.aborted || clock.now() >= waitsUntil) return void silent.push(peer);
      await clock.sleep(lookMs, query.signal);
    }
  });
  return { holders, silent };
}

/**
 * As holdersOf(), but believes owners that report that they lack nothing, which spares their disks
 * a lookup for each block. Use the result only for display: a report can be some seconds old.
 */
export async function presumedHolders(
  ports: HoldersPorts,
  blocks: readonly { readonly id: Cid; readonly replicas: number }[],
): Promise<Holders> {
  const { ring } = ports;
  const incomplete = incompleteMembers(ring);
  const placed = ring.placement();
  const rows = blocks.map(({ id, replicas }) => {
    const owners = placed.ownersOf(slotOfCid(id), holdersWanted(id, replicas));
    const holders = owners.filter((owner) => !incomplete.includes(owner));
    return { id, holders, isOpen: holders.length < owners.length };
  });
  await Promise.all([ring.self, ...usableRemotes(ring)].map(async (peer) => {
    const open = rows.filter(({ isOpen, holders }) => isOpen && !holders.includes(peer));
    const ask = (_: NodeId, cids: readonly Cid[]) => heldBy(ports, { peer, cids, lease: false });
    const found = await askPeers([peer], open.map(({ id }) => id), ask);
    open.forEach(({ holders }, index) => holders.push(...found[index] ?? []));
  }));
  return rows.map(({ holders }) => holders);
}

/** The ids under which the pool may store a block: its CID first, then those of its shards. */
export function formsOf(ring: RingView, cid: Cid): Cid[] {
  return hasShards(ring) ? [cid, ...shardIdsOf(cid)] : [cid];
}

/** As holdersOf(), for blocks in any form. Shards count only where they are enough for a leaf. */
export async function sourcesOf(ports: HoldersPorts, cids: readonly Cid[]): Promise<Holders> {
  const forms = cids.map((cid) => formsOf(ports.ring, cid));
  const asked = await holdersOf(ports, forms.flat(), { lease: false, anyPoint: true });
  const found = asked.values();
  return forms.map((ids) => {
    const enough = ids.flatMap((id) => {
      const holders = found.next().value ?? [];
      return holders.length >= needOf(id) ? holders : [];
    });
    return [...new Set(enough)];
  });
}

/** Asks one node, and retries while it is busy. @returns undefined without an answer in time */
export function heldBy(ports: HoldersPorts, query: PeerQuery): Promise<Held> {
  const { peer, cids, lease, anyPoint, timeoutMs, signal } = query;
  if (ports.batches === undefined || cids.length > batchedCidsMax) return askPeer(ports, query);
  // One caller's signal must not cancel the query of the others.
  const send = (all: readonly Cid[]): Promise<Held> =>
    askPeer(ports, { ...query, cids: all, signal: undefined });
  const key = `${peer} ${lease} ${anyPoint} ${timeoutMs}`;
  const asked = ports.batches.ask(key, { cids, send });
  return peer === ports.ring.self ? asked : untilAborted(asked, signal);
}

async function askPeer(
  { ring, store, exchange, clock }: HoldersPorts,
  query: PeerQuery,
): Promise<Held> {
  const { peer, cids, lease, anyPoint, signal } = query;
  if (peer === ring.self) return await heldIn(store, cids, { lease, anyPoint });
  const { timeoutMs = haveTimeoutMs } = query;
  let busyMs = 0;
  for (let retries = 0; ring.isUsable(peer); retries++) {
    const options = { timeoutMs, lease, anyPoint, signal };
    const asked = untilAborted(exchange.have(peer, cids, options), signal);
    const answer = await whileUsable(ring, peer, asked);
    if (answer?.ok) return answer.held;
    // A query that renews leases (protection from garbage collection) has to wait for the peer's
    // disk. For such a query, keep retrying a "busy" reply for longer.
    const busyMsMax = lease ? livePeerTimeouts * timeoutMs : timeoutMs;
    const pause = backoffMs(retries, busyBackoff);
    if (answer?.code !== "busy" || busyMs + pause >= busyMsMax) return undefined;
    busyMs += pause;
    await clock.sleep(pause, signal);
  }
  return undefined;
}

/** The result of the work; undefined as soon as the peer cannot be used any more. */
async function whileUsable<T>(
  ring: Pick<RingView, "isUsable">,
  peer: NodeId,
  work: Promise<T>,
): Promise<T | undefined> {
  const { promise: lost, resolve } = Promise.withResolvers<undefined>();
  const looks = setInterval(() => ring.isUsable(peer) || resolve(undefined), lookMs);
  try {
    return await Promise.race([work, lost]);
  } finally {
    clearInterval(looks);
  }
}

/**
 * Asks all peers at once, in lists that fit a message. A peer that does not answer is not asked
 * again, and counts as holding nothing. @returns holders in the order of `peers`
 */
export async function askPeers(
  peers: readonly NodeId[],
  cids: readonly Cid[],
  ask: (peer: NodeId, cids: readonly Cid[]) => Promise<readonly boolean[] | undefined>,
): Promise<Holders> {
  const answers = await Promise.all(peers.map(async (peer) => {
    const held: boolean[] = [];
    while (held.length < cids.length) {
      const some = await ask(peer, cids.slice(held.length, held.length + haveCidsMax));
      if (some === undefined) break;
      held.push(...some);
    }
    return held;
  }));
  return cids.map((_, index) => peers.filter((_, at) => answers[at]?.[index]));
}

/** Keeps the answers of one search, so that one question covers all waiting blocks. */
export class KnownHolders {
  readonly #ask: (cids: readonly Cid[]) => Promise<Holders>;
  /** Has an entry for each block that was asked for, even before the answer arrives. */
  readonly #answers = new Map<Cid, Promise<readonly NodeId[]>>();

  constructor(ask: (cids: readonly Cid[]) => Promise<Holders>) {
    this.#ask = ask;
  }

  has(cid: Cid): boolean {
    return this.#answers.has(cid);
  }

  /**
   * Returns the holders of a block. The same question also asks for `others`.
   * @throws as the question
   */
  find(cid: Cid, others: Iterable<Cid>): Promise<readonly NodeId[]> {
    const known = this.#answers.get(cid);
    if (known !== undefined) return known;
    const cids = [...new Set([cid, ...others])].filter((one) => !this.has(one))
      .slice(0, haveCidsMax);
    const asked = this.#ask(cids);
    for (const [at, one] of cids.entries()) {
      const answer = asked.then((found) => found[at] ?? []);
      answer.catch(() => undefined); // nobody may ever ask for this one
      this.#answers.set(one, answer);
    }
    return this.find(cid, []);
  }

  forget(cid: Cid): void {
    this.#answers.delete(cid);
  }
}

/**
 * Returns the fewest copies and the fewest zones of any block; zeros without blocks. `needs` has
 * needOf() of each block, if some are shards.
 */
export function weakest(
  { ring }: Pick<HoldersPorts, "ring">,
  holders: Iterable<readonly NodeId[]>,
  needs: Iterable<number> = [],
): CopyCount {
  const zoneOf = new Map(ring.placement().members.map(({ id, zone }) => [id, zone]));
  const eachNeed = needs[Symbol.iterator]();
  let [least, zones] = [Infinity, Infinity];
  for (const ids of holders) {
    const need: number = eachNeed.next().value ?? 1;
    least = Math.min(least, copiesOf({ need }, ids.length));
    zones = Math.min(zones, zonesToLose(ids.map((id) => zoneOf.get(id)), need));
  }
  return least === Infinity ? { least: 0, zones: 0 } : { least, zones };
}

/** The fewest zones without which fewer than `need` holders are left. For copies: all of them. */
export function zonesToLose(zones: readonly (string | undefined)[], need: number): number {
  const distinct = new Set(zones);
  if (need === 1) return distinct.size;
  const sizes = [...distinct].map((zone) => zones.filter((one) => one === zone).length)
    .sort((one, other) => other - one);
  let lost = 0;
  for (let left = zones.length; left >= need; lost++) left -= sizes[lost] ?? left;
  return lost;
}
