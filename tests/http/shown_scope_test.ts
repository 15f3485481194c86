// An action of the dashboard covers what its page showed, and a member can free held space.

import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { consentIn, postForm, sendForm } from "./html_forms.ts";
import { type Office, withOffice } from "./office.ts";
import { type Ask, asking } from "./team.ts";

async function store({ order }: Office, ...names: string[]): Promise<void> {
  for (const name of names) await order(`PUT /api/files/${name}`, crypto.randomUUID());
}

const below = async (office: Office, prefix: string) =>
  (await office.names()).filter((name) => name.startsWith(prefix) && !name.endsWith("/"));

Deno.test('"Select all" spares later arrivals, but not a file that was saved again', async () => {
  for (const query of ["prefix=box/", "prefix=box/&q=txt"]) {
    await withOffice(async (office) => {
      await store(office, "box/a.txt", "box/b.txt", "box/old/c.txt");
      const { text: page } = await office.admin(`GET /ui/files?${query}`);
      const shownAt = Date.now() + 2;
      await until("the clock to move", () => Date.now() > shownAt, { everyMs: 1 });
      await store(office, "box/b.txt", "box/late.txt", "box/new/d.txt");
      const edits = { all: "box/" };
      await sendForm(office.admin, { page, action: "/ui/forms/files/delete", edits });
      assert.deepEqual(await below(office, "box/"), ["box/late.txt", "box/new/d.txt"], query);
    });
  }
});

