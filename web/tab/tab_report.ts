// Tells the page's node what the dashboard shows about this tab: the blocks that it stores and has
// sent, and how many of them no node has.

import { isSkyringError, undefinedIf } from "../../shared/base/errors.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import type { NodeApi, TabReport } from "./node_api.ts";

const lookMs = 2_000;
/** A node forgets a tab that stays silent. */
const repeatMs = 60_000;

export interface ReportPorts {
  readonly api: Pick<NodeApi, "tell">;
  /** Undefined while there is nothing to report. */
  readonly report: () => TabReport | undefined;
  /** The connected nodes. One that returns may have restarted, and then knows no tabs. */
  readonly nodes: () => readonly string[];
}

/** Reports each change until `signal` aborts. Never rejects. */
export async function reportChanges(
  { api, report, nodes }: ReportPorts,
  signal: AbortSignal,
): Promise<void> {
  let told = { facts: "", at: -Infinity };
  while (!signal.aborted) {
    const current = report();
    const now = { facts: JSON.stringify([current, nodes()]), at: performance.now() };
    if (current !== undefined && (now.facts !== told.facts || now.at - told.at >= repeatMs)) {
      told = now;
      // After a failure, the next change or repetition reports the same facts.
      const isExpected = (error: unknown) => signal.aborted || isSkyringError(error);
      await undefinedIf(isExpected, api.tell(current, signal));
    }
    await waitFor(lookMs, signal);
  }
}
