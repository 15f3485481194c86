// The login by OpenID Connect: who is admitted as which user, and each way in which it must fail.

import assert from "node:assert/strict";
import { ssoId, ssoRecords } from "../../server/engine/access/people/account_records.ts";
import { editUser } from "../../server/engine/access/people/user_changes.ts";
import { accountNameFor, isAccountName } from "../../shared/access/people/account_forms.ts";
import { namesFor, verdictOf } from "../../shared/access/people/sso.ts";
import { withVerbs } from "../unit/server/apps/cli/verb_bench.ts";
import { withProvider } from "./fake_provider.ts";
import { sendForm } from "./html_forms.ts";
import { statusFor, withOffice } from "./office.ts";
import { asking } from "./team.ts";
import { testToken } from "./token_fetch.ts";

const password = "a long password";
const dora = { sub: "1", preferred_username: "Dora_B@example", groups: ["/office"] };

/**
 * The provider runs in this process, so a pause of the process would look like a slow provider.
 * The 6-second timeout of a request therefore fires only when the test calls `expireRequest`.
 */
async function withSso(use): Promise<void> {
  const { timeout } = AbortSignal;
  let latest: AbortController | undefined;
  AbortSignal.timeout = (ms) =>
    ms === 6_000 ? (latest = new AbortController()).signal : timeout(ms);
  const expireRequest = () => latest?.abort(new DOMException("Timed out", "TimeoutError"));
  await withOffice((office) =>
    withProvider(office, (sso) => use({ ...office, ...sso, expireRequest }))
  ).finally(() => AbortSignal.timeout = timeout);
}

Deno.test("the first login makes a user, and each login sets their groups and role", () =>
  withSso(async ({ logIn, order, admin }) => {
    const first = await logIn({ person: dora });
    assert.deepEqual([first.status, first.me.name, first.me.role], [200, "dora-b", "member"]);
    assert.match(first.text, /http-equiv="refresh" content="0; url=\/ui\/trash"/);
    assert.equal((await first.ask("PUT /api/files/dora-b/a", { body: "a" })).status, 201);
    assert.equal(await statusFor(first.ask, "team/offers/a.txt"), 200);
    await order("PATCH /api/groups/local", { add: ["dora-b"] });
    const renamed = { sub: "1", preferred_username: "another", groups: [] };
    const second = await logIn({ person: renamed, token: { groups: ["it"] } });
    assert.deepEqual([second.me.name, second.me.role], ["dora-b", "admin"]);
    assert.deepEqual((await order("GET /api/users/dora-b")).groups, ["local"]);
    const { json: made } = await second.ask("POST /api/access", { body: {} });
    assert.equal((await logIn({ person: dora })).me.role, "member");
    assert.doesNotMatch((await admin("GET /api/access")).text, new RegExp(made.id));
  }));

Deno.test("a refused setting asks for its new secret again, so that the retry cannot omit it", () =>
  withSso(async ({ admin }) => {
    for (const secret of ["", "a-new-secret"]) {
      const form = { page: "/ui/people", action: "/ui/forms/sso/change" };
      const { status, text } = await sendForm(admin, { ...form, edits: { secret, keyDays: "x" } });
      const [field = ""] = /<input[^>]* name="secret"[^>]*>/.exec(text) ?? [];
      assert.deepEqual([status, field.includes(" required")], [422, secret !== ""]);
      assert.doesNotMatch(text, /a-new-secret/);
    }
  }));

Deno.test("no name or mail address leads to an existing user or folder", () =>
  withSso(async ({ logIn, order }) => {
    await order("POST /api/access", { bucket: "logs" });
    const names = [];
    for (const [sub, name] of ["anna", "anna", "team", "logs"].entries()) {
      const person = { sub: `${sub}`, email: `${name}@example`, groups: "office" };
      names.push((await logIn({ person })).me.name);
    }
    assert.deepEqual(names, ["anna-2", "anna-3", "team-2", "logs-2"]);
    const tabs = await Promise.all([0, 1, 2].map(() => logIn({ person: { ...dora, sub: "9" } })));
    assert.deepEqual(tabs.map(({ me }) => me.name), ["dora-b", "dora-b", "dora-b"]);
    for (const name of ["Jö", "李", ".skyring", "1.2.3.4", "a..b", "-", "x".repeat(99), "xn--a"]) {
      const all = namesFor({ name });
      assert.ok(all.length > 90 && all.every(isAccountName), name);
    }
  }));

