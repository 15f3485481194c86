// Points in the simulator of consensus (CONSENSUS.md R10): members ask for erasure coding at random
// times, and each new roster is checked against the earlier ones of its chain.

import { sha256Text } from "../../shared/base/hash.ts";
import type { NodeId } from "../../shared/base/ids.ts";
import { erasureFeature } from "../../shared/base/version.ts";
import { isOf } from "../../shared/cluster/consensus/chain.ts";
import type { Roster } from "../../shared/cluster/ring/roster.ts";
import { feed, type NodeWorld, type SimNode } from "./sim_node.ts";

/** `name` with a suffix, so that all nodes want one of the last two points and most must go on. */
export function withCrowdedHash(name: string): string {
  for (let suffix = 0;; suffix++) {
    const [first = 0] = sha256Text(`${name}-${suffix}`);
    if (first >= 254) return `${name}-${suffix}`;
  }
}

/** A member asks for erasure coding, as a policy or a record of an ended pool makes it do. */
export function askForErasure(world: NodeWorld, node: SimNode | undefined): void {
  const status = node?.machine?.status();
  if (node === undefined || status?.member !== true || status.roster === undefined) return;
  const proposal = { kind: "feature", name: erasureFeature, at: status.roster.epoch } as const;
  feed(world, node, { kind: "propose", proposal });
}

/** What is wrong with the points of a roster, given all rosters that were decided before it. */
export function pointFaults(roster: Roster, earlier: readonly Roster[]): string[] {
  const isOn = roster.features?.some(({ name }) => name === erasureFeature) ?? false;
  const chain = earlier.filter((one) => one.epoch < roster.epoch && isOf(roster, one));
  const holders = new Map<number | undefined, NodeId>();
  return roster.members.flatMap(({ id, since, point }) => {
    if (!isOn) return point === undefined ? [] : `${id} has a point before erasure is on`;
    if (point === undefined || point > 255) return `${id} has no point`;
    if (holders.has(point)) return `${id} and ${holders.get(point)} share point ${point}`;
    holders.set(point, id);
    const former = chain.flatMap(({ members }) => members).find((one) =>
      one.id === id && one.since === since && (one.point ?? point) !== point
    );
    return former === undefined ? [] : `the point of ${id} went from ${former.point} to ${point}`;
  });
}
