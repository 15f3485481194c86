// Nodes that are added without a word: fresh nodes that start together, and a pool with files
// beside which several start at once. Each time all must end in one roster, with every file.

import { Gathering } from "../e2e/gathering.ts";

/** Rounds of each kind. */
const rounds = Number(Deno.env.get("SKYRING_E2E_GATHERINGS") ?? 5);
const fresh = 8;

async function timed(what: string, work: () => Promise<void>): Promise<void> {
  const startedAt = performance.now();
  await work();
  console.log(`${what}: together after ${Math.round((performance.now() - startedAt) / 1_000)} s`);
}

Deno.test(`${rounds} times ${fresh} fresh nodes that start together become one pool`, async () => {
  for (let round = 1; round <= rounds; round++) {
    await Gathering.with(async (gathering) => {
      await gathering.start(fresh);
      await timed(`start ${round}`, () => gathering.together([]));
    });
  }
});

Deno.test(`${rounds} times a pool of two with files takes in ${fresh - 1} fresh nodes`, async () => {
  for (let round = 1; round <= rounds; round++) {
    await Gathering.with(async (gathering) => {
      const authors = await gathering.start(2);
      await gathering.together([]);
      await gathering.fill(authors);
      await gathering.start(fresh - 1);
      await timed(`growth ${round}`, () => gathering.together(authors));
    });
  }
});