Deno.test("a user is linked by an admin, or by their own login, and by nobody else", () =>
  withSso(async ({ logIn, order, admin, anna, stranger, endpoint, leave, comeBack }) => {
    await order("PUT /api/users/bob/sso", { subject: "1" });
    const bob = await logIn({ person: dora });
    assert.equal(bob.me.name, "bob");
    assert.equal((await admin("PUT /api/users/carl/sso", { body: { subject: "1" } })).status, 409);
    assert.equal((await anna("PUT /api/users/anna/sso", { body: { subject: "2" } })).status, 403);
    assert.equal((await anna("GET /ui/account/sso")).status, 403, "a key links nobody");
    await order("PATCH /api/users/anna", { password });
    const session = async () => {
      const { headers } = await stranger("POST /login", { body: { name: "anna", password } });
      return asking(endpoint, {
        cookie: headers.getSetCookie()[0].split(";")[0],
        "sec-fetch-site": "same-origin",
      });
    };
    const [ended, browser, person] = [await session(), await session(), { ...dora, sub: "2" }];
    const away = await leave({ person }, ended("GET /ui/account/sso"));
    await ended("POST /logout");
    assert.match((await comeBack(away)).text, /your session has expired/);
    assert.equal((await logIn({ person: dora }, browser("GET /ui/account/sso"))).status, 409);
    await logIn({ person }, browser("GET /ui/account/sso"));
    assert.equal((await logIn({ person })).me.name, "anna");
    await order("DELETE /api/users/bob/sso");
    assert.equal((await bob.ask("GET /api/me")).status, 401);
  }));

Deno.test("the reset of a stolen password revokes links and single sign-on, and names shares", () =>
  withSso(async ({ app, logIn, order, admin, bob, link, stranger, endpoint }) => {
    await order("PATCH /api/users/anna", { password });
    for (const name of ["anna/trip/a", "bob/a"]) await order(`PUT /api/files/${name}`, "a");
    const { headers } = await stranger("POST /login", { body: { name: "anna", password } });
    const cookie = headers.getSetCookie()[0].split(";")[0];
    const browser = asking(endpoint, { cookie, "sec-fetch-site": "same-origin" });
    const urls = [];
    for (const [maker, name] of [[browser, "anna/"], [admin, "anna/"], [bob, "bob/"]]) {
      urls.push((await link(maker, { kind: "folder", names: [name] })).url);
    }
    await order("PATCH /api/users/carl", { grants: [{ folder: "anna/trip", access: "read" }] });
    await logIn({ person: dora }, browser("GET /ui/account/sso"));
    const state = async () => [
      (await logIn({ person: dora })).me.name,
      ...await Array.fromAsync(urls, async (url) => (await stranger(`GET ${url}?x`)).status < 400),
    ];
    await withVerbs(async ({ run }) => {
      await run("user", "invite", "anna", "--revoke-sessions");
      assert.deepEqual(await state(), ["anna", true, true, true]);
      const reset = await run("user", "invite", "anna", "--revoke-sessions", "--revoke-keys");
      assert.match(
        reset.complaints,
        /revoked 1 link of anna.*unlinked .*still shared: user carl/,
      );
    }, (request) => app.fetch(request));
    assert.deepEqual(await state(), ["dora-b", false, true, true]);
  }));

Deno.test("the reset of a stolen password does not readmit a user whom the provider refuses", () =>
  withSso(async ({ logIn, order }) => {
    await logIn({ person: dora });
    await logIn({ person: { ...dora, groups: [] } });
    await order("POST /api/users/dora-b/password-reset", {
      revokeSessions: true,
      revokeKeys: true,
    });
    const { sso, suspendedAt } = await order("GET /api/users/dora-b");
    assert.deepEqual([sso, typeof suspendedAt], [undefined, "number"]);
  }));

