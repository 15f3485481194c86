import assert from "node:assert/strict";
import { okJobs, restJobs } from "./run_suites.ts";
import { shardOf } from "./shards.ts";
import { recordedTimes } from "./test_times.ts";

const allShards = (count) => Array.from({ length: count }, (_, index) => `${index + 1}/${count}`);
const namesOf = (jobs) => jobs.flatMap(({ name, tests }) => tests ?? name).sort();

Deno.test("the shards add up to the whole gate, and share no test", () => {
  for (const [half, jobs] of [["ok", okJobs()], ["rest", restJobs()]]) {
    const recorded = recordedTimes()[half];
    for (const count of [1, 2, 3, 7, 200]) {
      const shards = allShards(count).map((shard) => shardOf(jobs, { shard, recorded }));
      assert.deepEqual(namesOf(shards.flat()), namesOf(jobs), `${half} in ${count} shards`);
    }
  }
});

Deno.test("GitHub's workflow runs every shard", () => {
  const text = Deno.readTextFileSync(new URL("../../.github/workflows/ci.yml", import.meta.url));
  const shards = /^ +shard: \[(.+)\]$/m.exec(text)[1].split(", ");
  assert.deepEqual(shards, allShards(shards.length));
  assert.ok(text.includes(".ci/run --shard=${{ matrix.shard }}"));
});

Deno.test("shardOf() balances the recorded CPU time, and spreads jobs that have no record", () => {
  const jobs = [..."abcxy"].map((name) => ({ name })).concat({ name: "group", tests: ["d", "e"] });
  const recorded = { a: [3, 99], b: [10, 1], c: [2, 1], d: [2, 1], e: [3, 1] };
  const shards = allShards(2).map((shard) => namesOf(shardOf(jobs, { shard, recorded })).join(""));
  assert.deepEqual(shards, ["bx", "acdey"]);
});

Deno.test("shardOf() refuses a shard that does not exist", () => {
  for (const shard of ["0/3", "4/3", "1/0", "1", "-1/3", "1.5/3", "a/b", "1/3/5", ""]) {
    assert.throws(() => shardOf([], { shard, recorded: {} }), /Cannot run shard/, shard);
  }
});
