// Tests that `?view=versions` reports purged and moved uploads only to their author.

import assert from "node:assert/strict";
import { withTeam } from "./team.ts";

Deno.test("only its author learns that an upload was purged or moved", () =>
  withTeam(async ({ admin, add }) => {
    const [anna, writer, reader] = [await add("anna"), await add("bob"), await add("dora")];
    const path = (name) => `/api/files/anna/hr/${name}`;
    for (const name of ["purged", "moved", "reused"]) {
      await anna(`PUT ${path(name)}?operation=${name}`, { body: name });
    }
    for (const [user, access] of [["bob", "write"], ["dora", "read"]]) {
      const body = { folder: "anna/hr", user, access };
      const { status, text } = await admin("PUT /api/rights", { body });
      assert.ok(status < 300, text);
    }
    await admin(`PUT ${path("unsigned")}`, { body: "unsigned" });
    const { cid } = (await anna(`GET ${path("moved")}?view=info`)).json;
    await anna(`PUT /api/files/anna/private?from=${cid}&formerly=anna/hr/moved&move=1`);
    for (const name of ["purged", "reused", "unsigned"]) await anna(`DELETE ${path(name)}`);
    await anna("DELETE /api/trash?prefix=anna/hr/");
    const { status, text } = await writer(`PUT ${path("reused")}`, { body: "other" });
    assert.equal(status, 201, text);
    const factsOf = async (ask, name) => {
      const { text, status } = await ask(`GET ${path(name)}?view=versions`);
      assert.equal(status, name === "reused" ? 200 : 404, text);
      return text.match(/purgedUntil|"movedOperations":\[.*?\]/g)?.join() ?? "";
    };
    const seenBy = (ask) =>
      Promise.all(["purged", "reused", "moved", "unsigned"].map((name) => factsOf(ask, name)));
    const purged = "purgedUntil";
    assert.deepEqual(await seenBy(anna), [purged, purged, '"movedOperations":["moved"]', purged]);
    assert.deepEqual(await seenBy(writer), ["", "", "", purged]);
    assert.deepEqual(await seenBy(reader), ["", "", "", ""]);
  }));
