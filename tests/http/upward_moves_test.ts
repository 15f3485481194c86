// Tests moving a folder onto its parent, such as `p/p/` to `p/`. Users do this after unpacking an
// archive into a folder of the same name.

import assert from "node:assert/strict";
import { rename, statusFor, withCommandLine, withOffice } from "./office.ts";
import { moment, names, put, restore, share, textOf } from "./past_steps.ts";

const pair = { from: "bob/p/p/", to: "bob/p/" };

Deno.test("a folder replaces its parent, with its shares, links, trash and past", () =>
  withOffice(async (office) => {
    const { bob, carl, stranger } = office;
    await put(bob, { "bob/p/p/a": "a", "bob/p/p/old": "o", "bob/p/p/sub/b": "b" });
    await share(bob, pair.from, "carl");
    await bob("DELETE /api/files/bob/p/p/old");
    const { url } = await office.link(bob, { kind: "folder", names: ["bob/p/p/sub/"] });
    const at = await moment();
    await withCommandLine(
      { ...office, person: bob },
      async ({ run }) => void await run("mv", "bob/p/p", "bob/p"),
    );
    assert.deepEqual(await names(carl, "files?prefix=bob/"), ["bob/p/a", "bob/p/sub/b"]);
    assert.deepEqual(await names(carl, "trash"), ["bob/p/old"]);
    assert.deepEqual(await office.attached(pair.from), []);
    assert.equal((await stranger(`GET ${url}b`)).text, "b");
    assert.equal(await textOf(carl, `bob/p/sub/b?at=${at}`), "b");
    await restore(bob, { folder: "bob/", at, confirm: true });
    assert.deepEqual(await names(bob, "files?prefix=bob/"), ["bob/p/p/a", "bob/p/p/sub/b"]);
  }));

for (const isDeleted of [false, true]) {
  Deno.test(`a share does not spread to the parent's ${isDeleted ? "trash" : "files"}`, () =>
    withOffice(async ({ bob, carl }) => {
      await put(bob, { "bob/p/p/a": "a", "bob/p/private": "secret" });
      await share(bob, pair.from, "carl");
      if (isDeleted) await bob("DELETE /api/files/bob/p/private");
      else assert.equal((await rename(bob, pair)).json.code, "exists");
      assert.match((await rename(bob, { ...pair, replace: true })).text, /would be removed/);
      await rename(bob, { ...pair, replace: true, confirm: true });
      assert.deepEqual(
        [await statusFor(bob, "bob/p/a"), await statusFor(carl, "bob/p/a")],
        [200, 403],
      );
    }));
}

Deno.test("a move that would put a subfolder onto the source changes nothing", () =>
  withOffice(async ({ bob }) => {
    await put(bob, { "bob/p/p/a": "outer", "bob/p/p/p/a": "inner" });
    assert.match((await rename(bob, { ...pair, replace: true })).text, /bob\/p\/p\/p\/ first/);
    assert.deepEqual(await names(bob, "files?prefix=bob/"), ["bob/p/p/a", "bob/p/p/p/a"]);
  }));

Deno.test("over WebDAV, a folder replaces a parent that has no other files", () =>
  withOffice(async ({ bob }) => {
    const moveUp = async (overwrite: string) =>
      (await bob("MOVE /dav/bob/p/p/", { headers: { destination: "/dav/bob/p/", overwrite } }))
        .status;
    await put(bob, { "bob/p/p/a": "a", "bob/p/other": "o" });
    assert.equal(await moveUp("T"), 403);
    await bob("DELETE /dav/bob/p/other");
    assert.deepEqual([await moveUp("F"), await moveUp("T")], [412, 204]);
    assert.deepEqual(await names(bob, "files?prefix=bob/"), ["bob/p/a"]);
  }));
