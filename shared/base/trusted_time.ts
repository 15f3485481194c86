// Decides how much of the wall clock a node may believe when it deletes something or ends a lock.
// A node cannot tell a holiday from a clock that jumped ahead, so it needs evidence for a long gap.
//
//   gap or jump       trusted time                     strict time
//   up to three days  includes it at once              includes it after a week of running days
//   longer            after a day of running time      after both waits
//   confirmed         at once                          at once
//
// Both times never exceed the wall clock. They date nothing: they are only compared with dates.

import * as v from "valibot";
import { dailyMaintenanceBefore } from "./maintenance_window.ts";

declare const trusted: unique symbol;
declare const strict: unique symbol;

/** A time that has passed, in ms since the epoch. Expiry and the end of a lock require one. */
export type TrustedTime = number & { readonly [trusted]: true };
/** The same with more evidence, for deletions whose delay costs only a few rows. */
export type StrictTime = TrustedTime & { readonly [strict]: true };

/** The source of both times. */
export interface TrustedTimes {
  readonly trusted: () => TrustedTime;
  /** It is 0 until there is enough evidence for any time. */
  readonly strict: () => StrictTime;
}

const dayMs = 86_400_000;
/** A long weekend. */
export const believedGapMsMax = 3 * dayMs;
/** The running time after which a longer gap is believed. */
export const gapWaitMs = dayMs;
/** Seven whole days, and the partial ones before and after them. */
const listedDays = 9;
const gapsMax = 32;
/** Members report their gaps in whole hours. */
export const reportedGapErrorMs = 3_600_000;
/** 2020-01-01. A machine without a battery shows an earlier time until it has asked a server. */
const setClockMsMin = 1_577_836_800_000;

/** The stored form of the evidence. */
export const timeEvidenceShape = v.object({
  /** The wall clock at the last reading. */
  wallMs: v.number(),
  /**
   * The long gaps that are not believed yet, oldest first, with the running time still needed.
   * `isStep` marks a suspect one: this clock was set ahead, or a member gave reason for doubt.
   */
  gaps: v.array(v.object({ ms: v.number(), waitMs: v.number(), isStep: v.boolean() })),
  /** How long the node has run with a clock that is far behind the trusted time. */
  behindMs: v.number(),
  /** The last days on which the node ran. A jump of any size adds only one. */
  days: v.array(v.number()),
  /** When another machine last confirmed the clock. */
  confirmedMs: v.number(),
  /** The node knows nothing about gaps before this time, at which its evidence began. */
  sinceMs: v.optional(v.number(), 0),
});

const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
/** A node's gaps as it reports them: their length, the remaining wait, and its current hour. */
export const timeGapShape = v.object({ hours: count, waitHours: count, at: v.optional(count) });

/** What a node knows about the passing of time. */
export interface TimeEvidence extends Readonly<Omit<Stored, "gaps" | "days">> {
  readonly gaps: readonly Gap[];
  readonly days: readonly number[];
}
type Stored = v.InferOutput<typeof timeEvidenceShape>;
type Gap = Readonly<Stored["gaps"][number]>;

/** Whether another machine has the same time, most other nodes have another, or nobody tells. */
export type ClockVerdict = "confirmed" | "disputed" | "unknown";

/** One look at the clocks. */
export interface TimeReading {
  readonly wallMs: number;
  /** How long the node has run since the last reading. */
  readonly ranMs: number;
  readonly verdict: ClockVerdict;
  /** Whether the clock was set far ahead while the machine ran, rather than passing a sleep. */
  readonly isStep?: boolean;
  /** Whether this is the first reading after a crash, so that the last ones may be lost. */
  readonly followsCrash?: boolean;
}

/** The evidence of a node that last ran at `wallMs`, and on these days. */
export function firstEvidence(wallMs: number, days: readonly number[] = []): TimeEvidence {
  return { wallMs, gaps: [], behindMs: 0, days, confirmedMs: 0, sinceMs: wallMs };
}

