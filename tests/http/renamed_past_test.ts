// The past of a folder after renames, and what a new colleague learns of it.

import assert from "node:assert/strict";
import { fileKey } from "../../shared/files/file_record.ts";
import { keepFolder } from "../../server/engine/files/folder_marks.ts";
import { type Office, statusFor, withOffice } from "./office.ts";
import {
  dropPermissionTimes,
  moment,
  move,
  names,
  put,
  restore,
  share,
  textOf,
} from "./past_steps.ts";
import { renameRecords } from "../../server/engine/jobs/folders/rename_records.ts";
import { postForm } from "./html_forms.ts";

/** Bob's folder `draft`, shared with Carl, loses a file and is renamed twice. */
async function renamedTwice({ bob }: Office): Promise<number> {
  await put(bob, { "bob/draft/a": "good", "bob/draft/gone": "gone", "bob/draft/sub/b": "b" });
  await share(bob, "bob/draft/", "carl");
  const at = await moment();
  await bob("DELETE /api/files/bob/draft/gone");
  await move(bob, "bob/draft/", "bob/review/");
  await put(bob, { "bob/review/a": "bad", "bob/review/new": "new" });
  await move(bob, "bob/review/", "bob/final/");
  return at;
}

Deno.test("a file that returns to the old name of its folder keeps its versions", () =>
  withOffice(async ({ bob }) => {
    await put(bob, { "bob/draft/a": "first", "bob/draft/b": "b" });
    await put(bob, { "bob/draft/a": "second" });
    await move(bob, "bob/draft/", "bob/final/");
    await move(bob, "bob/final/a", "bob/draft/a");
    await move(bob, "bob/draft/a", "bob/a");
    const { json } = await bob("GET /api/files/bob/a?view=versions");
    assert.deepEqual(json.items.map(({ size }) => size), ["first".length]);
  }));

Deno.test("a file keeps a version that an earlier folder also had under its new name", () =>
  withOffice(async (office) => {
    const { bob, carl } = office;
    await put(bob, { "bob/draft/a": "first", "bob/draft/b": "b" });
    await put(bob, { "bob/draft/a": "second" });
    await move(bob, "bob/draft/", "bob/final/");
    await move(bob, "bob/final/a", "bob/elsewhere");
    await move(bob, "bob/elsewhere", "bob/draft/a");
    await share(bob, "bob/draft/", "carl");
    await dropPermissionTimes(office, "carl");
    const sizes = async (ask, name) =>
      (await ask(`GET /api/files/${name}?view=versions`)).json.items.map(({ size }) => size);
    assert.deepEqual(await sizes(carl, "bob/draft/a"), ["first".length]);
    await move(bob, "bob/draft/a", "bob/draft/c");
    assert.deepEqual(await sizes(carl, "bob/draft/c"), ["first".length]);
  }));

Deno.test("a version that a file brought follows its folder, and a later folder cannot read it", () =>
  withOffice(async (office) => {
    const { bob, carl } = office;
    await put(bob, { "bob/draft/a": "earlier file", "bob/x": "first" });
    await put(bob, { "bob/x": "second" });
    await bob("DELETE /api/files/bob/draft/a");
    await move(bob, "bob/x", "bob/draft/a");
    await put(bob, { "bob/draft/b": "b" });
    await bob("DELETE /api/files/bob/draft/a");
    await move(bob, "bob/draft/", "bob/final/");
    await put(bob, { "bob/draft/a": "new" });
    await share(bob, "bob/draft/", "carl");
    await dropPermissionTimes(office, "carl");
    assert.deepEqual((await carl("GET /api/files/bob/draft/a?view=versions")).json.items, []);
    const { items, deleted } = (await bob("GET /api/files/bob/final/a?view=versions")).json;
    assert.deepEqual([items.length, deleted.length], [2, 1]);
  }));

