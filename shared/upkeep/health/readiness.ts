// Whether one node can serve, and why not. This is the part of its health that /ready and every
// write ask for, so it costs nothing and names no other node: strangers may read it.

import type { ProblemCode } from "./problem_kinds.ts";

/** Why a node does not serve. The health report has a problem for it. */
export interface Refusal {
  readonly code: Extract<
    ProblemCode,
    "starting" | "no_quorum" | "node_read_only" | "clock_wrong" | "handover"
  >;
  readonly reason: string;
}

/** What decides whether a node takes changes. */
export interface OwnFacts {
  /** It has no roster, and founds one soon unless it finds one. */
  readonly founds: boolean;
  readonly member: boolean;
  /** It reaches no majority of the council. */
  readonly readOnly: boolean;
  readonly paused: boolean;
  /** What is wrong with its clock or its disk. */
  readonly fault: Refusal | undefined;
}

/** Why clients may not try changes; undefined when they may. */
export function writeRefusalOf(own: OwnFacts): Refusal | undefined {
  if (own.founds) return undefined;
  if (!own.member) return { code: "starting", reason: "this node is not a member of the pool yet" };
  if (own.readOnly) {
    return { code: "no_quorum", reason: "this node cannot reach enough nodes to accept changes" };
  }
  if (own.paused) {
    const reason = "this node was paused and is catching up with the others";
    return { code: "starting", reason };
  }
  return own.fault;
}

/** Why the node is not ready; undefined when it is. `voting` comes from VoteWait. */
export function refusalOf(
  own: OwnFacts,
  { voting, synced }: { readonly voting: Refusal | undefined; readonly synced: boolean },
): Refusal | undefined {
  const refusal = writeRefusalOf(own) ?? voting;
  if (refusal !== undefined || synced) return refusal;
  return { code: "starting", reason: "this node is fetching the list of files" };
}
