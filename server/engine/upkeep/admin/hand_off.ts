// Sends the blocks of this node to their owners under a future roster. In each pass it asks the
// owners which blocks they have, and sends what they lack. It ends after a whole pass that found
// nothing missing. If an owner is full or unreachable, the next node clockwise stands in.
// A shard cannot be passed on: this node gets the leaf, and encodes it for each new holder.
//
// A push sends its blocks by send_copies.ts instead. It ends when enough nodes have a block, and
// leaves out slow ones. A hand-off must reach every owner, however long that takes.
//
// Invariants: a hand-off removes nothing. A block is "safe" only if others confirmed it in the last
// pass; having sent it is not enough. See `stillOwns` for the one exception.

import { counted } from "../../../../shared/base/words.ts";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid, NodeId } from "../../../../shared/base/ids.ts";
import { handOffAtOnceMax } from "../../../../shared/base/limits.ts";
import { formatCount } from "../../../../shared/base/units.ts";
import { isShardId, needOf } from "../../../../shared/blocks/shard_id.ts";
import { placement } from "../../../../shared/cluster/ring/placement.ts";
import type { Member } from "../../../../shared/cluster/ring/roster.ts";
import { slotOfCid } from "../../../../shared/cluster/ring/slot.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import { fetchBlock } from "../../blocks/pull.ts";
import { decodeLeaf, isShardOf } from "../../blocks/shards/coder.ts";
import { fetchShards, sendBlock } from "../../blocks/shards/shard_transfer.ts";
import { heldForms, leafOfForms } from "../replication/other_forms.ts";
import {
  type HeldBlocksPorts,
  type PlacedBlock,
  placedBlocks,
} from "../replication/held_blocks.ts";
import type { JobReport } from "../../../../shared/upkeep/admin/job.ts";

export interface HandOffOptions {
  /** Members under the future roster. Each pass asks again. */
  readonly members: () => readonly Member[];
  /** Whether one verified copy elsewhere, or k shards, are enough when more cannot be made. */
  readonly force: boolean;
  /**
   * Set while the roster has not changed yet, so that uploads keep bringing blocks. Sending those
   * then requires no further pass, or a large and busy node would never finish. The caller must
   * have them confirmed before it gives them up.
   */
  readonly stillOwns?: boolean;
  readonly signal: AbortSignal;
  readonly report: (report: JobReport) => void;
}

const putTimeoutMs = 15_000;
const restMs = 1_000;
const askAgainMs = 200;
/** After so many passes without progress, `force` accepts fewer copies. */
const vainPasses = 3;

interface Tally {
  held: number;
  bytes: number;
  safe: number;
  safeBytes: number;
  /**
   * `short` counts blocks with too few copies; `verified` counts those of them with one good copy.
   */
  short: number;
  verified: number;
  sent: number;
  /** The members that must be added, because a code needs more than there are. */
  lackingNodes: number;
}

/**
 * Resolves when every block of this node is safe elsewhere; with `force`, one verified copy is
 * enough. It has no time limit. @throws the signal's reason; {SkyringError} disk_failed
 */
export async function handOff(ports: HeldBlocksPorts, options: HandOffOptions): Promise<void> {
  let best = Infinity;
  let vain = 0;
  const newSince = options.stillOwns ? ports.clock.now() : Infinity;
  for (;;) {
    const full = new Set<NodeId>();
    const verify = options.force && vain >= vainPasses;
    const tally = await onePass(ports, { ...options, full, verify, newSince });
    // The next pass must confirm the blocks sent in this one: a confirmed put is not enough.
    if (tally.short === 0 && tally.sent === 0) return;
    if (verify && tally.sent === 0 && tally.verified === tally.short) return;
    vain = tally.sent > 0 || tally.short < best ? 0 : vain + 1;
    best = Math.min(best, tally.short);
    await ports.clock.sleep(tally.short > 0 ? restMs : askAgainMs, options.signal);
    options.signal.throwIfAborted();
  }
}

interface Pass extends HandOffOptions {
  /** Members that refused a block in this pass because they are full. */
  readonly full: Set<NodeId>;
  readonly verify: boolean;
  /** Blocks that were stored after this time need no confirmation by a further pass. */
  readonly newSince: number;
}

interface PassState {
  readonly pass: Pass;
  readonly members: readonly Member[];
  readonly tally: Tally;
}

async function onePass(ports: HeldBlocksPorts, pass: Pass): Promise<Tally> {
  const members = pass.members();
  const use = ports.store.use();
  const tally: Tally = {
    held: use.blocks,
    bytes: use.blockBytes,
    safe: 0,
    safeBytes: 0,
    short: 0,
    verified: 0,
    sent: 0,
    lackingNodes: 0,
  };
  for await (const page of placedBlocks(ports, { ...pass, members })) {
    await forEachConcurrent(page, handOffAtOnceMax, async (one) => {
      pass.signal.throwIfAborted();
      await handOver(ports, one, { pass, members, tally });
    });
  }
  show(pass, tally);
  return tally;
}

