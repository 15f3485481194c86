// What a restore checks first: who would gain access, the quota, and names that would clash.

import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { type Office, statusFor, withCommandLine, withOffice } from "./office.ts";
import { moment, move, names, put, restore, share, textOf } from "./past_steps.ts";
import { postForm, submit } from "./html_forms.ts";

Deno.test("a restore that would show files to others needs a confirmation", () =>
  withOffice(async ({ bob, link }) => {
    await put(bob, { "bob/beta/margin": "secret", "bob/open/x": "x", "bob/open/y": "y" });
    const at = await moment();
    await move(bob, "bob/beta/", "bob/internal/");
    await move(bob, "bob/open/x", "bob/x");
    await bob("DELETE /api/files/bob/open/y");
    await put(bob, { "bob/beta/offer": "offer", "bob/open/z": "z" });
    await moment();
    for (const one of ["bob/beta/", "bob/open/"]) await link(bob, { kind: "folder", names: [one] });
    await share(bob, "bob/open/", "carl");
    const refused = await bob("POST /api/undo", { body: { folder: "bob", at } });
    assert.equal(refused.status, 409);
    assert.deepEqual(
      refused.json.obstacles.map((line: string) => line.replace(/link \S+/, "link")),
      [
        "link of bob shows the folder (bob/beta/)",
        "user carl may write (bob/open/)",
        "link of bob shows the folder (bob/open/)",
      ].map((line) => `the restored files would be exposed: ${line}`),
    );
    assert.equal(await statusFor(bob, "bob/beta/margin"), 404);
    assert.match(
      (await bob(`GET /ui/undo?folder=bob/&at=${at}`)).text,
      /user carl.*name="confirm"/s,
    );
    await restore(bob, { folder: "bob", at, confirm: true });
    assert.equal(await textOf(bob, "bob/beta/margin"), "secret");
  }));

/** Bob deletes or replaces three secrets, creates a link to their folder, and deletes `d/seen`. */
async function linkedAfterDeletion({ bob, link }: Office): Promise<void> {
  await put(bob, { "bob/d/a": "secret", "bob/d/b": "secret", "bob/d/c": "secret" });
  for (const name of ["a", "b"]) await bob(`DELETE /api/files/bob/d/${name}`);
  await put(bob, { "bob/d/c": "cleaned", "bob/d/seen": "seen" });
  const { items: [{ replacedAt }] } = (await bob("GET /api/files/bob/d/c?view=versions")).json;
  await until("a later time", () => Date.now() > replacedAt + 5, { everyMs: 1 });
  await link(bob, { kind: "folder", names: ["bob/d/"] });
  await share(bob, "bob/d/", "carl");
  await moment();
  await bob("DELETE /api/files/bob/d/seen");
}

Deno.test("the API keeps files in the trash that a newer link would show, until confirmed", () =>
  withOffice(async (office) => {
    const { bob, anna } = office;
    await linkedAfterDeletion(office);
    const { files, taken, unconfirmed, obstacles } = (await bob("POST /api/trash")).json;
    assert.deepEqual([files, taken.sort(), unconfirmed.sort()], [1, ["bob/d/a", "bob/d/b"], taken]);
    assert.match(obstacles[0], /^the restored .*: user carl may write \(bob\/d\/\)$/);
    assert.match(obstacles[1], /^the restored .* of bob shows the folder \(bob\/d\/\)$/);
    assert.equal((await anna("GET /api/trash/obstacles?name=bob/d/a&at=0")).status, 403);
    assert.equal((await bob("POST /api/trash?confirm=1")).json.files, 2);
  }));

Deno.test("a link that a rename brings to another folder's trash counts as newer", () =>
  withOffice(async ({ bob, link }) => {
    await put(bob, { "bob/draft/a": "a", "bob/draft/b": "b", "bob/final/prices": "secret" });
    await link(bob, { kind: "folder", names: ["bob/draft/"] });
    await moment();
    await bob("DELETE /api/files/bob/draft/b");
    await move(bob, "bob/draft/", "bob/review/");
    assert.equal((await bob("POST /api/trash?prefix=bob/review/")).json.files, 1);
    await bob("DELETE /api/files/bob/final/prices");
    await moment();
    await move(bob, "bob/review/", "bob/final/");
    const { unconfirmed } = (await bob("POST /api/trash?prefix=bob/final/")).json;
    assert.deepEqual(unconfirmed, ["bob/final/prices"]);
  }));

