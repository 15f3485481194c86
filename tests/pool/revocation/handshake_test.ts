// Revocations between real nodes, with the real handshake.

import assert from "node:assert/strict";
import { readSecret } from "../../../server/platform/disk/secret_file.ts";
import { until } from "../../e2e/until.ts";
import { testToken } from "../../http/token_fetch.ts";
import { inProcess, LocalPool } from "../local_pool.ts";
import { bearer, isAllowed, must, secretFlag } from "./credentials.ts";
import { runVerb } from "../local_verbs.ts";

Deno.test({
  ...inProcess,
  name: "an offline node catches up with its old flags, and a revoked one is refused",
  async fn() {
    await using pool = await LocalPool.start({ nodes: 3, flags: [secretFlag] });
    const [first, offline, lost] = pool.nodes;
    const accepts = (node, token) => isAllowed(bearer(node.url, token), "/api/status");
    const revoke = async (old, body) => {
      await must(bearer(first.url, old), "POST /api/revocation", { ...body, force: true });
      await until("the new token", () => accepts(first, body.token), { detail: () => pool.logs() });
    };
    await offline.stop();
    const earlier = "the-token-of-the-first-revocation";
    await revoke(testToken, { token: earlier });
    await offline.start();
    await until("the offline node to catch up", () => accepts(offline, earlier));
    await pool.settled();

    const token = "the-token-of-the-second-revocation";
    const plan = await runVerb(["revoke", lost.name, "--dry-run"], {
      url: first.url,
      token: earlier,
      folder: pool.folder,
    });
    assert.match(plan.text, /Shuts out n2/);
    await revoke(earlier, { token, nodes: [lost.name] });
    await until("the second token", () => accepts(offline, token));
    await lost.stop();
    lost.log.length = 0;
    await lost.start([`--join=${first.url}`]);
    await until("a refusal", () => lost.log.some((line) => line.includes("wrong_secret")));
    await until("its advice", () => first.log.some((line) => line.includes("was revoked, and is")));
    assert.deepEqual((await must(bearer(lost.url, earlier), "GET /api/peers")).items, []);
    assert.ok(!await accepts(lost, token));
    for (const old of [testToken, earlier]) assert.ok(!await accepts(offline, old));
    await until("the new secret on disk", async () => {
      const [one, other, stolen] = await Promise.all(
        pool.nodes.map(({ folder }) => readSecret(folder, "secret")),
      );
      return one === other && one !== stolen;
    });
  },
});
