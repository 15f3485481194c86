// The council member's part in the roster chain (CONSENSUS.md R1): one single-decree Paxos decides
// the successor of each roster. The caller must write the returned state to disk before it sends
// the reply. Source: Lamport, Paxos Made Simple (2001); Reconfiguring a State Machine (2010).

import type { Lineage } from "../../base/ids.ts";
import type { Roster } from "../ring/roster.ts";
import type { CouncilBallot, CouncilState, RosterBody } from "./roster_message.ts";

/** Order of two council ballots; null is the lowest. @throws never */
export function compareCouncilBallots(
  left: CouncilBallot | null,
  right: CouncilBallot | null,
): number {
  if (left === null || right === null) return (left === null ? 0 : 1) - (right === null ? 0 : 1);
  const nodes = left[1] < right[1] ? -1 : left[1] > right[1] ? 1 : 0;
  return left[0] - right[0] || nodes || left[2] - right[2];
}

/** The accepted roster with the highest ballot, which a proposer must finish first (R2). */
export function highestAccepted(
  promises: Iterable<Pick<CouncilState, "accepted">>,
): CouncilState["accepted"] {
  let highest: CouncilState["accepted"] = null;
  for (const { accepted } of promises) {
    if (compareCouncilBallots(accepted?.ballot ?? null, highest?.ballot ?? null) > 0) {
      highest = accepted;
    }
  }
  return highest;
}

/** A reply, and the new state if one must go to disk first. */
export interface CouncilReply {
  readonly state: CouncilState | undefined;
  readonly reply: RosterBody;
}

/**
 * Promises a ballot if it is above all promised ones, else refuses. The promise repeats `better`.
 * @throws never
 */
export function councilPrepare(
  state: CouncilState | null,
  { ballot, better }: { readonly ballot: CouncilBallot; readonly better: Lineage | null },
): CouncilReply {
  if (state !== null && compareCouncilBallots(ballot, state.promised) <= 0) {
    return refuse(ballot, state.promised);
  }
  const accepted = state?.accepted ?? null;
  return {
    state: { promised: ballot, accepted },
    reply: { kind: "r-promise", ballot, accepted, better },
  };
}

/** Accepts a roster unless a higher ballot was promised. @throws never */
export function councilAccept(
  state: CouncilState | null,
  proposal: { readonly ballot: CouncilBallot; readonly roster: Roster },
): CouncilReply {
  const { ballot, roster } = proposal;
  if (state !== null && compareCouncilBallots(ballot, state.promised) < 0) {
    return refuse(ballot, state.promised);
  }
  return {
    state: { promised: ballot, accepted: { ballot, roster } },
    reply: { kind: "r-accepted", ballot },
  };
}

function refuse(ballot: CouncilBallot, promised: CouncilBallot): CouncilReply {
  return { state: undefined, reply: { kind: "r-no", ballot, promised } };
}
