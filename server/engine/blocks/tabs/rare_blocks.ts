// The blocks that a helping tab should take: those with the fewest copies on living nodes. Each
// node lists only blocks that it has, so the node with a last copy names it. Tabs that ask within
// some seconds share one count. Each sends its own seed, so that they choose different blocks. A
// tab keeps only whole leaves, so a shard is listed as its leaf.
//
// Invariants: only copies that members confirmed count, never those of tabs. The cost of a count
// does not grow with the store or the number of tabs.

import type { Cid } from "../../../../shared/base/ids.ts";
import { collectPageBlocks } from "../../../../shared/base/limits.ts";
import { createPrng } from "../../../../shared/base/prng.ts";
import {
  rareBlocksKept,
  rareScanBlocksMax,
  rareStaleMs,
} from "../../../../shared/base/tab_limits.ts";
import type { BlockStore } from "../../../../shared/blocks/block_store.ts";
import { cidOfDigest } from "../../../../shared/blocks/cid.ts";
import {
  copiesWorth,
  holdersWanted,
  needOf,
  wholeCidOf,
} from "../../../../shared/blocks/shard_id.ts";
import { slotOfCid } from "../../../../shared/cluster/ring/slot.ts";
import { areLookupsCostly, holdersOf, type HoldersPorts } from "../holders.ts";
import { shardHeaderBytes } from "../shards/shard_format.ts";

export interface RarePorts extends HoldersPorts {
  /** Copies that files want of a block; 0 when no file uses it. */
  readonly replicasOf: (cid: Cid) => number;
  /** Caches the rows that `replicasOf` reads, so that it does not block on the disk. */
  readonly preloadReplicas?: (cids: readonly Cid[]) => Promise<unknown> | undefined;
  /** 32 random bytes: the place in the store where a count begins. */
  readonly randomDigest: () => Uint8Array;
}

/**
 * A block with few copies. `copies` counts living nodes that have it, `wanted` is what files need.
 */
export interface RareBlock {
  readonly cid: Cid;
  readonly size: number;
  readonly copies: number;
  readonly wanted: number;
  /** Set if nodes hold only its shards. Then it comes over HTTP. */
  readonly coded?: boolean;
}

/** A candidate for the list; `usable` are the copies of its owners that answer. */
interface Candidate {
  readonly cid: Cid;
  readonly size: number;
  readonly wanted: number;
  readonly usable: number;
}

/** The rarest blocks of this node. */
export class RareBlocks {
  readonly #ports: RarePorts;
  #count: { readonly at: number; readonly blocks: Promise<readonly RareBlock[]> } | undefined;

  constructor(ports: RarePorts) {
    this.#ports = ports;
  }

  /** At most `limit` blocks, rarest first; `seed` orders equal ones. @throws as the store */
  async list({ limit, seed }: { readonly limit: number; readonly seed: number }): Promise<
    readonly RareBlock[]
  > {
    const blocks = createPrng(seed).shuffle([...await this.#counted()]);
    return blocks.sort((left, right) => left.copies - right.copies).slice(0, limit);
  }

  #counted(): Promise<readonly RareBlock[]> {
    const now = this.#ports.clock.now();
    if (this.#count !== undefined && now - this.#count.at < rareStaleMs) return this.#count.blocks;
    const blocks = countRarest(this.#ports);
    this.#count = { at: now, blocks };
    // A failed count is not kept for later callers.
    blocks.catch(() => this.#count = undefined);
    return blocks;
  }
}

async function countRarest(ports: RarePorts): Promise<readonly RareBlock[]> {
  const candidates = await scan(ports);
  candidates.sort((left, right) => left.usable - right.usable);
  const kept = candidates.slice(0, rareBlocksKept);
  const holders = await holdersOf(ports, kept.map(({ cid }) => cid), { lease: false });
  const rare = new Map<Cid, RareBlock>();
  for (const [index, { cid: id, size, wanted }] of kept.entries()) {
    const [cid, copies] = [wholeCidOf(id), copiesWorth(id, holders[index]?.length ?? 0)];
    // Nobody could give a tab a leaf of which too few shards are left.
    if (copies === 0 && cid !== id || copies >= (rare.get(cid)?.copies ?? Infinity)) continue;
    rare.set(cid, { cid, size, wanted, copies, ...cid !== id && { coded: true } });
  }
  return [...rare.values()];
}

/** Referenced blocks from a random place on. At the end of the store it starts again. */
async function scan(ports: RarePorts): Promise<Candidate[]> {
  const { store, clock } = ports;
  const start = cidOfDigest(ports.randomDigest(), "raw");
  const found: Candidate[] = [];
  let after: Cid | undefined = start;
  let turned = false;
  // Tabs ask every few seconds, so a larger sample would keep a hard disk seeking.
  const sampled = areLookupsCostly(ports) ? rareBlocksKept : rareScanBlocksMax;
  for (let seen = 0; seen < sampled;) {
    await store.preload?.([after], (from) => store.list(from, collectPageBlocks));
    const page: ReturnType<BlockStore["list"]> = store.list(after, collectPageBlocks);
    await ports.preloadReplicas?.(page.map(({ cid }) => cid));
    for (const { cid, bytes } of page) {
      if (turned && cid > start) return found;
      const candidate = judge(ports, { cid, size: bytes });
      if (candidate !== undefined) found.push(candidate);
    }
    seen += Math.max(1, page.length);
    after = page.at(-1)?.cid;
    if (page.length < collectPageBlocks) {
      if (turned) return found;
      turned = true;
      after = undefined;
    }
    await clock.sleep(0);
  }
  return found;
}

function judge(
  ports: RarePorts,
  { cid, size }: { readonly cid: Cid; readonly size: number },
): Candidate | undefined {
  const wanted = ports.replicasOf(cid);
  if (wanted === 0) return undefined;
  const owners = ports.ring.placement().ownersOf(slotOfCid(cid), holdersWanted(cid, wanted));
  const usable = copiesWorth(cid, owners.filter((id) => ports.ring.isUsable(id)).length);
  // The padding of a shard makes this a few bytes too many for the last leaf of a file.
  const leafBytes = needOf(cid) === 1 ? size : (size - shardHeaderBytes) * needOf(cid);
  return { cid, size: leafBytes, wanted, usable };
}
