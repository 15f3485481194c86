// What the answers of several deciders show together (CONSENSUS.md P2, P8, H5).

import { compareBallots, isCreated, sameBallot } from "./ballot.ts";
import { majority } from "./roster_change.ts";
import { type Ballot, expires, type Value } from "./value.ts";

/** The answer of one decider. */
export interface Shown {
  /** Its answer is a majority by itself. */
  readonly sole: boolean;
  readonly accepted: Ballot | null;
  readonly value: Value | null;
}

/** What decides whether a majority's answers are enough. */
export interface ShownAt {
  /** How many deciders the slot has. */
  readonly deciders: number;
  /** First epoch of the present deciders. */
  readonly config: number;
  /** The catalog's value. */
  readonly known: Value | undefined;
}

/**
 * P2: the answer that all of a majority gave, if no other value can be decided instead. They must
 * show one ballot: none, or one since the deciders last changed. All deciders must show a first
 * value (P8). A value that the catalog has was decided in any case. @throws never
 */
export function agreed(
  answers: readonly Shown[],
  { deciders, config, known }: ShownAt,
): Shown | undefined {
  const [first] = answers;
  if (first === undefined) return undefined;
  const { accepted, value } = first;
  if (answers.some((other) => compareBallots(other.accepted, accepted) !== 0)) return undefined;
  const isKnown = known !== undefined && value !== null && sameBallot(known.version, value.version);
  if (accepted === null || isKnown) return first;
  if (isCreated(accepted)) return answers.length === deciders ? first : undefined;
  return accepted[0] < config ? undefined : first;
}

/** The value that was accepted under the highest ballot (P3). @throws never */
export function highestOf(answers: readonly Shown[]): Value | null {
  let highest: Shown | undefined;
  for (const one of answers) {
    if (compareBallots(one.accepted, highest?.accepted ?? null) > 0) highest = one;
  }
  return highest?.value ?? null;
}

/** The answer that ends a read after one round trip (P2), if there is one. @throws never */
export function answerOf(answers: readonly Shown[], at: ShownAt): Shown | undefined {
  const sole = answers.find((one) => one.sole);
  if (sole !== undefined) return agreed([sole], at);
  const most = majority(at.deciders);
  for (let first = 0; first + most <= answers.length; first++) {
    const { accepted } = answers[first] as Shown;
    const same = answers.filter((other) => sameBallot(accepted, other.accepted));
    if (same.length >= most) return agreed(same, at);
  }
  return undefined;
}

/**
 * Whether a register shows less than this node's catalog. This happens only after disks were lost
 * (H5), and then the catalog's value counts as accepted. A dropped tombstone need not be shown.
 */
export function showsLess(shown: Value | null, known: Value | undefined): known is Value {
  if (known === undefined) return false;
  if (shown === null) return !expires(known);
  return compareBallots(known.version, shown.version) > 0;
}
