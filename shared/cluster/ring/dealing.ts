// The state while copies are dealt to slots: spread.ts changes it, nearest.ts reads it. It uses
// typed arrays, since each round visits every slot of the ring.

import type { NodeId } from "../../base/ids.ts";
import type { PlacementRule } from "./roster.ts";
import type { TokenTable } from "./token_table.ts";

/** Owners of all slots. Each round adds one copy. */
export interface Spread {
  readonly table: TokenTable;
  readonly rule: PlacementRule;
  /** Member index of copy c of slot s at [s * ownersMax + c]. */
  readonly chosen: Uint8Array;
  /** The owners' IDs by number of copies and slot, for each number that has been asked for. */
  readonly owners: (readonly (readonly NodeId[])[] | undefined)[];
  /** Copies of each member so far. */
  readonly loads: Uint32Array;
  /** Copies dealt to every slot so far, 0 to min(ownersMax, members). */
  depth: number;
}

/** One round, which adds one copy to every slot. */
export interface Round {
  readonly spread: Spread;
  /** Copies that each member may have at the end of the round. */
  readonly rooms: Float64Array;
  /** Members with room in each zone, and the number of zones that have such members. */
  readonly open: Uint16Array;
  zonesOpen: number;
}