Deno.test("a merge asks first, and Undo moves back only what has moved", () =>
  withOffice(async (office) => {
    const names = ["one/x/a", "one/x/both", "two/x/b", "two/x/both"];
    await store(office, ...names);
    const all = async () => [...await below(office, "one/"), ...await below(office, "two/")];
    const move = { folder: "one/", pick: "one/x/", into: "two/" };
    const asked = await postForm(office.admin, "/ui/forms/files/move", move);
    assert.match(asked.text, /Merge the folders\? Already there: two\/x\//);
    assert.deepEqual(await all(), names);
    const moved = await postForm(office.admin, "/ui/forms/files/move", move, { accepts: true });
    assert.deepEqual(await all(), ["one/x/both", "two/x/a", "two/x/b", "two/x/both"]);
    await sendForm(office.admin, { page: moved.text, action: "/ui/forms/files/undo" });
    assert.deepEqual(await all(), names);
  }));

Deno.test("a half-done move of files can be undone", () =>
  withOffice(async (office) => {
    await store(office, "box/p/a", "box/q/a");
    const move = { folder: "box/", pick: ["box/p/a", "box/q/a"], into: "box/to/" };
    const { text: page } = await postForm(office.admin, "/ui/forms/files/move", move);
    assert.match(page, /1 file was moved/);
    await sendForm(office.admin, { page, action: "/ui/forms/files/undo" });
    assert.deepEqual(await below(office, "box/"), ["box/p/a", "box/q/a"]);
  }));

Deno.test("a restore from an outdated page asks before it replaces a newer save", () =>
  withOffice(async ({ admin, order }) => {
    const read = async () => (await admin("GET /api/files/a.txt")).text;
    for (const text of ["first", "second"]) await order("PUT /api/files/a.txt", text);
    const { text: page } = await admin("GET /ui/file?name=a.txt");
    await order("PUT /api/files/a.txt", "third");
    const form = { page, action: "/ui/forms/file/restore" };
    assert.ok(consentIn((await sendForm(admin, form)).text));
    assert.equal(await read(), "third");
    await sendForm(admin, { ...form, accepts: true });
    assert.equal(await read(), "first");
  }));

Deno.test("a password of spaces does not create a link without a password", () =>
  withOffice(async (office) => {
    await store(office, "a.txt");
    const { text: page } = await office.admin("GET /ui/links");
    const create = (password: string) =>
      sendForm(office.admin, {
        page,
        action: "/ui/forms/links/create",
        edits: { name: "a.txt", password },
      });
    assert.match((await create("  ")).text, /not only spaces/);
    assert.match((await create("open sesame now ")).text, /with its password/);
  }));

Deno.test("the editor follows a renamed file, and offers a deleted one again", () =>
  withOffice(async (office) => {
    const { admin } = office;
    await store(office, "box/old.txt");
    const { text: page } = await admin("GET /ui/edit?name=box/old.txt");
    const rename = { folder: "box/", pick: "box/old.txt", as: " new.txt " };
    await postForm(admin, "/ui/forms/files/rename", rename);
    const { headers } = await admin("GET /ui/edit?name=box/old.txt");
    assert.equal(headers.get("location"), "/ui/edit?name=box%2Fnew.txt");
    await sendForm(admin, { page, action: "/ui/forms/file/save", edits: { text: "mine" } });
    assert.deepEqual(await below(office, "box/"), ["box/new.txt"]);
    assert.equal((await admin("GET /api/files/box/new.txt")).text, "mine");
    await office.order("DELETE /api/files/box/new.txt");
    assert.match((await admin("GET /ui/edit?name=box/new.txt")).text, /data-draft=.*box\/new\.txt/);
  }));

Deno.test("a file from the trash is still by its author", () =>
  withOffice(async ({ anna, bob, admin }) => {
    await bob("PUT /api/files/team/offers/bobs", { body: "b" });
    await anna("DELETE /api/files/team/offers/bobs");
    await postForm(anna, "/ui/forms/trash/restore", {
      prefix: "team/offers/",
      pick: "team/offers/bobs",
    });
    assert.equal((await admin("GET /api/files/team/offers/bobs?view=info")).json.by, "bob");
  }));

Deno.test("a member's new folder for an upload link is created in her home, after a question", () =>
  withOffice(async ({ anna }) => {
    const edits = { kind: "upload", name: "Inbox" };
    const form = { page: "/ui/links", action: "/ui/forms/links/create", edits };
    assert.match((await sendForm(anna, form)).text, /anna\/Inbox\/ does not exist yet/);
    await sendForm(anna, { ...form, accepts: true });
    assert.deepEqual((await anna("GET /api/links")).json.items[0].names, ["anna/Inbox/"]);
  }));

/** A member who has deleted enough files for a hold. */
async function afterMassDeletion({ add, endpoint, stranger, admin }: Office) {
  const login = { name: "dora", password: "correct horse battery" };
  const key = await add(login.name, login);
  for (let at = 0; at < 100; at++) await key(`PUT /api/files/dora/${at}`, { body: `${at}` });
  for (let at = 0; at < 100; at++) await key(`DELETE /api/files/dora/${at}`);
  // This fixture runs no watch, but a request to accept a change first scans the folder.
  await admin("DELETE /api/holds?folder=dora&change=none");
  const { headers } = await stranger("POST /login", { body: new URLSearchParams(login) });
  const cookie = headers.getSetCookie().map((one) => one.split(";")[0]).join("; ");
  const [hold] = (await key("GET /api/holds")).json.items;
  return {
    key,
    browser: asking(endpoint, { cookie, origin: endpoint }),
    release: `${hold.id} dora/`,
  };
}

const holdCount = async (ask: Ask) => (await ask("GET /api/holds")).json.items.length;

for (const [page, action] of [["/ui/space", "space/purge"], ["/ui/trash", "trash/empty"]]) {
  Deno.test(`${page} names a hold, and its purge releases it only for a browser login`, () =>
    withOffice(async (office) => {
      const { key, browser, release } = await afterMassDeletion(office);
      const form = { page, action: `/ui/forms/${action}` };
      const trash = async () => (await key("GET /api/trash?limit=200")).json.items.length;
      assert.match(
        (await browser(`GET ${page}`)).text,
        /100 deleted files \(190 B\).*That was me/s,
      );
      assert.doesNotMatch((await key(`GET ${page}`)).text, /That was me/);
      await sendForm(key, { ...form, edits: { release } });
      assert.match((await sendForm(browser, form)).text, /[Kk]ept 100 files/);
      assert.deepEqual([await trash(), await holdCount(key)], [100, 1]);
      await sendForm(browser, { ...form, edits: { release } });
      assert.deepEqual([await trash(), await holdCount(key)], [0, 0]);
    }));
}

Deno.test("restoring the last of one's own deleted files ends their hold", () =>
  withOffice(async (office) => {
    const { browser } = await afterMassDeletion(office);
    await postForm(browser, "/ui/forms/trash/restore", { prefix: "dora/", pick: "dora/1" });
    assert.equal(await holdCount(browser), 1);
    await postForm(browser, "/ui/forms/trash/restore-all", { prefix: "dora/" });
    assert.equal(await holdCount(browser), 0);
  }));
