// Wraps a store and hashes the blocks that it reads. Peers hash blocks themselves, so the block
// protocol reads from the store without this wrapper. Downloads use checksums (block_sums.ts).
//
// Invariant: get() returns bytes that match their CID, or it throws. A block that does not match
// goes to quarantine first, so that repair replaces it.

import { createHash } from "node:crypto";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import type { BlockStore, ReadOptions } from "../../../../shared/blocks/block_store.ts";
import { digestOf } from "../../../../shared/blocks/cid.ts";
import { isShardId } from "../../../../shared/blocks/shard_id.ts";
import type { BufferPool } from "../buffer_pool.ts";
import { isIntactShard } from "../shards/shard_format.ts";

/** Wraps a store; only get() changes. @throws never */
export function createVerifiedStore<Store extends BlockStore>(store: Store): Store {
  return { ...store, get: (cid: Cid, how?: ReadOptions) => getVerified(store, cid, how) };
}

/**
 * Reads and verifies a block. A bad or unreadable one goes to quarantine.
 * @throws {SkyringError} corrupt (the block is then no longer held), and as BlockStore.get()
 */
export async function getVerified(
  store: BlockStore,
  cid: Cid,
  how?: ReadOptions,
): Promise<Uint8Array | undefined> {
  const bytes = await store.get(cid, how).catch(async (error) => {
    if (hasCode(error, "corrupt")) await store.quarantine(cid);
    throw error;
  });
  if (bytes === undefined) return undefined;
  if (matches(cid, bytes)) {
    store.noteHashed?.(cid, bytes);
    return bytes;
  }
  await store.quarantine(cid);
  throw new SkyringError(
    "corrupt",
    `Cannot read block ${cid}: its content does not match its CID`,
    {
      data: { cid },
    },
  );
}

/**
 * Whether a block is held and its bytes on disk match its CID. Its buffer goes back to the pool.
 * @throws as getVerified()
 */
export async function isIntact(
  { store, buffers }: { readonly store: BlockStore; readonly buffers?: BufferPool },
  cid: Cid,
): Promise<boolean> {
  const bytes = await getVerified(store, cid, { fromDisk: true });
  if (bytes !== undefined) buffers?.free(bytes);
  return bytes !== undefined;
}

/** Whether bytes have the SHA-256 of the CID, or a shard its CRC. @throws on a bad id */
export function matches(cid: Cid, bytes: Uint8Array): boolean {
  if (isShardId(cid)) return isIntactShard(cid, bytes);
  return createHash("sha256").update(bytes).digest().equals(digestOf(cid));
}
