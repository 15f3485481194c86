// Fetches a range of one leaf from its owners, in one attempt: the caller fetches the whole leaf if
// that fails, with all the patience of a pull.
//
// A leaf with the code k+m consists of k stripes, and the shards at the points 0 to k-1 are those
// stripes. So a range comes from one shard if an owner has its stripe, and otherwise from the same
// columns of any k shards.

import { joined } from "../../../shared/base/bytes.ts";
import { undefinedIf } from "../../../shared/base/errors.ts";
import type { Cid, NodeId } from "../../../shared/base/ids.ts";
import { ownersMax, replicasDefault } from "../../../shared/base/limits.ts";
import { holdersWanted, storedIdOf } from "../../../shared/blocks/shard_id.ts";
import type { BlockPart } from "../../../shared/peer/block_message.ts";
import { slotOfCid } from "../../../shared/cluster/ring/slot.ts";
import type { FetchOptions } from "./block_fetcher.ts";
import type { HoldersPorts } from "./holders.ts";
import { pointOf } from "./place.ts";
import { decodeColumns } from "./shards/coder.ts";
import { shardHeaderBytes, valueBytesOf } from "./shards/shard_format.ts";
import type { ByteRange, LeafRange } from "./store/block_sums.ts";

/** A holder that takes longer is probably gone. The fetch of the whole leaf asks others, too. */
const timeoutMs = 1_000;

/** Unchecked parts of the blocks of members. */
export interface PartPorts {
  /** Undefined for any failure. */
  readonly ofPeer: (
    peer: NodeId,
    part: BlockPart,
    options: { readonly timeoutMs: number },
  ) => Promise<Uint8Array | undefined>;
  /** @throws {SkyringError} as BlockStore.get() */
  readonly ofSelf: (part: BlockPart) => Promise<Uint8Array | undefined>;
  /** This member, which may be this node, gave bytes to a range that turned out wrong. */
  readonly onSuspect: (holder: NodeId, id: Cid) => void;
}

interface Fetch {
  readonly ports: Pick<HoldersPorts, "ring" | "exchange"> & { readonly parts: PartPorts };
  /** The leaf's CID, or the id of its shards. */
  readonly id: Cid;
  /** Usable owners, the fastest first. */
  readonly owners: readonly NodeId[];
  readonly asked: Set<NodeId>;
}

/** The bytes of a range if they pass `isRight`. @throws {SkyringError} disk_failed, busy */
export async function fetchPart(
  ports: Fetch["ports"],
  range: LeafRange,
  { need = 1, replicas = replicasDefault, isRight }: FetchOptions & {
    readonly isRight: (bytes: Uint8Array) => boolean;
  },
): Promise<Uint8Array | undefined> {
  const { ring, exchange } = ports;
  const id = storedIdOf(range.cid, need);
  const waitOf = (owner: NodeId) => {
    if (owner === ring.self) return -1;
    const { latencyMs, inFlight } = exchange.rating(owner);
    return latencyMs * (1 + inFlight);
  };
  const owners = ring.placement()
    .ownersOf(slotOfCid(id), Math.min(ownersMax, holdersWanted(id, replicas)))
    .filter((owner) => ring.isUsable(owner)).sort((one, other) => waitOf(one) - waitOf(other));
  const fetch = { ports, id, owners, asked: new Set<NodeId>() };
  const bytes = await (need === 1 ? ask(fetch, owners[0], range) : fromShards(fetch, range, need));
  if (bytes === undefined || isRight(bytes)) return bytes;
  for (const holder of fetch.asked) ports.parts.onSuspect(holder, id);
  return undefined;
}

async function ask(
  { ports: { ring, parts }, id: cid, asked }: Fetch,
  holder: NodeId | undefined,
  { from, to }: ByteRange,
): Promise<Uint8Array | undefined> {
  if (holder === undefined) return undefined;
  asked.add(holder);
  return holder === ring.self
    ? await undefinedIf("corrupt", parts.ofSelf({ cid, from, to }))
    : await parts.ofPeer(holder, { cid, from, to }, { timeoutMs });
}

async function fromShards(
  fetch: Fetch,
  { size, from, to }: LeafRange,
  need: number,
): Promise<Uint8Array | undefined> {
  const stripeBytes = valueBytesOf(size, need);
  const fetches: Promise<Uint8Array | undefined>[] = [];
  for (let stripe = Math.floor(from / stripeBytes); stripe * stripeBytes < to; stripe++) {
    const start = stripe * stripeBytes;
    const columns = {
      from: shardHeaderBytes + Math.max(0, from - start),
      to: shardHeaderBytes + Math.min(stripeBytes, to - start),
    };
    fetches.push(fromStripe(fetch, { stripe, need, columns }));
  }
  const parts = await Promise.all(fetches);
  if (!parts.every((part) => part !== undefined)) return undefined;
  return parts.length === 1 ? parts[0] : joined(parts);
}

async function fromStripe(
  fetch: Fetch,
  { stripe, need, columns }: {
    readonly stripe: number;
    readonly need: number;
    readonly columns: ByteRange;
  },
): Promise<Uint8Array | undefined> {
  const { ports: { ring }, owners } = fetch;
  const holder = owners.find((owner) => pointOf(ring, owner) === stripe);
  if (holder !== undefined) return await ask(fetch, holder, columns);
  if (owners.length < need) return undefined;
  const rows = await Promise.all(
    owners.slice(0, need).map(async (owner) => {
      const [point, bytes] = [pointOf(ring, owner), await ask(fetch, owner, columns)];
      return point === undefined || bytes === undefined ? undefined : { point, bytes };
    }),
  );
  return rows.every((row) => row !== undefined) ? decodeColumns(rows, stripe) : undefined;
}
