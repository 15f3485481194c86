// A sample of the campaigns of flipped bits and of rollbacks. tests/soak/damage_test.ts runs many
// seeds of both.

import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { until } from "../../e2e/until.ts";
import { repetitions } from "../../repetitions.ts";
import { testSeed } from "../../seed.ts";
import { flipBit } from "./bit_flips.ts";
import { assertServes, withFilledPool } from "./campaign.ts";
import { rollBack } from "./rollbacks.ts";

const seedsOf = (length: number) => Array.from({ length }, (_, at) => 6 * testSeed() + at);

Deno.test("pools of one, two and three nodes recover from a flipped bit", async () => {
  for (const seed of seedsOf(repetitions({ gate: 3, exhaustive: 120 }))) await flipBit(seed + 3);
});

Deno.test("a node recovers from a flipped bit in a derived database", async () => {
  for (const file of ["index.db", "references.db"]) await flipBit(12 * testSeed(), { file });
});

Deno.test("a node with a damaged roster names --renew, which works", async () => {
  assert.equal((await flipBit(3, { tree: "roster" })).remedy, "--renew");
});

Deno.test("a node resumes a rebuild that a crash has interrupted", () =>
  withFilledPool({ nodes: 1, seed: testSeed() }, async ({ pool, model }) => {
    const node = pool.node(0);
    const database = new DatabaseSync(`${node.folder}/skyring.db`);
    database.exec(`UPDATE catalog SET n = n + 1 WHERE name = 'key3';
      INSERT INTO catalog_old SELECT *, NULL FROM catalog`);
    database.close();
    await node.start();
    await until("the rebuild", () => node.log.some((line) => line.includes("catalog_rebuilt")));
    await assertServes(node, model);
  }));

Deno.test("the rollback of one node breaks no promise, and that of two is reported", async () => {
  for (const seed of seedsOf(repetitions({ gate: 3, exhaustive: 20 }))) await rollBack(seed);
});

Deno.test("a restored majority regains a roster that it has forgotten", () => rollBack(637366270));
