// The pages of people as plain forms, and what a member sees of the dashboard.

import assert from "node:assert/strict";
import { fixturePort } from "./app_fixture.ts";
import { type Edits, fieldsOfForm, sendForm, stamped } from "./html_forms.ts";
import { withOffice } from "./office.ts";
import { type RealFixture, withRealFixture } from "./real_fixture.ts";
import { testToken } from "./token_fetch.ts";

const password = "correct horse battery";
const twice = { password, again: password };

/** A browser without script: it keeps its cookie, and follows redirects. */
function browserOf({ askAsStranger }: RealFixture, headers: Record<string, string> = {}) {
  const referer = `http://127.0.0.1:${fixturePort}/`;
  async function open(path: string, form?: Edits): Promise<string> {
    const answer = await askAsStranger(path, {
      headers: { accept: "text/html", referer, ...headers },
      ...(form &&
        {
          method: "POST",
          body: path.startsWith("/ui/forms/") ? stamped(form) : new URLSearchParams(form),
        }),
    });
    const cookies = answer.headers.getSetCookie().map((cookie) => cookie.split(";")[0]);
    if (cookies.length > 0) headers["cookie"] = cookies.join("; ");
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
  const page = await admin("/ui/forms/users/create", {
    name: " Anna",
    role: "member",
    quota: "1234567 B",
  });
  const [invitation = ""] = /\/invitation\/[^"]+/.exec(page) ?? [];
  return { admin, anna, invitation };
}

Deno.test("an admin manages users and groups by forms", () =>
  withRealFixture(async (fixture) => {
    const { admin } = await invited(fixture);
    const user = async () => JSON.parse((await fixture.send("GET /api/users/anna")).text);
    const [people, person, group] = ["people", "person?name=anna", "group?name=office"];
    const send = async (page: string, form: string, edits: Edits = {}) => {
      const action = `/ui/forms/${form}`;
      const fields = fieldsOfForm(await admin(`/ui/${page}`), action);
      return await admin(action, { ...Object.fromEntries(fields), ...edits });
    };
    assert.match(
      await send(people, "users/create", { name: "x" }),
      /^422 .*value="x".*expected 2 to 32/s,
    );
    await send(people, "groups/create", { group: "office" });
    assert.match(
      await send(people, "groups/create", { group: "office" }),
      /^409 .*already exists/s,
    );
    await fixture.send("PUT /api/files/shared/a.txt", { body: "a" });
    await send(group, "permissions/grant", { folder: "shared", access: "read" });
    assert.match(await send(people, "users/create", { name: "shared" }), /^409 .*name="takes"/s);
    const saved = await send(person, "users/change", { in: "office" });
    assert.match(saved, /^200 .*was saved.*shared\/.*read only.*group office/s);
    assert.equal((await user()).quota, 1_234_567, "a rounded quota in the form changes nothing");
    assert.match(await send(person, "permissions/grant", { folder: " " }), /^422/);
    await send(group, "groups/members", { member: [] });
    assert.deepEqual((await user()).groups, []);
    assert.match(await send(person, "users/remove"), /^422 .*id="remove"[^>]* open/s);
    assert.match(await send(person, "users/remove", { folder: "keep" }), /No users yet/);
    assert.match(await send(group, "groups/delete"), /group was deleted/);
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
    assert.match(await anna("/ui/files?prefix=anna/"), / 40 B of the \d+ B quota is free/);
    const link = { name: "anna", kind: "upload", size: "100", days: "1" };
    assert.match(
      await anna("/ui/forms/links/create", { ...link, _page: "/ui/links" }),
      /^200 .*Upload to anna\//s,
    );
    assert.match(
      await anna("/ui/forms/user-keys/create", {
        _page: "/ui/account",
        label: "nas",
        access: "write",
      }),
      /value="sky_\w+"/,
    );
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
    assert.match(await anna("/ui/forms/users/change", { name: "anna", role: "admin" }), /^403/);
    assert.match(await anna("/ui/forms/trash/empty", { prefix: "" }), /^200 .*Deleted 1 file/s);
    const changed = await anna("/ui/forms/account/password", {
      _page: "/ui/account",
      old: password,
      ...twice,
    });
    assert.match(changed, /^200 .*password was changed/s);
  }));

Deno.test("an old page saves only its edits, and asks if someone else changed the same field", () =>
  withOffice(async ({ admin, order }) => {
    const [page, action] = ["/ui/person?name=anna", "/ui/forms/users/change"];
    await order("PATCH /api/users/anna", { role: "admin" });
    const old = (await admin(`GET ${page}`)).text;
    await order("PATCH /api/users/anna", { role: "member" });
    await order("PATCH /api/groups/office", { remove: ["anna"] });
    await sendForm(admin, { page: old, action, edits: { displayName: "First" } });
    const { role, groups, displayName } = await order("GET /api/users/anna");
    assert.deepEqual([role, groups, displayName], ["member", [], "First"]);

    // Another refusal must not hide the conflict.
    const edits = { displayName: "Second", quota: "0" };
    const refused = await sendForm(admin, { page: old, action, edits });
    assert.match(refused.text, /<option value="member" selected.*name="quota"[^>]* value="0"/s);
    const asked = await sendForm(admin, { page: refused.text, action, edits: { quota: "" } });
    assert.match(asked.text, /Someone else has changed this field to “First”/);
    await sendForm(admin, { page: asked.text, action });
    assert.equal((await order("GET /api/users/anna")).displayName, "Second");
  }));

Deno.test("a loss of access, a wide grant and an unknown folder each need consent", () =>
  withOffice(async ({ admin, anna, add, order }) => {
    const boss = await add("boss", { role: "admin" });
    const [person, own] = ["/ui/person?name=anna", "/ui/person?name=boss"];
    const cases = [
      [
        anna,
        "/ui/account",
        "user-keys/create",
        { label: "b", folder: "anna/Typo" },
        /anna\/Typo\/ does not exist/,
      ],
      [admin, "/ui/access", "access-keys/create", { bucket: "typo" }, /typo\/ does not exist/],
      [admin, "/ui/access", "access-keys/revoke", {}, /revoke the key/],
      [admin, person, "user-keys/revoke", {}, /revoke the key/],
      [admin, person, "permissions/grant", { folder: "/" }, /all files of the pool/],
      [admin, person, "permissions/revoke", { folder: "anna/" }, /home folder of anna/],
      [admin, person, "users/change", { seeds: true }, /let anna seed/],
      [admin, person, "users/change", { role: "admin" }, /make anna an admin/],
      [admin, "/ui/people", "users/create", { name: "eve", role: "admin" }, /make eve an admin/],
      [boss, own, "users/change", { role: "member" }, /give up your admin role/],
    ] as const;
    const state = () =>
      Promise.all(
        ["users", "access", "users/anna/keys"].map(async (path) =>
          JSON.stringify(
            await order(`GET /api/${path}`),
            (key, value) => key === "usedAt" ? 0 : value,
          )
        ),
      );
    const removal = await sendForm(boss, {
      page: own,
      action: "/ui/forms/users/remove",
      edits: { folder: "keep" },
    });
    assert.match(removal.text, /remove your own account/);
    for (const [ask, page, form, edits, warning] of cases) {
      const [action, before] = [`/ui/forms/${form}`, await state()];
      const { text } = await sendForm(ask, { page, action, edits });
      assert.match(text, warning);
      assert.deepEqual(await state(), before, form);
      assert.equal(
        (await sendForm(ask, { page: text, action, edits, accepts: true })).status,
        200,
        form,
      );
      assert.notDeepEqual(await state(), before, form);
    }
  }));

Deno.test("a refused key keeps its limits, and names the field", () =>
  withOffice(async ({ anna }) => {
    const [page, action] = ["/ui/account", "/ui/forms/user-keys/create"];
    const mistakes = { folder: { folder: "bob/" }, allow: { allow: "all" }, label: { label: " " } };
    for (const [field, mistake] of Object.entries(mistakes)) {
      const edits = { label: "nas", access: "read", days: "30", ...mistake };
      const { text } = await sendForm(anna, { page, action, edits });
      assert.match(text, RegExp(`name="${field}" aria-invalid`));
      const kept = Object.fromEntries(fieldsOfForm(text, action));
      assert.deepEqual({ ...kept, ...edits }, kept);
    }
  }));
