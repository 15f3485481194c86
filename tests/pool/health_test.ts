// One pool of three goes through the most common faults. At each step all places give one verdict.
// tests/soak/health_test.ts has the faults that need other pools.

import assert from "node:assert/strict";
import { swimLonelyMs } from "../../shared/base/limits.ts";
import { until } from "../e2e/until.ts";
import { assertAgreement, cli, type Expected, keepsPromise, reported } from "../e2e/verdicts.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { detectionMs, reactionMs, within } from "./deadlines.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";

const graceMs = 6_000;
/** docs/monitoring.md: a change is posted after ten seconds, and first retried after two. */
const [postMs, retryMs] = [10_000, 2_000];

simulatedTest(
  "the verdict follows a death, an expulsion, an acceptance and an outage",
  async () => {
    const posts: string[] = [];
    let refusals = 1;
    await using hook = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      async (request) => {
        const { event, code } = await request.json();
        const about = /^node_(down|expelled)$/.test(code) ? "node" : code;
        if (about === "node" && refusals-- > 0) return new Response(null, { status: 503 });
        posts.push(`${event} ${about}`);
        return new Response("ok");
      },
    );
    const flags = [
      `--grace=${graceMs / 1_000}s`,
      `--notify=http://127.0.0.1:${hook.addr.port}/hook`,
    ];
    await using pool = new LocalPool(await Deno.makeTempDir(), flags);
    for (const zone of ["z0", "z1", "z2"]) await pool.add([`--zone=${zone}`]);
    await pool.settled();
    await throughFaults(pool, posts);
  },
);

/** Requires a verdict within `withinMs`, and then the same from all places at the first attempt. */
async function agreed(node: LocalNode, expected: Expected & { readonly withinMs: number }) {
  const report = await within(expected.withinMs, reported(node, expected.codes));
  await assertAgreement(node, report, expected);
  return report;
}

async function throughFaults(pool: LocalPool, posts: readonly string[]): Promise<void> {
  const [first, second, third] = [pool.node(0), pool.node(1), pool.node(2)];
  const posted = (post: string) => until(post, () => posts.includes(post));
  const files = new Map<string, string>();
  await keepsPromise(pool.nodes, { files, copies: 3 });
  await keepsPromise(pool.nodes, { files, copies: 3 });
  await agreed(second, { withinMs: reactionMs, codes: [], summary: /^Every block has 3 copies/ });

  third.kill();
  const expelled = ["node_expelled", "few_copies"];
  await agreed(second, {
    withinMs: detectionMs + graceMs + reactionMs,
    codes: expelled,
    summary: /^n2 was removed from the pool, so files have 2 of 3/,
  });
  assert.doesNotMatch(await (await first.fetch("/")).text(), /were recreated in/);
  assert.match((await cli(first, "nodes")).out, /^n2 +removed /m);
  await within(postMs + retryMs + reactionMs, posted("problem node"));

  assert.equal((await cli(second, "health", "--accept")).code, 0);
  await keepsPromise([first, second], { files, copies: 2 });
  await within(postMs + reactionMs, posted("resolved node"));
  assert.deepEqual(posts, ["problem node", "resolved node"]);

  // Both machines lose power, and the one that decides stays off.
  assert.equal((await cli(second, "health", "--unaccept")).code, 0);
  await within(reactionMs, reported(first, expelled));
  for (const { machine } of [first, second]) machine.cutPower();
  await second.start();
  const outage = await agreed(second, {
    withinMs: swimLonelyMs + detectionMs,
    codes: ["no_quorum", "node_down", "node_expelled", "few_copies"],
    summary: /^Nothing can be saved, and reads may fail, until n0 is back\.$/,
    ready: false,
  });
  assert.deepEqual(outage.expelled.map(({ name }) => name), ["n2"]);
  assert.deepEqual(outage.problems.flatMap(({ forget }) => forget), []);
}
