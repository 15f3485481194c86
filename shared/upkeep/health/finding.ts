// The result of one check of `doctor`, which the dashboard shows too.

import type { Wording } from "./remedy.ts";

/** One thing that was checked. `todo` says what to do about it. */
export interface Finding {
  readonly what: string;
  readonly state: "good" | "warning" | "bad";
  readonly found: string;
  readonly todo?: string;
  /** `todo` in parts, for the dashboard. */
  readonly wording?: Wording;
  /** The code of the problem in the health report, if it comes from there. */
  readonly code?: string;
}
