// Nodes that miss a revocation, cannot store it, or are added after it.

import assert from "node:assert/strict";
import { join } from "node:path";
import { waitFor } from "../../../shared/peer/wait.ts";
import { until } from "../../e2e/until.ts";
import { testToken } from "../../http/token_fetch.ts";
import { simulatedTest } from "../../sim/world/simulate.ts";
import { LocalPool } from "../local_pool.ts";
import { bearer, isAllowed, must, secretFlag } from "./credentials.ts";
import { loseSimulatedMachine } from "./lost_machine.ts";

const token = "the-token-after-the-revocation";
const accepts = (node, given) => isAllowed(bearer(node.url, given), "/api/status");

simulatedTest(
  "only the offline node rejoins, although it meets the lost machine first",
  (_, world) => loseSimulatedMachine(world, { meetsFirst: true }),
);

simulatedTest("a revoked token stays invalid on a failing disk, and on later nodes", async () => {
  await using pool = await LocalPool.start({ nodes: 1, flags: [secretFlag] });
  const first = pool.node(0);
  await waitFor(2_000);
  const obstacle = join(first.folder, "token.new");
  await Deno.mkdir(join(obstacle, "inner"), { recursive: true });
  await bearer(first.url, testToken)("POST /api/revocation", { body: { token } });
  assert.match(await Deno.readTextFile(join(first.folder, "token")), new RegExp(testToken));
  assert.ok(await accepts(first, token) && !await accepts(first, testToken));
  await Deno.remove(obstacle, { recursive: true });

  const admin = bearer(first.url, token);
  const later = pool.define();
  later.overrides = { secrets: undefined, token: undefined };
  await later.start([`--join=${(await must(admin, "POST /api/invites")).invite}`]);
  await until("the pool's token", () => accepts(later, token));
  await later.stop();
  later.overrides = { secrets: undefined };
  await later.start();
  await waitFor(10_000);
  assert.equal((await admin("PUT /api/token", { body: { token: testToken } })).status, 400);
  for (const node of pool.nodes) {
    assert.ok(await accepts(node, token) && !await accepts(node, testToken));
  }
});

simulatedTest("the dialogue and the events name a lost node, and say what it means", async () => {
  await using pool = await LocalPool.start({ nodes: 3, flags: [secretFlag] });
  const [first, lost] = [pool.node(0), pool.node(2)];
  const [admin, { id }] = [bearer(first.url, testToken), lost.running];
  await waitFor(20_000);
  const { text } = await admin(`GET /ui/revoke?node=${id}&disk-only=1`);
  assert.match(text, /<h1>Revoke access for n2\?.*Whoever has the disk can still read/s);
  await admin("POST /api/revocation", {
    body: { token, nodes: [id], diskOnly: true, force: true },
  });
  await waitFor(3_000);
  assert.match((await bearer(first.url, token)("GET /ui/jobs")).text, /n2<\/b> was revoked/);
});

simulatedTest("a removed node can be found and revoked", async () => {
  await using pool = await LocalPool.start({ nodes: 4, flags: ["--grace=10s"] });
  const [first, lost] = [pool.node(0), pool.node(3)];
  const [admin, { id }] = [bearer(first.url, testToken), lost.running];
  const offers = (ask) =>
    Promise.all(
      ["/ui/nodes", "/ui/part/find?q=lost", "/ui/part/find?q=n3"].map(async (path) =>
        (await ask(`GET ${path}`)).text.includes(`/ui/revoke?node=${id}`)
      ),
    );
  await waitFor(20_000);
  lost.kill();
  await until("the removal", () => first.look().health.expelled.length > 0);
  await waitFor(20_000);
  assert.deepEqual(await offers(admin), [true, true, true]);

  const dialogue = `GET /ui/revoke?node=${id}&disk-only=1`;
  assert.match((await admin(dialogue)).text, /Revoke access for n3\?.*confirm below/s);
  await must(admin, "POST /api/revocation", { token, nodes: [id], diskOnly: true, force: true });
  await waitFor(3_000);
  assert.deepEqual(await offers(bearer(first.url, token)), [false, false, false]);
});
