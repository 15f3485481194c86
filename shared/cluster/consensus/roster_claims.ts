// Decides whether to believe what peers say about the successor of the present roster (CONSENSUS.md
// R5). One message proves nothing, since any member can invent one. This node believes a successor
// when the present council can decide no other one. So fewer than a majority of the council may be
// alive without having accepted or adopted it. A forced roster is believed at once, since the
// council did not decide it (F3).

import type { NodeId } from "../../base/ids.ts";
import { type Roster, rosterName } from "../ring/roster.ts";
import { type Core, rosterOf } from "./consensus_core.ts";
import { has, majority } from "./roster_change.ts";

export interface RosterClaims {
  /** Notes which rosters a peer accepted or adopted. This replaces what it said before. */
  heard(from: NodeId, names: readonly string[]): void;
  /** Whether this node believes a successor. If not, it asks the missing council members. */
  holds(roster: Roster): boolean;
  /** A peer said anything at all. */
  spoke(from: NodeId): void;
  /**
   * This node has no roster, and takes a chain up to this epoch from any peer. It does so for a
   * short time only, since the peer may have made the epoch up.
   */
  joins(epoch: number): void;
  adopted(): void;
}

/** How long a newcomer may take to copy the history of a chain, in times of `lookMs`. */
const joinLooks = 5;

/** Claims about the chain of `core`. `accepted`: the successor that this node accepted itself. */
export function createRosterClaims(
  core: Core,
  { accepted }: { accepted(): Roster | undefined },
): RosterClaims {
  const said = new Map<NodeId, ReadonlySet<string>>();
  const heardAt = new Map<NodeId, number>();
  let joined = { epoch: 0, until: 0 };
  let asked: { readonly name: string; readonly since: number; readonly again: number } | undefined;

  function ask(name: string, members: readonly NodeId[]): void {
    if (asked?.name === name && core.now < asked.again) return;
    const since = asked?.name === name ? asked.since : core.now;
    asked = { name, since, again: core.now + core.settings.helloMs };
    for (const to of members) if (to !== core.self) core.send(to, { kind: "hello" });
  }

  /** SWIM hears this member, but it answers no question of this node: it counts as dead. */
  const isMute = (id: NodeId, name: string) =>
    asked?.name === name && core.now - asked.since > 5 * core.settings.helloMs &&
    (heardAt.get(id) ?? -Infinity) < asked.since;

  return {
    heard(from, names) {
      said.set(from, new Set(names));
    },
    spoke(from) {
      heardAt.set(from, core.now);
    },
    holds(roster) {
      const { council = [], lineage } = rosterOf(core) ?? {};
      const isHistory = roster.epoch <= joined.epoch && core.now < joined.until;
      if (roster.lineage !== lineage || isHistory) return true;
      const name = rosterName(roster);
      const own = accepted();
      const others = council.filter((id) => {
        if (id === core.self) return own === undefined || rosterName(own) !== name;
        return core.alive.has(id) && said.get(id)?.has(name) !== true && !isMute(id, name);
      });
      if (others.length < majority(council.length)) return true;
      ask(name, others);
      return false;
    },
    joins(epoch) {
      joined = { epoch, until: core.now + joinLooks * core.settings.lookMs };
    },
    adopted() {
      const present = rosterOf(core);
      for (const words of [said, heardAt]) {
        for (const id of words.keys()) {
          if (present === undefined || !has(present, id)) words.delete(id);
        }
      }
    },
  };
}
