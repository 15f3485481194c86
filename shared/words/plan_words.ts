// The plan of a leave or a resize in words, for the dashboard and the command line alike.

import { formatSize } from "../base/units.ts";
import type { MovePlan } from "../upkeep/admin/job.ts";

type Outcome = Pick<MovePlan, "remaining" | "copiesWanted" | "nodesWanted" | "codeShards">;

/** The copies that files lose permanently by a leave; undefined if enough nodes remain. */
export function describeLostCopies(plan: Outcome): string | undefined {
  const { remaining, copiesWanted = 0, nodesWanted = 0, codeShards = 0 } = plan;
  if (remaining < copiesWanted) return `${remaining} of ${copiesWanted}: add a node`;
  // A code that is too wide has its own warning.
  return remaining < nodesWanted && nodesWanted > codeShards
    ? `${remaining} of ${nodesWanted} for some files: add a node`
    : undefined;
}

/** What a growing node fetches; undefined if nothing. */
export function describeGain({ gainedBytes }: Pick<MovePlan, "gainedBytes">): string | undefined {
  return gainedBytes ? `about ${formatSize(gainedBytes)} from the other nodes` : undefined;
}
