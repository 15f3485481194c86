// Policies and codes through the API and the dashboard, over the real engine.

import assert from "node:assert/strict";
import { bytesOf } from "../e2e/content.ts";
import { MiB, withPolicyPool } from "../unit/server/engine/policies/policy_pool.ts";
import { createFixture } from "./app_fixture.ts";

Deno.test("routes and pages plan, refuse and set a policy, and files say their code", () =>
  withPolicyPool(async ({ pool, own, policies }) => {
    const { ask } = createFixture({}, { pool, own, policies });
    const send = async (request: string, json?: object) => {
      const [method = "", path = ""] = request.split(" ");
      const headers = { "content-type": "application/json" };
      const answer = await ask(path, {
        method,
        ...json && { headers, body: JSON.stringify(json) },
      });
      return { status: answer.status, value: await answer.json() };
    };
    const code = { need: 4, replicas: 3 };
    const refusals: readonly (readonly [string, object | undefined, number])[] = [
      ["PUT /api/policies", { need: 4, replicas: 1 }, 422],
      ["PUT /api/policies?force=1", { need: 5, replicas: 3 }, 409],
      ["PUT /api/policies/a", { replicas: 2 }, 409],
      ["PUT /api/policies/.skyring", code, 403],
      ["DELETE /api/policies/a", undefined, 404],
      ["PUT /api/files/a?need=9", undefined, 422],
      ["PATCH /api/files/a", {}, 400],
    ];
    for (const [request, json, status] of refusals) {
      assert.equal((await send(request, json)).status, status, request);
    }
    const dry = await send("PUT /api/policies/in?dry-run", code);
    assert.deepEqual([dry.status, dry.value.plan.after.cost], [200, 1.5]);
    const { value: { items, suggestion } } = await send("GET /api/policies");
    assert.deepEqual([items, suggestion.after.need], [[], 4]);
    assert.match(await (await ask("/")).text(), /With the erasure code 4\+2, this pool would hold/);
    const plan = await (await ask("/ui/policies/plan?folder=in&form=2")).text();
    assert.match(plan, /Only 1 node may fail instead of 2.*name="force"/);
    const body = new URLSearchParams({ folder: "in", form: "4+2" });
    assert.equal((await ask("/ui/policies", { method: "POST", body })).status, 303);

    const put = await ask("/api/files/in/a", { method: "PUT", body: bytesOf(1, MiB) });
    const { cid, need, replicas } = await put.json();
    assert.deepEqual([need, replicas.wanted, replicas.least], [4, 3, 3]);
    assert.equal((await send(`PUT /api/files/b?from=${cid}&like=in/a`)).value.need, 4);
    assert.equal((await send("PATCH /api/files/b", { need: 1 })).value.need, undefined);
    const { value: map } = await send("GET /api/files/in/a?view=blocks");
    assert.deepEqual([map.items[0].owners.length, map.items[0].holders.length], [6, 6]);
  }));