Deno.test("the past and the trash follow a folder through several renames", () =>
  withOffice(async (office) => {
    const { bob, carl } = office;
    const at = await renamedTwice(office);
    const then = ["bob/final/a", "bob/final/gone", "bob/final/sub/b"];
    assert.deepEqual(await names(carl, `files?prefix=bob/final/&at=${at}`), then);
    assert.deepEqual(await names(carl, `files?at=${at}`), then);
    assert.equal(await textOf(carl, `bob/final/gone?at=${at}`), "gone");
    assert.equal(await textOf(bob, `bob/draft/gone?at=${at}`), "gone");
    assert.deepEqual(
      await names(bob, `files?prefix=bob/&at=${at}`),
      then.map((name) => name.replace("final", "draft")),
    );
    for (const ask of [bob, carl]) assert.deepEqual(await names(ask, "trash"), ["bob/final/gone"]);
    assert.match((await carl("GET /ui/part/times?prefix=bob/final/")).text, /2 files/);
    await restore(carl, { folder: "bob/final", at, trashNewer: true });
    assert.deepEqual(await names(carl, "files?prefix=bob/final/"), then);
    assert.equal(await textOf(carl, "bob/final/a"), "good");
  }));

Deno.test("what a restore took from a renamed file follows the folder's trash", () =>
  withOffice(async ({ bob, carl }) => {
    await put(bob, { "bob/draft/a": "good" });
    await share(bob, "bob/draft/", "carl");
    const at = await moment();
    await move(bob, "bob/draft/a", "bob/draft/b");
    await put(bob, { "bob/draft/b": "edited" });
    const edited = await moment();
    await restore(bob, { folder: "bob/draft/", at });
    await move(bob, "bob/draft/", "bob/final/");
    assert.deepEqual(await names(carl, "trash?prefix=bob/final/"), ["bob/final/b"]);
    assert.equal(await textOf(bob, `bob/draft/b?at=${edited}`), "edited");
    await restore(carl, { folder: "bob/final/", at: edited });
    assert.equal(await textOf(carl, "bob/final/b"), "edited");
  }));

Deno.test("a new folder with the old name shows nothing of the renamed one, even in a hold", () =>
  withOffice(async (office) => {
    const { anna, bob, admin } = office;
    for (let at = 0; at < 100; at++) await put(bob, { [`bob/many/${at}`]: `${at}` });
    for (let at = 0; at < 100; at++) await bob(`DELETE /api/files/bob/many/${at}`);
    await bob("DELETE /api/trash?prefix=bob/many/&limit=1");
    assert.equal((await admin("GET /api/holds")).json.items.length, 1);
    const at = await renamedTwice(office);
    const { cid } = (await bob("GET /api/files/bob/final/gone?view=versions")).json.items[0];
    await put(bob, { "bob/draft/a": "other" });
    await share(bob, "bob/draft/", "anna");
    const past = (await anna(`GET /api/files?prefix=bob/draft/&at=${at}`)).json;
    assert.deepEqual([past.items, past.unknown, past.withheld], [[], [], 0]);
    assert.equal(await statusFor(anna, `bob/draft/a?at=${at}`), 404);
    assert.deepEqual((await anna("GET /api/trash?prefix=bob/draft/&limit=1")).json, {
      items: [],
      next: null,
    });
    assert.deepEqual((await anna("GET /api/files/bob/draft/a?view=versions")).json.items, []);
    const body = new URLSearchParams({ name: "bob/draft/gone", cid, replicas: "1" });
    const { status, text } = await postForm(anna, "/ui/forms/file/restore", body);
    assert.deepEqual([status, text.includes(cid)], [404, true], "the content is unknown to her");
    await move(anna, "bob/draft/a", "anna/a");
    assert.deepEqual((await anna("GET /api/files/anna/a?view=versions")).json.items, []);
    await restore(anna, { folder: "bob/draft", at });
    assert.deepEqual(await names(anna, "files?prefix=bob/draft/"), []);
  }));

