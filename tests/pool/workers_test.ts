// The workers of a real node: it starts all of them, and they say what they are waiting for.

import assert from "node:assert/strict";
import { waitFor } from "../../shared/peer/wait.ts";
import { testToken } from "../http/token_fetch.ts";
import { declaredWorkers } from "../manual/worker_tables.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { conditionsWith } from "../worker_conditions.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";

/** These start only after a crash, after an upgrade from 0.8.0, or with `--buckets`. */
const occasional = ["catalog recovery", "old checksums", "buckets"];

simulatedTest("a node starts every worker, and those that need a quorum wait for it", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const node = pool.node(0);
  await Promise.all(pool.nodes.slice(1).map((other) => other.stop()));
  await waitFor(120_000);

  const noQuorum = conditionsWith((trouble) => trouble === "no quorum" || trouble === "not ready");
  const expected = declaredWorkers().filter(({ name }) => !occasional.includes(name))
    .map(({ name, needs }) => [name, noQuorum.missing(needs)?.name]);
  const waits = async () =>
    (await node.json("/api/workers")).items.map(({ name, waitsFor }) => [name, waitsFor]);
  assert.deepEqual(Object.fromEntries(await waits()), Object.fromEntries(expected));
  const place = { url: node.url, token: testToken, folder: pool.folder };
  const { text } = await runVerb(["workers"], place);
  assert.match(text, /^collector +idle +waiting: the node cannot reach a quorum/m);

  await Promise.all(pool.nodes.slice(1).map((other) => other.start()));
  await pool.settled();
  await waitFor(120_000);
  assert.deepEqual((await waits()).filter(([, name]) => name && name !== "isOnDuty"), []);
});