async function handOver(
  ports: HeldBlocksPorts,
  one: PlacedBlock,
  { pass, members, tally }: PassState,
): Promise<void> {
  if (!one.mine) {
    const holders = new Set(one.holders);
    const lacking = await sendAll(ports, one, { pass, members, holders, tally });
    const isRemains = lacking === "unreadable" && one.parting.replicas === 0;
    if (!isRemains && (lacking !== false || holders.size < one.need)) {
      tally.short += 1;
      const least = pass.force ? one.parting.need : one.need;
      tally.lackingNodes = Math.max(tally.lackingNodes, least - one.parting.others);
      if (pass.verify && await isVerified(ports, one, { holders, pass })) tally.verified += 1;
      return;
    }
  }
  tally.safe += 1;
  if (one.block.kind === "leaf") tally.safeBytes += one.block.bytes;
  show(pass, tally);
}

/**
 * Sends a block to owners that lack it, then to stand-ins.
 * @returns whether an owner still lacks it; `unreadable`: too few shards are left to make one
 */
async function sendAll(
  ports: HeldBlocksPorts,
  one: PlacedBlock,
  { pass, members, holders, tally }: PassState & { readonly holders: Set<NodeId> },
): Promise<boolean | "unreadable"> {
  const { ring } = ports;
  const missing = one.owners.filter((id) => !holders.has(id));
  const enough = missing.length === 0 && holders.size >= one.need;
  if (enough || members.length === 0) return false;
  const { cid } = one.block;
  const takes = (id: NodeId) =>
    id !== ring.self && !holders.has(id) && ring.isUsable(id) && !pass.full.has(id);
  // To read a coded leaf costs k shards from other nodes, in every pass.
  if (isShardId(cid) && !members.some(({ id }) => takes(id))) return false;
  const bytes = await (isShardId(cid) ? readLeaf(ports, one, pass.signal) : readHere(ports, cid));
  if (bytes === "later") return true;
  if (bytes === "unreadable") return bytes;
  if (bytes === undefined) return false; // trim dropped it: its owners have it
  const send = async (id: NodeId) => {
    if (!takes(id)) return;
    const options = { to: id, timeoutMs: putTimeoutMs, signal: pass.signal };
    const outcome = await sendBlock(ports, { id: cid, leaf: bytes }, options);
    if (outcome.ok) {
      holders.add(id);
      if (one.block.touchedAt <= pass.newSince) tally.sent += 1;
    } else if (outcome.code === "full") pass.full.add(id);
  };
  for (const id of missing) await send(id);
  for (const id of placement({ members }).walk(slotOfCid(one.block.cid))) {
    if (holders.size >= one.need) break;
    await send(id);
  }
  return missing.some(takes);
}

/** The leaf of a shard, from this node and the other holders. */
async function readLeaf(
  ports: HeldBlocksPorts,
  { block: { cid }, holders }: PlacedBlock,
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

/** A bad block is now in quarantine, so the next pass no longer finds it. */
async function readHere(
  ports: HeldBlocksPorts,
  cid: Cid,
): Promise<Uint8Array | undefined | "later"> {
  try {
    return await ports.store.get(cid);
  } catch (error) {
    const passes = hasCode(error, "corrupt", "busy");
    if (passes) return "later";
    throw error;
  }
}

/** Whether a holder can really give the block. The exchange verifies it. */
async function isVerified(
  ports: HeldBlocksPorts,
  one: PlacedBlock,
  { holders, pass }: { readonly holders: ReadonlySet<NodeId>; readonly pass: Pass },
): Promise<boolean> {
  const { cid } = one.block;
  if (isShardId(cid)) return await hasRightShards(ports, one, { holders, pass });
  for (const id of holders) {
    const got = await ports.exchange.want(id, cid, { timeoutMs: putTimeoutMs });
    if (got.ok) return true;
  }
  return false;
}

/** Whether k holders give right shards. A wrong one is replaced, and counts in the next pass. */
async function hasRightShards(
  ports: HeldBlocksPorts,
  { block: { cid: id }, parting }: PlacedBlock,
  { holders, pass: { signal } }: { readonly holders: ReadonlySet<NodeId>; readonly pass: Pass },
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

function show(pass: Pass, tally: Tally): void {
  const full = pass.full.size === 0 ? "" : `; ${counted(pass.full.size, "node", "is")} full`;
  const few = tally.lackingNodes === 0
    ? ""
    : `; coded files need ${formatCount(tally.lackingNodes, "more node")}`;
  pass.report({
    state: "running",
    note: `${tally.safe} of ${counted(tally.held, "block", "is")} safe elsewhere${full}${few}`,
    blocks: { done: Math.min(tally.safe, tally.held), total: tally.held },
    bytes: { done: Math.min(tally.safeBytes, tally.bytes), total: tally.bytes },
  });
}

/** Throws when the council has no majority to decide. @throws {SkyringError} read_only */
export function assertDecidable(
  status: { readonly readOnly: boolean },
  doing: string,
): void {
  if (!status.readOnly) return;
  throw new SkyringError(
    "read_only",
    `Cannot ${doing}: this node cannot reach enough of the other nodes`,
    { retriable: true },
  );
}
