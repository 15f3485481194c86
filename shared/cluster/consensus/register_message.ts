// The messages about registers between proposers, deciders and new owners (CONSENSUS.md). A
// ConsensusMessage adds lineage and epoch. `ask` is a number that the asker never used before. The
// answer repeats it, so an answer to an earlier question never counts. record_message.ts encodes
// them.

import type { Slot } from "../../base/ids.ts";
import type { Ballot, Value } from "./value.ts";

/** One accepted row in a handover or a list. */
export interface AcceptedRow {
  readonly key: string;
  readonly accepted: Ballot;
  /** null when the register was accepted as absent. It still wins over lower ballots. */
  readonly value: Value | null;
}

/** Asks for the rows of one slot, from the configuration that ended with epoch `last`. */
export interface SlotQuestion {
  readonly slot: Slot;
  readonly last: number;
  /** Only keys greater than this one; "" for all. */
  readonly after: string;
}

export interface SlotAnswer {
  readonly slot: Slot;
  readonly last: number;
  readonly after: string;
  /** Whether the responder has everything up to epoch `last` (H2). */
  readonly yes: boolean;
  readonly rows: readonly AcceptedRow[];
  /** The key after which the next page begins, or null after the last page. */
  readonly next: string | null;
}

export type RecordBody =
  | { readonly kind: "get"; readonly ask: number; readonly key: string }
  | {
    readonly kind: "have";
    readonly ask: number;
    readonly key: string;
    /** This answer is a majority by itself: see SlotState. */
    readonly sole: boolean;
    readonly accepted: Ballot | null;
    readonly value: Value | null;
  }
  | { readonly kind: "prepare"; readonly key: string; readonly ballot: Ballot }
  | {
    readonly kind: "promise";
    readonly key: string;
    readonly ballot: Ballot;
    readonly sole: boolean;
    readonly accepted: Ballot | null;
    readonly value: Value | null;
  }
  | {
    readonly kind: "accept";
    readonly key: string;
    readonly ballot: Ballot;
    /** It rests on one promise: only a decider that still decides alone may accept it. */
    readonly sole: boolean;
    /** null: the register stays absent, after a read or a failed condition. */
    readonly value: Value | null;
  }
  /** Writes the first value of a register, without a prepare (P8). */
  | {
    readonly kind: "create";
    readonly key: string;
    readonly ballot: Ballot;
    readonly value: Value;
  }
  | { readonly kind: "accepted"; readonly key: string; readonly ballot: Ballot }
  | {
    readonly kind: "no";
    readonly key: string;
    readonly ballot: Ballot;
    readonly promised: Ballot;
    /** The register has another value, and nothing of what was to be created. */
    readonly held: boolean;
  }
  /** The sender does not answer for the slot yet. This is a hint, and no answer (M3). */
  | { readonly kind: "arriving"; readonly key: string }
  /** Asks one peer about many slots. The responder limits the bytes of a page. */
  | { readonly kind: "slot-read"; readonly ask: number; readonly slots: readonly SlotQuestion[] }
  /** Answers the first of the questions. The rest is asked again. */
  | { readonly kind: "slot-rows"; readonly ask: number; readonly slots: readonly SlotAnswer[] }
  | { readonly kind: "settled?"; readonly ask: number; readonly slots: readonly Slot[] }
  /** Those of the slots that the responder answers for at this epoch. */
  | { readonly kind: "settled"; readonly ask: number; readonly slots: readonly Slot[] }
  | { readonly kind: "tomb?"; readonly key: string; readonly ballot: Ballot }
  | { readonly kind: "tomb"; readonly key: string; readonly ballot: Ballot }
  | { readonly kind: "drop"; readonly key: string; readonly ballot: Ballot };
