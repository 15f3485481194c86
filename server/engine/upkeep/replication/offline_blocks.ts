// Samples the blocks whose owners are offline. An offline node cannot list the blocks that it owns,
// and no other node wants them until the pool removes it.

import type { Cid, NodeId, Slot } from "../../../../shared/base/ids.ts";
import { needOf } from "../../../../shared/blocks/shard_id.ts";
import { widthOf } from "../../../../shared/upkeep/replication/shard_rule.ts";
import { holdersOf } from "../../blocks/holders.ts";
import type { CopyCounterOptions } from "./copy_counter.ts";
import type { SlotTally } from "./references/reference_rows.ts";

/** A block that has too few copies or shards because some of its owners are offline. */
export interface OfflineBlock {
  readonly cid: Cid;
  readonly file: string | null;
  readonly offlineOwners: readonly NodeId[];
}

/** These limits make the cost of a sample independent of the pool's size. */
const [talliesMax, blocksMax] = [2_048, 128];

/** Returns the first such blocks that it finds, after one query to each online node. */
export async function sampleOfflineBlocks(
  ports: Omit<CopyCounterOptions, "known">,
): Promise<OfflineBlock[]> {
  const { ring, stateOf, references, references: { rows } } = ports;
  if (!rows.isOpen || ports.roster() === undefined) return [];
  const placed = ring.placement();
  const isOffline = (id: NodeId) => id !== ring.self && stateOf(id) !== "alive";
  const isAffected = (sum: SlotTally) => placed.ownersOf(sum.slot, widthOf(sum)).some(isOffline);
  const tallies = await rows.whenCached(() => rows.tallies(undefined, talliesMax));
  const found: (OfflineBlock & { readonly ownerCount: number })[] = [];
  const readSlot = (slot: Slot) =>
    rows.usesIn(slot, undefined, blocksMax - found.length).map((use) => {
      const owners = placed.ownersOf(slot, widthOf({ ...use, need: needOf(use.cid) }));
      const [file, offlineOwners] = [references.fileOf(use), owners.filter(isOffline)];
      return { cid: use.cid, file, offlineOwners, ownerCount: owners.length };
    });
  for (const slot of new Set(tallies.filter(isAffected).map(({ slot }) => slot))) {
    found.push(...await rows.whenCached(() => readSlot(slot)));
    if (found.length >= blocksMax) break;
  }
  // A stand-in may already store the copy of an offline owner.
  const holders = await holdersOf(ports, found.map(({ cid }) => cid), { lease: false });
  return found.filter(({ offlineOwners, ownerCount }, index) =>
    offlineOwners.length > 0 && (holders[index]?.length ?? 0) < ownerCount
  );
}