Deno.test("each wrong answer of a provider gets a clear page, and no login", () =>
  withSso(async ({ logIn, leave, comeBack, order, expireRequest }) => {
    const assertRefused = ({ status, text, me }, words) => {
      assert.match(text, words);
      assert.deepEqual([status >= 400, me.status], [true, 401], String(words));
    };
    const wrong = [
      [{ token: { nonce: "another" } }, /wrong nonce/],
      [{ token: { iss: "https://id.test" } }, /issuer differs/],
      [{ token: { aud: "another" } }, /wrong audience/],
      [{ token: { exp: Math.floor(Date.now() / 1_000) - 600 } }, /has expired/],
      [{ token: { sub: "2" } }, /different people/],
      [{ fault: "signature" }, /signature of its ID token/],
      [{ fault: "denied" }, /refused or cancelled/],
      [{ fault: "slow", onStall: expireRequest }, /not respond within 6 s/],
      [{ person: { sub: "1", groups: ["guests"] } }, /any group that this pool allows/],
      [{ person: { sub: "1" } }, /sent no groups for your account/],
    ];
    for (const [turn, words] of wrong) assertRefused(await logIn({ person: dora, ...turn }), words);
    const [mine, theirs] = [await leave({ person: dora }), await leave({ person: dora })];
    const forged = { cookie: mine.headers.cookie.replace("=e", "=f") };
    for (const headers of [{}, theirs.headers, forged]) {
      assertRefused(await comeBack({ ...mine, headers }), /started in another browser/);
    }
    assertRefused(
      await comeBack({ ...mine, request: `${mine.request}x` }),
      /started in another browser/,
    );
    assert.equal((await order("GET /api/users")).items.length, 3);
    assert.equal((await comeBack(mine)).me.name, "dora-b");
    assertRefused(await comeBack(mine), /already been used/);
    await order("PUT /api/sso", { secret: "wrong" });
    assertRefused(await logIn({ person: dora }), /does not accept the client/);
  }));

Deno.test("keys pause without a login, and at once when the provider refuses their user", () =>
  withSso(async ({ logIn, keyOf, ports: { own } }) => {
    const { ask } = await logIn({ person: dora });
    const key = await keyOf("dora-b");
    const statuses = () =>
      Promise.all([key, ask].map(async (one) => (await one("GET /api/me")).status));
    for (const [days, status] of [[29, 200], [31, 401]]) {
      const seenAt = Date.now() - days * 86_400_000;
      await editUser(own, {
        name: "dora-b",
        edit: (user) => ({ ...user, sso: { ...user.sso, seenAt } }),
      });
      assert.equal((await statuses())[0], status);
    }
    await logIn({ person: dora });
    assert.deepEqual(await statuses(), [200, 200]);
    await logIn({ person: { ...dora, groups: [] } });
    assert.deepEqual(await statuses(), [401, 401]);
  }));

Deno.test("a refusal by the provider suspends a user's password, links and keys for others", () =>
  withSso(async ({ logIn, order, admin, stranger, endpoint, ports: { own } }) => {
    const [admitted, refused] = [{ ...dora, groups: ["it"] }, { ...dora, groups: [] }];
    await logIn({ person: admitted });
    await order("PUT /api/sso", { adminGroups: [], allowGroups: ["it"] });
    await order("PATCH /api/users/dora-b", { password });
    await admin("PUT /api/files/dora-b/a.txt", { body: "a" });
    const { ask } = await logIn({ person: admitted });
    const wish = { kind: "folder", names: ["dora-b/"], expires: Date.now() + 3_600_000 };
    const link = (await ask("POST /api/links", { body: wish })).json.url;
    const keys = await Promise.all([ask, admin].map(async (maker) => {
      const { secret } = (await maker("POST /api/users/bob/keys", { body: { label: "a" } })).json;
      return asking(endpoint, { authorization: `Bearer ${secret}` });
    }));
    const assertAccess = async (isOpen, when) => {
      const answers = [
        await stranger("POST /login", { body: { name: "dora-b", password } }),
        await stranger(`GET ${link}a.txt`),
        ...await Promise.all(keys.map((key) => key("GET /api/me"))),
      ];
      assert.deepEqual(
        answers.map(({ status }) => status < 400),
        [isOpen, isOpen, isOpen, true],
        when,
      );
    };
    await assertAccess(true, "at first");
    await logIn({ person: refused });
    await assertAccess(false, "after the refusal");
    assert.match((await admin("GET /ui/person?name=dora-b")).text, /refused by the provider/);
    await order("PATCH /api/users/dora-b", { suspended: false });
    await assertAccess(false, "after a reinstatement");
    await logIn({ person: admitted });
    await assertAccess(true, "after a good login");

    await logIn({ person: refused });
    await editUser(own, {
      name: "dora-b",
      edit: (user) => ({ ...user, sso: { ...user.sso, seenAt: user.refusedAt + 1 } }),
    });
    await assertAccess(true, "after a good login at a node of the last release");

    for (const request of ["DELETE /api/users/dora-b/sso", "DELETE /api/sso"]) {
      await order("PUT /api/users/dora-b/sso", { subject: dora.sub });
      await logIn({ person: refused });
      await assertAccess(false, `before ${request}`);
      await order(request);
      await assertAccess(true, `after ${request}`);
    }
  }));

