// The pages of people as plain forms, and what a member sees of the dashboard.

import assert from "node:assert/strict";
import { fixturePort } from "./app_fixture.ts";
import { type RealFixture, withRealFixture } from "./real_fixture.ts";
import { testToken } from "./token_fetch.ts";

const password = "correct horse battery";
const twice = { password, again: password };

/** A browser without script: it keeps its cookie, and follows redirects. */
function browserOf({ askAsStranger }: RealFixture, headers: Record<string, string> = {}) {
  const referer = `http://127.0.0.1:${fixturePort}/`;
  async function open(path: string, form?: Record<string, string>): Promise<string> {
    const answer = await askAsStranger(path, {
      headers: { accept: "text/html", referer, ...headers },
      ...(form && { method: "POST", body: new URLSearchParams(form) }),
    });
    const [cookie] = answer.headers.getSetCookie();
    if (cookie !== undefined) headers["cookie"] = cookie.split(";")[0] ?? "";
    const next = answer.headers.get("location");
    if (next !== null) return await open(next);
    return `${answer.status} ${(await answer.text()).replace(/<style>.*<\/style>/s, "")}`;
  }
  return open;
}

async function invited(fixture: RealFixture) {
  const [admin, anna] = [
    browserOf(fixture, { authorization: `Bearer ${testToken}` }),
    browserOf(fixture),
  ];
  const page = await admin("/ui/people", { name: " Anna", quota: "1234567" });
  const [invitation = ""] = /\/invitation\/[^"]+/.exec(page) ?? [];
  return { admin, anna, invitation };
}

Deno.test("an admin manages users and groups by forms", () =>
  withRealFixture(async (fixture) => {
    const { admin } = await invited(fixture);
    const user = async () => JSON.parse((await fixture.send("GET /api/users/anna")).text);
    assert.match(await admin("/ui/people", { name: "x" }), /^422 .*expected 2 to 32.*value="x"/s);
    await admin("/ui/people/group", { group: "office" });
    await admin("/ui/group/rights", { name: "office", folder: "shared", access: "read" });
    assert.match(await admin("/ui/people", { name: "shared" }), /^409 .*name="takes"/s);
    const saved = await admin("/ui/person", { name: "anna", quota: "1.23 MB", in: "office" });
    assert.match(saved, /^200 .*was saved.*shared\/.*read only.*group office/s);
    assert.equal((await user()).quota, 1_234_567, "a rounded quota in the form changes nothing");
    const all = { name: "anna", folder: " ", access: "write" };
    assert.match(await admin("/ui/person/rights", all), /^422/);
    await admin("/ui/group", { name: "office" });
    assert.deepEqual((await user()).groups, []);
    assert.match(await admin("/ui/person/remove", { name: "anna" }), /^422/);
    assert.match(
      await admin("/ui/person/remove", { name: "anna", folder: "keep" }),
      /No users yet/,
    );
    assert.match(await admin("/ui/group/delete", { name: "office" }), /group was deleted/);
    assert.match(await admin("/ui/audit"), /removed the user <b>anna/);
    assert.match(
      await admin("/ui/audit/export"),
      /^200 time,by.*"user\.remove","anna","folder kept"/s,
    );
  }));

Deno.test("an accepted invitation says that it was saved even if the login fails", () =>
  withRealFixture(async (fixture) => {
    const { anna, invitation } = await invited(fixture);
    fixture.services.accounts.options.isInStep = () => false;
    assert.match(await anna(invitation, twice), /^503 .*change was saved.*still synchronizing/s);
    fixture.services.accounts.options.isInStep = () => true;
    assert.match(await anna("/login", { name: "anna", password }), /^200 .*Log out anna/s);
  }));

Deno.test("a member follows an invitation, and finds only pages that work and are hers", () =>
  withRealFixture(async (fixture) => {
    const { anna, invitation } = await invited(fixture);
    for (const name of ["anna/a.txt", "anna/gone.txt", "boss/secret.txt"]) {
      await fixture.send(`PUT /api/files/${name}`, { body: name });
    }
    for (const name of ["anna/gone.txt", "boss/secret.txt"]) {
      await fixture.send(`DELETE /api/files/${name}`);
    }
    assert.match(await anna(invitation, { password, again: "other" }), /^422 .*entries differ/s);
    assert.match(await anna(invitation, twice), /^200 .*Log out anna/s);
    assert.match(await anna(invitation), /^404 .*has already been used/s);
    await fixture.send("PATCH /api/users/anna", { body: { quota: 50 } });
    assert.match(await anna("/ui/files?prefix=anna/"), / 40 B is free/);
    const link = { name: "anna", kind: "upload", size: "100", days: "1" };
    assert.match(
      await anna("/ui/forms/links/create", { ...link, _page: "/ui/links", _once: "a" }),
      /^200 .*Upload to anna\//s,
    );
    assert.match(await anna("/ui/account/key", { label: "nas" }), /value="sky_\w+"/);
    const paths = new Set(["/", "/ui/part/find?q=e"]);
    for (const path of paths) {
      const page = await anna(path);
      assert.match(page, /^200 /, path);
      assert.doesNotMatch(page, /boss|secret\.txt|\/ui\/node/, path);
      for (const [, href = ""] of page.matchAll(/(?:href|hx-get)="(\/(?!static)[^"#]*)/g)) {
        paths.add(href.replaceAll("&amp;", "&"));
      }
    }
    assert.ok(paths.has("/ui/file?name=anna%2Fa.txt") && paths.has("/ui/trash"));
    assert.match(await anna("/ui/people"), /^403 <!doctype.*only admins can/s);
    assert.match(await anna("/ui/person", { name: "anna", role: "admin" }), /^403/);
    assert.match(await anna("/ui/trash/empty", { prefix: "" }), /^200 .*Deleted 1 file/s);
    const changed = await anna("/ui/account/password", { old: password, ...twice });
    assert.match(changed, /^200 .*password was changed/s);
  }));
