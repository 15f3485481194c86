// The roster chain at one node (CONSENSUS.md M1, R5, H1): it adopts rosters, sends others the ones
// that they miss, and trims old ones. Adopting a roster updates the state of every slot in the same
// transaction. The last roster of a chain turns all values into offers (F2).

import type { NodeId, Slot } from "../../base/ids.ts";
import { endedChainsMax, rostersPerMessageMax } from "../../base/limits.ts";
import type { Place, Roster } from "../ring/roster.ts";
import { type Core, rosterOf } from "./consensus_core.ts";
import { has, majority } from "./roster_change.ts";
import { clearSlots, everySlot, sameDeciders, stateOf } from "./slot_table.ts";

/** In a message, the contents of a revocation take at most the space of this many members. */
const revocationWeight = 20;

/**
 * Whether a roster may follow the present one: the next, a jump over trimmed ones, or a forced one.
 * A node that a force declared lost stays with the old lineage, whose council may still live (F3).
 */
export function follows(
  core: Core,
  { roster, oldest }: { readonly roster: Roster; readonly oldest: number },
): boolean {
  if (core.ended.some((last) => last.into !== roster.lineage && isOf(last, roster))) return false;
  const present = rosterOf(core);
  if (present === undefined) return roster.epoch === oldest && roster.into === undefined;
  if (roster.lineage !== present.lineage && roster.lost.includes(core.self)) return false;
  if (!isOf(roster, present)) return false;
  if (roster.epoch === present.epoch + 1) return true;
  // A member from before a force needs the older rosters to read its slots. New members lack them.
  const isCut = roster.parent?.epoch === roster.epoch - 1 && has(roster, core.self);
  return roster.epoch > present.epoch && roster.epoch === oldest && !isCut;
}

/**
 * H1: whether an owner that answers for a slot goes on under the next roster. When fewer deciders
 * replace more, most of them may lack what the others accepted, unless one decided alone.
 */
export function carries(
  { before, after, self, sole }: {
    readonly before: readonly NodeId[];
    readonly after: readonly NodeId[];
    readonly self: NodeId;
    readonly sole: boolean;
  },
): boolean {
  return after.includes(self) && (after.length >= before.length || sole);
}

/** Makes `roster` the present one. The caller has checked `follows`. */
export function adopt(core: Core, roster: Roster): void {
  const { placement, slots } = core;
  const present = rosterOf(core);
  const next = present !== undefined && roster.epoch === present.epoch + 1;
  const begun: Slot[] = [];
  const ended: Slot[] = [];
  for (const slot of everySlot(placement)) {
    const before = present === undefined ? [] : placement.decidersOf(present, slot);
    const after = placement.decidersOf(roster, slot);
    if (!next || !sameDeciders(before, after)) slots.config[slot] = roster.epoch;
    const state = stateOf(slots, slot);
    if (state.kind === "none" && after.includes(core.self)) begun.push(slot);
    if (state.kind !== "answering") continue;
    const { sole } = state;
    if (!next || !carries({ before, after, self: core.self, sole })) ended.push(slot);
  }
  if (!next) {
    core.history.length = 0;
    core.write({ kind: "trim", before: roster.epoch });
  }
  core.history.push(roster);
  core.settled = new Set();
  for (const id of core.followers) {
    const member = roster.members.find((one) => one.id === id);
    if (id !== core.self && (member?.since ?? roster.epoch) === roster.epoch) {
      core.followers.delete(id);
    }
  }
  core.write({ kind: "roster", roster });
  core.write({ kind: "council", state: null });
  core.setSlots({ kind: "held", through: 0 }, begun);
  core.setSlots({ kind: "held", through: present?.epoch ?? 0 }, ended);
}

/** F1: founds a chain. This node answers for every slot at once. */
export function found(core: Core, roster: Roster): void {
  core.history.push(roster);
  const slots = everySlot(core.placement);
  core.slots.config.fill(roster.epoch);
  core.write({ kind: "node", leaving: false });
  core.write({ kind: "roster", roster });
  core.setSlots({ kind: "answering", sole: true }, slots);
}