Deno.test("a name that a folder had between two renames shows nothing of its trash", () =>
  withOffice(async ({ anna, bob, admin }) => {
    await put(bob, { "bob/draft/a": "a", "bob/draft/gone": "gone" });
    await bob("DELETE /api/files/bob/draft/gone");
    await move(bob, "bob/draft/", "bob/review/");
    await move(admin, "bob/review/", "archive/");
    await put(bob, { "bob/review/new": "new" });
    await share(bob, "bob/review/", "anna");
    assert.deepEqual(await names(anna, "trash?prefix=bob/review/"), []);
    assert.ok((await names(bob, "trash?prefix=bob/review/")).includes("bob/review/gone"));
    const { items } = (await admin("GET /api/trash?prefix=archive/")).json;
    assert.deepEqual(items.map(({ name, headers }) => [name, headers]), [
      ["archive/gone", undefined],
    ]);
  }));

Deno.test("the trash of a rename by release 0.5.0 moves when somebody looks at it", () =>
  withOffice(async (office) => {
    const { bob, carl } = office;
    const { ports } = office.ports.pool as FixturePool;
    // That release writes no scopes, and leaves the trash.
    const { pending } = ports.renames;
    ports.renames.pending = () => Promise.resolve([]);
    const { moveTrash } = office.ports.pool;
    office.ports.pool.moveTrash = () => Promise.resolve(null);
    const at = await renamedTwice(office);
    for (const { id } of (await office.ports.own.list(renameRecords, { limit: 2 })).items) {
      const edit = (record) => ({ ...record, isScoped: false, trashMovedUntil: 0 });
      await office.ports.own.change(renameRecords, { id, edit });
    }
    [ports.renames.pending, office.ports.pool.moveTrash] = [pending, moveTrash];
    await put(bob, { "bob/draft/gone": "of a new folder" });
    assert.equal(await textOf(carl, `bob/final/gone?at=${at}`), "gone");
    assert.equal(ports.catalog.getAny(fileKey("bob/final/gone")), undefined);
    assert.equal((await carl("POST /api/trash?prefix=bob/final/")).json.files, 1);
    assert.equal(await textOf(carl, "bob/final/gone"), "gone");
    assert.deepEqual((await bob("GET /api/files/bob/draft/gone?view=versions")).json.items, []);
    assert.deepEqual(await ports.renames.pending(), []);
  }));

Deno.test("a restore of the parent renames folders back, with their shares, links and trash", () =>
  withOffice(async (office) => {
    const { bob, carl, link, attached, stranger } = office;
    await put(bob, { "bob/old/a": "old", "bob/old/in/c": "c" });
    const at = await renamedTwice(office);
    const { url } = await link(bob, { kind: "folder", names: ["bob/final/"] });
    await move(bob, "bob/old/in/", "bob/old/inner/");
    await move(bob, "bob/old/", "bob/draft/");
    assert.equal(await textOf(bob, `bob/draft/a?at=${at}`), "old");
    const { json: plan } = await bob(`GET /api/undo?folder=bob/&at=${at}`);
    assert.deepEqual(plan.folders, [
      { from: "bob/draft/inner/", to: "bob/draft/in/" },
      { from: "bob/draft/", to: "bob/old/" },
      { from: "bob/final/", to: "bob/draft/" },
    ]);
    await restore(bob, { folder: "bob", at, trashNewer: true, confirm: true });
    assert.deepEqual(
      await names(bob, "files?prefix=bob/"),
      await names(bob, `files?prefix=bob/&at=${at}`),
    );
    assert.deepEqual(
      [await textOf(carl, "bob/draft/a"), await textOf(bob, "bob/old/a")],
      ["good", "old"],
    );
    assert.deepEqual(await attached("bob/final/"), []);
    assert.equal((await stranger(`GET ${url.replace(/\/$/, "")}/a`)).text, "good");
    assert.deepEqual(await names(carl, "trash"), ["bob/draft/new"]);
  }));

