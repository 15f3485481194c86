// Each member of a pool with erasure coding has a point of GF(256) (CONSENSUS.md R10). Its shard of
// any leaf is the leaf's value at that point. So two members never hold the same shard, and nobody
// has to assign shards.

import { assert } from "../../base/assert.ts";
import { sha256Text } from "../../base/hash.ts";
import type { NodeId } from "../../base/ids.ts";
import { rosterMembersMax } from "../../base/limits.ts";
import { erasureFeature } from "../../base/version.ts";
import type { Member, Roster } from "./roster.ts";

/** Elements of GF(256). */
export const pointCount = 256;

assert(rosterMembersMax <= pointCount, "a full roster has a point for each member");

/** Whether the members of a roster have points: all have one, or none has. */
export function hasPoints({ features = [] }: Pick<Roster, "features">): boolean {
  return features.some(({ name }) => name === erasureFeature);
}

/** A member's point. Undefined for a node outside the roster, and before the feature is on. */
export function pointOf(
  roster: Pick<Roster, "members"> | undefined,
  id: NodeId,
): number | undefined {
  return roster?.members.find((member) => member.id === id)?.point;
}

/**
 * Gives each member without a point the first free one, counted from a byte of its id's hash. So a
 * node most often has the same point in every pool, and its shards count there.
 */
export function withPoints(members: readonly Member[]): Member[] {
  const taken = new Set(members.map(({ point }) => point));
  return members.map((member) => {
    if (member.point !== undefined) return member;
    let [point = 0] = sha256Text(member.id);
    while (taken.has(point)) point = (point + 1) % pointCount;
    taken.add(point);
    return { ...member, point };
  });
}
