// Delivers one page of a hand-off (hand_off.ts) to the future owners that lack its blocks. If an
// owner is full or unreachable, the next node clockwise stands in. A shard cannot be passed on:
// this node gets the leaf, and encodes it for each new holder.
//
// A push sends its blocks by send_copies.ts instead. It ends when enough nodes have a block, and
// leaves out slow ones. A hand-off must reach every owner, however long that takes.

import { hasCode } from "../../../../shared/base/errors.ts";
import type { Cid, NodeId } from "../../../../shared/base/ids.ts";
import { handOffAtOnceMax } from "../../../../shared/base/limits.ts";
import { isShardId, needOf } from "../../../../shared/blocks/shard_id.ts";
import { placement } from "../../../../shared/cluster/ring/placement.ts";
import type { Member } from "../../../../shared/cluster/ring/roster.ts";
import { slotOfCid } from "../../../../shared/cluster/ring/slot.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import { fetchBlock } from "../../blocks/pull.ts";
import { decodeLeaf, isShardOf } from "../../blocks/shards/coder.ts";
import { fetchShards, sendBlock } from "../../blocks/shards/shard_transfer.ts";
import { heldForms, leafOfForms } from "../replication/other_forms.ts";
import type { HeldBlocksPorts, Placing } from "../replication/held_blocks.ts";

/** A block of this node, and where it belongs. */
export interface OutgoingBlock extends Placing {
  readonly block: { readonly cid: Cid };
  /** Reads the block without an index lookup. If it returns undefined, the index decides. */
  readonly readInPlace?: () => Promise<Uint8Array | undefined>;
}

export interface Delivery {
  /** The members of the future roster. */
  readonly members: readonly Member[];
  readonly force: boolean;
  /** Whether a block with too few copies is read back from its holders. */
  readonly verify: boolean;
  /** Collects the members that refuse a block because they are full. */
  readonly full: Set<NodeId>;
  readonly signal: AbortSignal;
  /** Called for each block that needs no further copies. */
  readonly onDelivered: (cid: Cid) => void;
}

/** The outcome for one page. */
export interface Delivered {
  /** Blocks that a node accepted. It has yet to confirm that it has them. */
  readonly sent: Set<Cid>;
  /** Blocks with too few copies, and how many of those were read back from another node. */
  short: number;
  verified: number;
  /** Blocks of which only one copy, or k shards, will remain after this node has left. */
  lastCopies: number;
  /** Blocks that this node could not send because its copy, or too many shards, are damaged. */
  readonly damaged: Set<Cid>;
  /** The members that must be added, because a code needs more than there are. */
  lackingNodes: number;
}

const putTimeoutMs = 15_000;

/** Makes one attempt for each block. @throws the signal's reason; {SkyringError} disk_failed */
export async function deliverPage(
  ports: HeldBlocksPorts,
  page: readonly OutgoingBlock[],
  delivery: Delivery,
): Promise<Delivered> {
  const { signal, force, verify, onDelivered } = delivery;
  const counts = { short: 0, verified: 0, lastCopies: 0, lackingNodes: 0 };
  const result: Delivered = { ...counts, sent: new Set(), damaged: new Set() };
  await forEachConcurrent(page, handOffAtOnceMax, async (one) => {
    signal.throwIfAborted();
    const { cid } = one.block;
    if (one.mine) return onDelivered(cid);
    const holders = new Set(one.holders);
    const lacking = await sendAll(ports, one, { ...delivery, holders });
    if (holders.size > one.holders.length) result.sent.add(cid);
    // A node that stays gives up its copies by trimming, which has each remaining one read.
    if (!one.parting.stays) {
      if (holders.size === one.parting.need) result.lastCopies += 1;
      // The plan has already reported a leaf with too few shards, and `force` accepts that.
      if (lacking === "damaged" || lacking === "unreadable" && !force) result.damaged.add(cid);
    }
    const isUnusedShard = lacking === "unreadable" && one.parting.replicas === 0;
    if (isUnusedShard || lacking === false && holders.size >= one.need) return onDelivered(cid);
    result.short += 1;
    const least = force ? one.parting.need : one.need;
    result.lackingNodes = Math.max(result.lackingNodes, least - one.parting.others);
    if (verify && await isVerified(ports, one, { holders, signal })) result.verified += 1;
  });
  return result;
}

/**
 * Sends a block to owners that lack it, then to stand-ins.
 * @returns whether an owner still lacks it; `unreadable`: too few shards are left to make one;
 * `damaged`: this node's copy is now in quarantine, so the next attempt no longer finds it
 */
