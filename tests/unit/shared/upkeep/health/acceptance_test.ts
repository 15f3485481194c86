// Which problems an acceptance hides, and for how long.

import assert from "node:assert/strict";
import {
  newerAcceptance,
  nextAcceptance,
  presentAcceptance,
} from "../../../../../shared/upkeep/health/acceptance.ts";
import type { PoolFacts } from "../../../../../shared/upkeep/health/facts.ts";
import { healthOf } from "../../../../../shared/upkeep/health/health.ts";
import { removed } from "./outage_follower.ts";
import { named, now, poolOf } from "./sample_pool.ts";

const codesOf = (facts: PoolFacts) => healthOf(facts).problems.map(({ code }) => code).join(" ");

Deno.test("an acceptance holds for the members of its moment, and hides no fault", () => {
  const two = poolOf("home attic", removed("desk"));
  const acceptance = nextAcceptance(two, true);
  const report = healthOf({ ...two, acceptance });
  assert.deepEqual([report.status, report.expelled], ["ok", []]);
  assert.deepEqual(report.accepted.map(({ code }) => code), ["few_copies"]);
  const dead = { state: "dead", lastSeenAt: now - 18_000 } as const;
  assert.equal(codesOf(poolOf("home attic", { acceptance, of: { attic: dead } })), "node_down");
  const expelled = [...two.expelled, { ...named("attic"), epoch: 8 }];
  assert.equal(codesOf(poolOf("home", { acceptance, expelled })), "node_expelled few_copies");
  const undone = nextAcceptance({ ...two, acceptance }, false);
  assert.equal(newerAcceptance(acceptance, undone), undone);
  assert.equal(codesOf({ ...two, acceptance: undone }), "node_expelled few_copies");
  const rival = { ...undone, version: acceptance.version };
  assert.equal(newerAcceptance(acceptance, rival), newerAcceptance(rival, acceptance));
});

Deno.test("an acceptance does not come back when a pool shrinks to its earlier members", () => {
  const at = (epoch: number, pool: PoolFacts): PoolFacts => {
    return { ...pool, roster: pool.roster && { ...pool.roster, epoch } };
  };
  const two = poolOf("home attic", removed("desk"));
  const acceptance = nextAcceptance(two, true);
  assert.equal(presentAcceptance(at(8, { ...two, acceptance })), acceptance);
  assert.equal(presentAcceptance(at(6, poolOf("home attic desk", { acceptance }))), acceptance);
  const grown = at(8, poolOf("home attic shed", { acceptance }));
  const ended = presentAcceptance(grown);
  assert.equal(newerAcceptance(acceptance, ended), ended);
  assert.equal(codesOf({ ...two, acceptance: ended }), "few_copies");
  const renewed = nextAcceptance(grown, true);
  assert.equal(newerAcceptance(ended, renewed), renewed);
});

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