Deno.test("an older link counts for the versions and trash that were moved into its folder", () =>
  withOffice(async ({ bob, link }) => {
    await put(bob, { "bob/open/own": "old" });
    await link(bob, { kind: "folder", names: ["bob/open/"] });
    await moment();
    await put(bob, { "bob/offer": "margin", "bob/d/plan": "margin", "bob/d/pay": "pay" });
    const at = await moment();
    await put(bob, { "bob/offer": "new", "bob/d/plan": "new", "bob/open/own": "new" });
    await bob("DELETE /api/files/bob/d/pay");
    await moment();
    for (const [from, to] of [["offer", "open/draft"], ["open/draft", "open/offer"]]) {
      await move(bob, `bob/${from}`, `bob/${to}`);
    }
    await move(bob, "bob/open/own", "bob/open/mine");
    await move(bob, "bob/d/", "bob/open/d/");
    await move(bob, "bob/open/", "bob/shown/");
    for (const [name, count] of Object.entries({ offer: 1, "d/plan": 1, mine: 0 })) {
      const { items } = (await bob(`GET /api/files/bob/shown/${name}?view=versions`)).json;
      const query = `name=bob/shown/${name}&at=${items[0].replacedAt}`;
      const { obstacles } = (await bob(`GET /api/trash/obstacles?${query}`)).json;
      assert.equal(obstacles.length, count, name);
    }
    const undo = await bob("POST /api/undo", { body: { folder: "bob/shown/d", at } });
    assert.match(undo.json.obstacles.join(), /shows the folder/);
    const { unconfirmed } = (await bob("POST /api/trash?prefix=bob/shown/d/")).json;
    assert.deepEqual(unconfirmed, ["bob/shown/d/pay"]);
  }));

Deno.test("a moved link counts as newer even if its files take the names of the deleted ones", () =>
  withOffice(async ({ bob, link }) => {
    await put(bob, { "bob/draft/prices": "public", "bob/final/prices": "secret" });
    await link(bob, { kind: "folder", names: ["bob/draft/"] });
    await moment();
    await bob("DELETE /api/files/bob/final/prices");
    await move(bob, "bob/draft/", "bob/final/");
    const [{ replacedAt }] =
      (await bob("GET /api/files/bob/final/prices?view=versions")).json.deleted;
    const { json } = await bob(`GET /api/trash/obstacles?name=bob/final/prices&at=${replacedAt}`);
    assert.match(json.obstacles.join(), /shows the folder \(bob\/final\/\)/);
  }));

Deno.test("a moved link keeps its date if the target has trash only outside its folder", () =>
  withOffice(async ({ bob, link }) => {
    await put(bob, { "bob/a/sub/seen": "seen", "bob/a/sub/kept": "kept", "bob/b/other": "other" });
    await link(bob, { kind: "folder", names: ["bob/a/sub/"] });
    await moment();
    for (const name of ["a/sub/seen", "b/other"]) await bob(`DELETE /api/files/bob/${name}`);
    await move(bob, "bob/a/", "bob/b/");
    assert.equal((await bob("POST /api/trash?prefix=bob/b/sub/")).json.files, 1);
  }));

Deno.test("a restore needs no confirmation after public access was only narrowed", () =>
  withOffice(async ({ admin, order }) => {
    await put(admin, { "site/a": "a", "site/b": "b" });
    await order("PATCH /api/buckets/site", { public: "public" });
    await moment();
    await admin("DELETE /api/files/site/a");
    await order("PATCH /api/buckets/site", { public: "download" });
    assert.equal((await order("POST /api/trash?prefix=site/")).files, 1);
  }));

Deno.test("the dashboard asks before it restores a file that a newer link would show", () =>
  withOffice(async (office) => {
    const { bob } = office;
    await linkedAfterDeletion(office);
    const [{ cid }] = (await bob("GET /api/files/bob/d/c?view=versions")).json.items;
    const forms = {
      a: ["/ui/forms/trash/restore", "pick=bob/d/a"],
      b: ["/ui/forms/trash/restore-all", "prefix=bob/"],
      c: ["/ui/forms/file/restore", `name=bob/d/c&cid=${cid}&replicas=1`],
    };
    for (const [name, [path, fields]] of Object.entries(forms)) {
      const asked = await postForm(bob, path, new URLSearchParams(fields));
      assert.equal(asked.status, 409, name);
      assert.notEqual(await textOf(bob, `bob/d/${name}`), "secret");
      assert.match(asked.text, /shows the folder/);
      await submit(bob, asked.text, path);
      assert.equal(await textOf(bob, `bob/d/${name}`), "secret");
    }
  }));

