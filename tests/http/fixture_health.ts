// The health of a fixture: the real function over its fixed snapshots.

import { isSettled } from "../../server/api/rest/files/copies_known.ts";
import type { Services } from "../../server/api/app/services.ts";
import { asLineage, asNodeId } from "../../shared/base/ids.ts";
import { replicasDefault } from "../../shared/base/limits.ts";
import { layoutOf } from "../../shared/upkeep/health/layout.ts";
import type { StatusSnapshot } from "../../shared/cluster/membership/status.ts";
import { nextAcceptance } from "../../shared/upkeep/health/acceptance.ts";
import type { PoolFacts } from "../../shared/upkeep/health/facts.ts";
import { healthOf } from "../../shared/upkeep/health/health.ts";
import { followOutage, type OutageMemory } from "../../shared/upkeep/health/outage.ts";
import { roomOf } from "../../shared/upkeep/health/room.ts";

/** Follows the status and the nodes of these services. */
export function fixtureHealth(
  services: () => Pick<Services, "status" | "nodes" | "now">,
): Services["health"] {
  let acceptance: PoolFacts["acceptance"];
  let memory: OutageMemory = {};
  // The placement takes its time, and a node makes it only once for a roster.
  let last: { readonly of: string; readonly facts: PoolFacts } | undefined;
  const facts = (): PoolFacts => {
    const [status, members, now] = [services().status(), services().nodes(), services().now()];
    const of = JSON.stringify([status, members]);
    const given = { now, members, refusal: undefined, settled: isSettled(status, members, now) };
    if (last?.of !== of) last = { of, facts: factsOfSnapshots(status, given) };
    return { ...last.facts, ...given, acceptance };
  };
  return {
    report: () => healthOf(facts()),
    recentReport: () => healthOf(facts()),
    room: () => roomOf(facts()),
    outage() {
      const lacksNothing = (id: string) =>
        facts().members.some((node) => node.id === id && node.phase.phase === "seeding");
      const absences = { killedBy: () => undefined, removalInMs: () => 600_000, lacksNothing };
      memory = followOutage(memory, { ...facts(), ...absences });
      return memory.outage;
    },
    accept: (...change) => Promise.resolve(void (acceptance = nextAcceptance(facts(), ...change))),
  };
}

/** The facts that /api/status and /api/nodes hold. They lack reports and former members. */
function factsOfSnapshots(
  status: Pick<StatusSnapshot, "id" | "name" | "roster" | "undecided">,
  given: Pick<PoolFacts, "now" | "members" | "refusal" | "settled">,
): PoolFacts {
  const { lineage, epoch, council } = status.roster;
  // Only the order of entry matters, and only in a pool of two, whose council is its elder.
  const members = given.members.map(({ id, zone, capacity }) => {
    return { id: asNodeId(id), zone, capacity, since: council.includes(id) ? 1 : 2 };
  });
  return {
    ...given,
    self: status,
    roster: members.length === 0
      ? undefined
      : { lineage: asLineage(lineage), epoch, council: council.map(asNodeId) },
    layout: layoutOf({ members }, replicasDefault),
    undecided: {
      share: status.undecided.share,
      waitsFor: given.members.filter(({ name }) => status.undecided.waitsFor.includes(name)),
    },
    replicas: replicasDefault,
    codes: [],
    hasShards: false,
    expelled: [],
    connected: [],
    acceptance: undefined,
    hasFiles: false,
    unreadableFiles: [],
  };
}
