// How much metadata a node takes. Every node has the names of the whole pool, however little of its
// content it holds, so the limit follows the disk and not the node's capacity.

import { GiB, metadataBytesMin, metadataShare } from "../base/limits.ts";

/** Deletes write metadata, too. So new files are refused while this share of the room is left. */
const marginShare = 0.1;

/**
 * The limit in bytes. `possibleBytes` is the present metadata plus the free space of the disk. It
 * counts in whole GiB, since each change of the limit is told to all nodes.
 */
export function metadataLimit(
  { capacityBytes, possibleBytes }: {
    readonly capacityBytes: number;
    readonly possibleBytes: number;
  },
): number {
  const byDisk = Math.floor(possibleBytes * (1 - marginShare) / GiB) * GiB;
  return Math.max(metadataBytesMin, metadataShare * capacityBytes, byDisk);
}