Deno.test("single sign-on needs no code, and refuses a suspended user", () =>
  withSso(async ({ logIn, order }) => {
    await order("PATCH /api/login-policy", { secondFactor: "all" });
    assert.equal((await logIn({ person: dora })).status, 200);
    await order("PATCH /api/users/dora-b", { suspended: true });
    assert.equal((await logIn({ person: dora })).status, 401);
  }));

Deno.test("passwords can be off, and the token and keys work while the provider is down", () =>
  withSso(({ app, issuer, order, stranger, admin, anna, stop }) =>
    withVerbs(async ({ run }) => {
      await order("PATCH /api/users/anna", { password });
      const { url } = await order("POST /api/users/bob/invitation");
      const logIn = async (body) => (await stranger("POST /login", { body })).status;
      await stop();
      const { said } = await run("sso", "set", issuer, "--passwords=off");
      assert.match(said, /admitted +office, it.*passwords +off/s);
      assert.doesNotMatch(said + (await admin("GET /api/sso")).text, /hush|sealed|stateKey/);
      const page = (await stranger("GET /login")).text;
      assert.deepEqual(
        [/href="\/login\/sso"/.test(page), /name="password"/.test(page)],
        [true, false],
      );
      const chosen = { body: new URLSearchParams({ password, again: password }) };
      assert.equal((await stranger(`POST ${url}`, chosen)).status, 401);
      assert.deepEqual(
        [await logIn({ name: "anna", password }), await logIn({ token: testToken })],
        [401, 303],
      );
      assert.equal((await anna("GET /api/me")).status, 200);
      assert.match((await run("user", "add", "emil")).said, /Password login is disabled/);
      await run("sso", "remove");
      assert.equal(await logIn({ name: "anna", password }), 303);
      assert.equal((await stranger("GET /login/sso")).status, 404);
    }, (request) => app.fetch(request))
  ));

Deno.test("sso set names the users who are not linked, and a list that is taken as one group", () =>
  withSso(({ app, issuer, order }) =>
    withVerbs(async ({ run }) => {
      const warnings = async (...flags) => (await run("sso", "set", issuer, ...flags)).complaints;
      await order("PUT /api/users/bob/sso", { subject: "1" });
      assert.match(await warnings(), /^not linked to the provider: anna, carl\. .*second account/);
      assert.match(await warnings("--passwords=off"), /: anna, carl\. .*cannot log in/);
      for (const subject of ["anna", "carl"]) {
        await order(`PUT /api/users/${subject}/sso`, { subject });
      }
      assert.equal(await warnings("--admin-group=cn=it,dc=example"), "");
      assert.match(
        await warnings("--allow-group=office,it"),
        /^office,it is treated as a single group/,
      );
    }, (request) => app.fetch(request))
  ));

