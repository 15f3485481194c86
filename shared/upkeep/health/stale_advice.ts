// Advice for a pool of two, in which the loss of one machine can leave the other without a quorum.

import { listed } from "../../base/words.ts";
import type { Advice } from "./problem.ts";

/** Accompanies the invitation for a pool's second machine. */
export const secondMachineAdvice = "a second machine serves files while the first is offline " +
  "only if you start it with --stale-reads; they may then be outdated";

/** What the advice needs to know about a member. */
export interface AdvisedMember {
  readonly name: string;
  readonly zone: string;
  readonly isInCouncil: boolean;
  /** False only if its report is known, and shows that it runs without --stale-reads. */
  readonly servesStale: boolean;
}

/** Suggests --stale-reads to the nodes of a pool of two that cannot read alone. */
export function staleReadsAdvice(members: readonly AdvisedMember[]): Advice[] {
  const isPair = members.length === 2;
  if (!isPair && new Set(members.map(({ zone }) => zone)).size !== 2) return [];
  // One node on the other machine is never a majority of three or more voters.
  const needsOther = (member: AdvisedMember): boolean =>
    isPair ? !member.isInCouncil : members.filter(({ zone }) => zone !== member.zone).length > 1;
  const names = members.filter((one) => !one.servesStale && needsOther(one)).map(({ name }) =>
    name
  );
  if (names.length === 0) return [];
  return [{
    code: "reads_need_both",
    message: `While the other ${isPair ? "node" : "machine"} is offline, ${listed(names)} cannot ` +
      "confirm that a file is current, so reads there fail.",
    action: `Add a third machine. Or start ${listed(names)} with --stale-reads, so that drives, ` +
      "links and websites get the last known version.",
  }];
}
