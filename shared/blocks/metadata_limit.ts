// How much metadata a node takes. Every node has the names of the whole pool, however little of its
// content it holds, so the limit follows the disk and not the node's capacity.

import { GiB, metadataBytesMin, metadataShare } from "../base/limits.ts";

/** Deletes write metadata, too. So new files are refused while this share of the room is left. */
const marginShare = 0.1;

/**
 * The limit in bytes. `possibleBytes` is the present metadata plus the free space of the disk, or 0
 * if that is not known. It counts in large steps, since each change is told to all nodes.
 */
export function metadataLimit(
  { capacityBytes, possibleBytes }: {
    readonly capacityBytes: number;
    readonly possibleBytes: number;
  },
): number {
  const byDisk = (step: number) => Math.floor(possibleBytes * (1 - marginShare) / step) * step;
  // On a nearly full disk, whole GiB would give away much of what is left.
  const promised = possibleBytes === 0 ? Infinity : byDisk(GiB / 8);
  return Math.max(metadataBytesMin, Math.min(metadataShare * capacityBytes, promised), byDisk(GiB));
}