Deno.test("the command line asks before it restores a file that a newer link would show", () =>
  withOffice((office) =>
    withCommandLine({ ...office, person: office.bob }, async ({ run, answers }) => {
      await linkedAfterDeletion(office);
      for (const name of ["bob/d/a", "bob/d/c"]) {
        await assert.rejects(run("restore", name), /Nothing was restored; use --yes/);
      }
      const { said, complaints } = await run("trash", "--restore", "bob/d");
      assert.match(said + complaints, /restored 1 file.*shows the folder.*kept in the trash/);
      await run("restore", "--yes", "bob/d/a");
      answers.push("y", "y");
      assert.match((await run("restore", "bob/d/")).said, /restored 1 file/);
      await run("restore", "bob/d/c");
      for (const name of "abc") assert.equal(await textOf(office.bob, `bob/d/${name}`), "secret");
    })
  ));

Deno.test("a file that returns into a renamed folder does not get that folder's share unasked", () =>
  withOffice(async ({ bob }) => {
    await put(bob, { "bob/draft/margin": "secret", "bob/draft/offer": "offer" });
    const at = await moment();
    await move(bob, "bob/draft/margin", "bob/margin");
    await move(bob, "bob/draft/", "bob/final/");
    await share(bob, "bob/final/", "carl");
    for (const folder of ["bob/", "bob/final/"]) {
      assert.deepEqual((await bob(`GET /api/undo?folder=${folder}&at=${at}`)).json.obstacles, [
        "the restored files would be exposed: user carl may write (bob/final/)",
      ]);
    }
  }));

Deno.test("a restore checks the quota first, and warns of clashing names", () =>
  withOffice(async ({ bob, order }) => {
    const files = { "bob/d/Report": "1", "bob/d/plan": "2", "bob/d/É/a": "3", "bob/d/case": "4" };
    await put(bob, files);
    const at = await moment();
    for (const name of Object.keys(files).slice(0, 3)) await bob(`DELETE /api/files/${name}`);
    await put(bob, { "bob/d/report": "5", "bob/d/plan/a": "6", "bob/d/é/b": "7" });
    await move(bob, "bob/d/case", "bob/d/CASE");
    const plan = async (more = "") =>
      (await bob(`GET /api/undo?folder=bob/d/&at=${at}${more}`)).json;
    assert.equal((await plan()).warnings.length, 3);
    assert.deepEqual((await plan()).obstacles, (await plan()).warnings, "as in 0.6.0");
    assert.deepEqual((await plan("&trash-newer=1")).warnings, []);
    const fromTrash = (await bob("POST /api/trash?prefix=bob/d/")).json;
    assert.deepEqual([fromTrash.files, fromTrash.taken.length], [0, 3]);
    const { cid } = (await bob("GET /api/files/bob/d/Report?view=versions")).json.items[0];
    assert.match(
      (await bob(`PUT /api/files/bob/d/Report?from=${cid}`)).text,
      /conflict with bob.d.report/,
    );

    await order("PATCH /api/users/bob", { quota: 5 });
    assert.match((await plan()).refusal, /quota/);
    const body = { folder: "bob/d", at, confirm: true };
    assert.equal((await bob("POST /api/undo", { body })).status, 507);
    await restore(bob, { folder: "bob/d", at, trashNewer: true });
    assert.deepEqual(await names(bob, "files?prefix=bob/d/"), Object.keys(files).sort());
  }));

Deno.test("of two deleted files with clashing names, the trash restores one", () =>
  withOffice(async ({ bob }) => {
    await put(bob, { "bob/d/a": "1", "bob/d/A": "2" });
    for (const name of ["a", "A"]) await bob(`DELETE /api/files/bob/d/${name}`);
    const { files, taken } = (await bob("POST /api/trash?prefix=bob/d/")).json;
    assert.deepEqual([files, taken.length], [1, 1]);
  }));

Deno.test("a restore warns of public access that began after its time", () =>
  withOffice(async ({ admin, order }) => {
    await put(admin, { "site/margin": "secret", "site/x": "x" });
    await order("PATCH /api/buckets/site", { trashDays: 20 });
    const before = await moment();
    await admin("DELETE /api/files/site/margin");
    await order("PATCH /api/buckets/site", { public: "download" });
    const after = await moment();
    await put(admin, { "site/x": "edited" });
    await order("PATCH /api/buckets/site", { trashDays: 25 });
    const warnings = async (at: number) =>
      (await order(`GET /api/undo?folder=site/&at=${at}`)).obstacles;
    assert.deepEqual(await warnings(before), [
      "the restored files would be exposed: anyone can read (site/)",
    ]);
    assert.deepEqual(await warnings(after), []);
  }));

