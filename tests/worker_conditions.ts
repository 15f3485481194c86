// The real conditions of workers, over a node whose state a test sets.

import { asNodeId } from "../shared/base/ids.ts";
import { type Conditions, createConditions } from "../shared/upkeep/worker_conditions.ts";

/** Everything that can keep a worker from running, with the condition that it makes false. */
export const troubles = {
  "no roster": "hasRoster",
  "no member": "isMember",
  "no quorum": "hasQuorum",
  "paused": "isCaughtUp",
  "restored": "isDiskCurrent",
  "not synced": "isCatalogSynced",
  "rebuilding": "isCatalogComplete",
  "merging": "isMergeFinished",
  "wrong clock": "isClockRight",
  "unchecked": "isDatabaseChecked",
  "handing off": "keepsBlocks",
  "not ready": "isReady",
  "cannot vote": "canVote",
  "off duty": "isOnDuty",
} as const;

export type Trouble = keyof typeof troubles;

const [self, other] = [asNodeId("self"), asNodeId("other")];

/** The conditions of a node that has these troubles; by default, none. */
export function conditionsWith(has: (trouble: Trouble) => boolean = () => false): Conditions {
  return createConditions(() => ({
    consensus: {
      status: () => ({ member: !has("no member"), readOnly: has("no quorum") }),
      stuck: () => has("cannot vote"),
    },
    netmap: {
      self,
      roster: () => has("no roster") ? undefined : { members: [{ id: other }, { id: self }] },
      isUsable: (id) => id === self || has("off duty"),
      paused: () => has("paused"),
    },
    sync: { synced: !has("not synced") },
    catalog: { rebuilding: has("rebuilding") },
    offers: { done: () => !has("merging") },
    clock: { fault: () => has("wrong clock") ? "clock off" : undefined },
    restored: { fault: () => has("restored") ? "restored" : undefined },
    check: { hasPassed: () => !has("unchecked"), progress: () => "40 % done" },
    control: { handingOff: () => has("handing off") },
    view: { ready: () => ({ ready: !has("not ready") }) },
  }));
}
