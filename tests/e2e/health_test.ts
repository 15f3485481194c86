// One pool of three goes through the most common faults. At each step all places give one verdict.
// tests/soak/health_test.ts has the faults that need other pools.

import assert from "node:assert/strict";
import { NodePool } from "./node_pool.ts";
import { until } from "./until.ts";
import { agreed, cli, keepsPromise, reported } from "./verdicts.ts";

Deno.test("the verdict follows a death, an expulsion, an acceptance and an outage", async () => {
  const posts: string[] = [];
  let refusals = 1;
  const hook = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    const { event, code } = await request.json();
    if (code === "node_expelled" && refusals-- > 0) return new Response(null, { status: 503 });
    posts.push(`${event} ${code}`);
    return new Response("ok");
  });
  const flags = ["--grace=6s", `--notify=http://127.0.0.1:${hook.addr.port}/hook`];
  try {
    await NodePool.with({ nodes: 3, flags, flagsOf: (index) => [`--zone=z${index}`] }, (pool) => {
      return throughFaults(pool, posts);
    });
  } finally {
    await hook.shutdown();
  }
});

async function throughFaults(pool: NodePool, posts: readonly string[]): Promise<void> {
  const [first, second, third] = [pool.node(0), pool.node(1), pool.node(2)];
  const files = new Map<string, string>();
  await keepsPromise(pool.nodes, { files, copies: 3 });
  await keepsPromise(pool.nodes, { files, copies: 3 });
  await agreed(second, { codes: [], summary: /^Every block has 3 copies/ });

  await third.kill();
  const expelled = ["node_expelled", "few_copies"];
  await agreed(second, {
    codes: expelled,
    summary: /^n2 was removed from the pool, so files have 2 of 3/,
  });
  assert.doesNotMatch(await (await first.request("/")).text(), /were recreated in/);
  assert.match((await cli(first, "nodes")).out, /^n2 +expelled /m);
  await until("the post", () => posts.includes("problem node_expelled"));

  assert.equal((await cli(second, "health", "--accept")).code, 0);
  await keepsPromise([first, second], { files, copies: 2 });
  await until("the post of its end", () => posts.includes("resolved node_expelled"));
  assert.deepEqual(posts.filter((post) => post.endsWith("node_expelled")), [
    "problem node_expelled",
    "resolved node_expelled",
  ]);

  // Both machines lose power, and the one that decides stays off.
  assert.equal((await cli(second, "health", "--unaccept")).code, 0);
  await reported(first, expelled);
  await Promise.all([first.kill(), second.kill()]);
  await second.start();
  const outage = await agreed(second, {
    codes: ["no_quorum", "node_down", "node_expelled", "few_copies"],
    summary: /^Nothing can be saved until n0 is back\.$/,
    ready: false,
  });
  assert.deepEqual(outage.expelled.map(({ name }) => name), ["n2"]);
  assert.deepEqual(outage.problems.flatMap(({ forget }) => forget), []);
}
