// What this node tells consensus about members: who is alive, and whom to expel. It judges nobody
// dead while it does not hear most of the council, nor for some time after that. On the smaller
// side of a network cut all others are silent. A request to expel them could take effect when the
// cut ends. Open connections prove nothing either: they outlive a cut by half a minute.

import { asSlot, type NodeId } from "../../../../shared/base/ids.ts";
import { decidersUsual } from "../../../../shared/base/limits.ts";
import { majority } from "../../../../shared/cluster/consensus/roster_change.ts";
import { isGone } from "../../../../shared/cluster/membership/status.ts";
import { decidersOf } from "../../../../shared/cluster/ring/placement.ts";
import type { ConsensusDriverOptions } from "../consensus/consensus_driver.ts";
import type { Netmap } from "./netmap.ts";
import type { Absences } from "../../../../shared/cluster/membership/absences.ts";

export interface OpinionPorts {
  readonly netmap: Pick<Netmap, "roster" | "alive" | "stateOf" | "profileOf">;
  readonly absences: Pick<Absences, "countedMs">;
  readonly self: NodeId;
  readonly connected: () => readonly NodeId[];
  /** How long a dead member is waited for. undefined: longer if it may be a machine that boots. */
  readonly graceMs: () => number | undefined;
  /** How long a member that said goodbye may be away. */
  readonly awayMs: () => number;
  /** Milliseconds that never go back. */
  readonly now: () => number;
}

/** The grace on one machine, where only processes die, and between machines, which must boot. */
const graceMsOf = { process: 30_000, machine: 600_000 } as const;

/**
 * Whether this node hears a majority of the council. If not, it may be behind a network cut, and
 * the others go on without it. @throws never
 */
export function hearsCouncil({ roster, stateOf }: Pick<Netmap, "roster" | "stateOf">): boolean {
  const council = roster()?.council ?? [];
  return council.filter((id) => stateOf(id) === "alive").length > council.length / 2;
}

/** Whether the other members that can vote are enough to decide names. @throws never */
export function othersVote(
  { self, roster, stateOf, profileOf }: Pick<Netmap, "self" | "roster" | "stateOf" | "profileOf">,
): boolean {
  const present = roster();
  if (present === undefined) return false;
  const deciders = decidersOf(present, asSlot(0));
  const candidates = deciders.length === 1 ? deciders : present.members.map(({ id }) => id);
  const voting = candidates
    .filter((id) => id !== self && !isGone(stateOf(id)) && !profileOf(id)?.report?.cannotVote);
  return voting.length >= majority(deciders.length);
}

/** What consensus needs, and the countdown that the dashboard shows. */
export type Opinions = ConsensusDriverOptions["opinions"] & {
  /** The remaining wait for a member, which runs once it is dead or stopped. */
  removalInMs(id: NodeId): number;
};

/** The opinions of one node. Consensus must call overdue() at every tick. @throws never */
export function opinionsOf(ports: OpinionPorts): Opinions {
  const { netmap, self, now } = ports;
  const absentMs = (id: NodeId): number => ports.absences.countedMs(id, netmap.stateOf(id));
  let apartAt = -Infinity;
  let judgingMs = 0;
  return {
    alive() {
      // A node outside the roster may wrongly hold members for dead: no member refutes it.
      const isOutside = netmap.stateOf(self) === undefined;
      const connected = ports.connected().filter((id) => isOutside || !isGone(netmap.stateOf(id)));
      return [...new Set([self, ...netmap.alive(), ...connected])];
    },
    overdue: (inTouchMs) => {
      if (!hearsCouncil(netmap)) apartAt = now();
      judgingMs = Math.min(inTouchMs, now() - apartAt);
      const members = netmap.roster()?.members ?? [];
      const { graceMs, awayMs, judgingMsMin, keepsThird } = waitsOf(ports);
      if (judgingMs <= judgingMsMin) return [];
      const overdue = members.map(({ id }) => id).filter((id) =>
        absentMs(id) > (netmap.stateOf(id) === "dead" ? graceMs : awayMs)
      );
      if (!keepsThird) return overdue;
      const thirds = overdue.filter((id) => absentMs(id) <= awayMs)
        .slice(0, Math.max(0, decidersUsual - (members.length - overdue.length)));
      return overdue.filter((id) => !thirds.includes(id));
    },
    removalInMs(id) {
      const { graceMs, awayMs, judgingMsMin, keepsThird } = waitsOf(ports);
      const state = netmap.stateOf(id);
      const isThird = keepsThird && (netmap.roster()?.members.length ?? 0) <= decidersUsual;
      const waitMs = state === "left" || isThird ? awayMs : graceMs;
      return Math.max(0, waitMs - absentMs(id), judgingMsMin - judgingMs);
    },
    reports: () =>
      (netmap.roster()?.members ?? []).flatMap(({ id }) => {
        const profile = netmap.profileOf(id);
        return profile ? [{ id, epoch: profile.epoch, arriving: profile.arriving }] : [];
      }),
  };
}

function waitsOf({ netmap, graceMs: configured, awayMs }: OpinionPorts) {
  const zones = new Set(netmap.roster()?.members.map(({ zone }) => zone)).size;
  const graceMs = configured() ?? graceMsOf[zones <= 1 ? "process" : "machine"];
  return {
    graceMs,
    awayMs: awayMs(),
    // This wait restarts with the process, so it must fit into a working day.
    judgingMsMin: Math.min(graceMs, graceMsOf.machine),
    // In a pool of two the elder decides alone, and repair has no place for a third copy. So a
    // third member stays as long as a stopped one: when it is back, any two machines can write.
    keepsThird: configured() === undefined && zones >= decidersUsual,
  };
}
