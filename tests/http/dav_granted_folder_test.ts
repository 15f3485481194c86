// WebDAV requests of a user who has access to a folder, but not to its parent.

import assert from "node:assert/strict";
import { statusFor, withOffice } from "./office.ts";

Deno.test("deleting a folder over WebDAV needs write access to it, but not to its parent", () =>
  withOffice(async ({ admin, carl, order }) => {
    const folder = "media/logo/photos/";
    await order(`PUT /api/files/${folder}a`, "a");
    for (const [access, ...expected] of [["read", 403, 200], ["write", 204, 404]]) {
      await order("PATCH /api/users/carl", { grants: [{ folder, access }] });
      const { status } = await carl(`DELETE /dav/${folder}`);
      assert.deepEqual([status, await statusFor(admin, `${folder}a`)], expected);
    }
  }));

Deno.test("a refused MKCOL or conditional PUT says why", () =>
  withOffice(async ({ carl }) => {
    for (const path of ["Joplin", "Joplin/", "anna/Joplin/"]) {
      const { status, text } = await carl(`MKCOL /dav/${path}`);
      assert.equal(status, 403);
      assert.match(text, /Cannot create folder .*Joplin: you do not have permission/);
    }
    const create = (body: string) =>
      carl("PUT /dav/carl/a", { body, headers: { "if-none-match": "*" } });
    assert.equal((await create("a")).status, 201);
    assert.match((await create("b")).text, /already exists/);
  }));
