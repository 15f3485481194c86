// The health report of simulated nodes, and its invariant: if a node finds no fault and no work
// under way, a majority of the deciders of every slot answers that node under its roster.
//
// The facts are what liveness and profiles would settle on. The simulator has no blocks, so each
// member counts none, on the basis of its own roster.

import { asSlot, idEnding } from "../../shared/base/ids.ts";
import { majority } from "../../shared/cluster/consensus/roster_change.ts";
import { expelledIn } from "../../shared/upkeep/health/expelled.ts";
import type { MemberFacts } from "../../shared/upkeep/health/facts.ts";
import { healthOf } from "../../shared/upkeep/health/health.ts";
import { type HealthReport, isAcceptable } from "../../shared/upkeep/health/problem.ts";
import { refusalOf } from "../../shared/upkeep/health/readiness.ts";
import { copyBasis } from "../../shared/upkeep/replication/copy_count.ts";
import type { Member } from "../../shared/cluster/ring/roster.ts";
import type { SimNode } from "./sim_node.ts";
import { complain, upNodes, type World } from "./world.ts";

/** Whether a node's report is green, once the owner has accepted the size of the pool. */
export function isGreen(world: World, node: SimNode): boolean {
  return reportOf(world, node)?.problems.every(({ code }) => isAcceptable(code)) === true;
}

/** Checks the invariant at one running node, another one each `turn`. It draws no random number. */
export function checkVerdict(world: World, turn: number): void {
  const nodes = upNodes(world).filter(({ isPaused }) => !isPaused);
  const node = nodes[turn % nodes.length];
  const roster = node?.machine?.status().roster;
  if (node === undefined || roster === undefined || !isGreen(world, node)) return;
  for (let index = 0; index < world.placement.slotCount; index++) {
    const slot = asSlot(index);
    const deciders = world.placement.decidersOf(roster, slot);
    const voting = deciders.filter((id) => {
      const decider = world.nodes.get(id);
      const own = decider?.machine?.status().roster;
      return decider !== undefined && reaches(world, [node, decider]) && !decider.disk.isFull &&
        own?.lineage === roster.lineage && own.epoch === roster.epoch &&
        decider.machine?.answers(slot);
    });
    if (voting.length >= majority(deciders.length)) continue;
    complain(world, `${node.id} says that all is well, but only [${voting}] vote in slot ${slot}`);
  }
}

function reportOf(world: World, node: SimNode): HealthReport | undefined {
  const status = node.machine?.status();
  if (node.machine === undefined || status === undefined) return undefined;
  const { roster, arriving } = status;
  const members = roster?.members ?? [];
  return healthOf({
    now: world.queue.now,
    self: { id: node.id, name: node.id },
    settled: true,
    refusal: refusalOf(
      { ...status, paused: false, fault: undefined },
      {
        voting: arriving > 0 ? { code: "handover", reason: "this node is reading" } : undefined,
        synced: true,
      },
    ),
    roster,
    members: members.map((member) => factsOf(world, { member, seenBy: node })),
    layout: { soleDecider: undefined, owners: [], deciders: [], loads: new Map() },
    undecided: { share: 0, waitsFor: [] },
    replicas: 3,
    codes: [],
    hasShards: false,
    expelled: expelledIn(node.machine.history(), () => undefined)
      .map((one) => ({ ...one, name: one.id })),
    connected: [],
    acceptance: undefined,
    hasFiles: false,
    unreadableFiles: [],
  });
}

function factsOf(
  world: World,
  { member: { id, zone }, seenBy }: { readonly member: Member; readonly seenBy: SimNode },
): MemberFacts {
  const node = world.nodes.get(id);
  const { roster, arriving = 0 } = node?.machine?.status() ?? {};
  const others = upNodes(world).filter((other) => other !== node);
  // A member is alive as long as somebody whom this node reaches can reach it.
  const isAlive = node !== undefined &&
    upNodes(world).some((via) => reaches(world, [seenBy, via]) && reaches(world, [via, node]));
  const unreached = others.filter((other) => node !== undefined && !reaches(world, [node, other]));
  return {
    id,
    zone,
    name: id,
    version: "",
    capacity: 1e9,
    used: 0,
    metadata: 0,
    lastSeenAt: 0,
    state: isAlive ? "alive" : "dead",
    phase: { phase: node?.leaving ? "leaving" : "seeding", since: 0, because: "" },
    blocks: { held: 0, wanted: 0, surplus: 0 },
    epoch: roster?.epoch ?? 0,
    arriving,
    copies: roster &&
      { basis: copyBasis({ ...roster, gone: [] }), blocks: [0, 0, 0, 0], short: 0, ticks: "" },
    report: {
      diskFull: node?.disk.isFull || undefined,
      unreached: unreached.map((other) => idEnding(other.id)),
    },
  };
}

function reaches({ network }: World, [one, other]: readonly [SimNode, SimNode]): boolean {
  const runs = ({ state, isPaused }: SimNode) => state === "up" && !isPaused;
  return runs(one) && runs(other) &&
    (one === other || !(network.isCut(one.id, other.id) || network.isCut(other.id, one.id)));
}