Deno.test("sso set accepts pasted values, and names an extra word and the provider's issuer", () =>
  withSso(({ app, issuer, endpoint, admin, logIn }) =>
    withVerbs(async ({ run }) => {
      const groups = ["--admin-group=IT Admins ", '--allow-group="Sales Team"'];
      await run("sso", "set", ` ${issuer}`, ...groups, "--groups-claim=groups\u200b ");
      const roleIn = async (group) =>
        (await logIn({ person: { ...dora, groups: [group] } })).me.role;
      assert.equal(await roleIn("/IT Admins"), "admin");
      assert.equal(await roleIn("/Sales Team"), "member");
      assert.equal(await roleIn("/Sales Team "), undefined, "the provider's names stay exact");
      await assert.rejects(run("sso", "set", issuer, "--allow-group", "Sales", "Team"), /"Team"/);
      await assert.rejects(run("sso", "set", issuer, '--admin-group=""'), /group has no name/);
      const place = { hostname: "127.0.0.1", port: 0, onListen() {} };
      await using other = Deno.serve(place, () => Response.json({ issuer: realm }));
      const realm = `http://127.0.0.1:${other.addr.port}/realm`;
      const body = {
        issuer: `${realm}/`,
        client: "a",
        secret: "b",
        url: endpoint,
        everybody: true,
      };
      assert.match((await admin("PUT /api/sso", { body })).json.detail, /reports http:\S+realm$/);
    }, (request) => app.fetch(request))
  ));

Deno.test("the audit log does not blame the admin token for what a login has changed", () =>
  withSso(async ({ logIn, order }) => {
    await logIn({ person: dora });
    await logIn({ person: { ...dora, groups: [] } });
    const entries = (await order("GET /api/audit")).items.filter((one) => one.subject === "dora-b");
    assert.deepEqual(entries.map(({ by }) => by), Array(3).fill("single sign-on"));
  }));

Deno.test("a setting that cannot work is refused, and the test says what is wrong", () =>
  withSso(async ({ admin, anna, issuer, endpoint, logIn, order, stranger }) => {
    const whole = { client: "pool", secret: "hush", url: endpoint, everybody: true };
    const wrong = [
      [{ allowGroups: [], adminGroups: [] }, /nobody would be able to log in/],
      [{ url: `${endpoint}/files` }, /without a path/],
      [{ ...whole, issuer: "http://id.test" }, /needs https/],
      [{ ...whole, issuer: `${issuer}/realm` }, /status 404/],
      [
        { ...whole, issuer: issuer.replace("127.0.0.1", "localhost"), secret: undefined },
        /client secret/,
      ],
    ];
    for (const [body, words] of wrong) {
      assert.match((await admin("PUT /api/sso", { body })).json.detail, words);
    }
    assert.equal((await anna("GET /ui/sso/test")).status, 403);
    const tested = async (person) => await logIn({ person }, admin("GET /ui/sso/test"));
    assert.match((await tested({ sub: "1" })).text, /no groups in the claim &quot;groups&quot;/);
    const { text, me } = await tested(dora);
    assert.match(text, /test passed.*a new user, named dora-b.*Groups of this pool: office/s);
    assert.deepEqual([me.status, (await order("GET /api/users")).items.length], [401, 3]);
    await order("PUT /api/sso", { url: "https://files.test" });
    const { headers } = await stranger("GET /login/sso?next=//evil.test");
    assert.match(headers.get("location"), /^https:\/\/files.test\/login\/sso\?.*moved=1/);
  }));

Deno.test("a change of links or of the setting brings no ended access back", () =>
  withSso(async ({ add, logIn, keyOf, order, issuer, stranger }) => {
    const boss = await add("boss", { role: "admin" });
    await boss("PUT /api/users/bob/sso", { body: { subject: "8" } });
    await order("DELETE /api/users/boss?folder=keep");
    assert.match(
      (await logIn({ person: { ...dora, sub: "8" } })).text,
      /who linked you was removed/,
    );

    await logIn({ person: dora });
    await order("PATCH /api/groups/choir", {});
    await logIn({ person: { ...dora, groups: ["office", "choir"] } });
    await order("PATCH /api/groups/choir", { add: ["dora-b"] });
    const [key, { url }] = [
      await keyOf("dora-b"),
      await order("POST /api/users/dora-b/invitation"),
    ];
    await logIn({ person: { ...dora, groups: [] } });
    assert.deepEqual((await order("GET /api/users/dora-b")).groups, ["choir"]);
    assert.equal((await stranger(`GET ${url}`)).status, 404);
    await order("PUT /api/sso", { passwords: false });
    const { setting } = await order("PUT /api/sso", { issuer: `${issuer}/` });
    assert.deepEqual(
      [setting.issuer, setting.passwords, setting.adminGroups],
      [issuer, false, [
        "it",
      ]],
    );
    for (const request of ["DELETE /api/users/dora-b/sso", "DELETE /api/sso"]) {
      await order(request);
      assert.equal((await key("GET /api/me")).status, 401, request);
    }
    await order("PATCH /api/users/dora-b", { password });
    await stranger("POST /login", { body: { name: "dora-b", password } });
    assert.equal((await key("GET /api/me")).status, 200);
  }));

