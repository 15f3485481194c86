// Limits the memory of all transfers of one node. Each transfer has a window of blocks in flight,
// and all transfers divide the node's limit equally. When another one joins or leaves, each adapts
// its window at its next step. A shared semaphore would let two pushes wait for each other's
// hashes.
//
// Invariant: all windows together stay within the limit, unless each has only the minimum.

import { assert } from "../../../shared/base/assert.ts";
import { syncGroupBytesMax } from "../../../shared/base/disk_limits.ts";
import { transferWindowBytes, transferWindowBytesMin } from "../../../shared/base/limits.ts";

/** One transfer's part. Always call leave() at its end. */
export interface TransferShare {
  /** How many bytes may be in flight now. */
  windowBytes(): number;
  /** False with a hard disk. It is synced when blocks stop arriving, which is after each burst. */
  allowsBursts(): boolean;
  /** Idempotent. */
  leave(): void;
}

/** The transfers of one node. */
export interface TransferShares {
  join(): TransferShare;
}

/**
 * Divides a memory budget among transfers. The budget is larger if fsync is slow, so that more
 * blocks can share one fsync.
 * @throws never
 */
export function createTransferShares(syncs?: { readonly areCostly: boolean }): TransferShares {
  let transfers = 0;
  return {
    join() {
      let hasLeft = false;
      transfers++;
      return {
        windowBytes: () => {
          assert(!hasLeft, "a transfer that has ended moves nothing");
          const totalBytes = syncs?.areCostly ? syncGroupBytesMax : transferWindowBytes;
          return Math.max(transferWindowBytesMin, totalBytes / transfers);
        },
        allowsBursts: () => !syncs?.areCostly,
        leave: () => {
          if (!hasLeft) transfers--;
          hasLeft = true;
        },
      };
    },
  };
}
