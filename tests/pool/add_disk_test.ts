// Adds and resizes disks in a pool of several machines.

import assert from "node:assert/strict";
import { readProcessConfig } from "../../server/apps/launch/process_config.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";

simulatedTest("the dashboard shows the command that adds a disk", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const node = pool.node(0);
  const kitchen = await pool.add(["--zone=kitchen"]);
  await pool.add(["--zone=cellar", "--capacity=10GiB"]);
  await pool.settled();
  const page = async (path: string) => await (await node.fetch(path)).text();

  // The third node's capacity was chosen, so it gets no offer.
  const offer = /n0 could store 7\d\.\d GB.* 1 other node has unused space/;
  await until("the offer to resize", async () => offer.test(await page("/ui/part/overview")));

  const guide = `/ui/node/disk?node=${kitchen.running.id}&folder=/mnt/b`;
  const steps = await page(`${guide}&size=60GB`);
  assert.ok(steps.includes(`--data=${kitchen.folder} --data=/mnt/b`));
  assert.ok(!steps.includes(testToken));
  const flag = /--disk-capacity=[^\s<]+/.exec(steps)?.[0] ?? "";
  const capacityOf = (folder: string) => readProcessConfig([flag, `--data=${folder}`]).capacity;
  assert.deepEqual([capacityOf("/mnt/b"), capacityOf(kitchen.folder)], [60e9, 10 * 2 ** 30]);
  assert.match(await page(`${guide}&size=much`), /Cannot use size/);
});

simulatedTest("no resize puts every copy on one of two machines", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const run = async (line: string) =>
    (await runVerb(line.split(" "), {
      url: pool.node(0).url,
      token: testToken,
      folder: pool.folder,
    }))
      .text;
  assert.doesNotMatch(await run("resize n0 11GB"), /one machine|every copy/);
  await pool.add(["--zone=kitchen", "--capacity=20GB"]);
  await pool.settled();
  assert.doesNotMatch(await run("resize n3 5GB"), /every copy/);
  const share = async () =>
    (await pool.node(0).json("/api/nodes")).items.find(({ name }) => name === "n3").share;
  await until("a copy of every block on n3", async () => await share() === 1 / 3);
  assert.match(await run("resize n3 900TB"), /the disk has space for only [\d.]+ \w+\s*$/);
});

Deno.test("--disk-capacity reads paths with commas, and refuses what it cannot read", () => {
  const read = (text: string) => readProcessConfig([`--disk-capacity=${text}`]).diskCapacities;
  assert.deepEqual([...read("/a,b=c/=4TB, /d=1.5GB")], [["/a,b=c", 4e12], ["/d", 1.5e9]]);
  for (const text of ["4TB", "disk=4TB", "/a=4", "/a=4TB,/b", "/a=1,5TB"]) {
    assert.throws(() => read(text), /Cannot use disk-capacity/, text);
  }
});
