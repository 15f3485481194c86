// The role of this node for each slot's registers. While it answers for a slot, the slot's epoch is
// the present one and is not stored. So a new roster writes only the slots that change. Slots share
// state objects: compare their kind.

import type { NodeId, Slot } from "../../base/ids.ts";
import { allSlots } from "../ring/placement.ts";
import type { Roster } from "../ring/roster.ts";
import type { SavedSlot, SlotPlacement, SlotState } from "./consensus_port.ts";

export interface SlotTable {
  readonly states: SlotState[];
  /** First epoch of the present deciders of each slot. It follows from the chain. */
  readonly config: Uint32Array;
  /** Installed slots whose rows are not known to be on disk, with the number of the install. */
  readonly unready: Map<Slot, number>;
}

const none: SlotState = { kind: "none" };

/** A table with the saved states. @throws never */
export function createSlotTable(
  saved: readonly SavedSlot[],
  chain: { readonly rosters: readonly Roster[]; readonly placement: SlotPlacement },
): SlotTable {
  const count = chain.placement.slotCount;
  const table: SlotTable = {
    states: new Array<SlotState>(count).fill(none),
    config: new Uint32Array(count),
    unready: new Map(),
  };
  for (const { slot, state } of saved) table.states[slot] = state;
  fillConfigurations(table, chain);
  return table;
}

/** Forgets the state of every slot, since the chain has ended. @throws never */
export function clearSlots(table: SlotTable): void {
  table.states.fill(none);
  table.unready.clear();
}

/** The state of a slot. @throws never */
export function stateOf({ states }: SlotTable, slot: Slot): SlotState {
  return states[slot] ?? none;
}

/** The epoch up to which this node has everything in a slot (H2). @throws never */
export function throughOf(table: SlotTable, at: { slot: Slot; epoch: number }): number {
  const state = stateOf(table, at.slot);
  if (state.kind === "answering") return at.epoch;
  return state.kind === "held" ? state.through : 0;
}

/** Whether two sets of deciders are equal, in any order. @throws never */
export function sameDeciders(left: readonly NodeId[], right: readonly NodeId[]): boolean {
  return left === right || (left.length === right.length && left.every((id) => right.includes(id)));
}

/** All slots, in order. */
export function everySlot({ slotCount }: SlotPlacement): readonly Slot[] {
  return allSlots().slice(0, slotCount);
}

function fillConfigurations(
  table: SlotTable,
  { rosters, placement }: {
    readonly rosters: readonly Roster[];
    readonly placement: SlotPlacement;
  },
): void {
  let open = everySlot(placement);
  for (let at = rosters.length - 1; at >= 0; at--) {
    const roster = rosters[at];
    const older = rosters[at - 1];
    if (roster === undefined) return;
    open = open.filter((slot) => {
      table.config[slot] = roster.epoch;
      return older !== undefined && sameDeciders(
        placement.decidersOf(roster, slot),
        placement.decidersOf(older, slot),
      );
    });
  }
}
