// What a voter may do with a row that failed its checksum (CONSENSUS.md D1-D3). Such a row is not
// an empty one: it may have held a promise, or the deciding vote for a value. So the voter behaves
// like an intact one that loses messages. It handles only an accept that it would have accepted
// anyway, because that replaces the whole row.
// Source: Alagappan et al., Protocol-Aware Recovery for Consensus-Based Storage (FAST 2018).

import { noteKept } from "./attempt.ts";
import { compareBallots } from "./ballot.ts";
import { type Core, rosterOf } from "./consensus_core.ts";
import type { RegisterRow, Repair } from "./consensus_port.ts";
import { stateOf } from "./slot_table.ts";
import type { Ballot } from "./value.ts";

/**
 * An empty row that refuses every ballot that the damaged one would have refused.
 * @returns undefined if its promise is lost, and may be from the present epoch (D2)
 */
export function standInFor(core: Core, row: RegisterRow): RegisterRow | undefined {
  const { key } = row;
  if (row.damage === "value") return { key, promised: row.promised, accepted: null, value: null };
  const roster = rosterOf(core);
  if (roster === undefined) return undefined;
  if (core.lostPromises.get(key)?.lineage !== roster.lineage) core.lostPromises.set(key, roster);
  const isOutdated = roster.epoch > (core.lostPromises.get(key)?.epoch ?? Infinity);
  if (!isOutdated) return undefined;
  return { key, promised: [roster.epoch, 0, core.self, 0], accepted: null, value: null };
}

/**
 * Prepares a damaged row for a round through this node, or replaces it by a copy (D3).
 * @returns whether the repair needs a new epoch first
 */
export function repairRow(core: Core, { key, copy }: Repair): boolean {
  const slot = core.placement.slotOf(key);
  const { kind } = stateOf(core.slots, slot);
  const row = kind === "none" || core.slots.unready.has(slot)
    ? undefined
    : core.rows.get(slot, key);
  if (row?.damage === undefined) return false;
  // A former voter's promises are void: it reads the slot again before it votes.
  const oldest: Ballot = [0, 0, core.self, 0];
  const least = kind === "answering" ? standInFor(core, row)?.promised : oldest;
  if (least === undefined) return true;
  // A round ends once a majority accepts, so it never learns of this voter's higher promise.
  if (least !== null) noteKept(core, least);
  if (copy === undefined) return false;
  const promised = compareBallots(copy.accepted, least) > 0 ? copy.accepted : least;
  core.lostPromises.delete(key);
  core.write({ kind: "row", slot, row: { key, promised, ...copy } });
  return false;
}
