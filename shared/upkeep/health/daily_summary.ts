// The optional daily message. It is sent even if all is well, so its absence reveals that the whole
// pool is down. Its fixed time lets any node send it without knowing who sent the last one.

import { formatSize } from "../../base/units.ts";
import { counted } from "../../base/words.ts";
import type { HealthReport } from "./problem.ts";

/** The hour of the summary, in the sender's time zone. */
export const summaryHour = 8;
/** The time for retries, and for another node to take over. */
const windowMinutes = 15;
const problemsNamedMax = 5;

/** The day whose summary is due at this local time, if any. */
export function summaryDayAt(time: Date): string | undefined {
  const isDue = time.getHours() === summaryHour && time.getMinutes() < windowMinutes;
  return isDue ? time.toDateString() : undefined;
}

/** The state of the pool in a few sentences. */
export function describeDay({ problems, summary, room }: HealthReport): string {
  const named = problems.slice(0, problemsNamedMax).map(({ message }) => message);
  const more = problems.length - named.length;
  return [
    ...named.length > 0 ? named : [summary],
    ...more > 0 ? [`The pool has ${counted(more, "more problem")}.`] : [],
    `Files use ${formatSize(room.used)}, and ${formatSize(room.free)} is free.`,
  ].join(" ");
}
