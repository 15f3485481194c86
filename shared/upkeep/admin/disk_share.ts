// The capacity of a node in a real pool, if nobody has chosen one: an equal share of most of its
// disk's free space.

import { capacityDefaultBytes } from "../../base/disk_limits.ts";

/** The rest is for the database, and for the machine's other programs. */
const budgetShare = 0.8;
/** A share shrinks without a handover, so the node's blocks must fit it easily. */
const fillMax = 0.8;

/** The bytes that all nodes on a disk may use, of the `availableBytes` that one could store. */
export function diskBudgetOf(availableBytes: number): number {
  return roundDown(availableBytes * budgetShare);
}

/** One node's capacity. It is never below that of a trial; the disk's free space limits both. */
export function diskShareOf(budgetBytes: number, nodeCount: number): number {
  return Math.max(capacityDefaultBytes, roundDown(budgetBytes / nodeCount));
}

/**
 * A node's next share. A stopped node keeps the others from growing, since it may return, but does
 * not shrink them, since it may not. Both counts include the node itself.
 */
export function nextShareOf(
  { budgetBytes, bytes }: Readonly<Record<"budgetBytes" | "bytes", number>>,
  { running, all }: Readonly<Record<"running" | "all", number>>,
): number {
  const least = diskShareOf(budgetBytes, all);
  return Math.min(Math.max(bytes, least), diskShareOf(budgetBytes, running));
}

/** Whether a node that stores `usedBytes` may change its share. */
export function mayChangeShare(
  { from, to, usedBytes }: Readonly<Record<"from" | "to" | "usedBytes", number>>,
): boolean {
  return to > from || to < from && usedBytes <= to * fillMax;
}

/** Keeps two digits, so that similar disks get equal capacities. */
function roundDown(bytes: number): number {
  const unit = 10 ** Math.max(0, Math.floor(Math.log10(bytes)) - 1);
  return Math.floor(bytes / unit) * unit;
}
