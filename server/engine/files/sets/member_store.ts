// Stores the content of members. A small one is a single block, and small ones that come together
// share one count of copies. A large one is pushed like a file. Both get the CID that a file with
// the same content has.

import { createHash } from "node:crypto";
import { chunkBytesDefault, pushWindowBlocks } from "../../../../shared/base/limits.ts";
import { cidOfDigest } from "../../../../shared/blocks/cid.ts";
import { leafHash, leafPrefix } from "../../../../shared/files/merkle/tree.ts";
import type { SetMember } from "../../../../shared/files/sets/member_page.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import { hashBlock } from "../../blocks/block_hash.ts";
import { pushBytes, type PushPorts } from "../../blocks/push.ts";
import type { GivenBlock } from "../../blocks/store_blocks.ts";
import { SentCopies } from "../../blocks/send_copies.ts";
import type { StreamedMember } from "./sets.ts";

/** The largest content that is one block. */
export const smallBytesMax = chunkBytesDefault;

interface StoreOptions {
  readonly replicas: number;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Stores blocks with their copies, and counts them once at the end.
 * @throws {SkyringError} too_few_copies, full; the signal's reason
 */
export async function storeBlocks(
  ports: PushPorts,
  blocks: Iterable<GivenBlock>,
  { replicas, signal }: StoreOptions,
): Promise<void> {
  const copies = new SentCopies(ports, { replicas, signal });
  try {
    await forEachConcurrent(blocks, pushWindowBlocks, async ({ cid, bytes }) => {
      signal?.throwIfAborted();
      await copies.send(copies.add(cid), bytes);
    });
    await copies.settle();
    signal?.throwIfAborted();
  } finally {
    await copies.stop();
  }
}

/** What a member of these bytes is: its one block, and its entry in a page. @throws never */
export function smallMember(index: number, bytes: Uint8Array): SetMember & GivenBlock {
  const cid = cidOfDigest(hashBlock(bytes), "raw");
  return { index, cid, bytes, size: bytes.length, leaf: leafHash(bytes, hashBlock) };
}

/** Pushes a member of any size. @throws as pushBytes() */
export async function pushMember(
  ports: PushPorts,
  { index, body, contentLength }: StreamedMember,
  options: StoreOptions,
): Promise<SetMember> {
  const hashed = hashLeaf(body);
  const { root, size } = await pushBytes(ports, hashed.bytes, { ...options, contentLength });
  return { index, cid: root, size, leaf: hashed.leaf() };
}

/** Passes bytes on and computes their leaf hash, which is right after the last byte. */
export function hashLeaf(
  body: AsyncIterable<Uint8Array>,
): { readonly bytes: AsyncGenerator<Uint8Array, void, void>; readonly leaf: () => Uint8Array } {
  const hash = createHash("sha256").update(Uint8Array.of(leafPrefix));
  const bytes = async function* () {
    for await (const piece of body) {
      hash.update(piece);
      yield piece;
    }
  };
  return { bytes: bytes(), leaf: () => new Uint8Array(hash.digest()) };
}
