// Lets the atomic rename of a large file skip the lookup and lease of each block. The rename
// commits only if its source still has the content, so the blocks are as safe as before.

import { SkyringError } from "../../../shared/base/errors.ts";
import { largeRenameBlocksMin, trimHoldMs } from "../../../shared/base/limits.ts";
import { decodeEntry } from "../../../shared/files/file_entry.ts";
import { linkContent, type LinkedContent, type LinkOptions } from "../blocks/link.ts";
import type { AtomicRename } from "./atomic_rename.ts";
import { estimateCopies } from "./file_copies.ts";
import type { PoolPorts } from "./pool_ports.ts";

/** A content that is ready for its new name. */
export interface NamedContent extends LinkedContent {
  /** Must be called whenever the new record is proposed. @throws {SkyringError} busy */
  readonly assertLeased?: () => void;
}

/** A node that restarts forgets the lease, and deletes nothing for `trimHoldMs`. */
const leaseMs = trimHoldMs / 2;

/** As linkContent(), but with one lease for a large file that keeps its form in a rename. */
export async function linkOrLease(
  ports: PoolPorts,
  { rename, ...wanted }: LinkOptions & { readonly rename: AtomicRename | undefined },
): Promise<NamedContent> {
  const { cid, replicas, need = 1, signal } = wanted;
  const file = rename && decodeEntry(rename.source).current;
  const isSame = file?.cid === cid && file.replicas === replicas && (file.need ?? 1) === need;
  if (!isSame || file.blocks < largeRenameBlocksMin) return await linkContent(ports, wanted);
  const { size, blocks, chunkBytes } = file;
  const leasedAt = ports.clock.now();
  if (!await ports.leaseContent?.({ cid, size, replicas, need }, signal)) {
    return await linkContent(ports, wanted);
  }
  const assertLeased = (): void => {
    if (Math.abs(ports.clock.now() - leasedAt) < leaseMs) return;
    const text = "Cannot rename the file: the request took too long; try again";
    throw new SkyringError("busy", text, { retriable: true });
  };
  return { ...estimateCopies(ports, file), size, blocks, chunkBytes, need, assertLeased };
}
