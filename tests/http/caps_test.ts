// Tests the pool's limits, such as the maximum number of shares. Expired and deleted entries must
// not count toward a limit, a refusal must name the remedy, and a partial result must say so.

import assert from "node:assert/strict";
import { withOffice } from "./office.ts";
import { MovedClock } from "../pool/stories/moved_clock.ts";
import { type Ask, withTeam } from "./team.ts";

Deno.test("a new share replaces one whose folder has left the trash, and no other", () =>
  withOffice(async ({ bob, carl, anna, order }) => {
    const share = async (ask: Ask, folder: string) => {
      await ask(`PUT /api/files/${folder}a`, { body: "a" });
      return await ask("PUT /api/rights", { body: { folder, group: "office", access: "read" } });
    };
    for (let index = 0; index < 80; index++) {
      assert.ok((await share(carl, `carl/${index}/`)).status < 300);
    }
    await order("DELETE /api/folders?name=carl/7/&keep-access=1");
    await order("DELETE /api/folders?name=carl/9/&keep-access=1");
    const refused = await share(bob, "bob/new/");
    assert.equal(refused.status, 413);
    assert.match(refused.text, /Revoke one of those shares/);
    await order("DELETE /api/trash?prefix=carl/");
    const accepted = await share(bob, "bob/new/");
    assert.ok(accepted.status < 300, accepted.text);
    const statuses = [];
    for (const folder of ["carl/0/", "carl/7/", "carl/9/", "bob/new/"]) {
      statuses.push((await anna(`GET /api/files?prefix=${folder}`)).status);
    }
    assert.deepEqual(statuses, [200, 403, 200, 200]);
  }));

Deno.test("expired keys do not prevent a new one", async () => {
  using clock = new MovedClock();
  await withOffice(async ({ admin, anna, keyOf }) => {
    const expires = Date.now() + 3_600_000;
    for (let index = 1; index < 50; index++) await keyOf("anna", { expires });
    const refused = await admin("POST /api/users/anna/keys", { body: { label: "a" } });
    assert.match(refused.text, /already has 50 keys. Revoke one/);
    clock.aheadMs += 3_600_000;
    await keyOf("anna");
    assert.equal((await anna("GET /api/users/anna/keys")).json.items.length, 2);
  });
});

Deno.test("an incomplete trash is neither restored nor reported as emptied", () =>
  withTeam(async ({ admin }) => {
    await admin("PUT /api/files/a", { body: "a" });
    await admin("DELETE /api/files/a");
    assert.equal((await admin("POST /api/trash")).status, 503);
    assert.equal((await admin("GET /api/trash")).json.items.length, 1);
    assert.equal((await admin("DELETE /api/trash")).status, 503);
    assert.deepEqual((await admin("GET /api/trash")).json.items, [], "the space is still freed");
  }, { freshCatalog: () => Promise.resolve(false) }));
