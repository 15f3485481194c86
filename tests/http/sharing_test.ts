// Members share from their own folders: who may, and what becomes of a share later.

import assert from "node:assert/strict";
import { type Office, rename, statusFor, withOffice } from "./office.ts";
import type { Ask } from "./team.ts";

const trip = "anna/trip/";
const file = `${trip}a.txt`;

function share(ask: Ask, right: object): ReturnType<Ask> {
  return ask("PUT /api/rights", { body: { folder: trip, user: "carl", access: "read", ...right } });
}

/** Anna has shared her folder trip/ with carl, to read. */
function withShare(use: (office: Office) => Promise<void>): Promise<void> {
  return withOffice(async (office) => {
    await office.anna(`PUT /api/files/${file}`, { body: "a" });
    await office.anna("PUT /api/files/anna/diary.txt", { body: "b" });
    assert.equal((await share(office.anna, {})).status, 204);
    await use(office);
  });
}

Deno.test("a member shares a folder with a user or a group, and ends that", () =>
  withShare(async ({ anna, bob, carl, order }) => {
    const put = async (ask: Ask) =>
      (await ask(`PUT /api/files/${trip}b.txt`, { body: "b" })).status;
    assert.deepEqual([await statusFor(carl, file), await put(carl)], [200, 403]);
    assert.equal(await statusFor(carl, "anna/diary.txt"), 403);
    await share(anna, { access: "write" });
    assert.equal(await put(carl), 201);
    await order("PATCH /api/groups/hr", { add: ["bob"] });
    await share(anna, { user: undefined, group: "hr" });
    assert.equal(await statusFor(bob, file), 200);
    await share(anna, { user: undefined, group: "hr", access: "none" });
    assert.equal((await share(carl, { access: "none" })).status, 204, "he leaves by himself");
    assert.deepEqual([await statusFor(bob, file), await statusFor(carl, file)], [403, 403]);
    const [last] = (await order("GET /api/audit")).items;
    assert.deepEqual([last.by, last.action, last.subject], ["carl", "folder.unshare", trip]);
  }));

Deno.test("nobody shares what is not theirs, or changes a right that an admin gave", () =>
  withShare(async ({ anna, bob, carl, keyOf, order, attached }) => {
    await share(anna, { access: "write" });
    await order("PATCH /api/users/bob", { grants: [{ folder: trip, access: "read" }] });
    const limited = await keyOf("anna", { folder: "anna" });
    const before = await attached("anna/");
    const cases: [Ask, object, number, RegExp][] = [
      [carl, { user: "bob", folder: `${trip}in` }, 403, /only from their own folder/],
      [carl, { user: "nobody" }, 403, /only from their own folder/],
      [anna, { folder: "team/offers" }, 403, /only from their own folder/],
      [anna, { folder: "annabel" }, 403, /only from their own folder/],
      [anna, { user: "bob", access: "write" }, 403, /an admin granted/],
      [anna, { user: "bob", access: "none" }, 403, /an admin granted/],
      [bob, { user: "bob", access: "none" }, 403, /an admin granted/],
      [bob, { access: "none" }, 403, /only from their own folder/],
      [limited, {}, 403, /restricted key/],
      [anna, { user: "anna", folder: "anna", access: "none" }, 422, /belongs to anna/],
      [anna, { user: "nobody" }, 404, /Cannot find user/],
      [anna, { folder: "anna/tirp" }, 404, /no such folder/],
      [anna, { folder: "anna", access: "none" }, 404, /no permission was granted/],
      [anna, { group: "office" }, 422, /one user or one group/],
      [anna, { folder: "/" }, 422, /specify a folder/],
    ];
    for (const [ask, right, status, why] of cases) {
      const answer = await share(ask, right);
      assert.match(answer.text, why, JSON.stringify(right));
      assert.equal(answer.status, status, answer.text);
    }
    assert.deepEqual(await attached("anna/"), before);
  }));

Deno.test("an admin switches sharing off: shares stay, and can still be ended", () =>
  withShare(async ({ anna, carl, admin, order }) => {
    assert.deepEqual((await anna("GET /api/sharing")).json, {
      isOn: true,
      users: [{ name: "bob" }, { name: "carl" }],
      groups: ["office"],
    });
    assert.equal((await anna("PUT /api/sharing", { body: { isOn: false } })).status, 403);
    await order("PUT /api/sharing", { isOn: false });
    assert.deepEqual((await anna("GET /api/sharing")).json, { isOn: false, users: [], groups: [] });
    assert.match((await share(anna, { access: "write" })).text, /disabled/);
    assert.equal((await share(admin, { user: "bob" })).status, 204);
    assert.equal(await statusFor(carl, file), 200);
    await share(anna, { access: "none" });
    assert.equal(await statusFor(carl, file), 403);
  }));

Deno.test("a share follows a rename, but never out of its owner's folder", () =>
  withShare(async ({ anna, carl, attached }) => {
    assert.equal((await rename(anna, { from: trip, to: "anna/old/rome/" })).status, 200);
    assert.equal(await statusFor(carl, "anna/old/rome/a.txt"), 200);
    const out = { from: "anna/old/rome/", to: "team/offers/rome/" };
    assert.match(
      (await rename(anna, out)).text,
      /would be removed, because you can share only from/,
    );
    assert.equal((await rename(anna, { ...out, confirm: true })).status, 200);
    assert.equal(await statusFor(carl, "team/offers/rome/a.txt"), 403);
    assert.deepEqual(await attached("anna/"), ["anna/ home folder of anna"]);
  }));

