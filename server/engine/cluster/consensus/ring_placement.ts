// Where registers lie: the ring places their keys, as it places blocks.

import { slotCount } from "../../../../shared/base/limits.ts";
import type { SlotPlacement } from "../../../../shared/cluster/consensus/consensus_port.ts";
import { decidersOf } from "../../../../shared/cluster/ring/placement.ts";
import { digestOfRegister, slotOfDigest } from "../../../../shared/cluster/ring/slot.ts";

/** Slots and deciders by the ring. */
export const ringPlacement: SlotPlacement = {
  slotCount,
  slotOf: (key) => slotOfDigest(digestOfRegister(key)),
  decidersOf: (roster, slot) => decidersOf(roster, slot),
};