Deno.test("groups and names are taken in the forms in which providers send them", () => {
  const groupsIn = (groupsClaim: string, claims: Record<string, unknown>) =>
    verdictOf({ allowGroups: [], adminGroups: [], everybody: true, groupsClaim }, [claims])
      .groups;
  const groups = ["Sales Team", "dev_ops", "/office/north", "Büro", "it.2"];
  const names = ["sales-team", "dev-ops", "office-north", "buro", "it.2"];
  assert.deepEqual(groups.map(accountNameFor), names);
  const nested = { resource_access: { "files.example": { roles: ["it"] } } };
  assert.deepEqual(groupsIn("resource_access.files.example.roles", nested), ["it"]);
  assert.deepEqual(groupsIn("urn:a.b", { "urn:a.b": { it: { 1: "org" }, hr: false } }), ["it"]);
  const odd = [
    "C++ team",
    "C# team",
    "营销 team",
    "销售 team",
    "x",
    `${"y".repeat(40)}1`,
    "y".repeat(41),
  ];
  const made = odd.map(accountNameFor);
  assert.ok(made.every(isAccountName) && new Set(made).size === odd.length, made.join());
  const people = ["Søren Weiß", "Łukasz Đorđević", "Işıl O’Neil", "Þóra Æ."];
  assert.deepEqual(
    people.map((name) => namesFor({ name })[0]),
    ["soren-weiss", "lukasz-dordevic", "isil-oneil", "thora-ae"],
  );
});

Deno.test("a login starts again without a scope that the provider offers and then refuses", () =>
  withSso(async ({ leave, comeBack, stranger, order }) => {
    await order("PATCH /api/groups/sales-team", { follows: ["Sales Team"] });
    const person = { ...dora, groups: ["office", "Sales Team"] };
    const refuse = ({ request, headers }) =>
      stranger(request.replace(/code=[^&]*/, "error=invalid_scope"), { headers });
    const again = await refuse(await leave({ person }));
    assert.match(again.headers.get("location"), /scope=openid\+profile\+email&/);
    assert.match((await refuse(await leave({ person }, again))).text, /--scope/);
    assert.match((await comeBack(await leave({ person }, again))).text, /url=\/ui\/trash/);
    assert.deepEqual((await order("GET /api/users/dora-b")).groups, ["office", "sales-team"]);
  }));

Deno.test("after a logout the provider is asked who logs in, and no issuer admits all tenants", () =>
  withSso(async ({ logIn, stranger, admin, endpoint }) => {
    const promptAfter = async (cookie: string) => {
      const { headers } = await stranger("GET /login/sso", { headers: { cookie } });
      return new URL(headers.get("location")).searchParams.get("prompt");
    };
    const { headers } = await (await logIn({ person: dora })).ask("POST /logout");
    const cookie = headers.getSetCookie().at(-1).split(";")[0];
    assert.deepEqual([await promptAfter(""), await promptAfter(cookie)], [null, "login"]);
    const issuer = "https://login.microsoftonline.com/common/v2.0";
    const body = { issuer, client: "a", secret: "b", url: endpoint, adminGroups: ["it"] };
    assert.match((await admin("PUT /api/sso", { body })).text, /Use your tenant ID/);
  }));

