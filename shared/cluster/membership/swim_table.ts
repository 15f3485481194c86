// What a node believes about the others: updates, suspicions and deaths.
//
// Beliefs only move forward in the order of supersedes(), so nodes with the same facts believe the
// same. Only a member itself raises its incarnation, to refute. After a network cut, each side
// believes that the other is dead. So when a full exchange reports a death of a member that is
// alive here, it only becomes a suspect. Source: SWIM 4.2 (incarnations), Lifeguard section IV-B
// (suspicion timeout by confirmations).

import type { NodeId } from "../../base/ids.ts";
import {
  swimConfirmations,
  swimStretchMax,
  swimSuspicionMaxMs,
  swimSuspicionMinMs,
} from "../../base/limits.ts";
import {
  adjustHealth,
  membersIn,
  type MemberView,
  stretchFor,
  type SwimCore,
  tell,
  tellAlive,
} from "./swim_core.ts";
import { supersedes, type Update } from "./swim_message.ts";

/** Takes in an update about a member or about this node. @throws never */
export function merge(core: SwimCore, told: Update): void {
  if (told.id === core.self) return refute(core, told);
  const member = core.members.get(told.id);
  if (member === undefined) return;
  // Otherwise the member with the least patience would decide for all.
  const isHasty = told.state === "dead" && member.state !== "dead" && member.state !== "left" &&
    (stretchFor(core, member) > 1 || stillSends(core, member));
  const update: Update = isHasty ? { ...told, state: "suspect" } : told;
  if (supersedes(update, member)) {
    believe(core, { member, update });
    return;
  }
  const same = member.state === "suspect" && update.state === "suspect" &&
    member.incarnation === update.incarnation;
  if (same) confirm(core, { member, update });
}

/** Notes that a member did not answer this node. @throws never */
export function suspect(core: SwimCore, id: NodeId): void {
  const member = core.members.get(id);
  if (member === undefined || (member.state !== "alive" && member.state !== "suspect")) return;
  merge(core, { id, incarnation: member.incarnation, state: "suspect", by: core.self });
}

/** Declares suspects dead that did not refute in time. @throws never */
export function endSuspicions(core: SwimCore): void {
  for (const member of core.members.values()) {
    const { suspicion, id, incarnation } = member;
    if (suspicion === undefined) continue;
    const stretch = stillSends(core, member) ? swimStretchMax : stretchFor(core, member);
    const slowMs = swimSuspicionMinMs * stretch + core.timing.allowanceMs(id);
    if (core.clock - suspicion.startedAt < Math.max(slowMs, patience(core, suspicion.by))) continue;
    believe(core, { member, update: { id, incarnation, state: "dead", by: core.self } });
  }
}

/** Starts all suspicions again after a pause, without their confirmations. @throws never */
export function restartSuspicions(core: SwimCore): void {
  for (const member of core.members.values()) {
    if (member.suspicion !== undefined) {
      member.suspicion = { startedAt: core.clock, by: new Set() };
    }
  }
}

/**
 * Whether a member's messages still arrive. A refutation needs a whole round trip, and so does the
 * first measure of a member's pace. After a sudden load, only this shows in time that it lives.
 */
function stillSends(core: SwimCore, member: MemberView): boolean {
  return core.clock - member.heardClock <
    swimSuspicionMinMs * stretchFor(core, member) + core.timing.allowanceMs(member.id);
}

/** Milliseconds from suspicion to death. More members that agree make it shorter. */
function patience(core: SwimCore, by: ReadonlySet<NodeId>): number {
  const witnesses = membersIn(core, ["alive"]).length;
  const wanted = Math.max(0, Math.min(swimConfirmations, witnesses - 1));
  const confirmed = Math.max(0, by.size - 1);
  if (confirmed >= wanted) return swimSuspicionMinMs;
  const span = swimSuspicionMaxMs - swimSuspicionMinMs;
  return swimSuspicionMaxMs - (span * Math.log(confirmed + 1)) / Math.log(wanted + 1);
}

function believe(
  core: SwimCore,
  change: { readonly member: MemberView; readonly update: Update },
): void {
  const { member, update } = change;
  const before = member.state;
  member.incarnation = update.incarnation;
  member.state = update.state;
  member.suspicion = update.state === "suspect"
    ? { startedAt: core.clock, by: new Set([update.by]) }
    : undefined;
  if (update.state === "suspect") core.urgent.add(member.id);
  tell(core, update);
  if (before !== update.state) {
    core.outputs.push({ kind: "changed", id: member.id, state: update.state });
  }
}

function confirm(
  core: SwimCore,
  change: { readonly member: MemberView; readonly update: Update },
): void {
  const { suspicion } = change.member;
  if (suspicion === undefined || suspicion.by.has(change.update.by)) return;
  if (suspicion.by.size > swimConfirmations) return;
  suspicion.by.add(change.update.by);
  tell(core, change.update);
}

/** Also answers an old belief: its sender may have been cut off when this node refuted it. */
function refute(core: SwimCore, update: Update): void {
  const own = { incarnation: core.incarnation, state: "alive" as const };
  const isNew = supersedes(update, own);
  if (core.gone || (!isNew && update.state === "alive")) return;
  if (isNew) {
    if (update.state === "suspect") adjustHealth(core, 1);
    core.incarnation = update.incarnation + 1;
  }
  tellAlive(core);
}
