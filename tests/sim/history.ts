// What clients asked and got, and every value that a proposer sent in an accept. The world fills it
// during the run, and chain.ts judges it afterwards. A version is kept as text
// ("epoch.round.node.boot"), since it is only compared and looked up.

import type { Ballot } from "../../shared/cluster/consensus/value.ts";

/** A ballot as text, the key of attempts and positions. @throws never */
export function versionText(ballot: Ballot): string {
  return `${ballot[0]}.${ballot[1]}.${ballot[2]}.${ballot[3]}`;
}

/** Compares two ballots left to right. @returns negative, zero or positive */
export function compareVersions(left: Ballot, right: Ballot): number {
  return left[0] - right[0] || left[1] - right[1] ||
    (left[2] < right[2] ? -1 : left[2] > right[2] ? 1 : left[3] - right[3]);
}

/** A change that a proposer tried: the new value and its parent. */
export interface Attempt {
  readonly version: string;
  readonly ballot: Ballot;
  /** The version of the parent; null when there was none. */
  readonly parent: string | null;
  readonly n: number;
  readonly deleted: boolean;
  readonly body: string;
  /** The operation that it belongs to. */
  readonly operation: number;
  /** Virtual time when it was first sent. */
  readonly at: number;
}

/** The condition of a write. */
export type Condition =
  | { readonly kind: "none" }
  | { readonly kind: "absent" }
  | { readonly kind: "present" }
  | { readonly kind: "version"; readonly version: string };

/** How an operation ended for its client. */
export type Outcome =
  | "pending" // no answer: its node crashed or the run ended
  | "ok"
  | "failed" // its condition did not hold on this value
  | "unsent" // refused: nothing was written
  | "unknown";

/** One operation of one client. */
export interface Operation {
  readonly id: number;
  readonly key: string;
  readonly kind: "get" | "put" | "delete";
  readonly condition: Condition;
  /** Text that a put writes; unique to the operation. */
  readonly body: string;
  /** Values of a counter that grows with every question and answer, so no two are equal. */
  readonly invoked: number;
  responded: number;
  outcome: Outcome;
  /** Version made (ok write) or seen (get, failed condition); null: the key was absent. */
  version: string | null;
  /** Stamp of the value that an ok outcome showed. */
  stampMs: number;
  /** Body that a get returned; null for an absent or deleted key. */
  seen: string | null;
  /** A last read of the run, after all writes. */
  readonly final: boolean;
}

/** Everything that happened to one key. */
export interface KeyHistory {
  readonly operations: Operation[];
  readonly attempts: Map<string, Attempt>;
  /** Versions that a proposer knew to be decided, even if its client got no answer. */
  readonly decided: Set<string>;
  /** Versions of tombstones that all deciders had when they were dropped. */
  readonly dropped: Set<string>;
  /** Versions that no living catalog had when their registers were lost: see operator.ts. */
  readonly unseen: Set<string>;
}

/** A promise about this key: no value made before `before` will be decided after `last`. */
export interface Settlement {
  readonly key: string;
  readonly before: number;
  /** The last version decided at that time; null when there was none. */
  readonly last: Ballot | null;
}

/** Histories of all keys of a run. */
export type History = Map<string, KeyHistory>;

/** The history of `key`, created when missing. @throws never */
export function historyOf(history: History, key: string): KeyHistory {
  let found = history.get(key);
  if (found === undefined) {
    found = {
      operations: [],
      attempts: new Map(),
      decided: new Set(),
      dropped: new Set(),
      unseen: new Set(),
    };
    history.set(key, found);
  }
  return found;
}
