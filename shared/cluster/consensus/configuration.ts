// A configuration of a slot is a run of epochs with the same deciders. Its last epoch names it. A
// handover reads configurations newest first (CONSENSUS.md).

import type { NodeId, Slot } from "../../base/ids.ts";
import type { Roster } from "../ring/roster.ts";
import type { SlotPlacement } from "./consensus_port.ts";
import { sameDeciders } from "./slot_table.ts";

export interface Configuration {
  readonly last: number;
  readonly deciders: readonly NodeId[];
}

/** What precedes a configuration in the chain as kept. */
export type Older =
  | { readonly kind: "configuration"; readonly configuration: Configuration }
  /** Nothing: the chain begins here with epoch 1. */
  | { readonly kind: "founding" }
  /** Older rosters were trimmed. At that time all these deciders answered for the slot. */
  | { readonly kind: "trimmed" };

/** The configuration of `slot` that contains epoch `last`. */
export function configurationAt(
  history: readonly Roster[],
  { slot, last, placement }: {
    readonly slot: Slot;
    readonly last: number;
    readonly placement: SlotPlacement;
  },
): Configuration | undefined {
  const roster = rosterAt(history, last);
  return roster === undefined ? undefined : { last, deciders: placement.decidersOf(roster, slot) };
}

/** The configuration before `from`. */
export function olderThan(
  history: readonly Roster[],
  { slot, from, placement }: {
    readonly slot: Slot;
    readonly from: Configuration;
    readonly placement: SlotPlacement;
  },
): Older {
  for (let epoch = from.last - 1;; epoch--) {
    const roster = rosterAt(history, epoch);
    if (roster === undefined) return { kind: epoch === 0 ? "founding" : "trimmed" };
    const deciders = placement.decidersOf(roster, slot);
    if (!sameDeciders(deciders, from.deciders)) {
      return { kind: "configuration", configuration: { last: epoch, deciders } };
    }
  }
}

/** The roster of an epoch in a chain without gaps. @throws never */
export function rosterAt(history: readonly Roster[], epoch: number): Roster | undefined {
  const first = history[0]?.epoch ?? 0;
  return epoch < first ? undefined : history[epoch - first];
}
