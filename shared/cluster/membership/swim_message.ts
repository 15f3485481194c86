// The messages of SWIM. Every message may carry facts: updates about members' states, and profiles.
// Facts can be merged in any order and any number of times. swim_codec.ts turns messages into
// bytes.

import type { NodeId } from "../../base/ids.ts";
import type { Liveness } from "./status.ts";

/** What `by` says about a member. Newer is the higher incarnation, then the worse state. */
export interface Update {
  readonly id: NodeId;
  /** boot * 2^20 + refutations since that boot. Only the member itself raises it. */
  readonly incarnation: number;
  readonly state: Liveness;
  readonly by: NodeId;
}

/** A member's own facts, as bytes. Newer is the higher boot, then the higher version. */
export interface ProfileEntry {
  readonly id: NodeId;
  readonly boot: number;
  readonly version: number;
  readonly body: Uint8Array;
}

/** One row of a full exchange: what the sender knows, without the profile's bytes. */
export interface Known {
  readonly id: NodeId;
  readonly incarnation: number;
  readonly state: Liveness;
  readonly boot: number;
  readonly version: number;
}

/** `seq` is the asker's number. The answer returns it. */
export type SwimBody =
  | { readonly kind: "ping"; readonly seq: number }
  | { readonly kind: "ack"; readonly seq: number }
  /** Asks for a ping to `target`. The answer is ack, or nack if the target did not answer. */
  | { readonly kind: "ask"; readonly seq: number; readonly target: NodeId }
  | { readonly kind: "nack"; readonly seq: number }
  | { readonly kind: "gossip" }
  /** Round 0 asks, 1 answers with rows and newer profiles, 2 returns newer profiles. */
  | { readonly kind: "exchange"; readonly round: 0 | 1 | 2; readonly known: readonly Known[] };

export interface SwimMessage {
  readonly body: SwimBody;
  readonly updates: readonly Update[];
  readonly profiles: readonly ProfileEntry[];
}

const severity: Readonly<Record<Liveness, number>> = { alive: 0, suspect: 1, dead: 2, left: 3 };

/** Whether `one` replaces `other` as the state of a member. @throws never */
export function supersedes(
  one: Pick<Update, "incarnation" | "state">,
  other: Pick<Update, "incarnation" | "state">,
): boolean {
  if (one.incarnation !== other.incarnation) return one.incarnation > other.incarnation;
  return severity[one.state] > severity[other.state];
}

/** Whether `one` is newer than `other`, or there is no other. @throws never */
export function isNewerProfile(
  one: Pick<ProfileEntry, "boot" | "version">,
  other: Pick<ProfileEntry, "boot" | "version"> | undefined,
): boolean {
  if (other === undefined) return true;
  return one.boot === other.boot ? one.version > other.version : one.boot > other.boot;
}
