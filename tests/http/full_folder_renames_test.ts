// Renames in a folder that has used up its quota, after an earlier rename was interrupted.

import assert from "node:assert/strict";
import { join } from "node:path";
import { textsOf } from "../unit/server/sync/synced_folders.ts";
import { withCommandLine, withOffice } from "./office.ts";
import { names, put } from "./past_steps.ts";

const content = "x".repeat(1_000);

/** Fills `bob/` with one file, which an unfinished rename has left as both `a` and `b`. */
function withFullFolder(use, beforeMove = (_office) => Promise.resolve()) {
  return withOffice(async (office) => {
    const { bob, order } = office;
    await order("PUT /api/buckets/bob", { quota: content.length });
    await put(bob, { "bob/a?mode=100644": content });
    const { cid } = await order("GET /api/files/bob/a?view=info");
    assert.equal((await bob(`PUT /api/files/bob/b?from=${cid}&formerly=bob/a`)).status, 201);
    const app = {
      async fetch(request) {
        if (request.url.includes("move=1")) {
          await beforeMove(office);
        }
        return await office.app.fetch(request);
      },
    };
    await withCommandLine({ app, person: bob }, (bench) => use({ ...bench, bob, order }));
  });
}

Deno.test("mv needs no quota after an interrupted rename, but cp does", () =>
  withFullFolder(async ({ run, bob }) => {
    await run("mv", "bob/b", "bob/c");
    await assert.rejects(run("cp", "bob/c", "bob/d"), /quota/);
    assert.deepEqual(await names(bob, "files?prefix=bob/"), ["bob/a", "bob/c"]);
    assert.deepEqual(await names(bob, "trash?prefix=bob/"), []);
  }));

async function renameBySync({ run, folder }) {
  const sync = (local) => run("sync", "--once", local, "bob");
  await sync("here");
  Deno.renameSync(join(folder, "here/b"), join(folder, "here/c"));
  assert.match((await sync("here")).said, /renamed b to c in the pool/);
  assert.deepEqual(await sync("here"), { said: "", complaints: "" });
  await sync("fresh");
  assert.deepEqual(textsOf(join(folder, "fresh")), textsOf(join(folder, "here")));
  return textsOf(join(folder, "here"));
}

Deno.test("sync needs no quota after an interrupted rename", () =>
  withFullFolder(async (scene) => {
    assert.deepEqual(await renameBySync(scene), { a: content, c: content });
  }));

Deno.test("sync changes the permissions of a file that an interrupted rename left", () =>
  withFullFolder(async ({ run, folder, bob }) => {
    await run("sync", "--once", "here", "bob");
    Deno.chmodSync(join(folder, "here/b"), 0o600);
    await run("sync", "--once", "here", "bob");
    await run("sync", "--once", "fresh", "bob");
    assert.equal(Deno.statSync(join(folder, "fresh/b")).mode & 0o777, 0o600);
    assert.equal((await bob("PUT /api/files/bob/b", { body: "new" })).status, 507);
  }));

Deno.test("sync keeps an edit that arrives just before the node renames the file", () =>
  withFullFolder(async ({ run, folder }) => {
    await run("sync", "--once", "here", "bob");
    Deno.renameSync(join(folder, "here/b"), join(folder, "here/c"));
    for (const local of ["here", "here", "fresh"]) await run("sync", "--once", local, "bob");
    assert.ok(Object.values(textsOf(join(folder, "here"))).includes("edited"));
    assert.deepEqual(textsOf(join(folder, "fresh")), textsOf(join(folder, "here")));
  }, async ({ bob, order }) => {
    await order("PUT /api/buckets/bob", { quota: 9_000 });
    await put(bob, { "bob/b": "edited" });
  }));

Deno.test("a change of permissions needs quota if it adds a kept version", () =>
  withFullFolder(async ({ bob, order }) => {
    await order("PATCH /api/buckets/bob", { versioning: "Enabled" });
    const { cid } = await order("GET /api/files/bob/b?view=info");
    const { status } = await bob(`PUT /api/files/bob/b?from=${cid}&formerly=bob/b&mode=100600`);
    assert.equal(status, 507);
  }));
