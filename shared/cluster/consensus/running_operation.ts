// What a proposer knows of an operation that it runs (proposer.ts).

import type { NodeId, Slot } from "../../base/ids.ts";
import type { Change, Outcome } from "./consensus_port.ts";
import type { Shown } from "./shown.ts";
import type { Ballot, Value } from "./value.ts";
import type { RecordBody } from "./register_message.ts";

/** A request that a voter must write to disk before it replies. */
export type VoteRequest = Extract<RecordBody, { kind: "prepare" | "accept" | "create" }>;

/** An operation as a proposer gets it: see the input of the same kind. */
export interface OperationRequest {
  readonly id: number;
  readonly key: string;
  readonly change: Change;
  readonly known?: Value | undefined;
  readonly needsContent?: boolean;
  readonly isNew?: boolean;
  readonly deadlineAt: number;
}

/** The state of an operation between its attempts. proposer.ts changes it. */
export interface Operation {
  readonly id: number;
  readonly key: string;
  readonly slot: Slot;
  readonly change: Change;
  readonly known: Value | undefined;
  readonly needsContent: boolean;
  deadlineAt: number;
  /** The time from the operation's submission to its original deadline. */
  readonly budgetMs: number;
  /**
   * Whether the operation was blocked by a slot handover between voters. Handovers can last for
   * days, so such an operation gets no deadline extension.
   */
  hasMetHandover: boolean;
  /** When the current ballot was first used. */
  attemptAt: number;
  /** The request of the current phase, for retransmission. */
  request: VoteRequest | undefined;
  /** How many operations waited behind it when it began (P11). */
  waitedBehind: number;
  mine: Ballot[];
  least: number | undefined;
  /**
   * The record's value as each attempt at this write found it. Any attempt may turn out to be the
   * one that took effect, and the caller must then learn which value it replaced.
   */
  readonly bases: { readonly ballot: Ballot; readonly value: Value | null }[];
  /** How many times the operation has backed off before a retry. */
  failures: number;
  timeouts: number;
  /** Attempts that most deciders refused. */
  refusals: number;
  round: number;
  fastTried: boolean;
  /** Whether it has asked the remaining voters for a value that a majority lacks (B2). */
  isRecalling: boolean;
  /** Whether it may try to create the register. */
  isNew: boolean;
  phase: "wait" | "fast" | "create" | "prepare" | "accept";
  /** When the phase times out. */
  until: number;
  ask: number;
  /** Deciders that a read has not asked yet. */
  unasked: readonly NodeId[];
  ballot: Ballot | undefined;
  deciders: readonly NodeId[];
  /** Nodes whose answers count now: the deciders, or the sole one that promised. */
  voters: readonly NodeId[];
  readonly seen: Map<NodeId, Shown>;
  readonly accepted: Set<NodeId>;
  readonly refused: Set<NodeId>;
  /** Deciders that do not answer for the slot yet. This is a hint, and no answer (M3). */
  readonly arriving: Set<NodeId>;
  next: Value | null;
  outcome: Outcome | undefined;
  /** What each decider has shown last, in any attempt. */
  readonly shown: Map<NodeId, Value | null>;
}

/** Notes what a decider has shown. @throws never */
export function noteSeen(
  { seen, shown }: Operation,
  { from, answer }: { readonly from: NodeId; readonly answer: Shown },
): void {
  seen.set(from, answer);
  shown.set(from, answer.value);
}

/** Forgets who accepted, refused or is arriving. @throws never */
export function clearVotes({ accepted, refused, arriving }: Operation): void {
  // clear() gives a set a new table, even if it was empty.
  if (accepted.size > 0) accepted.clear();
  if (refused.size > 0) refused.clear();
  if (arriving.size > 0) arriving.clear();
}

/** An operation that has not begun. @throws never */
export function createOperation(
  { id, key, change, known, needsContent = false, isNew = false, deadlineAt }: OperationRequest,
  { slot, now }: { readonly slot: Slot; readonly now: number },
): Operation {
  return {
    id,
    key,
    change,
    known,
    needsContent,
    deadlineAt,
    budgetMs: deadlineAt - now,
    hasMetHandover: false,
    attemptAt: now,
    request: undefined,
    slot,
    waitedBehind: 0,
    mine: [],
    bases: [],
    least: undefined,
    failures: 0,
    timeouts: 0,
    refusals: 0,
    round: 0,
    fastTried: false,
    isRecalling: false,
    isNew,
    phase: "wait",
    until: now,
    ask: 0,
    unasked: [],
    ballot: undefined,
    deciders: [],
    voters: [],
    seen: new Map(),
    accepted: new Set(),
    refused: new Set(),
    arriving: new Set(),
    next: null,
    outcome: undefined,
    shown: new Map(),
  };
}
