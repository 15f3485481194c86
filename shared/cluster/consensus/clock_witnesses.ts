// Decides whether the other members confirm this node's wall clock (shared/base/trusted_time.ts).
//
//   this node has        the clock is confirmed by
//   no gap               a member in another zone that has no gap either
//   any gap              such a member, if its evidence is older than the gap
//   an undisputed gap    also all members together, if two machines are among them
//
// All witnesses must have this node's time. The last rule ends the wait after a holiday. It needs
// every member, because the one that is switched off may have seen the clocks jump.

import * as v from "valibot";
import {
  believedGapMsMax,
  isClockSet,
  reportedGapErrorMs,
  timeGapShape,
} from "../../base/trusted_time.ts";
import { whole } from "./register_value.ts";

/** What a node knows about its own clock. */
export const clockEvidenceShape = v.object({
  timeGap: v.optional(timeGapShape),
  /** Whether it has seen a sign that the time after its gap is wrong. */
  isSuspect: v.boolean(),
  /** The time at which its evidence began. */
  sinceMs: whole,
  /** Both are missing if the system does not provide them. */
  uptimeMs: v.optional(whole),
  bootId: v.optional(v.pipe(v.string(), v.maxLength(64))),
});
export type ClockEvidence = Readonly<v.InferOutput<typeof clockEvidenceShape>>;

/** A member's response to a comparison of the clocks. */
export interface Witness {
  readonly wallMs: number;
  /** Whether its wall clock matches this node's. */
  readonly agrees: boolean;
  /** Whether the zones place it on another machine. */
  readonly isElsewhere: boolean;
  readonly evidence: ClockEvidence;
}

/** The result of one comparison. */
export interface Comparison {
  readonly own: ClockEvidence;
  readonly trustedMs: number;
  /** How long the comparison took, and so how much older the witnesses' uptimes can be. */
  readonly tookMs: number;
  readonly witnesses: readonly Witness[];
  /** Whether every other member of the roster is among the witnesses. */
  readonly isComplete: boolean;
}

/** The system reports its uptime in whole seconds. */
const uptimeStepMs = 1_000;

/** Whether the witnesses confirm this node's clock. */
export function isClockConfirmed(comparison: Comparison): boolean {
  const { own, trustedMs, witnesses, isComplete } = comparison;
  const elsewhere = witnesses.filter(({ agrees, isElsewhere }) => agrees && isElsewhere);
  const believers = elsewhere.filter(({ evidence }) => evidence.timeGap === undefined);
  if (own.timeGap === undefined) return believers.length > 0;
  const sawGapPass = ({ evidence }: Witness): boolean =>
    evidence.sinceMs <= trustedMs + reportedGapErrorMs;
  if (believers.some(sawGapPass)) return true;
  const isUnanimous = isComplete && !own.isSuspect &&
    witnesses.every(({ agrees, evidence }) => agrees && !evidence.isSuspect);
  return isUnanimous && elsewhere.some((witness) => hasOwnClock(witness, comparison));
}

/** Whether a member gives reason to suspect the time `wallMs`, which follows a gap. */
export function castsSuspicion(witness: Witness, wallMs: number): boolean {
  if (witness.agrees) return witness.evidence.isSuspect;
  return isClockSet(witness.wallMs) && wallMs - witness.wallMs > believedGapMsMax;
}

/**
 * Containers on one host share its clock, even if their zones differ. Some have an uptime of their
 * own and others a boot ID, so both must differ.
 */
function hasOwnClock({ evidence }: Witness, { own, tookMs }: Comparison): boolean {
  if (own.uptimeMs === undefined || evidence.uptimeMs === undefined) return false;
  if (own.bootId !== undefined && own.bootId === evidence.bootId) return false;
  const youngerMs = own.uptimeMs - evidence.uptimeMs;
  return youngerMs < -uptimeStepMs || youngerMs > tookMs + uptimeStepMs;
}
