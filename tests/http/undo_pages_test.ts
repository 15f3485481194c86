// The past and its restore on the dashboard and in the API, for admins and members.

import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { postForm, sendForm, stamped, submit } from "./html_forms.ts";
import { type Office, withCommandLine, withOffice } from "./office.ts";
import { type Ask, asking, withTeam } from "./team.ts";
import { fixedRetention } from "../fixed_retention.ts";

/** A time after all earlier changes, and before all later ones. */
async function moment(): Promise<number> {
  const at = Date.now() + 1;
  await until("the clock to move", () => Date.now() > at, { everyMs: 1 });
  return at;
}

function form(ask: Ask, path: string, fields: Record<string, string>): ReturnType<Ask> {
  return ask(`POST ${path}`, { body: stamped(fields) });
}

/** This fixture runs no watch, but a request to accept a change first scans the folder. */
async function look(admin: Ask, folder: string): Promise<void> {
  assert.equal((await admin(`DELETE /api/holds?folder=${folder}&change=none`)).status, 404);
}

async function wipe({ bob, order }: Office): Promise<number> {
  for (let at = 0; at < 100; at++) await order(`PUT /api/files/team/${at}.txt`, `text ${at}`);
  const before = await moment();
  for (let at = 0; at < 100; at++) await bob(`DELETE /api/files/team/${at}.txt`);
  return before;
}

Deno.test("a member sees and restores the past of the folders that are theirs", () =>
  withOffice(async ({ anna, carl, order }) => {
    const at = await moment();
    await order("PUT /api/files/team/offers/a.txt", "junk");
    const iso = new Date(at).toISOString();
    assert.equal((await anna(`GET /api/files/team/offers/a.txt?at=${iso}`)).text, "a.txt");
    assert.equal((await anna(`GET /ui/preview/team/offers/a.txt?at=${at}`)).text, "a.txt");
    assert.equal((await anna(`GET /api/files?at=${at}`)).json.items.length, 2);
    assert.deepEqual((await carl(`GET /api/files?at=${at}`)).json.items.filter(isOfTeam), []);
    assert.equal((await anna("GET /api/files?at=yesterday")).status, 422);
    for (const path of ["/api/files/team/offers/a.txt?", "/api/files?prefix=team/&"]) {
      assert.equal((await carl(`GET ${path}at=${at}`)).status, 403, path);
    }
    const page = await anna(`GET /ui/past?prefix=team/offers/&at=${at}&name=team/offers/a.txt`);
    assert.match(page.text, /offers had 2 files.*Restore this folder.*<iframe/s);
    assert.equal((await anna("POST /api/undo", { body: { folder: "team", at } })).status, 403);
    const begun = await form(anna, "/ui/forms/undo/restore", {
      folder: "team/offers/",
      at: String(at),
    });
    const job = `GET ${begun.headers.get("location")}`;
    await until("the restore", async () => /Restored 1 file\./.test((await anna(job)).text));
    const { json: { by, size } } = await anna("GET /api/files/team/offers/a.txt?view=info");
    assert.deepEqual([by, size], ["anna", 5]);
  }));

