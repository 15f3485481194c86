// The messages about the roster chain (CONSENSUS.md). A ConsensusMessage adds the sender's lineage
// and epoch. roster_codec.ts encodes them.

import type { Lineage, NodeId } from "../../base/ids.ts";
import type { Revocation, Roster, VoterCount } from "../ring/roster.ts";

/** Council ballot, compared left to right. Rounds restart at 0 with each boot. */
export type CouncilBallot = readonly [round: number, node: NodeId, boot: number];

/** A requested change of the roster. Each has a condition (R4), so a late copy does nothing. */
export type RosterChange =
  | {
    readonly kind: "join";
    readonly id: NodeId;
    /** An epoch at which the node was outside. The change is void if a later roster had it. */
    readonly at: number;
    readonly capacity: number;
    readonly zone: string;
    readonly offers?: true;
    /** The point of the shards that the node holds. It gets it back if it is free (R10). */
    readonly point?: number;
  }
  /** Void unless `id` is a member with exactly this `since`. `offered`: all its names are here. */
  | { readonly kind: "leave" | "expel" | "offered"; readonly id: NodeId; readonly since: number }
  | {
    readonly kind: "resize";
    readonly id: NodeId;
    readonly since: number;
    readonly capacity: number;
  }
  /** A member begins to hand over its blocks, or takes that back. Void while another one does. */
  | {
    readonly kind: "turn";
    readonly id: NodeId;
    readonly since: number;
    readonly leaving: boolean;
  }
  /** An operator declares this disk lost. The node is removed, and listed as lost. */
  | { readonly kind: "lost"; readonly id: NodeId }
  /** All members of roster `at` know this feature. Void if a member has entered since (R9). */
  | { readonly kind: "feature"; readonly name: string; readonly at: number }
  /** Asked under roster `at`. Void if the voters were set since (R11). */
  | { readonly kind: "voters"; readonly count: VoterCount; readonly at: number }
  /** Ends epoch `at`, and all its promises. Void once another roster follows (D2). */
  | { readonly kind: "renew"; readonly at: number }
  | RevokeChange;

/** Declares nodes lost, and replaces the pool secret. Void unless it names every member (V2). */
export interface RevokeChange {
  readonly kind: "revoke";
  readonly lost: readonly NodeId[];
  readonly revocation: Revocation;
}

export type RosterBody =
  /**
   * Tells the sender's epoch, now and then or after a message from a later epoch. `founds`: the
   * sender has no roster, and would found one.
   */
  | { readonly kind: "hello"; readonly founds?: true }
  /**
   * Rosters in order, without gaps. The receiver adopts those that follow its own. `oldest` is the
   * oldest epoch that the sender keeps, and the only one to which a receiver may jump (R5).
   */
  | { readonly kind: "rosters"; readonly rosters: readonly Roster[]; readonly oldest: number }
  | { readonly kind: "r-prepare"; readonly ballot: CouncilBallot }
  | { readonly kind: "r-accept"; readonly ballot: CouncilBallot; readonly roster: Roster }
  | {
    readonly kind: "r-promise";
    readonly ballot: CouncilBallot;
    readonly accepted: { readonly ballot: CouncilBallot; readonly roster: Roster } | null;
    /** The pool that this one should join. The sender has met it itself (F2). */
    readonly better: Lineage | null;
  }
  | { readonly kind: "r-accepted"; readonly ballot: CouncilBallot }
  /** Answers a hello of the same epoch: the name of the successor that the sender accepted. */
  | { readonly kind: "r-voted"; readonly roster: string }
  | {
    readonly kind: "r-no";
    readonly ballot: CouncilBallot;
    readonly promised: CouncilBallot;
  }
  /** Asks a living member for its consent to a force; `at`: the time of the force (F3). */
  | { readonly kind: "r-force?"; readonly ask: number; readonly at: number }
  | { readonly kind: "r-force"; readonly ask: number }
  | { readonly kind: "want"; readonly change: RosterChange }
  /** The newest roster of another pool of the group. `bare`: never a second node or record (F2). */
  | { readonly kind: "meet"; readonly roster: Roster; readonly bare: boolean };

/** One node's votes for the successor of its roster. They are on disk before any reply. */
export interface CouncilState {
  readonly promised: CouncilBallot;
  readonly accepted: { readonly ballot: CouncilBallot; readonly roster: Roster } | null;
}
