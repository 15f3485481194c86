// Voters in the simulator of consensus (CONSENSUS.md R11): members ask for three or five at random
// times, and each new roster is checked against the requests and the roster before it.

import { asSlot } from "../../shared/base/ids.ts";
import { votersFeature } from "../../shared/base/version.ts";
import { isOf } from "../../shared/cluster/consensus/chain.ts";
import type { Roster } from "../../shared/cluster/ring/roster.ts";
import type { Profile } from "./profiles.ts";
import { feed, type NodeWorld, type SimNode } from "./sim_node.ts";

type World = NodeWorld & {
  readonly profile: Profile;
  readonly nodes: ReadonlyMap<string, SimNode>;
  readonly decided: readonly Roster[];
};

/** The zones of the nodes in the order of their first start: one machine has many disks. */
const zones = "abacbdaeab";
/** The same for an upgrade: one machine has most disks. */
const unevenZones = "aaabaaabaac";

const requests = new WeakMap<World, { count: number; at: number }[]>();

/** Where a node stands. Without changes of voters, zones would only slow the other profiles. */
export function zoneOf(world: World, node: SimNode): string {
  const { votersEveryMs, upgradeEveryMs } = world.profile;
  const order = upgradeEveryMs > 0 ? unevenZones : votersEveryMs > 0 ? zones : "z";
  return order.charAt([...world.nodes.keys()].indexOf(node.id) % order.length);
}

/** A member asks for the feature, and without waiting for it, for a number of voters. */
export function askForVoters(world: World, node: SimNode | undefined): void {
  const status = node?.machine?.status();
  if (node === undefined || status?.member !== true || status.roster === undefined) return;
  const at = status.roster.epoch;
  const count = world.prng.chance(world.profile.fiveVoters) ? 5 : 3;
  requests.set(world, [...requests.get(world) ?? [], { count, at }]);
  feed(world, node, { kind: "propose", proposal: { kind: "voters", count, at } });
  feed(world, node, { kind: "propose", proposal: { kind: "feature", name: votersFeature, at } });
}

/** What is wrong with the voters of a new roster. */
export function voterFaults(world: World, roster: Roster): string[] {
  const before = world.decided.find((one) => one.epoch === roster.epoch - 1 && isOf(roster, one));
  const { voters, members, epoch } = roster;
  if (voters === undefined) return before?.voters ? [`roster ${epoch} has lost its voters`] : [];
  const faults: string[] = [];
  if (!roster.features?.some(({ name, since }) => name === votersFeature && since < voters.since)) {
    faults.push(`roster ${epoch} got voters before the feature was on`);
  }
  const isAsked = requests.get(world)?.some(({ count, at }) =>
    count === voters.count && at >= (before?.voters?.since ?? 0)
  );
  if (voters.since === epoch && !isAsked) faults.push(`a late request set the voters of ${epoch}`);
  const zoneCount = new Set(members.map(({ zone }) => zone)).size;
  for (let slot = 0; slot < world.placement.slotCount; slot++) {
    const ids = world.placement.decidersOf(roster, asSlot(slot));
    if (new Set(ids).size % 2 === 0) faults.push(`roster ${epoch} has the voters [${ids}]`);
    const voting = Map.groupBy(members.filter(({ id }) => ids.includes(id)), ({ zone }) => zone);
    if (zoneCount >= 3 && voting.values().some(({ length }) => length * 2 > ids.length)) {
      faults.push(`one of ${zoneCount} zones has most of the voters [${ids}]`);
    }
  }
  return faults;
}
