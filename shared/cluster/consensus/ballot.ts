// Register ballots: `[epoch, round, node, boot]`, compared left to right. The epoch comes first, so
// an inherited value is lower than any new one (CONSENSUS.md). Node and boot make a ballot unique
// to one proposer and one of its starts. `null` is the lowest.

import type { Ballot } from "./value.ts";

/** Order of two ballots: below 0, 0, above 0. @throws never */
export function compareBallots(left: Ballot | null, right: Ballot | null): number {
  if (left === null || right === null) return (left === null ? 0 : 1) - (right === null ? 0 : 1);
  return left[0] - right[0] || left[1] - right[1] || compareText(left[2], right[2]) ||
    left[3] - right[3];
}

/**
 * The ballot under which deciders accept a first value (P8). It is lower than all others, because
 * the proposer has not asked what was accepted before. @throws never
 */
export function createdBallot([_, round, node, boot]: Ballot): Ballot {
  return [0, round, node, boot];
}

/**
 * The ballot that a decider keeps for the proposer whose value it accepted (P9). @throws never
 */
export function keptBallot([epoch, round, node, boot]: Ballot): Ballot {
  return [epoch, round + 1, node, boot];
}

/** Whether a value was accepted as a first value. @throws never */
export function isCreated(accepted: Ballot): boolean {
  return accepted[0] === 0;
}

/** Whether two ballots are equal. @throws never */
export function sameBallot(left: Ballot | null, right: Ballot | null): boolean {
  return compareBallots(left, right) === 0;
}

function compareText(left: string, right: string): number {
  return left === right ? 0 : left < right ? -1 : 1;
}
