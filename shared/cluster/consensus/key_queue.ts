// The operations that wait for one key at one node (CONSENSUS.md P1, P11). The first one runs.

import { changesPerKeyMax, operationsPerKeyMax } from "../../base/limits.ts";
import type { Change, Outcome } from "./consensus_port.ts";
import type { Operation } from "./running_operation.ts";
import { showsLess } from "./shown.ts";

/** Whether a queue has no place for another operation of this kind. */
export function isFull(queue: readonly Operation[], change: Change): boolean {
  if (queue.length < changesPerKeyMax) return false;
  if (queue.length >= operationsPerKeyMax) return true;
  return !mayShare(change) &&
    queue.filter((one) => !mayShare(one.change)).length >= changesPerKeyMax;
}

/** How many operations end with this outcome of the first one, itself included. */
export function endingCount(
  queue: readonly Operation[],
  { outcome, now }: { readonly outcome: Outcome; readonly now: number },
): number {
  const [first] = queue;
  if (first?.change.kind !== "get") return 1;
  const ends = ({ change, known, deadlineAt }: Operation, at: number): boolean => {
    if (!mayShare(change)) return false;
    if (outcome.kind !== "ok") return now >= deadlineAt;
    return at <= first.waitedBehind && !showsLess(outcome.value ?? null, known);
  };
  const count = queue.findIndex((one, at) => at > 0 && !ends(one, at));
  return count < 0 ? queue.length : count;
}

function mayShare(change: Change): boolean {
  return change.kind === "get" && change.settle !== true;
}