async function sendAll(
  ports: HeldBlocksPorts,
  one: OutgoingBlock,
  { members, holders, full, signal }: Delivery & { readonly holders: Set<NodeId> },
): Promise<boolean | "unreadable" | "damaged"> {
  const { ring } = ports;
  const missing = one.owners.filter((id) => !holders.has(id));
  const { cid } = one.block;
  const takes = (id: NodeId) =>
    id !== ring.self && !holders.has(id) && ring.isUsable(id) && !full.has(id);
  const candidates = holders.size >= one.need ? missing : members.map(({ id }) => id);
  if (!candidates.some(takes)) return false;
  const bytes = await (isShardId(cid) ? readLeaf(ports, one, signal) : readHere(ports, one));
  if (bytes === "later") return true;
  if (bytes === "unreadable" || bytes === "damaged") return bytes;
  if (bytes === undefined) return false; // trim dropped it: its owners have it
  const send = async (id: NodeId) => {
    if (!takes(id)) return;
    const options = { to: id, timeoutMs: putTimeoutMs, signal };
    const outcome = await sendBlock(ports, { id: cid, leaf: bytes }, options);
    if (outcome.ok) holders.add(id);
    else if (outcome.code === "full") full.add(id);
  };
  for (const id of missing) await send(id);
  const placed = placement({ members, placement: ring.placement().rule });
  for (const id of placed.walk(slotOfCid(one.block.cid))) {
    if (holders.size >= one.need) break;
    await send(id);
  }
  return missing.some(takes);
}

/** The leaf of a shard, from this node and the other holders. */
async function readLeaf(
  ports: HeldBlocksPorts,
  { block: { cid }, holders }: OutgoingBlock,
  signal: AbortSignal,
): Promise<Uint8Array | "later" | "unreadable"> {
  try {
    if (holders.length + 1 >= needOf(cid)) {
      return await fetchBlock(ports, cid, { hints: holders, signal });
    }
  } catch (error) {
    if (!hasCode(error, "unavailable", "busy")) throw error;
  }
  const [forms = []] = await heldForms(ports, [cid], signal);
  const found = await leafOfForms(ports, forms, signal);
  if (found.kind === "leaf") return found.leaf;
  return found.kind === "later" ? "later" : "unreadable";
}

async function readHere(
  ports: HeldBlocksPorts,
  { block, readInPlace }: OutgoingBlock,
): Promise<Uint8Array | undefined | "later" | "damaged"> {
  try {
    return await readInPlace?.() ?? await ports.store.get(block.cid);
  } catch (error) {
    if (hasCode(error, "corrupt")) return "damaged";
    if (hasCode(error, "busy")) return "later";
    throw error;
  }
}

/** Whether a holder can really give the block. The exchange verifies it. */
async function isVerified(
  ports: HeldBlocksPorts,
  one: OutgoingBlock,
  { holders, signal }: { readonly holders: ReadonlySet<NodeId>; readonly signal: AbortSignal },
): Promise<boolean> {
  const { cid } = one.block;
  if (isShardId(cid)) return await hasRightShards(ports, one, { holders, signal });
  for (const id of holders) {
    const got = await ports.exchange.want(id, cid, { timeoutMs: putTimeoutMs });
    if (got.ok) return true;
  }
  return false;
}

/** Whether k holders give right shards. A wrong one is replaced, and counts in the next pass. */
async function hasRightShards(
  ports: HeldBlocksPorts,
  { block: { cid: id }, parting }: OutgoingBlock,
  { holders, signal }: { readonly holders: ReadonlySet<NodeId>; readonly signal: AbortSignal },
): Promise<boolean> {
  const { shards: found, isWhole } = await fetchShards(ports, id, { signal });
  const given = found.filter(({ holder }) => holders.has(holder));
  const leaf = decodeLeaf(id, { shards: found.map(({ bytes }) => bytes) });
  // If all have answered, the leaf is lost with or without this node.
  if (leaf === undefined) {
    return isWhole && parting.usable === parting.others && given.length === holders.size;
  }
  const wrong = given.filter(({ bytes }) => !isShardOf({ id, leaf }, bytes));
  for (const { holder: to } of wrong) {
    await sendBlock(ports, { id, leaf }, { to, timeoutMs: putTimeoutMs, signal });
  }
  return given.length - wrong.length >= parting.need;
}
