// Blocks in memory, for tests. This is the simplest implementation of the port, and nothing in it
// is durable.
//
// Invariants: bytes are copied in and out, so no caller can change what is held. The capacity is
// hard. The store is full from the first refused put until less than 90 % is used.

import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import type { Cid } from "../../../../shared/base/ids.ts";
import { fullEndsBelow } from "../../../../shared/base/limits.ts";
import { metadataLimit } from "../../../../shared/blocks/metadata_limit.ts";
import { digestOf } from "../../../../shared/blocks/cid.ts";
import { isShardId } from "../../../../shared/blocks/shard_id.ts";
import {
  isIntactShard,
  pointOfShard,
} from "../../../../server/engine/blocks/shards/shard_format.ts";
import type {
  BlockAtPlace,
  BlockKind,
  HeldBlock,
  PutOutcome,
  ScrubState,
  StoreUse,
  VerifiableStore,
} from "../../../../shared/blocks/block_store.ts";

export interface MemoryStoreOptions {
  /** Hard limit for the bytes of leaves. */
  readonly capacityBytes: number;
  /** Limit for inner blocks; default a tenth of the capacity, at least 1 GiB. */
  readonly metadataBytesMax?: number;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
}

interface Held {
  readonly bytes: Uint8Array;
  readonly kind: BlockKind;
  readonly place: number;
  touchedAt: number;
  verifiedAt: number;
}

/** An empty store. @throws never */
export function createMemoryStore(options: MemoryStoreOptions): VerifiableStore {
  const { now } = options;
  const held = new Map<Cid, Held>();
  const heldBytes: Record<BlockKind, number> = { leaf: 0, inner: 0 };
  let capacityBytes = options.capacityBytes;
  let scrubState: ScrubState | undefined;
  let [full, puts] = [false, 0];

  const metadataBytesMax = () =>
    options.metadataBytesMax ?? metadataLimit({ capacityBytes, possibleBytes: 0 });
  const isFull = () => {
    if (heldBytes.leaf > capacityBytes) full = true;
    else if (heldBytes.leaf < fullEndsBelow * capacityBytes) full = false;
    return full;
  };
  const refusalOf = (kind: BlockKind, bytes: number): PutOutcome | undefined => {
    const limit = kind === "leaf" ? capacityBytes : metadataBytesMax();
    const freeBytes = Math.max(0, limit - heldBytes[kind]);
    if (kind === "inner") {
      return bytes > freeBytes ? { ok: false, code: "metadata_full", freeBytes } : undefined;
    }
    if (!isFull() && bytes <= freeBytes) return undefined;
    full = true;
    return { ok: false, code: "full", freeBytes };
  };
  const remove = (cid: Cid) => removeOne({ held, heldBytes }, cid);
  const put = (cid: Cid, bytes: Uint8Array, kind: BlockKind): PutOutcome => {
    const known = held.get(cid);
    const at = now();
    if (known !== undefined && sameBytes(known.bytes, bytes)) {
      known.touchedAt = Math.max(known.touchedAt, at);
      known.verifiedAt = Math.max(known.verifiedAt, at);
      return { ok: true, fresh: false };
    }
    if (known !== undefined) remove(cid);
    const refusal = refusalOf(kind, bytes.length);
    if (refusal !== undefined) return refusal;
    held.set(cid, { bytes: bytes.slice(), kind, place: ++puts, touchedAt: at, verifiedAt: at });
    heldBytes[kind] += bytes.length;
    return { ok: true, fresh: true };
  };
  const quarantine = (cid: Cid) => {
    const bytes = held.get(cid)?.bytes;
    if (bytes !== undefined && !isRight(cid, bytes)) remove(cid);
  };
  const stamp = (cids: readonly Cid[], field: "touchedAt" | "verifiedAt") =>
    Promise.resolve(stampAll({ held, at: now() }, { cids, field }));
  const use = (): StoreUse => ({
    blocks: held.size,
    blockBytes: heldBytes.leaf,
    capacityBytes,
    metadataBytes: heldBytes.inner,
    metadataBytesMax: metadataBytesMax(),
    full: isFull(),
  });

  return {
    put: (cid, bytes, kind) => Promise.resolve(put(cid, bytes, kind)),
    get: (cid) => Promise.resolve(held.get(cid)?.bytes.slice()),
    has: (cid) => held.has(cid),
    sizeOf: (cid) => held.get(cid)?.bytes.length,
    pointOf: (cid) => pointIn(cid, held.get(cid)).point,
    remove: (cid) => Promise.resolve(remove(cid)),
    removeUntouched: (cid, touchedBefore) => {
      const touchedAt = held.get(cid)?.touchedAt ?? Infinity;
      return Promise.resolve(touchedAt < touchedBefore && remove(cid));
    },
    // Nobody can inspect memory, so a block that does not match is dropped.
    quarantine: (cid) => Promise.resolve(quarantine(cid)),
    touch: (cids) => stamp(cids, "touchedAt"),
    markVerified: (cids) => stamp(cids, "verifiedAt"),
    list: (after, limit) => listed(held, { after, limit }),
    listByPlace: (after, limit) => listedByPlace(held, { after, limit }),
    scrubState: () => scrubState,
    saveScrubState: (state) => Promise.resolve(void (scrubState = state)),
    use,
    resize: (bytes) => {
      capacityBytes = bytes;
    },
    stop: () => Promise.resolve(),
  };
}

function isRight(cid: Cid, bytes: Uint8Array): boolean {
  if (isShardId(cid)) return isIntactShard(cid, bytes);
  return sameBytes(createHash("sha256").update(bytes).digest(), digestOf(cid));
}

function pointIn(cid: Cid, known: Held | undefined): Pick<HeldBlock, "point"> {
  return known !== undefined && isShardId(cid) ? { point: pointOfShard(known.bytes) } : {};
}

function sameBytes(one: Uint8Array, other: Uint8Array): boolean {
  return Buffer.compare(one, other) === 0;
}

function removeOne(
  store: { readonly held: Map<Cid, Held>; readonly heldBytes: Record<BlockKind, number> },
  cid: Cid,
): boolean {
  const known = store.held.get(cid);
  if (known === undefined) return false;
  store.held.delete(cid);
  store.heldBytes[known.kind] -= known.bytes.length;
  return true;
}

function stampAll(
  store: { readonly held: ReadonlyMap<Cid, Held>; readonly at: number },
  what: { readonly cids: readonly Cid[]; readonly field: "touchedAt" | "verifiedAt" },
): void {
  for (const cid of what.cids) {
    const known = store.held.get(cid);
    if (known !== undefined) known[what.field] = Math.max(known[what.field], store.at);
  }
}

function listed(
  held: ReadonlyMap<Cid, Held>,
  page: { readonly after: Cid | undefined; readonly limit: number },
): readonly HeldBlock[] {
  const cids = [...held.keys()].filter((cid) => page.after === undefined || cid > page.after);
  return cids.sort().slice(0, page.limit).flatMap((cid) => {
    const known = held.get(cid);
    if (known === undefined) return [];
    const { kind, touchedAt, verifiedAt } = known;
    return [{
      cid,
      bytes: known.bytes.length,
      kind,
      touchedAt,
      verifiedAt,
      ...pointIn(cid, known),
    }];
  });
}

function listedByPlace(
  held: ReadonlyMap<Cid, Held>,
  { after = "0", limit }: { readonly after: string | undefined; readonly limit: number },
): readonly BlockAtPlace[] {
  return [...held].filter(([, { place }]) => place > Number(after)).slice(0, limit)
    .map(([cid, { place }]) => ({ cid, place: `${place}` }));
}
