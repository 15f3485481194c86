// A member's services offer no way to another user's file besides the guarded pool.

import assert from "node:assert/strict";
import { servicesOf } from "../../server/api/app/caller_services.ts";
import { ownFolders } from "../../shared/names/own_names.ts";
import { createFixture } from "./app_fixture.ts";
import { withTeam } from "./team.ts";

const name = "anna/diary.txt";
const refused = { code: "forbidden" };

Deno.test("a member's own.files cannot open, list or change another user's file", () =>
  withTeam(async (team) => {
    const [anna, bob] = [await team.add("anna"), await team.add("bob")];
    const { json: { cid } } = await anna(`PUT /api/files/${name}`, { body: "private" });
    const { pool, own } = team.ports;
    const { services } = createFixture({}, { pool, own, accounts: team.accounts });
    const before = await services.pool.peek(name);
    const caller = await services.accounts.identify({ key: bob.key.secret });
    assert.equal(caller?.role, "member");
    const { own: { files }, links } = servicesOf(services, caller);

    await assert.rejects(files.open(name), refused);
    await assert.rejects(files.peek(name), refused);
    await assert.rejects(files.openContent({ name, cid }), refused);
    await assert.rejects(links.openContent(cid), refused);
    for (const prefix of ["", ".", ".skyring", "anna/"]) {
      await assert.rejects(files.entries({ prefix, limit: 10 }), refused, prefix);
    }
    await assert.rejects(files.push(new Blob(["changed"]).stream(), { name }), refused);
    await assert.rejects(files.setHeaders(name, () => ({ note: "changed" })), refused);
    await assert.rejects(files.remove(name), refused);
    assert.deepEqual(await services.pool.peek(name), before);

    const record = `${ownFolders.shares}list`;
    const { info } = await files.push(new Blob(["own"]).stream(), { name: record });
    assert.equal((await files.openContent(info)).info.size, 3);
    await assert.rejects(files.openContent({ name: record, cid }), { code: "not_found" });
    // Any further method needs a case above.
    const methods = ["entries", "open", "openContent", "peek", "push", "remove", "setHeaders"];
    assert.deepEqual(Object.keys(files).sort(), methods);
  }));
