// Repeats a scenario with a crash at each of its writes. The gate runs a sample of these points.

import assert from "node:assert/strict";
import { repetitions, sampleOf } from "./repetitions.ts";

/** A scenario returns this if its crash did not leave the state that it is about. */
export const notApplicable = Symbol("not applicable");

export type Scenario = (crash: Crash) => Promise<void | typeof notApplicable>;

/** Counts the writes of a process that crashes after a given number of them. */
export class Crash {
  readonly afterWrites: number;
  #attempts = 0;

  constructor(afterWrites: number) {
    this.afterWrites = afterWrites;
  }

  /** Call this before each write. @returns false if the write must fail */
  allowsWrite(): boolean {
    return ++this.#attempts <= this.afterWrites;
  }

  get attempts(): number {
    return this.#attempts;
  }

  get hasHappened(): boolean {
    return this.#attempts > this.afterWrites;
  }
}

/**
 * Runs a scenario without a crash to count its writes, and then once for each crash point. The
 * gate runs `gatePoints` of them, which include the crash after the first write and the one before
 * the last. If the scenario applies to none of those, it continues with the others until one does.
 *
 * @param options.writesMin the number of writes that succeed before the earliest crash
 * @returns the number of writes without a crash
 */
export async function forEachCrashPoint(
  scenario: Scenario,
  { gatePoints = 3, writesMin = 0 } = {},
): Promise<number> {
  let hasApplied = false;
  const run = async (afterWrites: number): Promise<number> => {
    const crash = new Crash(afterWrites);
    const result = await scenario(crash).catch((cause) => {
      const when = afterWrites === Infinity ? "without a crash" : `after ${afterWrites} writes`;
      throw new Error(`Failed ${when}`, { cause });
    });
    hasApplied ||= crash.hasHappened && result !== notApplicable;
    return crash.attempts;
  };
  const writes = await run(Infinity);
  const all = Array.from({ length: writes }, (_, at) => at).slice(writesMin);
  const gate = sampleOf(all.filter((point) => point > 0), gatePoints);
  const chosen = repetitions({ gate, exhaustive: all });
  for (const point of chosen) await run(point);
  for (const point of all.toReversed()) {
    if (!hasApplied && !chosen.includes(point)) await run(point);
  }
  assert.ok(hasApplied, `the scenario applies to none of its ${all.length} crash points`);
  return writes;
}
