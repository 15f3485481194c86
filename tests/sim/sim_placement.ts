// A small placement: three slots, with deciders by highest random weight. The last digit of a key
// names its slot, so that schedules can choose it. Source: Thaler and Ravishankar, Using Name-Based
// Mappings to Increase Hit Rates (1998).

import { asSlot, type NodeId, type Slot } from "../../shared/base/ids.ts";
import type { SlotPlacement } from "../../shared/cluster/consensus/consensus_port.ts";
import type { Roster } from "../../shared/cluster/ring/roster.ts";
import { voterChooser, voterCount } from "../../shared/cluster/ring/voters.ts";

const slots = 3;

/** The placement of the simulator. */
export function createSimPlacement(): SlotPlacement {
  const known = new WeakMap<Roster, Map<Slot, readonly NodeId[]>>();
  return {
    slotCount: slots,
    slotOf: (key) => asSlot(Number(key.slice(-1)) % slots),
    decidersOf(roster, slot) {
      let bySlot = known.get(roster);
      if (bySlot === undefined) known.set(roster, bySlot = new Map());
      let deciders = bySlot.get(slot);
      if (deciders === undefined) bySlot.set(slot, deciders = choose(roster, slot));
      return deciders;
    },
  };
}

function choose(roster: Roster, slot: Slot): readonly NodeId[] {
  const ids = roster.members.map(({ id }) => id);
  if (ids.length < 3) return ids.slice(0, 1);
  const ranked = ids
    .map((id) => ({ id, weight: weightOf(`${id}/${slot}`) }))
    .sort((a, b) => b.weight - a.weight || (a.id < b.id ? -1 : 1))
    .map(({ id }) => id);
  const zoneOf = (id?: NodeId) => roster.members.find((member) => member.id === id)?.zone;
  const outside = ranked.findIndex((id) => zoneOf(id) !== zoneOf(ranked[0]));
  if (roster.placement === 2 && outside > 2) ranked.splice(2, 0, ...ranked.splice(outside, 1));
  if (roster.voters === undefined) return ranked.slice(0, 3);
  return voterChooser(roster.members, voterCount(roster))(ranked);
}

/** FNV-1a with a final mix, which spreads well enough. */
function weightOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let index = 0; index < text.length; index++) {
    hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193);
  }
  hash = Math.imul(hash ^ (hash >>> 15), 0x735a2d97);
  return (hash ^ (hash >>> 15)) >>> 0;
}
