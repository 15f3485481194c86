// An acceptance that is limited to some problems.

import assert from "node:assert/strict";
import { newerAcceptance, nextAcceptance } from "../../../../../shared/upkeep/health/acceptance.ts";
import type { PoolFacts } from "../../../../../shared/upkeep/health/facts.ts";
import { healthOf } from "../../../../../shared/upkeep/health/health.ts";
import { removed } from "./outage_follower.ts";
import { poolOf } from "./sample_pool.ts";

const codesOf = (facts: PoolFacts) => healthOf(facts).problems.map(({ code }) => code).join(" ");

Deno.test("an acceptance of one problem hides no other, even if an older node passes it on", () => {
  const two = poolOf("home attic", removed("desk"));
  const removal = nextAcceptance(two, true, "node_expelled");
  assert.equal(codesOf({ ...two, acceptance: removal }), "few_copies");
  const copies = nextAcceptance(two, true, "few_copies");
  assert.equal(codesOf({ ...two, acceptance: copies }), "node_expelled");
  const both = nextAcceptance({ ...two, acceptance: removal }, true, "few_copies");
  assert.equal(healthOf({ ...two, acceptance: both }).status, "ok");
  const { only: _only, ...passedOn } = copies;
  assert.equal(newerAcceptance(passedOn, copies), copies);
  assert.equal(newerAcceptance(copies, passedOn), copies);
});
