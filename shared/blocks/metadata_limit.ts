// How much metadata a node takes. Every node has the names of the whole pool, however little of its
// content it holds, so the limit follows the disk and not the node's capacity.

import { GiB, metadataShare, MiB } from "../base/limits.ts";

/** Deletes write metadata, too. So new files are refused while this share of the room is left. */
const marginShare = 0.1;
/** Less metadata keeps no margin, so that a disk full of blocks still passes uploads on. */
const smallBytes = GiB;

interface Room {
  readonly capacityBytes: number;
  /** The present metadata plus the free space of the disk, or 0 if that is not known. */
  readonly possibleBytes: number;
}

/** The limit for new files. It counts in large steps, since each change is told to all nodes. */
export function metadataLimit({ capacityBytes, possibleBytes }: Room): number {
  const byDisk = (step: number) => Math.floor(possibleBytes * (1 - marginShare) / step) * step;
  // On a nearly full disk, whole GiB would give away much of what is left.
  const promised = possibleBytes === 0 ? Infinity : byDisk(GiB / 8);
  const least = leastLimit(possibleBytes);
  return Math.max(least, Math.min(metadataShare * capacityBytes, promised), byDisk(GiB));
}

/** For small metadata: just above what the disk has, because the warning goes by the limit. */
function leastLimit(possibleBytes: number): number {
  if (possibleBytes === 0) return smallBytes;
  const step = 4 * MiB;
  const above = (Math.floor(possibleBytes / step) + 1) * step;
  return Math.min(smallBytes, Math.max(64 * MiB, above));
}

/**
 * Inner blocks are taken beyond that limit. A node that lacks those of a file deletes no block, so
 * nobody could make room on it.
 */
export function innerBlocksLimit(room: Room): number {
  const byDisk = room.possibleBytes * (1 - marginShare / 2);
  return Math.max(metadataLimit(room), metadataShare * room.capacityBytes, byDisk);
}

/** Free space that other files must leave, so that this much metadata stays below the limit. */
export function marginFor(metadataBytes: number): number {
  return metadataBytes < smallBytes ? 0 : metadataBytes / 9 + 1.2 * GiB;
}
