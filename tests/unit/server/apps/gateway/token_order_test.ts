import assert from "node:assert/strict";
import { createProver } from "../../../../../server/api/http/token_proof.ts";
import { until } from "../../../../e2e/until.ts";
import { asking } from "../../../../http/team.ts";
import { testToken } from "../../../../http/token_fetch.ts";
import type { FakeOptions } from "./fake_node.ts";
import { withGateway } from "./gateway_bench.ts";
import { stamped } from "../../../../http/html_forms.ts";

const [second, third] = ["the-second-token-of-the-pool", "the-third-token-of-the-pool"];

/** A node whose token changes. The fixture takes every token of the test for its own. */
function changingNode() {
  const node = { token: testToken, orders: [] as string[] };
  const fake: FakeOptions = {
    config: { otherTokens: [second, third] },
    services: {
      now: Date.now,
      prove: createProver(() => [node.token]),
      changeToken(token) {
        node.orders.push(node.token = token);
        return Promise.resolve([]);
      },
    },
  };
  return { node, fake };
}

async function statusOf(url: string, token: string, next?: string): Promise<number> {
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const answer = next === undefined
    ? await fetch(`${url}/api/files`, { headers })
    : await fetch(`${url}/api/token`, { method: "PUT", headers, body: `{"token":"${next}"}` });
  await answer.body?.cancel();
  return answer.status;
}

const accepts = (url: string, token: string) =>
  until("the gateway to accept the token", async () => await statusOf(url, token) === 200);

Deno.test("a gateway takes the token of an order, also if the nodes have it already", async () => {
  const { node, fake } = changingNode();
  await withGateway([fake], async ({ base }) => {
    await accepts(base, testToken);
    assert.equal(await statusOf(base, testToken, "short"), 400);
    assert.equal(await statusOf(base, testToken, second), 200);
    await accepts(base, second);
    assert.equal(await statusOf(base, testToken), 401);

    node.token = third;
    await until("no node to be believed", async () => await statusOf(base, second) === 503);
    // The earlier token alone cannot choose the next one.
    assert.equal(await statusOf(base, second, "a-token-that-no-node-has"), 503);
    assert.equal(await statusOf(base, second, third), 200);
    await accepts(base, third);
    assert.deepEqual(node.orders, [second, third]);
  });
});

Deno.test("a gateway reads a new token, and an old node does not lead it back", async () => {
  const { node, fake } = changingNode();
  const changes: string[] = [];
  let polls = 0;
  const old: FakeOptions = { before: ({ url }) => void (polls += Number(url.endsWith("/ready"))) };
  const tokenSource = {
    read: () => Promise.resolve([testToken, third, second]),
    changed: (token: string) => Promise.resolve(void changes.push(token)),
  };
  await withGateway([fake, old], async ({ base }) => {
    await accepts(base, testToken);
    node.token = second;
    await accepts(base, second);
    const before = polls;
    await until("another whole round", () => polls > before + 1);
    assert.deepEqual(changes, [second]);
    assert.equal(await statusOf(base, testToken), 401);
  }, { tokenSource });
});

Deno.test("a gateway takes the token of the dashboard, whose visitor stays in", async () => {
  const { fake } = changingNode();
  await withGateway([fake], async ({ base }) => {
    await accepts(base, testToken);
    const admin = asking(base, { authorization: `Bearer ${testToken}` });
    const changed = await admin("POST /ui/forms/token/use", { body: stamped({ token: second }) });
    await accepts(base, second);
    assert.equal(await statusOf(base, testToken), 401);
    const cookie = changed.headers.get("set-cookie")?.split(";")[0] ?? "";
    assert.equal((await asking(base, { cookie })("GET /ui/settings")).status, 200);
  });
});
