// Decides what becomes of a catalog that has not been compared for a long time (CONSENSUS.md T4).
//
// If the pool kept running, the catalog may list names whose tombstones have expired everywhere, so
// it must be emptied. If the whole pool was stopped, no tombstone was dropped in that time. Each
// catalog may then be the only one with the last changes before the stop, so it must be kept.

import { catalogStaleMsMax } from "../base/limits.ts";

/** What a member reports about its catalog. Times are in ms since the epoch. */
export interface CatalogAge {
  /** Its last comparison: Infinity if the catalog is current, and 0 if it is incomplete. */
  readonly comparedAt: number;
  /** The last comparison before the whole pool stopped, if it has dropped no tombstone since. */
  readonly stoppedAt?: number | undefined;
}

/** What to do with an outdated catalog. */
export type RenewalPlan =
  | { readonly action: "wait" | "empty" }
  | { readonly action: "keep"; readonly stoppedAt: number };

/** How often an idle node saves the time of its last comparison: daily, so its disk can sleep. */
export const comparedNoteMs: number = catalogStaleMsMax / 15;
/** Nodes that stopped together have saved times that are at most this far apart. */
const sameStopMs = 2 * comparedNoteMs;

/** Plans the renewal of a catalog. In `others`, undefined is a member that did not respond. */
export function planRenewal(comparedAt: number, { others, hasQuorum }: {
  readonly others: readonly (CatalogAge | undefined)[];
  readonly hasQuorum: boolean;
}): RenewalPlan {
  const current = others.filter((other) => other?.comparedAt === Infinity);
  if (current.length === 0) {
    const isNewest = others.every((other) => other !== undefined && other.comparedAt <= comparedAt);
    return hasQuorum && isNewest ? { action: "keep", stoppedAt: comparedAt } : { action: "wait" };
  }
  const stoppedAt = Math.max(...current.map((other) => other?.stoppedAt ?? Infinity));
  const hasStoppedTogether = Math.abs(stoppedAt - comparedAt) <= sameStopMs;
  return hasStoppedTogether ? { action: "keep", stoppedAt } : { action: "empty" };
}
