// Makes the map of the pool's blocks for the dashboard.
//
// Invariant: a map costs at most one page of references and one query to each member, however many
// blocks the pool has.

import { asSlot, type NodeId } from "../../../../shared/base/ids.ts";
import { haveCidsMax, replicasDefault, slotCount } from "../../../../shared/base/limits.ts";
import { codecOf } from "../../../../shared/blocks/cid.ts";
import { holdersWanted } from "../../../../shared/blocks/shard_id.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import { slotOfCid } from "../../../../shared/cluster/ring/slot.ts";
import {
  type BlockMap,
  countByRange,
  mapColumnsMax,
  type NodeRanges,
} from "../../../../shared/upkeep/replication/block_map.ts";
import { searchHolders } from "../../blocks/holders.ts";
import type { CopyCounter, CopyCounterOptions } from "./copy_counter.ts";

export interface BlockMapperPorts extends Omit<CopyCounterOptions, "known"> {
  readonly ownGaps: CopyCounter["gaps"];
}

/** Maps the blocks. `wantedOf` returns the backlog that a member has reported. */
export type BlockMapper = (wantedOf: (id: NodeId) => number) => Promise<BlockMap | undefined>;

/** A larger backlog is spread over all ranges, so its slots are not worth listing. */
const listedBacklogMax = 2_048;
const haveTimeoutMs = 1_000;

/** The mapper returns undefined without a roster, and throws as the store and the references. */
export function createBlockMapper(ports: BlockMapperPorts): BlockMapper {
  let owned: { readonly key: string; readonly ranges: Map<NodeId, number[]> } | undefined;
  return async (wantedOf) => {
    const roster = ports.roster();
    if (roster === undefined) return undefined;
    const blocks = await mapBlocks(ports);
    if (blocks !== undefined) return blocks;
    const key = `${roster.lineage} ${roster.epoch}`;
    if (owned?.key !== key) owned = { key, ranges: ownedRanges(ports) };
    const nodes = new Map<string, NodeRanges>();
    await Promise.all([...owned.ranges].map(async ([id, owned]) => {
      const isListed = wantedOf(id) > 0 && wantedOf(id) <= listedBacklogMax;
      const incomplete = isListed ? await incompleteRanges(ports, { id, roster }) : undefined;
      nodes.set(id, { owned, incomplete });
    }));
    return { kind: "ranges", nodes };
  };
}

/** Maps every block; undefined if there are too many. */
async function mapBlocks(ports: BlockMapperPorts): Promise<BlockMap | undefined> {
  const { ring, store, references: { rows } } = ports;
  if (!rows.isOpen || store.use().blocks > haveCidsMax) return undefined;
  const { value: uses = [] } = await rows.usePages().next();
  // The last use of a block is the one that wants the most copies.
  const replicasOf = new Map([...uses].map(({ cid, replicas }) => [cid, replicas]));
  if (uses.length >= haveCidsMax || replicasOf.size > mapColumnsMax) return undefined;
  const placed = ring.placement();
  const query = { lease: false, timeoutMs: haveTimeoutMs };
  const { holders, silent } = await searchHolders(ports, [...replicasOf.keys()], query);
  const blocks = [...replicasOf].map(([cid, replicas], index) => ({
    cid,
    holders: holders[index] ?? [],
    // Every member stores the inner blocks.
    owners: codecOf(cid) === "raw"
      ? placed.ownersOf(slotOfCid(cid), holdersWanted(cid, replicas))
      : placed.members.map(({ id }) => id),
  }));
  return { kind: "blocks", blocks, silent };
}

function ownedRanges({ ring }: BlockMapperPorts): Map<NodeId, number[]> {
  const placed = ring.placement();
  const slots = new Map(placed.members.map(({ id }): [NodeId, number[]] => [id, []]));
  for (let slot = 0; slot < slotCount; slot++) {
    for (const id of placed.ownersOf(asSlot(slot), replicasDefault)) slots.get(id)?.push(slot);
  }
  return new Map([...slots].map(([id, owned]) => [id, countByRange(owned)]));
}

async function incompleteRanges(
  { ring, talk, ownGaps }: BlockMapperPorts,
  { id, roster: { lineage, epoch } }: { readonly id: NodeId; readonly roster: Roster },
): Promise<number[] | undefined> {
  if (!ring.isUsable(id)) return undefined;
  const request = { kind: "gaps", lineage, epoch } as const;
  const reply = id === ring.self ? ownGaps(request) : await talk.ask(id, request);
  return reply?.kind === "gaps" && reply.slots?.length ? countByRange(reply.slots) : undefined;
}
