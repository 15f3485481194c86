// This node's own place in the roster (CONSENSUS.md R7, R8). It asks to join, leave or resize until
// that took effect, and passes on what operators order. Each new roster needs new requests, because
// their conditions name epochs.

import type { NodeId } from "../../base/ids.ts";
import type { CouncilProposer } from "./council_proposer.ts";
import { has, majority } from "./roster_change.ts";
import { hasPoints } from "../ring/points.ts";
import type { Roster } from "../ring/roster.ts";
import { type Core, isMember, rosterOf } from "./consensus_core.ts";
import type { ConsensusInput, Proposal } from "./consensus_port.ts";
import { isOf, mustRejoin } from "./chain.ts";
import type { Forcing } from "./forcing.ts";

export interface Membership {
  /** Sets what this node offers. From now on it asks to join. */
  begin(input: Extract<ConsensusInput, { kind: "begin" }>): void;
  propose(proposal: Proposal): void;
  adopted(): void;
  /** Handles a forced roster that declares this node lost. If its own council lives, it goes on. */
  forcedOut(roster: Roster, from: NodeId): void;
  /** Whether an operator declared this node lost, and its own council is gone too (F3). */
  forgotten(): boolean;
  /** Whether its own request to join may still take effect. */
  joining(): boolean;
  tick(): void;
}

/** How long a council that was declared lost has to show itself, in times of `lookMs`. */
const forgottenLooks = 10;

/** The requests of one node through `proposer`, and its operators' forces. @throws never */
export function createMembership(
  core: Core,
  { proposer, forcing }: {
    readonly proposer: CouncilProposer;
    readonly forcing: Pick<Forcing, "begin">;
  },
): Membership {
  const self = (roster: Roster) => roster.members.find((member) => member.id === core.self);
  const entries = [...core.ended, ...core.history].map(self);
  /** What to offer when joining: as in its last roster, or as begin() said. */
  let offer: { capacity: number; zone: string } | undefined = entries.findLast((entry) =>
    entry !== undefined
  );
  /** The point that it had last. Its shards count again if it gets that one back (R10). */
  let point = entries.findLast((entry) => entry?.point !== undefined)?.point;
  let asked = false;
  /** Whether this node wants to be the one that leaves. */
  let wantsTurn = false;
  /** Since when others have a forced roster without this node, and its own council is away. */
  let aloneSince: number | undefined;
  /** The newest epoch of those rosters. Older ones in a message are only their history. */
  let forcedEpoch = 0;
  /** The peers that sent them. These have followed the force, even if it no longer lists them. */
  const departed = new Set<NodeId>();

  function wish(): void {
    const roster = rosterOf(core);
    if (roster === undefined) {
      asked = false;
      return;
    }
    const member = self(roster);
    const now = core.now;
    proposer.withdraw((change) => change.kind === "join" && change.id === core.self);
    if (member !== undefined) {
      offer = { capacity: offer?.capacity ?? member.capacity, zone: member.zone };
      point = member.point ?? point;
      asked = false;
      const { id, since } = member;
      const mayLeave = core.leaving && member.offers !== true;
      if ((mayLeave || mustRejoin(core)) && roster.members.length > 1) {
        proposer.want({ kind: "leave", id, since }, { own: true, now });
      } else if ((member.leaving === true) !== wantsTurn) {
        proposer.want({ kind: "turn", id, since, leaving: wantsTurn }, { own: true, now });
      } else if (offer.capacity !== member.capacity) {
        const { capacity } = offer;
        proposer.want({ kind: "resize", id, since, capacity }, { own: true, now });
      }
      return;
    }
    // An earlier request may still admit this node. Then it must join first, and leave after (R8).
    // A leaver whose pool was lost joins another one to bring its records there.
    const hasOffers = core.rows.offers();
    if (offer === undefined || (core.leaving && !asked && !hasOffers)) return;
    asked = true;
    const { capacity, zone } = offer;
    const offers = hasOffers ? { offers: true } as const : {};
    const join = { kind: "join", id: core.self, at: roster.epoch, capacity, zone } as const;
    // A pool without points may have members that cannot read this field.
    const former = point !== undefined && hasPoints(roster) ? { point } : {};
    proposer.want({ ...join, ...offers, ...former }, { own: true, now });
  }

  /** Tells the others when all names of its ended pool are in the present one. */
  function endOffers(): void {
    const roster = rosterOf(core);
    const member = roster === undefined ? undefined : self(roster);
    if (member?.offers !== true || core.rows.offers()) return;
    const { id, since } = member;
    proposer.want({ kind: "offered", id, since }, { own: true, now: core.now });
  }

  function propose(proposal: Proposal): void {
    const now = core.now;
    const roster = rosterOf(core);
    switch (proposal.kind) {
      case "leave":
        core.leaving = true;
        core.write({ kind: "node", leaving: true });
        return wish();
      case "resize":
        if (offer !== undefined) offer = { ...offer, capacity: proposal.capacity };
        proposer.withdraw((change) => change.kind === "resize" && change.id === core.self);
        return wish();
      case "turn":
        wantsTurn = proposal.leaving;
        proposer.withdraw((change) => change.kind === "turn");
        return wish();
      case "expel": {
        const member = roster?.members.find(({ id }) => id === proposal.id);
        if (member === undefined) return;
        const { id, since } = member;
        return proposer.want({ kind: "expel", id, since }, { own: true, now });
      }
      case "forget":
        return proposer.want({ kind: "lost", id: proposal.id }, { own: true, now });
      case "feature":
      case "voters":
      case "renew":
      case "revoke":
        return proposer.want(proposal, { own: true, now });
      case "force":
        return forcing.begin(proposal);
      default:
        return proposal satisfies never;
    }
  }

  /**
   * If the old council decides another roster, the forced side yields (F2). So this node asks to
   * expel the members that followed the force: they do not answer here any more.
   */
  function forcedOut(forced: Roster, from: NodeId): void {
    const ours = rosterOf(core);
    if (ours === undefined || forced.lineage === ours.lineage || !isOf(forced, ours)) return;
    if (!forced.lost.includes(core.self) || forced.epoch < forcedEpoch) return;
    forcedEpoch = forced.epoch;
    if (forced.into === undefined) departed.add(from);
    const living = ours.council
      .filter((id) => core.alive.has(id) && !has(forced, id) && !departed.has(id));
    if (living.length >= majority(ours.council.length)) aloneSince = undefined;
    else aloneSince ??= core.now;
    if (!isMember(core)) return;
    for (const { id, since } of ours.members) {
      if (!has(forced, id)) continue;
      proposer.want({ kind: "expel", id, since }, { own: true, now: core.now });
    }
  }

  function forgotten(): boolean {
    const roster = rosterOf(core);
    if (roster === undefined) return false;
    if (!has(roster, core.self) && roster.lost.includes(core.self)) return true;
    // Other council members may only be slower to come back.
    const patienceMs = forgottenLooks * core.settings.lookMs;
    return aloneSince !== undefined && core.now - aloneSince >= patienceMs;
  }

  return {
    forcedOut,
    forgotten,
    begin({ capacity, zone }) {
      offer = { capacity, zone };
      if (core.leaving) {
        core.leaving = false;
        core.write({ kind: "node", leaving: false });
      }
      wish();
    },
    propose,
    adopted() {
      // A new roster proves that the council lives.
      aloneSince = undefined;
      forcedEpoch = 0;
      departed.clear();
      wish();
    },
    joining: () => asked,
    tick: endOffers,
  };
}
