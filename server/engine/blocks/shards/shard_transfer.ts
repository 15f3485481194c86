// Moves the shards of one leaf between members, for pulls, repair, hand-off and the shard check.

import { hasCode, undefinedIf } from "../../../../shared/base/errors.ts";
import type { Cid, NodeId } from "../../../../shared/base/ids.ts";
import { fetchTimeoutMs } from "../../../../shared/base/limits.ts";
import type { BlockStore, NewBlock } from "../../../../shared/blocks/block_store.ts";
import { codecOf } from "../../../../shared/blocks/cid.ts";
import { isShardId, needOf } from "../../../../shared/blocks/shard_id.ts";
import type { ExchangeOptions, OfferOutcome } from "../../../../shared/peer/block_exchange.ts";
import { untilAborted } from "../../../platform/work/until_aborted.ts";
import { type HoldersPorts, searchHolders } from "../holders.ts";
import { pointOf, type RingView } from "../place.ts";
import { getVerified } from "../store/verified_store.ts";
import { type CodedLeaf, decodeLeaf, encodeShard, isShardOf } from "./coder.ts";

/** Pauses before a busy holder is asked again. */
const busyPausesMs = [50, 200, 800] as const;

export interface ShardPorts extends HoldersPorts {
  /** The same store without its own check, so that each block is checked only once. */
  readonly unchecked?: BlockStore;
  /** A shard with the right CRC is not what its leaf gives. The holder may be this node. */
  readonly onWrongShard?: (holder: NodeId, id: Cid) => void;
}

/** A shard with the right CRC, and who gave it. */
export interface HeldShard {
  readonly holder: NodeId;
  readonly bytes: Uint8Array;
}

/** Shards of one leaf. Without `isWhole`, a member that did not answer may have another one. */
export interface FoundShards {
  readonly shards: readonly HeldShard[];
  readonly isWhole: boolean;
}

type Ended = Pick<ExchangeOptions, "signal">;

/** This node's shard, at any point. A damaged one goes to quarantine. @throws disk_failed */
export async function ownShard(ports: ShardPorts, id: Cid): Promise<HeldShard | undefined> {
  const bytes = await undefinedIf("corrupt", getVerified(ports.unchecked ?? ports.store, id));
  return bytes && { holder: ports.ring.self, bytes };
}

/** The shards of a leaf that all usable members have, at any point. @throws disk_failed */
export async function fetchShards(
  ports: ShardPorts,
  id: Cid,
  { signal }: Ended = {},
): Promise<FoundShards> {
  const query = { lease: false, anyPoint: true, signal };
  const { holders: [holders = []], silent } = await searchHolders(ports, [id], query);
  const given = await Promise.all(holders.map((holder) => shardOf(ports, { id, holder, signal })));
  const shards = given.filter((shard) => typeof shard === "object");
  return { shards, isWhole: silent.length === 0 && !given.includes("silent") };
}

/**
 * The leaf from k shards. If one is wrong or missing, it fetches all and tries other sets.
 * @returns the holders of wrong shards, too; no leaf if no set gives it
 */
export async function leafFrom(
  ports: ShardPorts,
  { id, shards, signal }: Ended & { readonly id: Cid; readonly shards: readonly HeldShard[] },
): Promise<{
  readonly leaf: Uint8Array | undefined;
  readonly wrong: readonly NodeId[];
  readonly metSilence?: boolean;
}> {
  const { buffers } = ports;
  const decode = (some: readonly HeldShard[]) =>
    decodeLeaf(id, { shards: some.map(({ bytes }) => bytes), buffers });
  const first = decode(shards);
  if (first !== undefined) {
    for (const { bytes } of shards) buffers?.free(bytes);
    return { leaf: first, wrong: [] };
  }
  const { shards: more, isWhole } = await fetchShards(ports, id, { signal });
  const all = [...new Map([...shards, ...more].map((shard) => [shard.holder, shard])).values()];
  const leaf = all.length >= needOf(id) ? decode(all) : undefined;
  if (leaf === undefined) return { leaf, wrong: [], metSilence: !isWhole };
  const wrong = all.filter(({ bytes }) => !isShardOf({ id, leaf }, bytes)).map((one) => one.holder);
  for (const holder of wrong) ports.onWrongShard?.(holder, id);
  return { leaf, wrong };
}

/** What a member stores of a block: its shard, or the block. Undefined if it has no point. */
export function blockFor(ring: RingView, coded: CodedLeaf, member: NodeId): NewBlock | undefined {
  const { id: cid, leaf } = coded;
  const kind = codecOf(cid) === "raw" ? "leaf" : "inner";
  if (!isShardId(cid)) return { cid, bytes: leaf, kind };
  const point = pointOf(ring, member);
  return point === undefined ? undefined : { cid, bytes: encodeShard(coded, point), kind };
}

/** Stores blockFor() at a member, which may be this node. @throws disk_failed, stopped */
export async function sendBlock(
  { ring, store, exchange }: HoldersPorts,
  coded: CodedLeaf,
  { to, ...options }: ExchangeOptions & { readonly to: NodeId },
): Promise<OfferOutcome> {
  const block = blockFor(ring, coded, to);
  if (block === undefined) return { ok: false, code: "refused" };
  if (to !== ring.self) {
    const outcome = await untilAborted(exchange.put(to, block, options), options.signal);
    return outcome ?? { ok: false, code: "timeout" };
  }
  try {
    const { ok } = await store.put(block.cid, block.bytes, block.kind);
    return ok ? { ok } : { ok, code: "full" };
  } catch (cause) {
    if (hasCode(cause, "busy")) return { ok: false, code: "busy" };
    throw cause;
  }
}

async function shardOf(
  ports: ShardPorts,
  { id, holder, signal }: Ended & { readonly id: Cid; readonly holder: NodeId },
): Promise<HeldShard | "silent" | undefined> {
  if (holder === ports.ring.self) return await ownShard(ports, id);
  for (let attempt = 0;; attempt++) {
    const wanted = ports.exchange.want(holder, id, { timeoutMs: fetchTimeoutMs, signal });
    const outcome = await untilAborted(wanted, signal);
    if (outcome?.ok) return { holder, bytes: outcome.bytes };
    const pauseMs = busyPausesMs[attempt];
    if (outcome?.code === "dont_have" || outcome?.code === "bad_block") return undefined;
    if (outcome?.code !== "busy" || pauseMs === undefined) return "silent";
    await ports.clock.sleep(pauseMs, signal);
  }
}
