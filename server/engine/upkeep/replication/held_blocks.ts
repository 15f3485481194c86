// Lists the blocks on this node under a given roster, which may be a future one. It tells who
// should own each block and who has it now. Plans count these blocks, and a hand-off moves them.
// Blocks come in pages, so memory does not grow with their number.

import type { Cid, NodeId, Slot } from "../../../../shared/base/ids.ts";
import { handOffPageBlocks, silenceMsMax } from "../../../../shared/base/limits.ts";
import type {
  BlockAtPlace,
  BlockStore,
  HeldBlock,
  VerifiableStore,
} from "../../../../shared/blocks/block_store.ts";
import { needOf } from "../../../../shared/blocks/shard_id.ts";
import {
  type Form,
  holdersNeeded,
  type Parting,
  widthOf,
} from "../../../../shared/upkeep/replication/shard_rule.ts";
import { placement } from "../../../../shared/cluster/ring/placement.ts";
import type { Member } from "../../../../shared/cluster/ring/roster.ts";
import { slotOfCid } from "../../../../shared/cluster/ring/slot.ts";
import { type HoldersPorts, searchHolders } from "../../blocks/holders.ts";
import type { RingView } from "../../blocks/place.ts";

export interface HeldBlocksPorts extends HoldersPorts {
  /** The most copies that any file with this block wants; 0 when no file references it. */
  readonly replicasOf: (cid: Cid) => number;
  /** Caches the rows that `replicasOf` reads, so that it does not block on the disk. */
  readonly preloadReplicas?: (cids: readonly Cid[]) => Promise<unknown> | undefined;
}

/** One block that this node holds. */
export interface PlacedBlock<Block> extends Placing {
  readonly block: Block;
}

/** Where a block is, and where it belongs under a given roster. */
export interface Placing {
  /** Whether this node owns it under the given roster. */
  readonly mine: boolean;
  /** How many other nodes should have a copy or a shard. */
  readonly need: number;
  /** All that the rules of shard_rule.ts ask about it. */
  readonly parting: Parting;
  /** The other owners under that roster; empty when no file references the block. */
  readonly owners: readonly NodeId[];
  /** Other members of that roster that have just said that they hold it. */
  readonly holders: readonly NodeId[];
}

/** Lists held blocks page by page, reading each page when it is needed. */
export function* heldPages(
  store: Pick<BlockStore, "list">,
  limit: number,
): Generator<readonly HeldBlock[]> {
  let after: Cid | undefined;
  do {
    const page = store.list(after, limit);
    if (page.length > 0) yield page;
    after = page.length < limit ? undefined : page.at(-1)?.cid;
  } while (after !== undefined);
}

/** Like heldPages(), from a position, and without blocking the main thread on the disk. */
export async function* loadHeldPages(
  store: Pick<BlockStore, "list" | "preload">,
  after: Cid | undefined,
): AsyncGenerator<readonly HeldBlock[]> {
  const list = (): readonly HeldBlock[] => store.list(after, handOffPageBlocks);
  do {
    await store.preload?.([after], list);
    const page = list();
    if (page.length > 0) yield page;
    after = page[handOffPageBlocks - 1]?.cid;
  } while (after !== undefined);
}

/** Lists the next blocks in disk order, without blocking the main thread on the disk. */
export async function loadPageByPlace(
  store: Pick<VerifiableStore, "listByPlace" | "preload">,
  { after, limit }: { readonly after: string | undefined; readonly limit: number },
): Promise<readonly BlockAtPlace[]> {
  await store.preload?.([after], () => store.listByPlace(after, limit));
  return store.listByPlace(after, limit);
}

/**
 * Returns a function for one pass, which asks all nodes for a page and judges it under `members`.
 * A block without a file may belong to a running push or a deleted file; it needs one copy
 * elsewhere, or k shards. The function throws as the store does, or the signal's reason.
 */
export function createHolderLookup(
  ports: HeldBlocksPorts,
  { signal, force = false }: { readonly signal: AbortSignal; readonly force?: boolean },
): <Block extends { readonly cid: Cid }>(
  page: readonly Block[],
  members: readonly Member[],
) => Promise<readonly PlacedBlock<Block>[]> {
  let isPatient = true;
  return async (page, members) => {
    signal.throwIfAborted();
    const cids = page.map(({ cid }) => cid);
    await ports.preloadReplicas?.(cids);
    // A member that stalls for a moment must not make a plan unsafe. One that stays cut off is
    // waited for once.
    const waitsUntil = ports.clock.now() + (isPatient ? silenceMsMax : 0);
    const found = await searchHolders(ports, cids, { lease: false, signal, waitsUntil });
    isPatient = found.silent.length === 0;
    signal.throwIfAborted();
    const place = placerFor(ports.ring, { members, force });
    return page.map((block, index) => {
      const form = { need: needOf(block.cid), replicas: ports.replicasOf(block.cid) };
      const holders = found.holders[index] ?? [];
      return { block, ...place({ form, slot: slotOfCid(block.cid), holders }) };
    });
  };
}

/** Returns a function that judges a block of this node under the roster of `members`. */
export function placerFor(
  ring: RingView,
  { members, force = false }: { readonly members: readonly Member[]; readonly force?: boolean },
): (block: { form: Form; slot: Slot; holders: readonly NodeId[] }) => Placing {
  // The roster after a leave or resize keeps the rule. Any switch follows in a later one.
  const { rule } = ring.placement();
  const placed = members.length === 0 ? undefined : placement({ members, placement: rule });
  const others = members.map(({ id }) => id).filter((id) => id !== ring.self);
  return ({ form, slot, holders }) => {
    const owners = form.replicas === 0 || placed === undefined
      ? []
      : placed.ownersOf(slot, widthOf(form));
    const mine = owners.includes(ring.self);
    const held = holders.filter((id) => others.includes(id));
    const parting: Parting = {
      need: form.need,
      replicas: form.replicas,
      stays: members.length > others.length,
      others: others.length,
      usable: others.filter((id) => ring.isUsable(id)).length,
      mine,
      holders: held.length,
    };
    return {
      mine,
      need: holdersNeeded(parting, { force }),
      parting,
      owners: owners.filter((id) => id !== ring.self),
      holders: held,
    };
  };
}