Deno.test("a restore by one author keeps a colleague's rename, and undoes the author's", () =>
  withOffice(async ({ anna, bob, admin }) => {
    await put(anna, { "team/offers/x/a": "a", "team/offers/x/b": "b" });
    const at = await moment();
    await put(anna, { "team/offers/x/a": "junk" });
    await anna("DELETE /api/files/team/offers/x/b");
    await move(anna, "team/offers/sub/", "team/offers/sub.locked/");
    await move(bob, "team/offers/x/", "team/offers/y/");
    await put(bob, { "team/offers/sub.locked/b.txt": "edit" });
    await restore(admin, { folder: "team", at, by: anna.key.id });
    const all = await names(bob, "files?prefix=team/");
    assert.deepEqual(all, ["a.txt", "sub/b.txt", "y/a", "y/b"].map((one) => `team/offers/${one}`));
    const texts = await Promise.all(all.map((name) => textOf(bob, name)));
    assert.deepEqual(texts, ["a.txt", "edit", "a", "b"]);
  }));

Deno.test("a new colleague learns neither the names nor the number of removed files", () =>
  withOffice(async ({ bob, carl, ports }) => {
    const secrets = { "bob/p/secret-1": "1", "bob/p/secret-2": "2", "bob/p/secret-3": "" };
    await put(bob, { ...secrets, "bob/p/secret/4": "4", "bob/p/plan": "old" });
    await keepFolder("bob/p/secret", ports.pool);
    const at = await moment();
    await move(bob, "bob/p/secret-1", "bob/private/1");
    await move(bob, "bob/p/secret/", "bob/private/secret/");
    for (const name of ["secret-2", "secret-3"]) await bob(`DELETE /api/files/bob/p/${name}`);
    await put(bob, { "bob/p/plan": "new" });
    await share(bob, "bob/p/", "carl");
    const list = `GET /api/files?prefix=bob/p/&at=${at}`;
    const { json } = await carl(list);
    assert.deepEqual([json.unknown, json.withheld], [["bob/p/plan"], 0]);
    const plan = async () => (await carl(`GET /api/undo?folder=bob/p/&at=${at}`)).json;
    assert.equal((await plan()).unknown.files, 1);
    await postForm(bob, "/ui/forms/space/purge", { folder: "bob/p/" });
    assert.ok((await bob(list)).json.unknown.includes("bob/p/secret-2"));
    assert.equal((await carl("GET /api/trash?prefix=bob/p/&limit=1")).json.next, null);
    const query = `prefix=bob/p/&folder=bob/p/&at=${at}`;
    for (const path of ["api/files", "api/undo", "ui/past", "ui/undo", "ui/trash", "ui/files"]) {
      const asked = path === "ui/files" || path === "ui/trash" ? "prefix=bob/p/" : query;
      assert.doesNotMatch(
        (await carl(`GET /${path}?${asked}`)).text,
        /bob\/p\/secret|>secret/,
        path,
      );
    }
    assert.doesNotMatch((await carl(`GET /api/undo?${query}&by=anna`)).text, /secret/);
    await put(carl, { "bob/p/secret-2": "mine", "bob/p/secret-3": "mine" });
    const reused = (await carl(list)).json;
    assert.deepEqual([reused.items, reused.unknown, reused.withheld], [[], ["bob/p/plan"], 0]);
    const { newer, authors } = await plan();
    assert.equal(newer.files, 2);
    assert.deepEqual(authors.find(({ by }: { by: string }) => by === "bob").undone.names, [
      "bob/p/plan",
    ]);
  }));

