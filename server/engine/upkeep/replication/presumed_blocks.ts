// Presumes where blocks are and belong, for a transfer in disk order. In that order, each lookup
// costs a large node a seek, so only the nodes that may receive a block are asked about it.
//
// The results can be wrong. They only decide what is sent early, never that a block is safe.

import type { Cid, NodeId } from "../../../../shared/base/ids.ts";
import { needOf } from "../../../../shared/blocks/shard_id.ts";
import type { Member } from "../../../../shared/cluster/ring/roster.ts";
import { slotOfCid } from "../../../../shared/cluster/ring/slot.ts";
import { widthOf } from "../../../../shared/upkeep/replication/shard_rule.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import { heldBy, type HoldersPorts } from "../../blocks/holders.ts";
import { incompleteMembers, usableRemotes } from "../../blocks/place.ts";
import { placerFor, type Placing } from "./held_blocks.ts";
import type { ReferenceRows } from "./references/reference_rows.ts";

export interface PresumedBlocksPorts extends HoldersPorts {
  /** The number of copies that each held block probably needs; 0 if no file uses it. */
  readonly presumeReplicas: (cids: readonly Cid[]) => Promise<readonly number[]>;
}

const talliesKeptMs = 600_000;
/** The receiver may need a seek for each block in a query. */
const haveTimeoutMs = 20_000;

/** Judges at most `haveCidsMax` held blocks under the roster of `members`. */
export async function presumePlacings<Block extends { readonly cid: Cid }>(
  ports: PresumedBlocksPorts,
  blocks: readonly Block[],
  { full, signal, ...roster }: {
    readonly members: readonly Member[];
    readonly force: boolean;
    readonly full: ReadonlySet<NodeId>;
    readonly signal: AbortSignal;
  },
): Promise<(Placing & { readonly block: Block })[]> {
  const { ring } = ports;
  const place = placerFor(ring, roster);
  const replicas = await ports.presumeReplicas(blocks.map(({ cid }) => cid));
  const incomplete = incompleteMembers(ring);
  const peers = usableRemotes(ring);
  const rows = blocks.map((block, index) => {
    const form = { need: needOf(block.cid), replicas: replicas[index] ?? 0 };
    const slot = slotOfCid(block.cid);
    const current = form.replicas === 0 ? [] : ring.placement().ownersOf(slot, widthOf(form));
    const holders = current.filter((id) => !incomplete.includes(id));
    const { mine, owners, need } = place({ form, slot, holders });
    const available = owners.filter((id) => peers.includes(id) && !full.has(id));
    const receivers = available.length < need ? peers : available;
    const asked = mine ? [] : receivers.filter((id) => !holders.includes(id));
    return { block, form, slot, holders, asked };
  });
  await Promise.all(peers.map(async (peer) => {
    const open = rows.filter(({ asked }) => asked.includes(peer));
    if (open.length === 0) return;
    const cids = open.map(({ block }) => block.cid);
    const query = { peer, cids, lease: false, timeoutMs: haveTimeoutMs, signal };
    const held = await heldBy(ports, query);
    for (const [index, { holders }] of open.entries()) if (held?.[index]) holders.push(peer);
  }));
  return rows.map((row) => ({ block: row.block, ...place(row) }));
}

/** Creates `presumeReplicas`. It looks a block up only if its slot has several copy counts. */
export function createReplicaPresumer(
  rows: ReferenceRows,
  clock: Clock,
): PresumedBlocksPorts["presumeReplicas"] {
  const bySlot = new Map<string, number | "mixed">();
  let loadedAt = -Infinity;

  async function loadTallies(): Promise<void> {
    bySlot.clear();
    for await (const page of rows.tallyPages()) {
      for (const { need, slot, replicas } of page) {
        const key = `${need} ${slot}`;
        bySlot.set(key, bySlot.has(key) ? "mixed" : replicas);
      }
    }
    loadedAt = clock.now();
  }

  function presume(cid: Cid): number {
    const replicas = bySlot.get(`${needOf(cid)} ${slotOfCid(cid)}`);
    if (typeof replicas !== "number") return rows.useOf(cid)?.replicas ?? 0;
    return rows.isUnused(cid) ? 0 : replicas;
  }

  return async (cids) => {
    if (Math.abs(clock.now() - loadedAt) > talliesKeptMs) await loadTallies();
    await rows.preload(cids, presume);
    return rows.together(() => cids.map(presume));
  };
}
