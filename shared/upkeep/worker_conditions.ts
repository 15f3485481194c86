// The named conditions that background work waits for. Each worker declares those that it needs,
// and `Workers` runs its step only while they all hold. A step that deletes blocks checks them
// again before each deletion.
//
// A guard that applies to more than one worker belongs here, so that all of them get it.

import type { NodeId } from "../base/ids.ts";

/** The parts of a node that the conditions read. */
export interface ConditionSources {
  readonly consensus: {
    status(): { readonly member: boolean; readonly readOnly: boolean };
    stuck(): boolean;
  };
  readonly netmap: {
    readonly self: NodeId;
    roster(): { readonly members: readonly { readonly id: NodeId }[] } | undefined;
    isUsable(id: NodeId): boolean;
    paused(): boolean;
  };
  readonly sync: { readonly synced: boolean };
  readonly catalog: { readonly rebuilding: boolean };
  readonly offers: { done(): boolean };
  readonly clock: { fault(): string | undefined };
  readonly restored: { fault(): string | undefined };
  readonly check: { hasPassed(): boolean; progress(): string };
  readonly control: { handingOff(): boolean };
  readonly view: { ready(): { readonly ready: boolean } };
}

/** One check per condition. It returns why a worker must wait, or undefined if it need not. */
const checks = {
  hasRoster: ({ netmap }) => unless(netmap.roster() !== undefined, "the node has no pool yet"),
  isMember: ({ consensus }) =>
    unless(consensus.status().member, "the node is not a member of the pool"),
  hasQuorum: ({ consensus }) =>
    unless(!consensus.status().readOnly, "the node cannot reach a quorum"),
  isCaughtUp: ({ netmap }) => unless(!netmap.paused(), "the node is catching up after a pause"),
  isDiskCurrent: ({ restored }) =>
    unless(restored.fault() === undefined, "the node's data folder was restored from a backup"),
  isCatalogSynced: ({ sync }) => unless(sync.synced, "the file catalog is not synchronized yet"),
  isCatalogComplete: ({ catalog }) =>
    unless(!catalog.rebuilding, "the file catalog is being rebuilt"),
  isMergeFinished: ({ offers }) =>
    unless(offers.done(), "the node is still importing its earlier pool's files"),
  isClockRight: ({ clock }) =>
    unless(clock.fault() === undefined, "the node's clock does not match the other nodes'"),
  isDatabaseChecked: ({ check }) =>
    check.hasPassed() ? undefined : `the database check is running (${check.progress()})`,
  keepsBlocks: ({ control }) =>
    unless(!control.handingOff(), "the node is handing its blocks over to other nodes"),
  isReady: ({ view }) => unless(view.ready().ready, "the node is not ready"),
  canVote: ({ consensus }) => unless(!consensus.stuck(), "the disk is too full for votes"),
  /** The first usable member does the work that a pool needs only once. */
  isOnDuty: ({ netmap }) =>
    unless(
      netmap.roster()?.members.find(({ id }) => netmap.isUsable(id))?.id === netmap.self,
      "another node is responsible",
    ),
} satisfies Record<string, (sources: ConditionSources) => string | undefined>;

/** A condition that is checked directly. */
export type BasicCondition = keyof typeof checks;

/** What a worker can declare that it needs. */
export type Condition = BasicCondition | "isWritable" | "mayDelete";

/** What a condition requires first, in the order in which a missing one is reported. */
export const requirements: Partial<Record<Condition, readonly Condition[]>> = {
  hasQuorum: ["isMember"],
  // Without a quorum, every node that is cut off would consider itself on duty.
  isOnDuty: ["hasQuorum"],
  // Registers that wait for lost voters block changes of their own names, but no other work.
  isWritable: ["hasQuorum", "isCaughtUp", "isDiskCurrent", "isCatalogSynced"],
  mayDelete: ["isWritable", "isDatabaseChecked", "isClockRight"],
};

/** A condition that does not hold. */
export interface MissingCondition {
  readonly name: BasicCondition;
  readonly reason: string;
}

export interface Conditions {
  /** The first of these conditions, or of their requirements, that does not hold. */
  missing(needs: readonly Condition[]): MissingCondition | undefined;
  hold(needs: readonly Condition[]): boolean;
}

/** The conditions of a node. `sources` is called at each check, so its parts may be built later. */
export function createConditions(sources: () => ConditionSources): Conditions {
  function missing(needs: readonly Condition[]): MissingCondition | undefined {
    for (const name of needs) {
      const required = missing(requirements[name] ?? []);
      if (required !== undefined) return required;
      if (!isBasic(name)) continue;
      const reason = checks[name](sources());
      if (reason !== undefined) return { name, reason };
    }
    return undefined;
  }
  return { missing, hold: (needs) => missing(needs) === undefined };
}

function isBasic(name: Condition): name is BasicCondition {
  return name in checks;
}

function unless(holds: boolean, reason: string): string | undefined {
  return holds ? undefined : reason;
}
