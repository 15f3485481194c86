// Random runs of every fault profile and story with all rules in force. No run may break a safety
// rule, and each pool must be whole and serve again after the faults. A failure names the seed.
// `deno task sim` with this seed and `--trace` shows the whole run.

import assert from "node:assert/strict";
import { stories, tell } from "./meeting.ts";
import { profileNamed, profiles } from "./profiles.ts";
import { run, type RunReport } from "./run.ts";
import { outlivesRequests } from "./sim_settings.ts";

/** Seeds of a profile in this test. `deno task sim` runs 200 of each, or any number. */
const runsUsual = 8;
const runsWithVoters = 3;

function check(report: RunReport, flag: string): void {
  const replay = `replay: deno task sim ${flag} --seed ${report.seed} --trace`;
  assert.deepEqual(report.violations, [], replay);
  assert.equal(report.stuck, null, replay);
}

Deno.test("tombstones outlive requests in every profile, as they do in a real pool", () => {
  assert.deepEqual(profiles.filter((one) => !outlivesRequests(one)).map(({ name }) => name), []);
});

Deno.test("the profile slow-tombs removes tombstones", () => {
  const profile = profileNamed("slow-tombs");
  const reports = [1, 2, 3, 4, 5].map((seed) => run({ seed, profile }));
  assert.ok(reports.some(({ counts }) => counts.tombstones > 0));
});

Deno.test("the profile damage repairs rows", () => {
  assert.ok(run({ seed: 1, profile: profileNamed("damage") }).counts.repairs > 10);
});

for (const profile of profiles) {
  const runs = profile.votersEveryMs + profile.upgradeEveryMs === 0 ? runsUsual : runsWithVoters;
  Deno.test(`${runs} runs of ${profile.name} are linearizable and live`, () => {
    let [operations, withFive, switched] = [0, 0, 0];
    for (let seed = 1; seed <= runs; seed++) {
      const report = run({ seed, profile });
      check(report, `--profile ${profile.name}`);
      operations += report.counts.operations;
      withFive += report.counts.withFiveVoters;
      switched += report.counts.withSecondZone;
    }
    if (profile.fiveVoters === 1) assert.ok(withFive > 0, "no roster had five voters");
    if (profile.upgradeEveryMs > 0) assert.ok(switched > 0, "the rule never changed amid faults");
    assert.ok(operations > runs * 20, `only ${operations} operations: the runs test nothing`);
  });
}

for (const story of stories) {
  Deno.test(`${runsUsual} runs of the story "${story}" lose no acknowledged record`, () => {
    for (let seed = 1; seed <= runsUsual; seed++) {
      check(tell({ seed, story }), `--story "${story}"`);
    }
  });
}
