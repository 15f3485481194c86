// The facts that a member tells all others about itself. Only the member writes them. Of two
// versions the newer counts (boot, then count). What others think of the member is not part of it.

import { profileIntervalMs } from "../../base/limits.ts";
import type { NodeReport } from "./node_report.ts";
import type { NodeFacts } from "./status.ts";

/** Up to this many members, profiles cost too little to be sent less often. */
const smallPoolMembers = 5;

/** Times are milliseconds since the epoch on the member's own clock. */
export interface Profile extends NodeFacts {
  /** Random at each start: it reveals two running nodes with one id. */
  readonly bootId: string;
  /** Whether it has joined and can write. */
  readonly ready: boolean;
  readonly report?: NodeReport | undefined;
}

/**
 * Serializes a profile without the counters that ordinary writes and repair change. If two profiles
 * give the same text, their difference is not urgent.
 */
export function urgentPartOf(profile: Profile): string {
  const { phase, used, capacity, blocks, arriving, copies } = profile;
  return JSON.stringify({
    ...profile,
    phase: phase.phase,
    // Other nodes check free space before an upload.
    used: Math.floor(100 * used / capacity),
    metadata: undefined,
    blocks: [blocks.wanted > 0, blocks.surplus > 0],
    arriving: arriving > 0,
    copies: copies && [copies.basis, copies.short > 0, copies.blocks[0], copies.narrow?.nodes],
  });
}

/**
 * The minimum time between two profiles that differ in more than counters. A small pool can afford
 * a shorter one, and a new pool waits for several such changes before it is ready.
 */
export function urgentIntervalMs(members: number): number {
  return members <= smallPoolMembers ? profileIntervalMs / 5 : profileIntervalMs;
}

/**
 * The minimum time between two profiles that differ only in counters. Every member receives each of
 * them, so it grows with the pool.
 */
export function counterIntervalMs(members: number): number {
  return profileIntervalMs * Math.min(20, Math.max(1, 2 * (members - smallPoolMembers)));
}