/** Returns the evidence after a reading. */
export function withReading(evidence: TimeEvidence, reading: TimeReading): TimeEvidence {
  const { wallMs, verdict } = reading;
  if (!isClockSet(wallMs)) return evidence;
  const today = dailyMaintenanceBefore(wallMs);
  const isNewDay = verdict !== "disputed" && !evidence.days.includes(today);
  const days = isNewDay ? [...evidence.days, today].slice(-listedDays) : evidence.days;
  if (!isClockSet(evidence.wallMs)) return withReading(firstEvidence(wallMs), reading);
  const next = { wallMs, behindMs: 0, days, sinceMs: Math.min(evidence.sinceMs, wallMs) };
  if (verdict === "confirmed") return { ...next, gaps: [], confirmedMs: wallMs };
  const countedMs = verdict === "disputed" ? 0 : reading.ranMs;
  // A machine without a battery may start in the past each time. Its correction is no new gap.
  const behindMs = evidence.behindMs + countedMs;
  const isFarBehind = wallMs < evidence.wallMs - lengthOf(evidence.gaps) - believedGapMsMax;
  if (isFarBehind && behindMs < gapWaitMs) return { ...evidence, behindMs };
  const waiting = evidence.gaps.map((gap) => ({ ...gap, waitMs: gap.waitMs - countedMs }))
    .filter(({ waitMs }) => waitMs > 0);
  const skippedMs = wallMs - evidence.wallMs - reading.ranMs;
  // An idle node saves its evidence only once a day, so that its disk can sleep.
  const unsavedMs = reading.followsCrash
    ? dailyMaintenanceBefore(evidence.wallMs) + dayMs - evidence.wallMs
    : 0;
  const gaps = skippedMs - unsavedMs > believedGapMsMax
    ? withGap(waiting, { ms: skippedMs, waitMs: gapWaitMs, isStep: reading.isStep === true })
    : withoutTime(waiting, -skippedMs);
  return { ...next, gaps, confirmedMs: Math.min(evidence.confirmedMs, wallMs) };
}

/**
 * Adopts a gap that a member with the same time does not believe yet, if it began before this
 * node's evidence. Otherwise a disk that is added while the clock is wrong would believe it.
 */
export function withMembersGap(
  evidence: TimeEvidence,
  { ms, waitMs }: Pick<Gap, "ms" | "waitMs">,
): TimeEvidence {
  const startMs = evidence.wallMs - ms;
  if (startMs + reportedGapErrorMs >= evidence.sinceMs) return evidence;
  const missingMs = ms - lengthOf(evidence.gaps);
  if (missingMs <= reportedGapErrorMs) return evidence;
  const gaps = [{ ms: missingMs, waitMs, isStep: false }, ...evidence.gaps];
  return { ...evidence, gaps, confirmedMs: 0, sinceMs: startMs };
}

/** Marks all gaps as suspect, so that only a member that saw them pass can confirm them. */
export function withSuspicion(evidence: TimeEvidence): TimeEvidence {
  if (evidence.gaps.every(({ isStep }) => isStep)) return evidence;
  return { ...evidence, gaps: evidence.gaps.map((gap) => ({ ...gap, isStep: true })) };
}

/** Each gap has its own wait. Beyond the limit, the two newest share the longer one. */
function withGap(gaps: readonly Gap[], gap: Gap): Gap[] {
  const last = gaps.at(-1);
  if (last === undefined || gaps.length < gapsMax) return [...gaps, gap];
  return gaps.with(-1, { ...gap, ms: last.ms + gap.ms, isStep: last.isStep || gap.isStep });
}

/** A clock that is set back by `ms` undoes the newest gaps. A short remainder is believed. */
function withoutTime(gaps: readonly Gap[], ms: number): readonly Gap[] {
  const last = gaps.at(-1);
  if (last === undefined || ms <= 0) return gaps;
  if (last.ms - ms > believedGapMsMax) return gaps.with(-1, { ...last, ms: last.ms - ms });
  return withoutTime(gaps.slice(0, -1), ms - last.ms);
}

/** The total time in these gaps. */
export function lengthOf(gaps: readonly Gap[]): number {
  return gaps.reduce((sum, { ms }) => sum + ms, 0);
}

/** The trusted time at `wallMs`, which must have been the last reading. */
export function trustedTimeOf(evidence: TimeEvidence, wallMs: number): TrustedTime {
  return asTrustedTime(Math.min(wallMs, evidence.wallMs - lengthOf(evidence.gaps)));
}

/** The strict time. `sharedMs` is that of other nodes with the same clock. */
export function strictTimeOf(
  evidence: TimeEvidence,
  { wallMs, sharedMs = 0 }: { readonly wallMs: number; readonly sharedMs?: number },
): StrictTime {
  const { days, confirmedMs } = evidence;
  // Short runs can fill the list before a wait ends. Whole days keep a node's report stable.
  const trustedDay = dailyMaintenanceBefore(trustedTimeOf(evidence, wallMs));
  const weekAgoMs = days.length < listedDays ? 0 : Math.min(...days, trustedDay);
  return asStrictTime(Math.min(wallMs, Math.max(weekAgoMs, confirmedMs, sharedMs)));
}

/** Whether more than `ms` have passed since the time `since`. */
export function hasElapsed(
  now: TrustedTime,
  { since, ms }: { readonly since: number; readonly ms: number },
): boolean {
  return now - since > ms;
}

/** Whether a wall time (ms) is late enough to be the current time, unlike an unset clock's. */
export function isClockSet(now: number): boolean {
  return now >= setClockMsMin;
}

/** Takes a number that is no later than a trusted time as one. Never pass the wall clock. */
export function asTrustedTime(ms: number): TrustedTime {
  return ms as TrustedTime;
}

/** Takes a number that is no later than a strict time as one. Never pass the wall clock. */
export function asStrictTime(ms: number): StrictTime {
  return ms as StrictTime;
}