/**
 * F2: ends the chain, or this node's part in it. Afterwards the node has no roster and no
 * registers. `told`: another node reported the end. If this node has also not heard from the
 * council since its start, it was away when the council decided.
 */
export function end(
  core: Core,
  last: Roster | undefined,
  { told }: { readonly told: boolean },
): void {
  const heard = last?.council.filter((id) => core.followers.has(id)).length ?? 0;
  const late = told && last !== undefined && heard < majority(last.council.length);
  core.history.length = 0;
  clearSlots(core.slots);
  if (last !== undefined) core.ended.push(last);
  if (core.ended.length > endedChainsMax) core.ended.shift();
  core.write({ kind: "council", state: null });
  core.write({ kind: "end", last: last ?? null, late });
}

/** Slots that this node decides now, but does not answer for yet. */
export function arrivingSlots(core: Core): Slot[] {
  const roster = rosterOf(core);
  if (roster === undefined) return [];
  return everySlot(core.placement).filter((slot) =>
    stateOf(core.slots, slot).kind !== "answering" &&
    core.placement.decidersOf(roster, slot).includes(core.self)
  );
}

/** Sends the rosters after an epoch, as many as fit a message. */
export function sendRosters(
  core: Core,
  { to, after }: { readonly to: NodeId; readonly after: number },
): void {
  const { lineage } = rosterOf(core) ?? {};
  // A node without a roster may come from another branch: older rosters would confuse it.
  const history = after > 0 ? core.history : core.history.filter((one) => one.lineage === lineage);
  const oldest = history[0]?.epoch ?? 0;
  let members = 0;
  const rosters: Roster[] = [];
  for (const roster of history) {
    if (roster.epoch <= after) continue;
    members += roster.members.length;
    if (roster.revocation) members += roster.revocation.survivors.length + revocationWeight;
    if (rosters.length > 0 && members > rostersPerMessageMax) break;
    rosters.push(roster);
  }
  if (rosters.length > 0) core.send(to, { kind: "rosters", rosters, oldest });
}

/** Tells a member that its chain has ended. The member may have missed any number of rosters. */
export function sendEnd(core: Core, to: NodeId, last: Roster): void {
  core.send(to, { kind: "rosters", rosters: [last], oldest: last.epoch });
}

/** Whether a place is in the chain of `roster`, also before one or several forces. @throws never */
export function isOf({ lineage, parent, older = [] }: Roster, place: Place): boolean {
  const left = parent === undefined ? [] : [parent, ...older];
  return place.lineage === lineage ||
    left.some((one) => place.lineage === one.lineage && place.epoch <= one.epoch);
}

/**
 * Whether this node's registers became offers (F2) while the roster listed it all the time: it
 * followed a force and came back, or waited outside a lost pool. Its vote is worth nothing until it
 * has left and joined again. @throws never
 */
export function mustRejoin(core: Core): boolean {
  const roster = rosterOf(core);
  const member = roster?.members.find(({ id }) => id === core.self);
  if (roster === undefined || member === undefined) return false;
  if (member.offers !== true && core.rows.offers()) return true;
  return core.ended.some(({ parent, older = [] }) =>
    parent !== undefined &&
    [parent, ...older].some((place) => isOf(roster, place) && member.since <= place.epoch)
  );
}

/**
 * Drops old rosters once every member answers for all its slots under the present one. Some stay,
 * so that a member that is behind need not jump.
 */
export function trim(
  core: Core,
  reports: readonly { readonly id: NodeId; readonly epoch: number; readonly arriving: number }[],
): void {
  const roster = rosterOf(core);
  if (roster === undefined || roster.members.length === 0) return;
  core.settled = new Set(
    reports.filter(({ epoch, arriving }) => epoch === roster.epoch && arriving === 0)
      .map(({ id }) => id),
  );
  const settled = roster.members.every(({ id }) => core.settled.has(id));
  if (settled) core.settledEpoch = roster.epoch;
  const before = roster.epoch - core.settings.historyKeep;
  const { history } = core;
  if (!settled || (history[0]?.epoch ?? before) >= before) return;
  while ((history[0]?.epoch ?? before) < before) history.shift();
  core.write({ kind: "trim", before });
}
