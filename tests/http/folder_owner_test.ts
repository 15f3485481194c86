// The owner of a shared folder controls its trash, its versions and its links. So does an heir.

import assert from "node:assert/strict";
import { expireIn } from "../../server/engine/upkeep/lifecycle/expiry.ts";
import { postForm, sendForm } from "./html_forms.ts";
import { type Office, withOffice } from "./office.ts";
import { move, put, textOf } from "./past_steps.ts";
import type { Ask } from "./team.ts";

const share = (ask: Ask, user: string, access = "write", folder = "anna/study") =>
  ask("PUT /api/rights", { body: { folder, user, access } });

/** anna/study/ has the files a, b and c, and bob may write there. */
function withShare(use: (office: Office) => Promise<void>): Promise<void> {
  return withOffice(async (office) => {
    const { anna } = office;
    for (const name of "abc") await anna(`PUT /api/files/anna/study/${name}`, { body: name });
    assert.ok((await share(anna, "bob")).status < 300);
    await use(office);
  });
}

async function trashOf(ask: Ask): Promise<string[]> {
  const { items } = (await ask("GET /api/trash?prefix=anna/")).json;
  return items.map((file: { name: string; deletedBy: string }) => `${file.name} ${file.deletedBy}`);
}

Deno.test("only the owner purges a shared folder, and each purge is logged", () =>
  withShare(async ({ anna, bob, carl, order }) => {
    await share(anna, "carl", "read");
    await anna("DELETE /api/files/anna/study/a");
    await bob("DELETE /api/files/anna/study/b");
    const { files, foreign } = (await bob("DELETE /api/trash")).json;
    assert.deepEqual([files, foreign], [0, 2]);
    const body = new URLSearchParams({ prefix: "" });
    assert.match(
      (await postForm(bob, "/ui/forms/trash/empty", body)).text,
      /Kept 2 .*owner keeps a copy/,
    );
    assert.match((await bob("GET /ui/trash")).text, /Only the owner.*2 other files will be kept/s);

    for (const query of ["", "?prefix=anna/study/"]) {
      const { files, foreign } = (await carl(`DELETE /api/trash${query}`)).json;
      assert.deepEqual([files, foreign], [0, undefined], "a reader sees no trash");
    }
    assert.equal((await anna("DELETE /api/trash")).json.files, 2);
    const [{ by, action, detail }] = (await order("GET /api/audit")).items;
    assert.match(`${by} ${action} ${detail}`, /^anna trash.purge 2 files, .*: anna\/study\//);
  }));

Deno.test("the owner keeps a copy of files that a colleague moves out and purges", () =>
  withShare(async ({ anna, bob, carl }) => {
    await carl("PUT /api/files/carl/open/x", { body: "x" });
    for (const user of ["anna", "bob"]) await share(carl, user, "write", "carl/open");
    for (const [name, to, owner] of [["a", "bob/a", bob], ["b", "carl/open/b", carl]] as const) {
      await bob("POST /api/moves", { body: { from: `anna/study/${name}`, to } });
      await bob(`DELETE /api/files/${to}`);
      assert.equal((await owner("DELETE /api/trash")).json.files, 1);
    }
    await bob("POST /api/moves", { body: { from: "anna/study/c", to: "bob/c" } });
    const body = new URLSearchParams("pick=anna/study/c&to=bob/c&operation=other");
    await postForm(bob, "/ui/forms/files/undo", body);
    assert.deepEqual(
      (await trashOf(anna)).sort(),
      [..."abc"].map((one) => `anna/study/${one} bob`),
    );
  }));

Deno.test("a colleague deletes only versions that they uploaded", () =>
  withShare(async ({ anna, bob, order }) => {
    await order("PATCH /api/buckets/anna", { versioning: "Enabled" });
    const name = "anna/study/v";
    await anna(`PUT /api/files/${name}`, { body: "hers" });
    await bob(`PUT /api/files/${name}`, { body: "his" });
    const [his, hers] = (await anna(`GET /api/versions?name=${name}`)).json.items;
    const remove = async (ask: Ask, { id }: { id: string }) =>
      (await ask(`DELETE /api/versions?name=${name}&id=${id}`)).status;
    assert.equal(await remove(bob, hers), 403);
    await anna(`DELETE /api/files/${name}`);
    assert.equal(await remove(bob, his), 403, "she has deleted that file");
    const [marker] = (await anna(`GET /api/versions?name=${name}`)).json.items;
    assert.deepEqual([await remove(anna, marker), await remove(bob, his)], [204, 204]);
    assert.equal((await order("GET /api/audit")).items[0].action, "version.delete");
    await bob(`DELETE /api/files/${name}`);
    assert.equal(await remove(bob, hers), 403, "deleting her file does not make it his");
  }));

Deno.test("the owner's kept versions survive a colleague's moves and deletions", () =>
  withShare(async ({ anna, bob, order }) => {
    await order("PATCH /api/buckets/anna", { versioning: "Enabled" });
    await put(anna, { "anna/study/sub/d": "d", "anna/study/out/e": "e" });
    await move(bob, "anna/study/a", "anna/study/renamed");
    await move(bob, "anna/study/sub/", "anna/study/other/");
    await move(bob, "anna/study/out/", "bob/out/");
    await move(bob, "anna/study/b", "bob/b");
    for (const name of ["a", "renamed", "other/d", "out/e", "b"]) {
      const path = `/api/versions?name=anna/study/${name}`;
      const { id } =
        (await anna(`GET ${path}`)).json.items.find((one: { cid?: string }) => one.cid) ??
          assert.fail(`${name} has no kept version`);
      assert.equal((await bob(`DELETE ${path}&id=${id}`)).status, 403, name);
    }
    for (const body of [{ versioning: "Suspended" }, { expireDays: 1 }]) {
      assert.equal((await bob("PATCH /api/buckets/anna", { body })).status, 403);
    }
  }));

Deno.test("a member cannot drop a bucket's kept versions by moving it into their own folder", () =>
  withOffice(async ({ bob, order }) => {
    await order("PATCH /api/buckets/team", { versioning: "Enabled" });
    await bob("POST /api/moves", { body: { from: "team/", to: "bob/team/", confirm: true } });
    const { items } = await order("GET /api/versions?name=team/offers/a.txt");
    assert.ok(items.some(({ cid }: { cid?: string }) => cid));
  }));

Deno.test("the owner lists and revokes a colleague's links, and others are told why not", () =>
  withShare(async ({ anna, bob, carl, link, stranger }) => {
    await share(anna, "carl");
    await bob("PUT /api/files/bob/own", { body: "own" });
    const own = await link(bob, { names: ["bob/own"] });
    const links = [
      await link(bob, { kind: "folder", names: ["anna/study/"] }),
      await link(bob, { names: ["anna/study/a"] }),
    ];
    assert.equal((await anna("GET /api/links")).json.items.length, 2);
    assert.match((await anna("GET /ui/links")).text, /Created by.*bob/s);
    assert.equal((await anna(`DELETE /api/links/${own.id}`)).status, 404);
    for (const { id, url } of links) {
      assert.match((await carl(`DELETE /api/links/${id}`)).text, /only its creator/);
      assert.equal((await anna(`DELETE /api/links/${id}`)).status, 204);
      assert.ok((await stranger(`GET ${url}`)).status >= 400);
    }
  }));

Deno.test("an heir has the powers of the owner, and passes them on", () =>
  withShare(async ({ add, admin, bob, carl, link, order }) => {
    const dora = await add("dora");
    await bob("DELETE /api/files/anna/study/a");
    const { id } = await link(bob, { kind: "folder", names: ["anna/study/"] });
    await order("DELETE /api/users/anna?folder=keep&heir=carl");
    assert.equal((await carl(`DELETE /api/links/${id}`)).status, 204);
    assert.equal((await carl("DELETE /api/trash?prefix=anna/")).json.files, 1);
    assert.ok((await share(carl, "dora", "read")).status < 300);
    assert.ok((await share(carl, "bob", "none")).status < 300);
    assert.equal((await bob("GET /api/files/anna/study/b")).status, 403);

    const moved = await carl("POST /api/moves", { body: { from: "anna/study/", to: "carl/s/" } });
    assert.equal(moved.status, 200, moved.text);
    assert.ok((await share(carl, "dora", "none", "carl/s")).status < 300, "it is still a share");

    assert.deepEqual((await order("GET /api/users/carl")).inherited, ["anna/"]);
    assert.match((await admin("GET /ui/person?name=carl")).text, /carl has inherited anna\//);
    await order("PATCH /api/users/dora", { suspended: true });
    assert.match((await admin("DELETE /api/users/carl?folder=keep&heir=dora")).text, /suspended/);
    await order("PATCH /api/users/dora", { suspended: false });
    await order("DELETE /api/users/carl?folder=keep&heir=dora");
    const inherited = async () => (await dora("GET /api/me")).json.inherited;
    assert.deepEqual(await inherited(), ["carl/", "anna/"]);
    await order("PATCH /api/users/dora", { grants: [{ folder: "anna", access: "read" }] });
    assert.deepEqual(await inherited(), ["carl/"]);
  }));

Deno.test("an heir's ownership ends permanently when a new user takes the folder", () =>
  withShare(async ({ add, bob, carl, order }) => {
    const dora = await add("dora");
    const addAnna = () =>
      order("POST /api/users", { name: "anna", takesFolder: true, formerAccess: "keep" });
    await order("DELETE /api/users/anna?folder=keep&heir=carl");
    await addAnna();
    await order("DELETE /api/users/anna?folder=keep&heir=bob");
    assert.deepEqual((await bob("GET /api/me")).json.inherited, ["anna/"]);
    assert.equal((await share(carl, "dora", "read")).status, 403);

    await addAnna();
    await order("DELETE /api/users/bob?folder=keep&heir=dora");
    assert.equal((await dora("GET /api/files/anna/study/a")).status, 403);
  }));

Deno.test("an owner revokes a link that also has other files, and does not get its address", () =>
  withOffice(async ({ anna, bob, carl, link, stranger }) => {
    const names = ["bob/1", "bob/2", "bob/3", "anna/study/a"];
    for (const name of names) {
      await (name.startsWith("bob") ? bob : anna)(`PUT /api/files/${name}`, { body: name });
    }
    await anna("PUT /api/rights", { body: { folder: "anna/study", user: "bob", access: "read" } });
    const { id, url } = await link(bob, { names });
    const [listed] = (await anna("GET /api/links")).json.items;
    assert.deepEqual([listed.id, listed.url, listed.names], [id, "", ["anna/"]]);
    assert.match((await anna("GET /ui/links")).text, /anna\/ and other users.{1,6} files/);
    assert.equal((await anna(`GET /ui/links?id=${id}`)).status, 404);
    assert.deepEqual((await carl("GET /api/links")).json.items, []);
    assert.equal((await carl(`DELETE /api/links/${id}`)).status, 404);
    assert.equal((await anna(`DELETE /api/links/${id}`)).status, 204);
    assert.equal((await stranger(`GET ${url}`)).status, 403);
  }));

Deno.test("a shared folder stays visible when all of its files expire", () =>
  withOffice(async ({ anna, carl, order, ports }) => {
    for (const folder of ["work", "private"]) await anna(`MKCOL /dav/anna/${folder}/`);
    await anna("PUT /api/files/anna/work/a", { body: "a" });
    await anna("PUT /api/rights", {
      body: { folder: "anna/work/", user: "carl", access: "write" },
    });
    await order("PATCH /api/buckets/anna?force=1", { expireDays: 20 });
    const later = { ...ports, now: () => Date.now() + 31 * 86_400_000 };
    await expireIn(later, { bucket: "anna", signal: new AbortController().signal });
    assert.equal((await carl("GET /api/files/anna/work/a")).status, 404);
    assert.equal((await anna("GET /api/files/anna/private/?view=info")).status, 404);
    assert.equal((await carl("PROPFIND /dav/anna/work/", { headers: { depth: "0" } })).status, 207);
  }));

Deno.test("a drive can write to a shared folder whose marker was deleted", () =>
  withOffice(async ({ anna, carl }) => {
    await anna("MKCOL /dav/anna/work/");
    await anna("PUT /api/rights", {
      body: { folder: "anna/work/", user: "carl", access: "write" },
    });
    assert.equal((await anna("DELETE /api/files/anna/work/")).status, 204);
    assert.equal((await carl("PUT /dav/anna/work/sub/a", { body: "a" })).status, 409);
    assert.equal((await carl("PUT /dav/anna/work/a", { body: "a" })).status, 201);
  }));

/**
 * Ways for bob to put the content of anna's file `sub/d` at bob/x/d, without the file's history.
 * The test then moves bob/x/ into anna's folder and undoes the move, which must not purge anna's
 * content.
 */
const detours: Record<string, (office: Office) => Promise<unknown>> = {
  async "overwriting and renaming it"({ bob }) {
    await put(bob, { "anna/study/sub/d": "junk" });
    await move(bob, "anna/study/sub/d", "anna/study/x/d");
    await move(bob, "anna/study/x/", "bob/x/");
  },
  async "deleting it and renaming its folder"({ bob }) {
    await bob("DELETE /api/files/anna/study/sub/d");
    await move(bob, "anna/study/sub/", "anna/study/x/");
    await move(bob, "anna/study/x/", "bob/x/");
  },
  "merging it with a copy": ({ bob }) => put(bob, { "bob/x/d": "hers" }),
};

for (const [how, prepare] of Object.entries(detours)) {
  Deno.test(`a colleague's Undo does not purge the owner's file after ${how}`, () =>
    withShare(async (office) => {
      const { anna, bob } = office;
      await put(anna, { "anna/study/sub/d": "hers", "anna/study/sub/e": "e" });
      const { cid } = (await anna("GET /api/files/anna/study/sub/d?view=versions")).json;
      await prepare(office);
      const body = new URLSearchParams("pick=bob/x/&into=anna/study");
      const { text } = await postForm(bob, "/ui/forms/files/move", body);
      await bob("DELETE /api/files/anna/study/sub/d?moved=1&to=anna/study/x/d");
      assert.match(
        (await sendForm(bob, { page: text, action: "/ui/forms/files/undo" })).text,
        /moved back/,
      );
      const kept = await Promise.all(
        ["sub", "x"].map((folder) => textOf(anna, `anna/study/${folder}/d?view=versions`)),
      );
      assert.ok(kept.join().includes(cid), kept.join());
    }));
}
