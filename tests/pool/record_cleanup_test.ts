// Internal records expire even if nobody creates new ones, but a wrong clock deletes none early.

import assert from "node:assert/strict";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { skipWaitForGap } from "./clock_gaps.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";

/** Creates two links, a rename and audit entries. */
async function createRecords(pool, world) {
  const node = pool.node(0);
  const run = async (...words) => {
    const { code, text } = await runVerb(words, {
      url: node.url,
      token: testToken,
      folder: pool.folder,
    });
    assert.equal(code, 0, text);
  };
  const count = async (path) => (await node.json(path)).items.length;
  const countsAfter = async (days) => {
    world.epochMs += days * 86_400_000;
    await world.root.sleep(100_000);
    return {
      links: await count("/api/files?prefix=.skyring/records/links/"),
      renames: await count("/api/files?prefix=.skyring/records/renames/"),
      hasAudit: await count("/api/audit") > 0,
    };
  };
  await run("user", "add", "anna");
  await node.json("/api/files/team/draft/a", { method: "PUT", body: "a" });
  await run("mv", "team/draft/", "team/final/");
  await run("share", "--for=1d", "team/final/a");
  await run("share", "--for=7d", "team/final/a");
  await run("settings", "set", "keep-versions", "500d");
  return { run, countsAfter };
}

simulatedTest("an idle pool deletes expired links, renames and audit entries", async (_, world) => {
  await using pool = await LocalPool.start({ nodes: 1 });
  await pool.add(["--zone=elsewhere"]);
  await pool.settled();
  const { countsAfter } = await createRecords(pool, world);
  assert.deepEqual(await countsAfter(2), { links: 1, renames: 1, hasAudit: true });
  // Earlier versions need the rename for as long as they are kept.
  assert.deepEqual(await countsAfter(400), { links: 0, renames: 1, hasAudit: true });
  assert.deepEqual(await countsAfter(400), { links: 0, renames: 0, hasAudit: false });
});

simulatedTest("one machine believes a jump of its clock only after a week", async (_, world) => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const { run, countsAfter } = await createRecords(pool, world);
  assert.deepEqual(await countsAfter(1_000), { links: 2, renames: 1, hasAudit: true });
  await run("share", "--for=1d", "team/final/a");
  for (let day = 1; day <= 7; day++) {
    assert.deepEqual(await countsAfter(1), { links: 3, renames: 1, hasAudit: true });
  }
  // The eight short jumps expire the first two links. The long one also needs a day of running.
  assert.deepEqual(await countsAfter(1), { links: 1, renames: 1, hasAudit: true });
  await skipWaitForGap(pool.node(0));
  await pool.settled({ membersOnly: true });
  assert.partialDeepStrictEqual(await countsAfter(1), { links: 1, renames: 0 });
});