Deno.test("a restore that would only empty a folder warns, and the dashboard asks", () =>
  withOffice(async ({ bob }) => {
    await put(bob, { "bob/draft/a": "a", "bob/kept/a": "a" });
    const at = await moment();
    await move(bob, "bob/draft/a", "bob/final/a");
    await put(bob, { "bob/kept/new": "new" });
    const body = { folder: "bob/final", at, trashNewer: true };
    const { json } = await bob(`GET /api/undo?folder=bob/final&at=${at}&trash-newer=1`);
    assert.match(json.warnings[0], /all files of bob\/final\/ to the trash/);
    assert.match((await bob(`GET /ui/undo?folder=bob/final/&at=${at}`)).text, /name="confirm"/);
    await restore(bob, { ...body, folder: "bob/kept" });
    await restore(bob, body);
    assert.deepEqual(await names(bob, "files?prefix=bob/"), ["bob/kept/a"]);
  }));

Deno.test("a restore merges no folder into a newer one, and names the shares that stay", () =>
  withOffice(async ({ bob }) => {
    await put(bob, { "bob/draft/a": "a" });
    await share(bob, "bob/draft/", "carl");
    const at = await moment();
    await move(bob, "bob/draft/", "bob/final/");
    await put(bob, { "bob/final/k": "of final", "bob/draft/k": "of the new draft" });
    const { json } = await bob(`GET /api/undo?folder=bob/&at=${at}`);
    assert.deepEqual(
      [json.folders, json.warnings],
      [
        [],
        ["this would not move back with the files to bob/draft/: user carl may write (bob/final/)"],
      ],
    );
    const kept = { from: "bob/final/", to: "bob/draft/", reason: "its old name is in use" };
    assert.deepEqual(json.keptFolders, [kept]);
    await restore(bob, { folder: "bob", at, confirm: true });
    const all = await names(bob, "files?prefix=bob/");
    assert.deepEqual(all, ["bob/draft/a", "bob/draft/k", "bob/final/k"]);
    const texts = await Promise.all(all.map((name) => textOf(bob, name)));
    assert.deepEqual(texts, ["a", "of the new draft", "of final"]);
  }));

Deno.test("a restore warns that the shares of swapped folders do not follow their files", () =>
  withOffice(async ({ bob }) => {
    await put(bob, { "bob/a/1": "1", "bob/b/2": "2" });
    await share(bob, "bob/a/", "carl");
    const at = await moment();
    for (const [from, to] of ["at", "ba", "tb"]) await move(bob, `bob/${from}/`, `bob/${to}/`);
    const { obstacles } = (await bob(`GET /api/undo?folder=bob/&at=${at}`)).json;
    assert.deepEqual(obstacles.toReversed(), [
      "this would not move back with the files to bob/a/: user carl may write (bob/b/)",
      "the restored files would be exposed: user carl may write (bob/b/)",
    ]);
  }));

Deno.test("restore brings back a version that a suspended bucket has replaced", () =>
  withOffice((office) =>
    withCommandLine(office, async ({ run }) => {
      const { admin, order } = office;
      const name = "team/a";
      await order("PATCH /api/buckets/team", { versioning: "Enabled" });
      await put(admin, { [name]: "kept" });
      await order("PATCH /api/buckets/team", { versioning: "Suspended" });
      await moment();
      await put(admin, { [name]: "first" });
      const at = await moment();
      await put(admin, { [name]: "second" });
      await admin(`DELETE /api/files/${name}`);
      await run("restore", name);
      assert.equal(await textOf(admin, name), "second");
      const restoreFirst = () => run("restore", `${name}@${new Date(at).toISOString()}`);
      await restoreFirst();
      await assert.rejects(restoreFirst(), /no other version at that time/);
      assert.equal(await textOf(admin, name), "first");
      await run("restore", name);
      assert.equal(await textOf(admin, name), "second");
    })
  ));

Deno.test("a restore to a time before a share asks only about files that it never showed", () =>
  withOffice(async ({ bob }) => {
    await put(bob, { "bob/seen/a": "first", "bob/seen/b": "b", "bob/unseen/a": "secret" });
    const at = await moment();
    await put(bob, { "bob/unseen/a": "cleaned" });
    await moment();
    await share(bob, "bob/", "carl");
    await moment();
    await put(bob, { "bob/seen/a": "second" });
    await bob("DELETE /api/files/bob/seen/b");
    const obstaclesIn = async (folder) =>
      (await bob(`GET /api/undo?folder=${folder}&at=${at}`)).json.obstacles;
    assert.deepEqual(await obstaclesIn("bob/seen/"), []);
    assert.deepEqual(await obstaclesIn("bob/unseen/"), [
      "the restored files would be exposed: user carl may write (bob/)",
    ]);
  }));
