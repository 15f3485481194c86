// What people see under the old name of a renamed file or folder, and who may follow it.

import assert from "node:assert/strict";
import * as v from "valibot";
import { renameFolder } from "../../shared/names/own_names.ts";
import { MovedClock } from "../pool/stories/moved_clock.ts";
import { withCommandLine, withOffice } from "./office.ts";
import { moment, move, names, put, restore, share } from "./past_steps.ts";
import type { Ask } from "./team.ts";
import { postForm, uploadBody } from "./html_forms.ts";

Deno.test("a folder's readers follow its old name, but not a file's private one", () =>
  withOffice(async ({ anna, bob, carl }) => {
    await put(bob, { "bob/fire-carl/a": "a", "bob/complaint": "c" });
    await share(bob, "bob/fire-carl/", "anna");
    await move(bob, "bob/fire-carl/", "bob/review/");
    await move(bob, "bob/complaint", "bob/review/b");
    const follows = (ask: Ask) =>
      Promise.all([
        "/ui/files?prefix=bob/fire-carl/",
        "/ui/file?name=bob/fire-carl/a",
        "/ui/files/location?folder=bob/fire-carl/&since=1",
        "/api/moves?folder=bob/fire-carl/&at=1",
        "/ui/file?name=bob/complaint",
      ].map(async (path) => {
        const { headers, json } = await ask(`GET ${path}`);
        return /review/.test(headers.get("location") ?? JSON.stringify(json));
      }));
    assert.deepEqual(await follows(bob), [true, true, true, true, true]);
    assert.deepEqual(await follows(anna), [true, true, true, true, false]);
    assert.deepEqual(await follows(carl), [false, false, false, false, false]);
    // A request for a renamed folder's old path must return the new path, even if the user can read
    // only the new path. Clients of 0.6.0 rely on this.
    await share(bob, "bob/review/", "carl");
    assert.deepEqual(await follows(carl), [true, true, true, true, false]);
  }));

Deno.test("the forms of an open page follow the rename of its folder", () =>
  withOffice(async ({ anna, bob, endpoint }) => {
    await move(bob, "team/offers/", "team/quotes/");
    for (const form of ["text", "folder"]) {
      const body = new URLSearchParams({ folder: "team/offers/", name: "new" });
      const { location } = await postForm(anna, `/ui/forms/files/${form}`, body);
      assert.match(location ?? "", /team%2Fquotes%2Fnew/);
    }
    const body = uploadBody("team/offers/", new File(["late"], "late.txt"));
    const headers = { authorization: `Bearer ${anna.key.secret}` };
    const url = `${endpoint}/ui/forms/files/upload`;
    await (await fetch(url, { method: "POST", headers, body })).text();
    assert.equal((await anna("GET /api/files/team/quotes/late.txt")).text, "late");
  }));

Deno.test("Recent shows a file's rename once, and an editor's rename as a save", () =>
  withOffice(async ({ bob }) => {
    await put(bob, { "bob/a": "a", "bob/doc": "old", "bob/doc.tmp": "new" });
    await move(bob, "bob/a", "bob/b");
    await move(bob, "team/offers/a.txt", "bob/in/a.txt");
    await bob("POST /api/moves", { body: { from: "bob/doc.tmp", to: "bob/doc", replace: true } });
    const { text } = await bob("GET /ui/part/recent");
    const lines = text.match(/<b>You<.*?<\/p>/g)?.map((line) => line.replace(/<.*?>/g, ""));
    assert.deepEqual(lines, [
      "You saved doc in My files",
      "You moved a.txt to My files/in",
      "You renamed a file to b in My files",
    ]);
  }));

Deno.test("a trace that a wrong clock dated reaches neither the new name nor a later folder", async () => {
  using clock = new MovedClock();
  await withOffice(async ({ bob, carl, order }) => {
    clock.aheadMs = 600_000;
    await move(bob, "team/offers/a.txt", "bob/private.txt");
    clock.aheadMs = 0;
    await move(bob, "team/offers/", "team/quotes/");
    const grants = ["team/offers/", "team/quotes/"].map((folder) => ({ folder, access: "read" }));
    await order("PATCH /api/users/carl", { grants });
    assert.deepEqual(await names(carl, "trash"), []);
    assert.deepEqual(await names(bob, "trash"), ["team/offers/a.txt"]);
  });
});

Deno.test("a deletion is dated after a rename even while another rename record is corrupt", async () => {
  using clock = new MovedClock();
  await withOffice(async ({ bob, carl, order, ports: { own } }) => {
    clock.aheadMs = 30_000;
    await move(bob, "team/offers/", "team/quotes/");
    clock.aheadMs = 0;
    await order("PATCH /api/users/carl", { grants: [{ folder: "team/offers/", access: "write" }] });
    const corrupt = { folder: renameFolder, shape: v.object({}) };
    await own.change(corrupt, { id: "corrupt", edit: () => ({}) });
    await order("PUT /api/files/team/offers/new", "n");
    await order("DELETE /api/files/team/offers/new");
    await own.remove(corrupt, "corrupt");
    assert.deepEqual(await names(carl, "trash"), ["team/offers/new"]);
  });
});

