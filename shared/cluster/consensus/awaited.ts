// Finds the nodes without which a slot cannot be decided, so that a change is refused at once and
// names them. Those are its deciders while they are away. After they were expelled, the new
// deciders still need them: they must first read the slot from a majority of the earlier ones (H2).
// This is an opinion. It shortens a wait, and safety does not depend on it.

import type { NodeId } from "../../base/ids.ts";
import { majority } from "./roster_change.ts";

/** The deciders of one slot under one roster. */
export interface Deciders {
  readonly epoch: number;
  readonly ids: readonly NodeId[];
}

/** What a node believes about the others. */
export interface Absences {
  /** Whether a present member is dead or stopped. */
  readonly isAway: (id: NodeId) => boolean;
  /** The nodes that a member says its handover waits for, and the oldest epoch that needs them. */
  readonly waitOf: (id: NodeId) => Wait | undefined;
  /** Nodes whose disks were declared lost. */
  readonly lost: readonly NodeId[];
}

/** What a member's handover waits for. */
export interface Wait {
  readonly awaits: (id: NodeId) => boolean;
  readonly epoch: number;
}

/** @returns the nodes to start or forget; none if a majority of `present` can vote */
export function awaitedBy(
  present: readonly NodeId[],
  { earlier, ...absences }: Absences & { readonly earlier: readonly Deciders[] },
): NodeId[] {
  const known = { earlier, count: present.length, ...absences };
  const unable = present
    .map((id) => absences.isAway(id) ? [id] : blockersOf(id, known))
    .filter(({ length }) => length > 0);
  const able = present.length - unable.length;
  return able >= majority(present.length) ? [] : [...new Set(unable.flat())];
}

/** The earlier deciders that keep a new one from reading the slot. */
function blockersOf(
  reader: NodeId,
  { earlier, count, waitOf, lost }: Absences & {
    readonly earlier: readonly Deciders[];
    /** The number of present deciders. */
    readonly count: number;
  },
): NodeId[] {
  const wait = waitOf(reader);
  if (wait === undefined) return [];
  for (const { epoch, ids } of earlier) {
    // H1: a decider that stays reads nothing, unless the deciders became fewer.
    if (epoch < wait.epoch || (ids.includes(reader) && ids.length <= count)) continue;
    const rest = ids.filter((id) => !lost.includes(id));
    const away = rest.filter(wait.awaits);
    if (rest.length - away.length < Math.min(majority(ids.length), rest.length)) return away;
  }
  return [];
}
