import assert from "node:assert/strict";
import { judgeFork, predatesLoss } from "../../../../shared/names/forks.ts";

/** The value after changes in these rounds. */
function valueOf(rounds: readonly number[], stampMs: number) {
  const recent = rounds.slice(-8).map((round) => [1, round, "a", 1]);
  return { version: recent.at(-1), n: rounds.length, recent, stamp: [stampMs, 0] } as never;
}

Deno.test("judgeFork() tells a successor from a value of another branch", () => {
  const long = Array.from({ length: 20 }, (_, at) => 10 + at);
  assert.equal(judgeFork(valueOf([1, 2], 5), valueOf([1, 2, 3], 6)), undefined);
  assert.equal(judgeFork(valueOf([1, 2], 5), valueOf([1, 3], 4)), "certain");
  assert.equal(judgeFork(valueOf([1, 2, 3], 5), valueOf([1, 4], 6)), "certain");
  assert.equal(judgeFork(valueOf([1, 2], 5), valueOf([1, 2, ...long], 6)), undefined);
  assert.equal(judgeFork(valueOf([1, 2], 5), valueOf([1, ...long], 4)), "likely");
  const createdAgain = valueOf([9], 31 * 86_400_000);
  assert.equal(judgeFork(valueOf([1, 2], 5), createdAgain), undefined);
});

Deno.test("predatesLoss() excuses only versions from before a node was declared lost", () => {
  const history = [[], ["a"], ["a"]].map((lost, at) => ({ epoch: 4 + at, lost })) as never[];
  const excused = [4, 5, 6].map((epoch) => predatesLoss([epoch, 1, "b", 1] as never, history));
  assert.deepEqual(excused, [true, false, false]);
  assert.equal(predatesLoss([1, 1, "b", 1] as never, history.slice(0, 1)), false);
});
