// The pool's address when its lineage changes.

import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";

simulatedTest("the pool's address survives a merge and the loss of the quorum", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const [older, newer] = [pool.node(0), pool.define()];
  const run = async ({ url }, line: string) => {
    const { code, text } = await runVerb(line.split(" "), {
      url,
      token: testToken,
      folder: pool.folder,
    });
    assert.equal(code, 0, text);
    return text;
  };
  await newer.start();
  await until("the second pool", () => newer.look().isReady);
  await run(older, "address https://older.example.org");
  await run(newer, "address https://newer.example.org");
  await newer.stop();
  await newer.start([`--join=${older.url}`]);
  await pool.settled();
  await until("the address", async () => /older\.example/.test(await run(newer, "address")));

  const lineage = async () => (await newer.json("/api/status")).roster.lineage;
  const before = await lineage();
  older.kill();
  await until("the failure", () => newer.look().nodes.some(({ state }) => state === "dead"));
  await run(newer, `forget ${older.name} --force`);
  assert.notEqual(await lineage(), before);
  assert.match(await run(newer, "address"), /older\.example/);
  assert.match(await run(newer, "address --unset"), /address +none/);
});
