// Rates of background work in bytes a second. Each grows with the node, so that the work takes the
// same number of days on a large disk. Small nodes have a lowest rate, and are done sooner.

import { MiB, scrubAgainMs } from "../base/limits.ts";

const daySeconds = 86_400;

/** The pauses of a round take two thirds of its week. Reading takes the rest. */
export function scrubRate(heldBytes: number): number {
  return Math.max(4 * MiB, heldBytes / (scrubAgainMs / 1_000 * 2 / 3));
}

/** Repair while uploads and downloads run: it fills an empty disk in four days. */
export function busyRepairRate(capacityBytes: number): number {
  return Math.max(8 * MiB, capacityBytes / (4 * daySeconds));
}
