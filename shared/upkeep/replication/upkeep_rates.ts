// Rates of background work. Each grows with the node, so that the work takes the
// same number of days on a large disk. Small nodes have a lowest rate, and are done sooner.

import { KiB, MiB, scrubAgainMs, sweepEveryMs, trimApartMs } from "../../base/limits.ts";

const daySeconds = 86_400;
/**
 * The factor by which maintenance speeds up on an otherwise idle disk, so the disk can spin down.
 */
const restingSpeedUp = 16;

/** The pauses of a round take two thirds of its week. Reading takes the rest. */
export function scrubRate(heldBytes: number): number {
  return Math.max(4 * MiB, heldBytes / (scrubAgainMs / 1_000 * 2 / 3));
}

/** Finding and noting a block takes as long as reading so many bytes. */
const blockCostBytes = 16 * KiB;
/** The least pause between two steps of the scrubber while uploads and downloads run. */
const busyPauseMs = 500;
/** Transfers lengthen a pause by at most this share. */
const busyPauseShare = 1 / 8;
/**
 * The speed-up of a pass that has lasted over a week, as on a node that is switched off at night.
 */
const lateSpeedUp = 4;

/** The pause after a step of the scrubber, which has `read` some blocks. */
export function scrubPauseMs(
  { bytes, read }: Readonly<Record<"bytes" | "read", number>>,
  node: {
    readonly blocks: number;
    readonly blockBytes: number;
    readonly isBusy: boolean;
    readonly isDiskResting?: boolean;
    readonly isLate?: boolean;
  },
): number {
  const heldCost = node.blockBytes + node.blocks * blockCostBytes;
  const cost = bytes + read * blockCostBytes;
  const pauseMs = 1_000 * cost / scrubRate(heldCost);
  if (node.isDiskResting && !node.isBusy) return pauseMs / restingSpeedUp;
  if (node.isLate && !node.isBusy) return pauseMs / lateSpeedUp;
  // A large node cannot afford longer pauses: it may be busy all week.
  return pauseMs + (node.isBusy ? Math.min(busyPauseMs, pauseMs * busyPauseShare) : 0);
}

/** The read rate that a scrub period assumes: that of a hard disk's inner tracks. */
const diskBytesPerSecond = 100e6;
/** Keeps the period finite on a node that has hardly run. */
const uptimeShareMin = 0.01;
/** However long its period is, a node that has finished no scrub for this long is reported. */
const scrubOverdueDaysMax = 56;

/**
 * The days within which a node verifies each block, even if it is busy whenever it runs.
 * `uptimeShare` is the share of the time in which it runs.
 */
export function scrubPeriodDays(
  held: Readonly<Record<"blocks" | "blockBytes", number>>,
  uptimeShare: number,
): number {
  const cost = held.blockBytes + held.blocks * blockCostBytes;
  const workSeconds = cost / scrubRate(cost) * (1 + busyPauseShare) + cost / diskBytesPerSecond;
  const seconds = workSeconds / Math.max(uptimeShareMin, uptimeShare);
  return Math.ceil(Math.max(scrubAgainMs / 1_000, seconds) / daySeconds);
}

/** A fast pass and a slow one can end almost two periods apart, so only a longer gap is overdue. */
export function scrubOverdueMs(periodDays: number): number {
  return Math.min(2 * periodDays, scrubOverdueDaysMax) * daySeconds * 1_000;
}

/**
 * How many batches the next round of trim has. A batch waits seconds for its second answer, so a
 * node with much to drop asks for several: as many as the owners verify in good time.
 */
export function trimBatches(
  last: { readonly batches: number; readonly askedMs: number; readonly isBusy: boolean },
): number {
  if (last.askedMs > trimApartMs) return Math.ceil(last.batches / 2);
  return Math.min(last.isBusy ? 2 : 16, last.batches + (last.askedMs < trimApartMs / 2 ? 1 : 0));
}

/** Repair while uploads and downloads run: it fills an empty disk in four days. */
export function busyRepairRate(capacityBytes: number): number {
  return Math.max(8 * MiB, capacityBytes / (4 * daySeconds));
}

/** The rest after a step of the check of references: it takes a 500th of the time at any size. */
export function checkRestMs(stepMs: number, isDiskResting = false): number {
  return Math.min(500 * stepMs, 60_000) / (isDiskResting ? restingSpeedUp : 1);
}

/** The rest after a walk of the collector. It adds little to the keep time, or to the load. */
export function collectRestMs(walkMs: number, keepMs: number): number {
  return Math.max(Math.min(sweepEveryMs, keepMs / 24), Math.min(50 * walkMs, keepMs));
}
