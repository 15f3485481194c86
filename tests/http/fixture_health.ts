// The health of a fixture: the real function over its fixed snapshots.

import { isSettled } from "../../server/api/rest/copies_known.ts";
import type { Services } from "../../server/api/rest/services.ts";
import { nextAcceptance } from "../../shared/health/acceptance.ts";
import { factsOfSnapshots, type PoolFacts } from "../../shared/health/facts.ts";
import { healthOf } from "../../shared/health/health.ts";

/** Follows the status and the nodes of these services. */
export function fixtureHealth(
  services: () => Pick<Services, "status" | "nodes" | "now">,
): Services["health"] {
  let acceptance: PoolFacts["acceptance"];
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
    accept: (isOn) => Promise.resolve(void (acceptance = nextAcceptance(facts(), isOn))),
  };
}
