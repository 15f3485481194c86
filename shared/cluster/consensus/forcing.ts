// An operator declares a majority of the council lost (CONSENSUS.md F3). One node then founds a new
// lineage with the remaining members. First all members that seem alive must consent. So of two
// forces at the same time the earlier one goes on, and the other becomes an ordinary change. None
// of this is on disk: after a restart the operator must ask again.

import type { NodeId } from "../../base/ids.ts";
import type { CouncilProposer } from "./council_proposer.ts";
import { forcedRoster } from "./roster_change.ts";
import type { Roster } from "../ring/roster.ts";
import type { RosterBody } from "./roster_message.ts";
import { type Core, isMember, rosterOf } from "./consensus_core.ts";
import type { Proposal } from "./consensus_port.ts";

type Force = Extract<Proposal, { kind: "force" }>;

export interface Forcing {
  begin(force: Force): void;
  /** Handles a request for consent, or a consent to this node's force. */
  message(from: NodeId, body: Extract<RosterBody, { kind: "r-force?" | "r-force" }>): void;
  /** Requests the lost disks that the new roster does not list yet as ordinary changes. */
  adopted(): void;
  tick(): void;
}

/** How long a force waits for consents, in times of `helloMs`. */
const consentHellos = 10;

/** The forces of one node. `decided` adopts the roster and tells its members. @throws never */
export function createForcing(
  core: Core,
  { proposer, decided }: {
    readonly proposer: Pick<CouncilProposer, "want">;
    readonly decided: (roster: Roster) => void;
  },
): Forcing {
  let pending: Force | undefined;
  /** Number of the present question. Consents to earlier ones do not count. */
  let ask = 0;
  let consents = new Set<NodeId>();
  let askAt = 0;
  /** From then on a living member without an answer is not waited for: it may be out of reach. */
  let lateAt = 0;

  function restart(at: number): void {
    ask = core.ask();
    consents = new Set();
    askAt = at;
    lateAt = at + consentHellos * core.settings.helloMs;
  }

  /** Decides once all living members have consented. Until then it repeats the question. */
  function advance(): void {
    const roster = rosterOf(core);
    if (pending === undefined || roster === undefined) return;
    const { lost, foundedAt } = pending;
    const living = roster.members.map(({ id }) => id)
      .filter((id) => core.alive.has(id) && !lost.includes(id));
    const missing = living.filter((id) => id !== core.self && !consents.has(id));
    if (core.now >= askAt && missing.length > 0 && core.now < lateAt) {
      askAt = core.now + core.settings.batchMs;
      for (const to of missing) core.send(to, { kind: "r-force?", ask, at: foundedAt });
    } else if (core.now >= askAt || (missing.length === 0 && consents.size > 0)) {
      const alive = new Set(living.filter((id) => !missing.includes(id)));
      decided(forcedRoster(roster, { ...pending, by: core.self, alive }));
    }
  }

  return {
    begin(force) {
      if (!isMember(core)) return;
      pending = force;
      restart(core.now);
      advance();
    },
    message(from, body) {
      if (body.kind === "r-force") {
        if (pending === undefined || body.ask !== ask) return;
        consents.add(from);
        return advance();
      }
      const { at } = body;
      if (pending !== undefined) {
        const { foundedAt } = pending;
        if (foundedAt < at || (foundedAt === at && core.self < from)) return;
        // This node waits for the other one's roster, and goes on if none comes.
        restart(core.now + core.settings.rosterBackoffMs.most);
      }
      core.send(from, { kind: "r-force", ask: body.ask });
    },
    adopted() {
      for (const id of pending?.lost ?? []) {
        proposer.want({ kind: "lost", id }, { own: true, now: core.now });
      }
      pending = undefined;
    },
    tick: advance,
  };
}
