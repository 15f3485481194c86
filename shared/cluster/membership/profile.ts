// The facts that a member tells all others about itself. Only the member writes them. Of two
// versions the newer counts (boot, then count). What others think of the member is not part of it.

import type { NodeReport } from "./node_report.ts";
import type { NodeFacts } from "./status.ts";

/** Times are milliseconds since the epoch on the member's own clock. */
export interface Profile extends NodeFacts {
  /** Random at each start: it reveals two running nodes with one id. */
  readonly bootId: string;
  /** Whether it has joined and can write. */
  readonly ready: boolean;
  readonly report?: NodeReport | undefined;
}
