// A rolling upgrade in the simulator of consensus (CONSENSUS.md R12). Nodes start on a release that
// knows only placement rule 1, and most share a machine. Upgraded members request rule 2,
// so voters change in the middle of the profile's faults.

import { asSlot } from "../../shared/base/ids.ts";
import { secondZoneFeature } from "../../shared/base/version.ts";
import { isOf } from "../../shared/cluster/consensus/chain.ts";
import type { Roster } from "../../shared/cluster/ring/roster.ts";
import { feed, type NodeWorld, type SimNode } from "./sim_node.ts";

type World = NodeWorld & {
  readonly nodes: ReadonlyMap<string, SimNode>;
  readonly decided: readonly Roster[];
};

/** Whether some slot has three voters in one zone, although the pool has another. */
export function hasConfinedSlot({ placement }: NodeWorld, roster: Roster): boolean {
  const zonesOf = (ids: readonly string[]) =>
    new Set(roster.members.filter(({ id }) => ids.includes(id)).map(({ zone }) => zone)).size;
  if (zonesOf(roster.members.map(({ id }) => id)) === 1) return false;
  return Array.from({ length: placement.slotCount }, (_, slot) => asSlot(slot))
    .map((slot) => placement.decidersOf(roster, slot))
    .some((ids) => ids.length === 3 && zonesOf(ids) === 1);
}

/** A member requests rule 2 if that changes voters. The product also waits for offline members. */
export function followRule(world: World, node: SimNode, roster: Roster): void {
  if (hasOldMember(world, roster) || !hasConfinedSlot(world, roster)) return;
  const proposal = { kind: "feature", name: secondZoneFeature, at: roster.epoch } as const;
  feed(world, node, { kind: "propose", proposal });
}

/** Whether `node` refuses `peer`, because its roster has a feature that the peer lacks. */
export function refuses(node: SimNode | undefined, peer: SimNode | undefined): boolean {
  return peer?.isOld === true && node?.machine?.status().roster?.placement === 2;
}

/** What is wrong with the rule of a new roster. */
export function ruleFaults(world: World, roster: Roster): string[] {
  const { epoch, placement: rule, features = [] } = roster;
  const isOn = features.some(({ name }) => name === secondZoneFeature);
  if (isOn !== (rule === 2)) {
    return [`roster ${epoch} has rule ${rule}, but the feature is ${isOn}`];
  }
  if (isOn && hasOldMember(world, roster)) return [`roster ${epoch} has rule 2 and an old member`];
  const wasOn = world.decided
    .some((one) => one.placement === 2 && one.epoch < epoch && isOf(roster, one));
  return wasOn && !isOn ? [`roster ${epoch} went back to rule 1`] : [];
}

function hasOldMember(world: World, { members }: Roster): boolean {
  return members.some(({ id }) => world.nodes.get(id)?.isOld);
}
