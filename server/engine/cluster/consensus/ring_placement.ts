// Where registers lie: the ring places their keys, as it places blocks.

import { sha256Text } from "../../../../shared/base/hash.ts";
import type { Slot } from "../../../../shared/base/ids.ts";
import { slotCount } from "../../../../shared/base/limits.ts";
import type { SlotPlacement } from "../../../../shared/cluster/consensus/consensus_port.ts";
import { decidersOf } from "../../../../shared/cluster/ring/placement.ts";
import { slotOfDigest } from "../../../../shared/cluster/ring/slot.ts";

/** Slots and deciders by the ring. */
export const ringPlacement: SlotPlacement = {
  slotCount,
  slotOf,
  decidersOf: (roster, slot) => decidersOf(roster, slot),
};

/** A proposer that is a decider too asks twice in a row. */
let last: { readonly key: string; readonly slot: Slot } | undefined;

function slotOf(key: string): Slot {
  if (last?.key !== key) last = { key, slot: slotOfDigest(sha256Text(key)) };
  return last.slot;
}
