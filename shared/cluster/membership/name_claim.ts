// Which node answers the pool's mDNS name on one network. Only one may, because Avahi gives
// programs a single address, however many are announced.
//
// Nodes compare the answers that they hear, and need no quorum. The roster cannot decide this: two
// sites often use the same subnet, and each needs its own responder.

/** A node's part in answering the name. `conflict` means that another device or pool uses it. */
export const claimStates = ["conflict", "standby", "answering"] as const;

export type ClaimState = typeof claimStates[number];

/** A device that answers the name, or could. */
export interface Claimant {
  readonly ip: string;
  /** Identifies its pool; undefined for other devices. */
  readonly pool: string | undefined;
  readonly priority: number;
}

/** Prefers nodes that have a quorum, and then those that also serve HTTPS. */
export function priorityOf(node: Readonly<Record<"hasQuorum" | "hasHttps", boolean>>): number {
  return 2 * Number(node.hasQuorum) + Number(node.hasHttps);
}

/** A node's next state after hearing `other`. An equal never displaces a responder. */
export function resolveClaim(
  self: Claimant & { readonly isAnswering: boolean },
  other: Claimant,
): ClaimState {
  if (other.pool !== self.pool) return "conflict";
  const wins = self.priority === other.priority
    ? self.isAnswering && self.ip < other.ip
    : self.priority > other.priority;
  return wins ? "answering" : "standby";
}
