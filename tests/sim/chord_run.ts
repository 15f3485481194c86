// Random runs of a Chord ring: nodes join, fail and stabilise, and notifications arrive in any
// order. After every event the invariant is checked.

import { createPrng, type Prng } from "../../shared/base/prng.ts";
import type { Member } from "../../shared/cluster/chord/member.ts";
import { isBetween } from "../../shared/cluster/chord/position.ts";
import { bestSuccessor, principals, violation } from "./chord_invariants.ts";
import {
  deliver,
  type Help,
  idealRing,
  isIdeal,
  join,
  type LocalRing,
  playRound,
  stabiliseOnce,
} from "../../shared/cluster/chord/local_ring.ts";

export interface ChordRun {
  readonly seed: number;
  readonly events: number;
  /** Small lists on a small circle, and many failures. */
  readonly isHard?: boolean;
  /** The share of questions to live members that get no answer; then nothing is checked. */
  readonly suspicions?: number;
  /** Where members hear of each other in the quiet rounds at the end. */
  readonly help?: Help;
}

export interface ChordReport {
  readonly violation: string | undefined;
  /** Quiet rounds until every pointer was right; Infinity if that never happened. */
  readonly rounds: number;
}

const roundsMax = 60;
/** Up to which of the last number joins, failures, stabilisations and notifications are drawn. */
const weights = [3, 5, 11, 15];
const hardWeights = [3, 6, 9, 11];

/** Plays one run. @throws never */
export function runChord(
  { seed, events, isHard = false, suspicions = 0, help }: ChordRun,
): ChordReport {
  const prng = createPrng(seed);
  const successors = isHard ? 2 : 2 + prng.int(3);
  const circle = BigInt(isHard ? 16 : prng.pick([16, 24, 32]) ?? 16);
  const positions = prng.shuffle(Array.from({ length: Number(circle) }, (_, at) => BigInt(at)));
  let isQuiet = false;
  const ring = idealRing(positions.slice(0, successors + 1), {
    circle,
    successors,
    isUnheard: () => !isQuiet && suspicions > 0 && prng.chance(suspicions),
  });
  let before = principals(ring);
  for (let event = 0; event < events; event++) {
    const failed = playEvent(ring, prng, isHard ? hardWeights : weights);
    if (suspicions > 0) continue;
    const after = principals(ring);
    const lost = before.find((position) => position !== failed && !after.includes(position));
    const fault = lost === undefined ? violation(ring) : `${lost} is no principal any more`;
    if (fault !== undefined) return { violation: `event ${event}: ${fault}`, rounds: Infinity };
    before = after;
  }
  isQuiet = true;
  for (let rounds = 0; rounds <= roundsMax; rounds++) {
    if (isIdeal(ring)) return { violation: undefined, rounds };
    playRound(ring, help);
  }
  return { violation: undefined, rounds: Infinity };
}

/** One random event. @returns the position that failed, if one did */
function playEvent(ring: LocalRing, prng: Prng, ends: readonly number[]): bigint | undefined {
  const member = prng.pick([...ring.members.values()]);
  if (member === undefined) return undefined;
  const [joins = 0, fails = 0, stabilises = 0, all = 0] = ends;
  const choice = prng.int(all);
  if (choice < joins) {
    const position = BigInt(prng.int(Number(ring.circle)));
    const arc = (from: Member) => ({
      from: from.self.position,
      to: (from.successors[0] ?? from.self).position,
    });
    const places = [...ring.members.values()].filter((one) => isBetween(position, arc(one)));
    const place = ring.members.has(position) ? undefined : prng.pick(places);
    if (place !== undefined) join(ring, position, place);
  } else if (choice < fails) {
    return fail(ring, member) ? member.self.position : undefined;
  } else if (choice < stabilises) {
    stabiliseOnce(ring, member);
  } else {
    deliver(ring, prng.int(ring.notifications.length));
  }
  return undefined;
}

/** A node fails, unless the proof's assumptions forbid it: too few are left, or one is cut off. */
function fail(ring: LocalRing, member: Member): boolean {
  const { position } = member.self;
  const left = principals(ring).filter((one) => one !== position);
  if (left.length <= member.successors.length) return false;
  ring.members.delete(position);
  const isFine = [...ring.members.values()].every((one) => bestSuccessor(ring, one) !== undefined);
  if (!isFine) ring.members.set(position, member);
  return isFine;
}