Deno.test("a member who moves a folder home cannot purge what others deleted in it", () =>
  withOffice(async ({ admin, add }) => {
    const dora = await add("dora", { grants: [{ folder: "proj/a", access: "write" }] });
    await put(admin, { "proj/a/sub/gone": "gone", "proj/a/sub/x": "x" });
    await admin("DELETE /api/files/proj/a/sub/gone");
    await move(dora, "proj/a/sub/", "dora/sub/");
    await dora("DELETE /api/trash");
    assert.equal((await admin("POST /api/trash?prefix=proj/a/sub/gone")).json.files, 1);
    assert.equal(await textOf(admin, "proj/a/sub/gone"), "gone");
  }));

Deno.test("a new colleague reads nothing that moves have left under a folder's former names", () =>
  withOffice(async (office) => {
    const { anna, bob, carl } = office;
    const files = { "bob/s/d/moved": "moved", "bob/s/d/gone": "gone", "bob/s/d/x": "old" };
    await put(bob, files);
    await share(bob, "bob/s/", "anna");
    const at = await moment();
    await move(bob, "bob/s/d/moved", "bob/private/moved");
    await bob("DELETE /api/files/bob/s/d/gone");
    await put(bob, { "bob/s/d/x": "new" });
    await move(bob, "bob/s/d/", "bob/d/");
    await postForm(bob, "/ui/forms/space/purge", { folder: "bob/d/" });
    // Access to a new folder with the old name adds nothing.
    for (const folder of ["bob/d/", "bob/s/d/"]) {
      await put(bob, { [`${folder}later`]: "later" });
      await share(bob, folder, "carl");
      await dropPermissionTimes(office, "carl");
      const { json } = await carl(`GET /api/files?prefix=bob/d/&at=${at}`);
      assert.deepEqual([json.items, json.unknown, json.withheld], [[], ["bob/d/x"], 2]);
      for (const name of ["moved", "gone", "x"]) {
        assert.equal(await statusFor(carl, `bob/d/${name}?at=${at}`), 404, name);
      }
      assert.deepEqual(await names(carl, "trash"), []);
    }
    for (const [name, text] of Object.entries(files)) {
      assert.equal(await textOf(anna, `${name}?at=${at}`), text);
    }
  }));

Deno.test("the trash restores no file of a renamed folder into a new, shared one", () =>
  withOffice(async ({ bob, carl }) => {
    await put(bob, { "bob/s/d/secret": "secret", "bob/s/d/open": "open" });
    await share(bob, "bob/s/", "anna");
    await move(bob, "bob/s/d/", "bob/d/");
    assert.equal((await bob("POST /api/trash?prefix=bob/s/d/open")).json.files, 1);
    await put(bob, { "bob/s/d/new": "new" });
    await share(bob, "bob/s/d/", "carl");
    await bob("DELETE /api/files/bob/s/d/new");
    for (const prefix of ["bob/s/d/", "bob/"]) {
      const { taken } = (await bob(`POST /api/trash?prefix=${prefix}`)).json;
      assert.deepEqual(taken, ["bob/s/d/secret"]);
    }
    assert.deepEqual(await names(carl, "files?prefix=bob/"), ["bob/s/d/new", "bob/s/d/open"]);
  }));

Deno.test("a member who moves a folder home does not learn the names that were purged in it", () =>
  withOffice(async ({ anna, bob }) => {
    await put(anna, { "anna/study/sub/secret": "secret", "anna/study/sub/x": "x" });
    const at = await moment();
    await anna("DELETE /api/files/anna/study/sub/secret");
    await anna("DELETE /api/trash");
    await share(anna, "anna/study/", "bob");
    await move(bob, "anna/study/sub/", "bob/sub/");
    const { json } = await bob(`GET /api/files?prefix=bob/sub/&at=${at}`);
    assert.deepEqual([json.unknown, json.withheld], [[], 1]);
    assert.doesNotMatch((await bob(`GET /api/undo?folder=bob/sub/&at=${at}`)).text, /secret/);
  }));