Deno.test("a subfolder that left while its parent had another name keeps its name in the past", () =>
  withOffice(async ({ bob }) => {
    await put(bob, { "bob/a/sub/x": "x", "bob/a/y": "y" });
    const at = await moment();
    await move(bob, "bob/a/", "bob/b/");
    await move(bob, "bob/b/sub/", "bob/c/");
    await move(bob, "bob/b/", "bob/a/");
    await move(bob, "bob/c/", "bob/b/sub/");
    assert.deepEqual(await names(bob, `files?prefix=bob/&at=${at}`), ["bob/a/sub/x", "bob/a/y"]);
  }));

Deno.test("a past view finds a moved file after a slower node has renamed its new folder", async () => {
  using clock = new MovedClock();
  await withOffice(async ({ bob }) => {
    await put(bob, { "bob/a/x": "x", "bob/a/y": "y" });
    const at = await moment();
    clock.aheadMs = 5_000;
    const { cid } = (await bob("GET /api/files/bob/a/x?view=info")).json;
    await bob(`PUT /api/files/bob/b/x?from=${cid}&formerly=bob/a/x`);
    clock.aheadMs = 10_000;
    await bob("DELETE /api/files/bob/a/x?moved=1&to=bob/b/x");
    clock.aheadMs = 0;
    for (const [from, to] of ["bc", "ab", "bd"]) await move(bob, `bob/${from}/`, `bob/${to}/`);
    assert.deepEqual(await names(bob, `files?prefix=bob/d/&at=${at}`), ["bob/d/x", "bob/d/y"]);
  });
});

Deno.test("the trash and sharing pages of a folder follow its rename", () =>
  withOffice(async ({ anna, bob, carl }) => {
    await put(bob, { "bob/draft/a": "a", "bob/draft/b": "b" });
    await share(bob, "bob/draft/", "anna");
    await bob("DELETE /api/files/bob/draft/b");
    await move(bob, "bob/draft/", "bob/review/");
    for (const [ask, follows] of [[bob, true], [anna, true], [carl, false]]) {
      const { headers } = await ask("GET /ui/trash?prefix=bob/draft/");
      assert.equal(/bob%2Freview/.test(headers.get("location") ?? ""), follows);
      assert.equal(
        /bob%2Freview/.test((await ask("GET /ui/sharing?name=bob/draft/")).text),
        follows,
      );
    }
  }));

Deno.test("a bookmarked past view follows a rename, but only for the folder's readers", () =>
  withOffice(async ({ anna, bob, carl }) => {
    await put(bob, { "bob/draft/plan.txt": "a" });
    await share(bob, "bob/draft/", "anna");
    const bookmark = `GET /ui/past?prefix=bob/draft/&name=bob/draft/plan.txt&at=${await moment()}`;
    await move(bob, "bob/draft/", "bob/review/");
    const { status, text } = await anna(`GET ${(await anna(bookmark)).headers.get("location")}`);
    assert.equal(status, 200);
    assert.match(text, /plan\.txt/);
    assert.equal((await carl(bookmark)).status, 403);
  }));

Deno.test("ls reads FOLDER/@TIME as a time for a user who can read only a subfolder", () =>
  withOffice((office) =>
    withCommandLine({ ...office, person: office.anna }, async ({ run }) => {
      await put(office.bob, { "team/secret": "s" });
      const { said } = await run("ls", `team/@${new Date(await moment()).toISOString()}`);
      assert.match(said, /offers/);
      assert.doesNotMatch(said, /secret/);
    })
  ));

Deno.test("a new file is not shown as shared by the link of a deleted file with its name", () =>
  withOffice(async ({ bob, link }) => {
    const isShared = async () => /1 link/.test((await bob("GET /ui/files?prefix=bob/")).text);
    await put(bob, { "bob/a": "public" });
    await link(bob, { names: ["bob/a"], follow: true });
    assert.ok(await isShared());
    await bob("DELETE /api/files/bob/a");
    await put(bob, { "bob/a": "private" });
    assert.ok(!await isShared());
  }));

Deno.test("a subfolder that was merged back into its parent is restored from the folder above", () =>
  withOffice(async ({ admin, order }) => {
    await put(admin, { "t/a/b/x": "x", "t/a/y": "y" });
    const at = await moment();
    await move(admin, "t/a/b/", "c/");
    await order("POST /api/moves", { from: "c/", to: "t/a/", replace: true });
    assert.deepEqual(await names(admin, `files?prefix=t/a/&at=${at}`), ["t/a/x", "t/a/y"]);
    await restore(admin, { folder: "t/", at });
    assert.deepEqual(await names(admin, "files?prefix=t/"), ["t/a/b/x", "t/a/y"]);
  }));
