// Rates of background work in bytes a second. Each grows with the node, so that the work takes the
// same number of days on a large disk. Small nodes have a lowest rate, and are done sooner.

import { MiB, scrubAgainMs, sweepEveryMs } from "../base/limits.ts";

const daySeconds = 86_400;

/** The pauses of a round take two thirds of its week. Reading takes the rest. */
export function scrubRate(heldBytes: number): number {
  return Math.max(4 * MiB, heldBytes / (scrubAgainMs / 1_000 * 2 / 3));
}

/** Repair while uploads and downloads run: it fills an empty disk in four days. */
export function busyRepairRate(capacityBytes: number): number {
  return Math.max(8 * MiB, capacityBytes / (4 * daySeconds));
}

/** The rest after a step of the check of references: it takes a 500th of the time at any size. */
export function checkRestMs(stepMs: number): number {
  return Math.min(500 * stepMs, 60_000);
}

/** The rest after a walk of the collector. It adds little to the keep time, or to the node's work. */
export function collectRestMs(walkMs: number, keepMs: number): number {
  return Math.max(Math.min(sweepEveryMs, keepMs / 24), Math.min(50 * walkMs, keepMs));
}
