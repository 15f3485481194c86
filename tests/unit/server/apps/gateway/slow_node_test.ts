// A gateway before nodes that close connections, or lose their responses.

import assert from "node:assert/strict";
import { createProver } from "../../../../../server/api/http/token_proof.ts";
import type { RevocationPlan } from "../../../../../shared/api/revocation_answers.ts";
import { stamped } from "../../../../http/html_forms.ts";
import { asking, teamAt } from "../../../../http/team.ts";
import { testToken } from "../../../../http/token_fetch.ts";
import { createFixture } from "../../../../http/app_fixture.ts";
import type { FakeNode, FakeOptions } from "./fake_node.ts";
import { store, withGateway } from "./gateway_bench.ts";

const newToken = "the-token-after-the-revocation";

Deno.test("a gateway keeps using its only node after that has closed a connection", async () => {
  let node: FakeNode | undefined;
  let cuts = 0;
  const before = ({ url }: Request): void => {
    if (!url.includes("/ready") && !url.includes("/api/nodes") && cuts-- > 0) {
      node?.http.node.closeAllConnections();
    }
  };
  await withGateway([{ before }], async ({ base, nodes }) => {
    [node] = nodes;
    await store(nodes, "a", new TextEncoder().encode("text"));
    const { admin, stranger } = teamAt(base);
    cuts = 1;
    assert.equal((await admin("POST /api/moves", { body: { from: "b", to: "c" } })).status, 503);
    assert.equal((await admin("GET /api/files/a")).text, "text");
    cuts = 1;
    assert.equal((await admin("GET /api/files/a")).text, "text");
    cuts = Infinity;
    const page = await admin("GET /ui/files", { headers: { accept: "text/html" } });
    assert.deepEqual([page.status, page.headers.get("refresh")], [503, "5"], page.text);
    assert.equal((await stranger("GET /health")).status, 200);
  });
});

Deno.test("a gateway looks up a revocation whose response was lost, and follows it", async () => {
  const lists = { revoked: [], survivors: [], expelled: [], risks: [], endsBackups: [] };
  for (const isForm of [false, true]) {
    let token = testToken;
    let node: FakeNode | undefined;
    const revocations = {
      ...createFixture().services.revocations,
      revoke(request: { readonly dryRun: boolean; readonly token?: string | undefined }) {
        if (!request.dryRun) {
          token = request.token ?? "";
          node?.http.node.closeAllConnections();
        }
        return Promise.resolve({ ...lists, state: "planned" } as unknown as RevocationPlan);
      },
    };
    const fake: FakeOptions = {
      config: { otherTokens: [newToken] },
      services: { now: Date.now, prove: createProver(() => [token]), revocations },
    };
    await withGateway([fake], async ({ base, nodes }) => {
      [node] = nodes;
      const { admin } = teamAt(base);
      const order = { token: newToken };
      if (isForm) {
        const { headers } = await admin("POST /ui/forms/revocation/revoke", {
          body: stamped(order),
        });
        assert.equal(headers.get("location"), "/ui/revocation");
        const cookie = headers.get("set-cookie")?.split(";")[0] ?? "";
        assert.equal((await asking(base, { cookie })("GET /ui/settings")).status, 200);
      } else {
        const { status, json } = await admin("POST /api/revocation", { body: order });
        assert.deepEqual([status, json.state], [200, "running"]);
      }
      assert.equal((await admin("GET /api/files")).status, 401);
    });
  }
});