Deno.test("a share that an admin moves into another folder is the admin's right", () =>
  withShare(async ({ admin, bob, carl }) => {
    await rename(admin, { from: trip, to: "bob/trip/" });
    assert.equal(await statusFor(carl, "bob/trip/a.txt"), 200);
    assert.match(
      (await share(bob, { folder: "bob/trip", access: "none" })).text,
      /an admin granted/,
    );
  }));

Deno.test("a share stays with a kept folder, and ends with its holder or a drive's delete", () =>
  withShare(async ({ anna, carl, add, order, admin }) => {
    await order("DELETE /api/users/carl?folder=trash");
    const second = await add("carl", { takesFolder: true });
    assert.deepEqual([await statusFor(carl, file), await statusFor(second, file)], [401, 403]);
    await share(anna, {});
    await anna(`DELETE /dav/${trip}`);
    await anna(`PUT /api/files/${file}`, { body: "new" });
    assert.equal(await statusFor(second, file), 403);
    await share(anna, {});
    await order("DELETE /api/users/anna?folder=keep");
    assert.equal(await statusFor(second, file), 200);
    const again = await admin("POST /api/users", { body: { name: "anna", takesFolder: true } });
    assert.match(again.text, /existing access or settings: user carl may read/);
  }));

Deno.test("the shares of a removed owner end with their folder, and a new owner has none", () =>
  withShare(async ({ carl, add, order, attached }) => {
    await order("DELETE /api/users/anna?folder=trash");
    const second = await add("anna", { takesFolder: true });
    await second(`PUT /api/files/${file}`, { body: "new" });
    assert.equal(await statusFor(carl, file), 403);
    assert.deepEqual(await attached("anna/"), ["anna/ home folder of anna"]);
  }));

Deno.test("an emptied folder that is shared keeps its name, and says who reaches it", () =>
  withShare(async ({ anna, carl }) => {
    await anna(`DELETE /api/files/${file}`);
    await anna("PUT /api/files/anna/taxes/b.txt", { body: "b" });
    assert.equal((await rename(anna, { from: "anna/taxes/", to: trip })).status, 412);
    assert.equal(await statusFor(carl, `${trip}b.txt`), 404);
    assert.match((await anna(`GET /ui/files?prefix=${trip}`)).text, /Open to carl/);
  }));

Deno.test("a colleague's link and key end with the share, and a share ends with its group", () =>
  withShare(async ({ anna, bob, carl, stranger, link, order }) => {
    const { url } = await link(carl, { kind: "folder", names: [trip] });
    assert.equal((await stranger(`GET ${url}a.txt`)).status, 200);
    const made = await carl("POST /api/users/carl/keys", { body: { label: "k", folder: trip } });
    const own = await link(anna, { kind: "folder", names: [trip] });
    await share(anna, { access: "none" });
    await share(anna, {});
    assert.ok((await stranger(`GET ${url}a.txt`)).status >= 400, "a new share revives nothing");
    const { items } = (await carl("GET /api/users/carl/keys")).json;
    assert.deepEqual([made.status, items.some(({ id }) => id === made.json.id)], [201, false]);
    assert.equal((await stranger(`GET ${own.url}a.txt`)).status, 200);
    await order("PATCH /api/groups/hr", { add: ["bob"] });
    await share(anna, { user: undefined, group: "hr" });
    await order("DELETE /api/groups/hr");
    await order("PATCH /api/groups/hr", { add: ["bob"] });
    assert.equal(await statusFor(bob, file), 403);
  }));

Deno.test("shares leave room in their holder's record for what admins give", () =>
  withShare(async ({ anna, admin }) => {
    let status = 204;
    for (let count = 0; status === 204 && count < 30; count++) {
      const folder = `anna/${count}/${`${"x".repeat(240)}/`.repeat(4)}`;
      await anna(`PUT /api/files/${folder}a`, { body: "a" });
      status = (await share(anna, { folder })).status;
    }
    assert.equal(status, 413);
    assert.equal((await share(admin, { folder: "team" })).status, 204);
  }));

Deno.test("a user of two letters has a folder of their own, a quota and a display name", () =>
  withOffice(async ({ admin, add, order, anna }) => {
    await order("PUT /api/files/it/plan.txt", "a");
    assert.equal((await admin("POST /api/users", { body: { name: "it" } })).status, 409);
    const jo = await add("jo", { quota: 3 });
    assert.equal((await jo("PUT /api/files/jo/a", { body: "ab" })).status, 201);
    assert.equal((await jo("PUT /api/files/jo/b", { body: "abc" })).status, 507);
    await jo("DELETE /api/files/jo/a");
    assert.equal((await jo("PROPFIND /dav/jo/", { headers: { depth: "0" } })).status, 207);
    await jo("PATCH /api/me", { body: { displayName: " Jo \u202eMarch\n" } });
    assert.equal((await jo("PATCH /api/me", { body: { role: "admin" } })).status, 422);
    const { users } = (await anna("GET /api/sharing")).json;
    assert.deepEqual(users.at(-1), { name: "jo", displayName: "Jo March" });
  }));
