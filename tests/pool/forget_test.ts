// Tests the output of `forget` in a pool whose nodes are 100 ms apart.

import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";

simulatedTest("forget names the files and the trash that it would lose", async (_, world) => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const node = pool.node(0);
  const run = (line: string) =>
    runVerb(line.split(" "), { url: node.url, token: testToken, folder: pool.folder });
  for (let number = 0; number < 50; number++) {
    await node.json(`/api/files/one/${number}?replicas=1`, { method: "PUT", body: `${number}` });
  }
  world.network.uplinks.set(pool.node(1).machine, { delayMs: 50, megabits: 10 });
  const { id } = pool.node(2).running;
  pool.node(2).kill();
  await until("n2 to be offline", () => node.look().nodes.some(({ state }) => state === "dead"));

  const preview = await run("forget --dry-run n2");
  assert.match(preview.text, /but only with --force\n.*\naffected files +\d+\n +one\/\d+\n/);
  const refusal = await run("forget n2");
  assert.equal(refusal.code, 4);
  assert.match(refusal.text, /one\/\d+ and \d+ more\) would be incomplete/);

  assert.equal((await run("rm -r --force one")).code, 0);
  const page = await until("the dashboard's preview", async () => {
    const html = await (await node.fetch(`/ui/node?node=${id}&order=forget`)).text();
    return /copy in the trash\.<\/b> one\/\d+/.test(html) && html;
  }, { withinMs: 10_000 });
  assert.doesNotMatch(page, /No block is lost/);
  assert.match((await run("forget --dry-run n2")).text, /but only with --force/);
  const second = await run("forget n2");
  assert.equal(second.code, 4);
  assert.match(second.text, /may lose earlier versions .* --force accepts their loss/);
  const { code, text } = await run("forget --force n2");
  assert.equal(code, 0, text);
  assert.match(text, /The disk of n2 still has access/);
  assert.match(text, /earlier versions or trash +\d+\n +one\/\d+\n/);
});