Deno.test("a pool group follows only its own name, or the provider groups that an admin named", () =>
  withSso(({ app, logIn, order }) =>
    withVerbs(async ({ run }) => {
      const joined = async (...groups) => {
        await logIn({ person: { ...dora, groups: ["it", ...groups] } });
        return (await order("GET /api/users/dora-b")).groups.toSorted();
      };
      for (const name of ["finance", "acme-hr", "Sales Team"]) await run("group", "add", name);
      assert.match((await run("group", "add", "acme/hr")).complaints, /does not follow/);
      const similar = ["Finance.", "_finance", "fínance", "/acme/hr", "sales_team", "sales-team"];
      assert.deepEqual(await joined(...similar), []);
      assert.deepEqual(await joined("/Finance", "sales team"), ["finance", "sales-team"]);
      await run("group", "follow", "acme-hr", "/acme/hr");
      await run("group", "follow", "finance");
      await run("group", "grant", "acme-hr", "read", "team");
      assert.deepEqual(await joined("/acme/hr", "finance"), ["acme-hr"]);
      assert.deepEqual(await joined("acme_hr"), []);
      const rule = { allowGroups: ["Bu\u0308ro"], adminGroups: ["Keys"], everybody: false };
      const claims = { groups: ["Büro", "\u212aeys"] };
      const { isAdmitted, role } = verdictOf({ ...rule, groupsClaim: "groups" }, [claims]);
      assert.deepEqual([isAdmitted, role], [true, "member"]);
    }, (request) => app.fetch(request))
  ));

Deno.test("a refused scope takes nothing from a user whose groups depend on it", () =>
  withSso(async ({ logIn, leave, stranger, order }) => {
    const withoutScope = async (person) => {
      const { request, headers } = await leave({ person });
      const again = stranger(request.replace(/code=[^&]*/, "error=invalid_scope"), { headers });
      return await logIn({ person }, again);
    };
    const { ask } = await logIn({ person: { ...dora, groups: ["it"] } });
    for (const everybody of [false, true]) {
      await order("PUT /api/sso", { everybody });
      assert.match((await withoutScope({ sub: "1" })).text, /refused the .{1,6}groups.{1,6} scope/);
      assert.equal((await ask("GET /api/me")).json.role, "admin");
    }
    assert.equal((await withoutScope({ sub: "2" })).me.role, "member");
    assert.equal((await withoutScope({ sub: "1", groups: [] })).me.role, "member");
  }));

Deno.test("Entra's issuer common admits linked users only, who stay linked at their tenant", () =>
  withSso(async ({ logIn, order, issuer, endpoint, ports: { own } }) => {
    const entra = "https://login.microsoftonline.com";
    const realFetch = globalThis.fetch;
    // Every request for Entra goes to the fake provider.
    globalThis.fetch = async (url, init) => {
      if (!String(url).startsWith(entra)) return await realFetch(url, init);
      const [, tenant, path] = /^(?:\/(\w+)\/v2\.0)?(.*)/.exec(String(url).slice(entra.length));
      const answer = await realFetch(issuer + path, init);
      if (tenant === undefined) return answer;
      const settings = JSON.parse((await answer.text()).replaceAll(issuer, entra));
      const named = `${entra}/${tenant === "common" ? "{tenantid}" : tenant}/v2.0`;
      return Response.json({ ...settings, issuer: named });
    };
    const from = (tid, sub) =>
      logIn({ person: { ...dora, sub }, token: { tid, iss: `${entra}/${tid}/v2.0` } });
    try {
      const edit = ({ sso }) => ({ sso: { ...sso, issuer: `${entra}/common/v2.0` } });
      await own.change(ssoRecords, { id: ssoId, edit });
      await order("PUT /api/users/bob/sso", { subject: "1" });
      assert.equal((await from("ours", "1")).me.name, "bob");
      assert.match((await from("theirs", "2")).text, /accepts every tenant/);
      const setting = { client: "pool", secret: "hush-1", url: endpoint, allowGroups: ["office"] };
      await order("PUT /api/sso", { ...setting, issuer: `${entra}/ours/v2.0` });
      assert.equal((await from("ours", "1")).me.name, "bob");
      assert.equal((await from("ours", "3")).me.name, "dora-b");
      assert.match((await from("theirs", "2")).text, /issuer differs/);
    } finally {
      globalThis.fetch = realFetch;
    }
  }));