Deno.test("a harmless change gets a calm notice, and only an admin purges or accepts it", () =>
  withOffice(async (office) => {
    const { admin, anna, bob } = office;
    const before = await wipe(office);
    assert.match(
      (await postForm(bob, "/ui/forms/trash/empty", { prefix: "team/" })).text,
      /Kept 100 files/,
    );
    await look(admin, "team");
    const told = /100 files in team\/ were deleted by bob/;
    const files = (await bob("GET /ui/files?prefix=team/")).text;
    assert.match(files, told);
    assert.doesNotMatch(files, /notice is-risk|That was me/, "it is not his folder");
    assert.doesNotMatch((await anna("GET /ui/files")).text, told, "she has only a part of it");
    const dora = await office.add("dora", { grants: [{ folder: "team", access: "write" }] });
    assert.doesNotMatch((await dora("GET /ui/files?prefix=team/")).text, told, "she is no owner");
    await sendForm(bob, { page: files, action: "/ui/forms/undo/dismiss" });
    assert.doesNotMatch((await bob("GET /ui/files?prefix=team/")).text, told);
    assert.match((await admin("GET /ui/files?prefix=team/")).text, told);
    const times = await bob("GET /ui/part/times?prefix=team/");
    assert.ok(Number(/at=(\d+)"[^>]*>\s*Before/.exec(times.text)?.[1]) >= before, times.text);
    const plan = await admin("GET /ui/undo?folder=team/");
    assert.match(plan.text, /Always accept mass changes.*Restore 100 files.*Revoke this key/s);

    assert.match((await admin("GET /ui/trash")).text, /A hold protects .*100 deleted files/);
    await anna("PUT /api/files/anna/unrelated", { body: "text" });
    await anna("DELETE /api/files/anna/unrelated");
    const trash = (await admin("GET /ui/trash")).text;
    const heldRows = [...trash.matchAll(/<tr data-held.*?value="([^"]*)"/g)];
    assert.deepEqual(heldRows.map(([, name]) => name), ["team/"]);
    assert.match(trash, /if-held-picked/);
    assert.doesNotMatch((await admin("GET /ui/trash?q=unrelated")).text, /if-held-picked/);
    assert.match(trash, /name="held"/);
    assert.match(
      (await postForm(admin, "/ui/forms/trash/empty", { prefix: "team/" })).text,
      /Kept 100/,
    );
    assert.equal((await admin("DELETE /api/trash?prefix=team/")).json.held, 100);
    assert.equal((await bob("DELETE /api/trash?prefix=team/&held=1")).status, 403);
    const noTrash = await admin("PATCH /api/buckets/team?force=1", { body: { trashDays: 0 } });
    assert.match(noTrash.text, /Release the hold first/);
    await withCommandLine(office, async ({ run }) => {
      await assert.rejects(run("trash", "--empty", "--force", "team"), /100 files.*with --held/);
      await assert.rejects(run("trash", "--empty", "--held", "team"), /confirm with --force/);
    });
    assert.equal((await admin("DELETE /api/trash?prefix=team/&limit=10&held=1")).json.files, 10);
    const [entry] = (await admin("GET /api/audit")).json.items;
    assert.match(`${entry.action} ${entry.detail}`, /^trash.purge 10 files.*10 despite a hold$/);

    assert.equal((await form(bob, "/ui/forms/undo/accept", { folder: "team/" })).status, 403);
    await form(admin, "/ui/forms/undo/accept", { folder: "team/", always: "1" });
    assert.deepEqual((await admin("GET /api/holds")).json.items, []);
    assert.equal((await admin("GET /api/buckets/team")).json.hold, false);
    assert.equal((await admin("DELETE /api/trash?prefix=team/&limit=200")).json.files, 90);
  }));

Deno.test("one page revokes the attacker's key, restores their changes and releases the hold", () =>
  withOffice(async ({ admin, anna, bob, order }) => {
    for (let at = 0; at < 100; at++) await order(`PUT /api/files/team/${at}.txt`, `text ${at}`);
    await moment();
    for (let at = 0; at < 100; at++) {
      await bob(`PUT /api/files/team/${at}.txt`, { body: `\0\x01 ciphertext ${at}` });
    }
    await anna("PUT /api/files/team/offers/a.txt", { body: "her edit" });
    await look(admin, "team");
    const banner = (await admin("GET /ui/files")).text;
    assert.match(banner, /notice is-risk.*by bob.*look encrypted.*Recover/s);
    const [{ id: change }] = (await admin("GET /api/holds")).json.items;
    const [place, path] = [{ folder: "team/", change }, `/ui/undo?folder=team/&change=${change}`];
    assert.match(
      (await admin(`GET ${path}`)).text,
      /1\. Stop.*Revoke this key.*2\. Choose.*3\. Preview.*by anna.*will be kept.*4\. Release/s,
    );
    const revoked = await sendForm(admin, { page: path, action: "/ui/forms/undo/revoke" });
    assert.match(revoked.text, /The key was revoked/);
    assert.equal((await bob("GET /api/me")).status, 401);
    assert.match((await admin(`GET ${path}`)).text, /no longer works/);
    const recovery = { page: path, action: "/ui/forms/undo/recover" };
    const unticked = await sendForm(admin, { ...recovery, edits: { in: [] } });
    assert.match(`${unticked.status} ${unticked.text}`, /^422 .*Select at least one folder/s);
    const begun = await submit(admin, revoked.text, recovery.action);
    const page = async () => (await admin(`GET ${begun.headers.get("location")}`)).text;
    await until("the restore", async () => /was undone.*Restored 100 files/s.test(await page()));
    assert.equal((await admin("GET /api/files/team/7.txt")).text, "text 7");
    assert.equal((await admin("GET /api/files/team/offers/a.txt")).text, "her edit");
    await form(admin, "/ui/forms/undo/accept", place);
    assert.equal((await admin(`GET ${path}`)).status, 303);
  }));

Deno.test("the recovery page offers each key that took part in an attack", () =>
  withOffice(async (office) => {
    const { admin, bob, order } = office;
    for (let at = 0; at < 100; at++) await order(`PUT /api/files/team/${at}.txt`, `text ${at}`);
    const second = await order("POST /api/users/bob/keys", { label: "desktop" });
    for (let at = 0; at < 100; at++) {
      const headers: Record<string, string> = at % 3 === 0
        ? { authorization: `Bearer ${second.secret}` }
        : {};
      await bob(`PUT /api/files/team/${at}.txt`, { body: `\0\x01 ciphertext ${at}`, headers });
    }
    await look(admin, "team");
    const { json } = await admin("GET /api/holds");
    assert.deepEqual(new Set(json.items[0].keyIds), new Set([bob.key.id, second.id]));
    const reader = await office.add("dora", { grants: [{ folder: "team", access: "read" }] });
    assert.deepEqual((await reader("GET /api/holds")).json.items[0].keyIds, []);
    await withCommandLine({ ...office, person: bob }, async ({ run }) => {
      assert.match((await run("holds")).said, RegExp(`to revoke +skyring key revoke ${second.id}`));
    });
    const place = { folder: "team/", change: json.items[0].id };
    const page = async () => (await admin(`GET /ui/undo?folder=team/&change=${place.change}`)).text;
    assert.match(await page(), /Revoke desktop/);
    await submit(admin, await page(), "/ui/forms/undo/revoke", { key: bob.key.id });
    assert.match(await page(), /It used the key .*desktop.*Revoke this key/s);
    await submit(admin, await page(), "/ui/forms/undo/revoke", { key: second.id });
    assert.match(await page(), /no longer works/);
  }));

Deno.test('"That was me" works with a browser login, and not with a key', () =>
  withOffice(async ({ add, endpoint, stranger, admin }) => {
    const login = { name: "dora", password: "correct horse battery" };
    const key = await add(login.name, login);
    for (let at = 0; at < 100; at++) await key(`PUT /api/files/dora/${at}`, { body: `${at}` });
    for (let at = 0; at < 100; at++) await key(`DELETE /api/files/dora/${at}`);
    await look(admin, "dora");
    const cookie = (await stranger("POST /login", { body: new URLSearchParams(login) })).headers
      .getSetCookie()
      .map((one) => one.split(";")[0]).join("; ");
    const browser = asking(endpoint, { cookie, origin: endpoint });
    assert.match((await browser("GET /ui/undo?folder=dora/")).text, /That was me/);
    assert.doesNotMatch((await key("GET /ui/undo?folder=dora/")).text, /That was me/);
    const place = { folder: "dora/", change: (await key("GET /api/holds")).json.items[0].id };
    assert.equal((await form(key, "/ui/forms/undo/accept", place)).status, 403);
    assert.equal((await key("DELETE /api/holds?folder=dora")).status, 403);
    assert.equal((await form(browser, "/ui/forms/undo/accept", place)).status, 303);
    assert.equal((await key("DELETE /api/trash?limit=200")).json.files, 100);
  }));

function isOfTeam({ name }: { name: string }): boolean {
  return name.startsWith("team/");
}

Deno.test("the plan names the authors, and the form undoes the changes of one", () =>
  withOffice(async ({ admin, anna, bob }) => {
    const at = await moment();
    await anna("PUT /api/files/team/offers/a.txt", { body: "junk" });
    await bob("PUT /api/files/team/offers/sub/b.txt", { body: "edit" });
    const query = `folder=team/&at=${at}`;
    assert.match((await admin(`GET /ui/undo?${query}`)).text, /Undo only anna.*Undo only bob/s);
    const page = await bob(`GET /ui/undo?${query}&by=anna`);
    assert.match(page.text, /by anna; will be undone.*by bob[^;]*; will be kept.*value="anna"/s);
    assert.equal((await admin(`GET /api/undo?${query}&by=ana`)).json.isAuthorFound, false);
    assert.equal(
      (await admin("POST /api/undo", { body: { folder: "team", at, by: "" } })).status,
      422,
    );
    const begun = await form(bob, "/ui/forms/undo/restore", {
      folder: "team/",
      at: String(at),
      by: "anna",
    });
    const job = `GET ${begun.headers.get("location")}`;
    await until("the restore", async () => /Restored 1 file\./.test((await bob(job)).text));
    assert.equal((await bob("GET /api/files/team/offers/a.txt")).text, "a.txt");
    assert.equal((await bob("GET /api/files/team/offers/sub/b.txt")).text, "edit");
  }));

Deno.test("Undo of a move does not purge a held file, even for an admin", () =>
  withOffice(async (office) => {
    const { admin, order } = office;
    await wipe(office);
    await look(admin, "team");
    await order("PUT /api/files/carl/10.txt", "moved by mistake");
    const fields = { folder: "carl/", pick: "carl/10.txt", into: "team/" };
    const moved = await postForm(admin, "/ui/forms/files/move", fields);
    const { text } = await sendForm(admin, { page: moved.text, action: "/ui/forms/files/undo" });
    assert.match(text, /1 file was moved back\./);
    assert.equal((await order("GET /api/trash?prefix=team/10.txt")).items.length, 1);
  }));

Deno.test("a busy folder's timeline says that it is partial, and links to the rest", () =>
  withTeam(async ({ admin, ports: { pool } }) => {
    assert.doesNotMatch((await admin("GET /ui/part/times?prefix=team/")).text, /Only the last/);
    for (let at = 0; at < 500; at++) {
      await pool.push(new Blob(["x"]).stream(), { name: `team/${at}.txt` });
      await pool.remove(`team/${at}.txt`);
    }
    const { text } = await admin("GET /ui/part/times?prefix=team/");
    const href = /Only the last 3 days were checked\.\s+<a href="([^"]+)"/.exec(text)?.[1];
    assert.ok(href, text);
    const complete = await admin(`GET ${href.replaceAll("&amp;", "&")}`);
    assert.match(complete.text, /class="mark mark-change"/);
    assert.doesNotMatch(complete.text, /Only the last/);
  }, { retention: fixedRetention(30 * 86_400_000) }));
