// Which names cannot be decided now, and for which nodes they wait
// (shared/cluster/consensus/awaited.ts).

import { idEnding, type NodeId, type Slot } from "../../../../shared/base/ids.ts";
import { slotCount } from "../../../../shared/base/limits.ts";
import { awaitedBy, type Wait } from "../../../../shared/cluster/consensus/awaited.ts";
import type { NodeReport } from "../../../../shared/cluster/membership/node_report.ts";
import type { Liveness } from "../../../../shared/cluster/membership/status.ts";
import { allSlots, decidersOf } from "../../../../shared/cluster/ring/placement.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import { slotOfKey } from "../../../../shared/cluster/ring/slot.ts";

/** The part of all names, from 0 to 1, that wait for these nodes. */
export interface Undecided {
  readonly share: number;
  readonly waitsFor: readonly NodeId[];
}

export interface UndecidedPorts {
  readonly roster: () => Roster | undefined;
  readonly history: () => readonly Roster[];
  readonly stateOf: (id: NodeId) => Liveness | undefined;
  readonly reportOf: (id: NodeId) => NodeReport | undefined;
}

/** The answers under one state of the pool. */
interface Judge {
  readonly state: string;
  readonly awaitedIn: (slot: Slot) => readonly NodeId[];
  counted?: Undecided;
}

/** Answers for one name, and for all. */
export function createUndecided(ports: UndecidedPorts): {
  readonly awaitedFor: (key: Parameters<typeof slotOfKey>[0]) => readonly NodeId[];
  readonly count: () => Undecided;
} {
  const isAway = (id: NodeId) => ports.stateOf(id) === "dead" || ports.stateOf(id) === "left";
  const isTroubled = ({ id }: { readonly id: NodeId }) =>
    isAway(id) || ports.reportOf(id)?.awaited !== undefined;
  let last: Judge | undefined;

  /** undefined while nobody is away or waits, which every read and write asks. */
  function judge(): Judge | undefined {
    const roster = ports.roster();
    if (roster === undefined || !roster.members.some(isTroubled)) return undefined;
    const troubles = roster.members.filter(isTroubled).map(({ id }) => {
      const { awaited, awaitedEpoch } = ports.reportOf(id) ?? {};
      return isAway(id) ? id : `${id} ${awaited?.map(({ node }) => node)} ${awaitedEpoch}`;
    });
    const state = `${roster.lineage} ${roster.epoch} ${troubles}`;
    if (last?.state !== state) last = { state, awaitedIn: awaitedUnder(roster) };
    return last;
  }

  function awaitedUnder(roster: Roster): Judge["awaitedIn"] {
    const waits = new Map<NodeId, Wait>();
    for (const { id } of roster.members) {
      const { awaited, awaitedEpoch: epoch } = ports.reportOf(id) ?? {};
      if (awaited === undefined || epoch === undefined || isAway(id)) continue;
      // A report may be older than the return of a node.
      const awaits = (one: NodeId) =>
        awaited.some(({ node }) => node === idEnding(one)) && ports.stateOf(one) !== "alive";
      waits.set(id, { awaits, epoch });
    }
    const oldest = Math.min(...[...waits.values()].map(({ epoch }) => epoch));
    const rosters = ports.history().filter(({ epoch }) => epoch >= oldest && epoch < roster.epoch);
    return (slot) =>
      awaitedBy(decidersOf(roster, slot), {
        earlier: rosters.map((one) => ({ epoch: one.epoch, ids: decidersOf(one, slot) })),
        isAway,
        waitOf: (id) => waits.get(id),
        lost: roster.lost,
      });
  }

  return {
    awaitedFor: (key) => judge()?.awaitedIn(slotOfKey(key)) ?? [],
    count() {
      const now = judge();
      if (now === undefined) return { share: 0, waitsFor: [] };
      if (now.counted === undefined) {
        const waiting = allSlots().map(now.awaitedIn).filter(({ length }) => length > 0);
        now.counted = { share: waiting.length / slotCount, waitsFor: [...new Set(waiting.flat())] };
      }
      return now.counted;
    },
  };
}
