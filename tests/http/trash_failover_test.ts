// Undoing one deletion in a pool that still has nodes of 0.6.0.

import assert from "node:assert/strict";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { withOffice } from "./office.ts";

Deno.test("undoing a deletion does not fail over to a node that would restore everything", () =>
  withOffice(async ({ app, endpoint, anna, order, names }) => {
    for (const name of ["deliberate", "mistake"]) {
      await order(`PUT /api/files/team/offers/${name}`, name);
      await order(`DELETE /api/files/team/offers/${name}?operation=${name}`);
    }
    const respond = app.fetch.bind(app);
    let posts = 0;
    app.fetch = (request, ...rest) => {
      const url = new URL(request.url.replace("/old/", "/"));
      // The path /old simulates a node of 0.6.0, which ignores the operation ID.
      if (request.url.includes("/old/")) url.searchParams.delete("operation");
      else if (request.method === "POST" && posts++ === 0) {
        const problem = { code: "busy", detail: "busy", retriable: true };
        return Response.json(problem, { status: 503, headers: { "retry-after": "0" } });
      }
      const { method, headers } = request;
      return respond(new Request(url, { method, headers }), ...rest);
    };
    const { files } = new SkyringClient([endpoint, `${endpoint}/old`], { token: anna.key.secret });
    await files.trash.restore("team/offers/", { operation: "mistake" });
    const restored = (await names()).filter((name) => /deliberate|mistake/.test(name));
    assert.deepEqual(restored, ["team/offers/mistake"]);
  }));

Deno.test("an undo that a load balancer sends to a 0.6.0 node restores nothing", () =>
  withOffice(async ({ app, endpoint, anna, order, names }) => {
    for (const name of ["deliberate", "mistake", "other"]) {
      await order(`PUT /api/files/anna/undo/${name}`, name);
      await order(`DELETE /api/files/anna/undo/${name}?operation=${name}`);
    }
    const restored = async () => (await names()).flatMap((name) => name.split("undo/")[1] || []);
    const respond = app.fetch.bind(app);
    // Listings reach a current node. Restores reach one without operation IDs or the undo route.
    app.fetch = (request, ...rest) => {
      const { method, headers } = request;
      const url = new URL(request.url.replace("/trash/undo", "/trash/unknown"));
      url.searchParams.delete("operation");
      return respond(new Request(url, { method, headers }), ...rest);
    };
    const { files } = new SkyringClient(endpoint, { token: anna.key.secret });
    const undo = () => files.trash.restore("anna/undo/", { operation: "mistake" });
    await assert.rejects(undo(), /older than 0\.7\.0/);
    app.fetch = respond;
    assert.equal((await anna("POST /api/trash/undo?prefix=anna/undo/")).status, 422);
    assert.deepEqual(await restored(), []);
    await undo();
    assert.deepEqual(await restored(), ["mistake"]);
    await anna("POST /api/trash?prefix=anna/undo/&operation=other");
    assert.deepEqual(await restored(), ["mistake", "other"]);
  }));
