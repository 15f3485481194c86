// Counts how long each member has been offline, across this node's restarts. Only running time in
// which this node hears the council counts, so a holiday, a partition or a wrong clock adds
// nothing. A crash loses the unsaved part of a count, which only delays a removal.
//
// It also notices members that are removed and return again and again, such as a desktop that
// sleeps at night. That uses the wall clock, because it only leads to advice.

import * as v from "valibot";
import { isGone, type Liveness } from "./status.ts";

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
/** The interval between saves doubles within this range, so that idle disks can spin down. */
const saveIntervalMs = { min: 30_000, max: 4 * hourMs };
/** An absence in this range looks like a night or a weekend, rather than a reboot or a repair. */
const sleepMs = { min: hourMs, max: 6 * dayMs };
/** This many sleeps within this time are a pattern. Two weekends must fit. */
const pattern = { sleeps: 2, withinMs: 15 * dayMs };

const absenceShape = v.object({
  /** `removed`: it was dead, and is no longer in the roster. */
  state: v.picklist(["dead", "left", "removed"]),
  /** A higher SWIM incarnation proves that the member has run since. */
  incarnation: v.number(),
  countedMs: v.number(),
  beganAt: v.number(),
});

/** The stored form: current absences by node ID, and recent sleeps that ended in a removal. */
export const absencesShape = v.object({
  current: v.record(v.string(), absenceShape),
  sleeps: v.pipe(
    v.array(v.object({ id: v.string(), endedAt: v.number(), ms: v.number() })),
    v.readonly(),
  ),
});

export type SavedAbsences = v.InferOutput<typeof absencesShape>;
type Absence = v.InferOutput<typeof absenceShape>;

/** What this node believes about another member. */
export interface ObservedMember {
  readonly id: string;
  readonly state: Liveness | undefined;
  readonly incarnation: number;
  /** Whether it has responded since this node started. Until then, `alive` is only assumed. */
  readonly wasHeard: boolean;
}

interface Observation {
  /** Milliseconds that this process has run. */
  readonly now: number;
  readonly wallMs: number;
  readonly hearsCouncil: boolean;
}

/** The absences that one node has observed. */
export class Absences {
  readonly #current: Map<string, Absence>;
  #sleeps: SavedAbsences["sleeps"];
  #last: Observation | undefined;
  #unsavedMs = 0;
  #saveAfterMs = saveIntervalMs.min;
  /** The members with a stored absence. Its end must be stored at once. */
  #savedIds: ReadonlySet<string>;

  constructor(saved: SavedAbsences = { current: {}, sleeps: [] }) {
    this.#current = new Map(Object.entries(saved.current));
    this.#sleeps = saved.sleeps;
    this.#savedIds = new Set(this.#current.keys());
  }

  /** Updates the counts from the state of all other members. Call it about every second. */
  observe(members: readonly ObservedMember[], observation: Observation): void {
    const { now, wallMs, hearsCouncil } = observation;
    const passedMs = hearsCouncil && this.#last?.hearsCouncil ? now - this.#last.now : 0;
    this.#last = observation;
    let isCounting = false;
    for (const [id, absence] of this.#current) {
      const member = members.find((one) => one.id === id);
      if (member === undefined) this.#noteRemoval(id, { absence, wallMs });
      else if (hasEnded(absence, member)) this.#end(id, { absence, wallMs });
      else if (isGone(member.state)) {
        this.#current.set(id, { ...absence, countedMs: absence.countedMs + passedMs });
        isCounting = true;
      }
    }
    if (isCounting) this.#unsavedMs += passedMs;
    for (const { id, state, incarnation } of members) {
      if (state !== "dead" && state !== "left" || this.#current.has(id)) continue;
      this.#current.set(id, { state, incarnation, countedMs: 0, beganAt: wallMs });
      this.#saveAfterMs = saveIntervalMs.min;
    }
  }

  /** How long a member has been in this state; 0 if it is in another. */
  countedMs(id: string, state: Liveness | undefined): number {
    const absence = this.#current.get(id);
    return absence !== undefined && absence.state === state ? absence.countedMs : 0;
  }

  /** The absent members, each with the last incarnation in which it is known to have run. */
  absent(): { readonly id: string; readonly incarnation: number }[] {
    return [...this.#current].filter(([, { state }]) => state !== "removed")
      .map(([id, { incarnation }]) => ({ id, incarnation }));
  }

  /** The nodes that were repeatedly removed while they slept, each with its longest sleep. */
  sleepers(wallMs: number): { readonly id: string; readonly longestMs: number }[] {
    return [...Map.groupBy(this.#recentSleeps(wallMs), ({ id }) => id)]
      .filter(([, sleeps]) => sleeps.length >= pattern.sleeps)
      .map(([id, sleeps]) => ({ id, longestMs: Math.max(...sleeps.map(({ ms }) => ms)) }));
  }

  get needsSaving(): boolean {
    return this.#unsavedMs >= this.#saveAfterMs;
  }

  /** Returns the state to store, which then counts as saved. */
  checkpoint(): SavedAbsences {
    this.#unsavedMs = 0;
    this.#saveAfterMs = Math.min(saveIntervalMs.max, 2 * this.#saveAfterMs);
    this.#savedIds = new Set(this.#current.keys());
    return { current: Object.fromEntries(this.#current), sleeps: this.#sleeps };
  }

  #noteRemoval(id: string, { absence, wallMs }: { absence: Absence; wallMs: number }): void {
    if (absence.state === "dead") {
      this.#current.set(id, { ...absence, state: "removed" });
      this.#unsavedMs = Infinity;
    } else if (absence.state === "left" || Math.abs(wallMs - absence.beganAt) > sleepMs.max) {
      this.#end(id, { absence, wallMs });
    }
  }

  #end(id: string, { absence, wallMs }: { absence: Absence; wallMs: number }): void {
    this.#current.delete(id);
    if (this.#savedIds.has(id)) this.#unsavedMs = Infinity;
    const ms = wallMs - absence.beganAt;
    if (absence.state !== "removed" || ms < sleepMs.min || ms > sleepMs.max) return;
    this.#sleeps = [...this.#recentSleeps(wallMs), { id, endedAt: wallMs, ms }];
  }

  #recentSleeps(wallMs: number): SavedAbsences["sleeps"] {
    return this.#sleeps.filter(({ endedAt }) => Math.abs(wallMs - endedAt) < pattern.withinMs);
  }
}

/** A change between `dead` and `left` also ends an absence, because their waits differ. */
function hasEnded(absence: Absence, { state, incarnation, wasHeard }: ObservedMember): boolean {
  if (absence.state === "removed" || incarnation > absence.incarnation) return true;
  return isGone(state) ? state !== absence.state : wasHeard;
}
