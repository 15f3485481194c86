// This node's votes as a council member for the successor of the present roster (CONSENSUS.md R1).
// They are on disk until the node adopts a successor.

import type { Lineage, NodeId } from "../../base/ids.ts";
import type { Roster } from "../ring/roster.ts";
import { rosterName } from "../ring/roster.ts";
import { type Core, rosterOf } from "./consensus_core.ts";
import { councilAccept, councilPrepare } from "./council_acceptor.ts";
import type { CouncilState, RosterBody } from "./roster_message.ts";

export interface CouncilSeat {
  /** The successor that this node accepted. It may not be decided. */
  accepted(): Roster | undefined;
  /** Tells a node of the same epoch which successor that is. */
  greet(to: NodeId): void;
  /** Answers a proposer if this node is in the present council. */
  answer(from: NodeId, body: Extract<RosterBody, { kind: "r-prepare" | "r-accept" }>): void;
  /** Clears the votes in memory. chain.ts clears them on disk. */
  adopted(): void;
}

/**
 * A seat with the votes from disk. `better` and `holds` are as in promises and RosterClaims.
 * @throws never
 */
export function createCouncilSeat(
  core: Core,
  { saved, better, holds }: {
    readonly saved: CouncilState | null;
    readonly better: () => Lineage | undefined;
    readonly holds: (roster: Roster) => boolean;
  },
): CouncilSeat {
  let held = saved;

  /** F2: a pool ends only if this node met the other pool, or the council agreed. */
  function consents(roster: Roster): boolean {
    if (roster.into === undefined || roster.into === better()) return true;
    const known = held?.accepted?.roster;
    return (known !== undefined && rosterName(known) === rosterName(roster)) || holds(roster);
  }

  return {
    accepted: () => held?.accepted?.roster,
    greet(to) {
      const roster = held?.accepted?.roster;
      if (roster !== undefined) core.send(to, { kind: "r-voted", roster: rosterName(roster) });
    },
    answer(from, body) {
      if (rosterOf(core)?.council.includes(core.self) !== true) return;
      if (body.kind === "r-accept" && !consents(body.roster)) {
        const { ballot } = body;
        return core.send(from, { kind: "r-no", ballot, promised: held?.promised ?? ballot });
      }
      const { state, reply } = body.kind === "r-prepare"
        ? councilPrepare(held, { ballot: body.ballot, better: better() ?? null })
        : councilAccept(held, body);
      if (state !== undefined) {
        held = state;
        core.write({ kind: "council", state });
      }
      core.send(from, reply);
    },
    adopted() {
      held = null;
    },
  };
}