Deno.test("folders that were renamed from one name never get each other's past", () =>
  withOffice(async ({ bob }) => {
    // Only 20 of these names fit into the record of the renames.
    const day = (count: number) => `bob/${`${"x".repeat(230)}/`.repeat(4)}${count}/`;
    const times: number[] = [];
    for (let count = 0; count < 23; count++) {
      await put(bob, { [`bob/scans/${count}`]: `${count}` });
      times.push(await moment());
      await move(bob, "bob/scans/", day(count));
    }
    const past = (count: number, time: number) =>
      names(bob, `files?prefix=${day(count)}&at=${times[time]}`);
    assert.deepEqual(await past(2, 2), [`${day(2)}2`]);
    assert.deepEqual([await past(2, 0), await past(2, 1), await past(1, 1)], [[], [], []]);
    assert.deepEqual(await names(bob, `files?prefix=bob/&at=${times[0]}`), ["bob/scans/0"]);
  }));

Deno.test("a purged file is reported under its own name after another folder passed through", () =>
  withOffice(async ({ bob }) => {
    await put(bob, { "bob/old/b": "b" });
    const at = await moment();
    await bob("DELETE /api/files/bob/old/b");
    await bob("DELETE /api/trash?prefix=bob/");
    await put(bob, { "bob/open/a": "a" });
    await move(bob, "bob/open/", "bob/old/");
    await move(bob, "bob/old/", "bob/open/");
    assert.deepEqual((await bob(`GET /api/files?prefix=bob/&at=${at}`)).json.unknown, [
      "bob/old/b",
    ]);
  }));

Deno.test("a past view tells a subfolder from the folder that later took its name", () =>
  withOffice(async ({ bob }) => {
    await put(bob, { "bob/work/draft/a": "a", "bob/other/b": "b" });
    const first = await moment();
    await move(bob, "bob/work/draft/", "bob/work/old/");
    const second = await moment();
    await move(bob, "bob/work/old/", "bob/work/final/");
    await move(bob, "bob/other/", "bob/work/old/");
    await move(bob, "bob/work/", "bob/aside/");
    await move(bob, "bob/aside/", "bob/work/old/");
    const folder = "bob/work/old/";
    assert.deepEqual(await names(bob, `files?prefix=${folder}&at=${first}`), [`${folder}draft/a`]);
    assert.deepEqual(await names(bob, `files?prefix=${folder}&at=${second}`), [`${folder}old/a`]);
    await restore(bob, { folder, at: first });
    assert.deepEqual(await names(bob, "files?prefix=bob/"), [`${folder}draft/a`, `${folder}old/b`]);
  }));

Deno.test("access to a folder's new name does not reach the kept versions under its old one", () =>
  withOffice(async ({ bob, carl, order }) => {
    await put(bob, { "bob/a/open": "open" });
    await order("PATCH /api/buckets/bob", { versioning: "Enabled" });
    await put(bob, { "bob/a/sub/secret": "secret", "bob/a/single": "secret too" });
    const at = await moment();
    await put(bob, { "bob/a/sub/secret": "newer" });
    await move(bob, "bob/a/sub/", "bob/private/");
    await move(bob, "bob/a/single", "bob/private/single");
    await move(bob, "bob/a/", "bob/c/");
    await share(bob, "bob/c/", "carl");
    assert.deepEqual(await names(carl, `files?prefix=bob/c/&at=${at}`), ["bob/c/open"]);
    assert.doesNotMatch(
      (await carl(`GET /api/files?prefix=bob/c/&at=${at}`)).text,
      /secret|single/,
    );
    assert.equal((await carl(`GET /api/files/bob/c/single?at=${at}`)).status, 404);
    assert.equal(await textOf(bob, `bob/private/secret?at=${at}`), "secret");
    await restore(carl, { folder: "bob/c/", at, confirm: true });
    assert.deepEqual(await names(carl, "files?prefix=bob/c/"), ["bob/c/open"]);
  }));
