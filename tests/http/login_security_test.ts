// Password rules, second factors, suspension, resets and the inactivity timeout, on one node.

import * as sdk from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { GuessLimits } from "../../server/engine/access/auth/guess_limits.ts";
import { hashPassword } from "../../server/engine/access/auth/passwords.ts";
import { editUser } from "../../server/engine/access/people/user_changes.ts";
import { IdleSessions } from "../../server/engine/access/people/idle_sessions.ts";
import { until } from "../e2e/until.ts";
import { recoveryCodePattern, totpCode } from "./authenticator.ts";
import { codeOf } from "./s3_server.ts";
import { type Ask, asking, type Person, type Team, withTeam } from "./team.ts";
import { testToken } from "./token_fetch.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { loginThrough } from "../../server/apps/gateway/node_visitors.ts";
import { unreadLog } from "./test_logs.ts";
import { formsIn, postForm, stamped } from "./html_forms.ts";

type Reply = Awaited<ReturnType<Ask>>;

const password = "correct horse battery";
const minuteMs = 60_000;

interface Scene extends Team {
  readonly anna: Person;
  /** Moves the clock ahead. */
  pass(ms: number): void;
  /** Posts Anna's name and password as JSON, unless `fields` replaces them. */
  logIn(fields?: object): Promise<Reply>;
  /** Returns a request function that sends the cookies set by `reply`, as a browser would. */
  browserOf(reply: Reply): Ask;
}

async function withAnna(use: (scene: Scene) => Promise<void>): Promise<void> {
  const realNow = Date.now;
  let aheadMs = 0;
  Date.now = () => realNow() + aheadMs;
  await withTeam(async (team) =>
    use({
      ...team,
      anna: await team.add("anna", { password, displayName: "Anna Zwicklhuber" }),
      pass: (ms) => void (aheadMs += ms),
      logIn: (more) => team.stranger("POST /login", { body: { name: "anna", password, ...more } }),
      browserOf({ headers }) {
        const cookie = headers.getSetCookie().map((one) => one.split(";")[0]).join("; ");
        return asking(team.endpoint, { cookie, "sec-fetch-site": "same-origin" });
      },
    })
  ).finally(() => Date.now = realNow);
}

function form(fields: Record<string, string>): Parameters<Ask>[1] {
  return { body: new URLSearchParams(fields), headers: { accept: "text/html" } };
}

async function works(ask: Ask): Promise<boolean> {
  return (await ask("GET /api/me")).status === 200;
}

function challengeIn({ text }: Reply): { challenge: string; secret: string } {
  const [, challenge = ""] = /name="challenge" value="([^"]+)/.exec(text) ?? assert.fail(text);
  return { challenge, secret: /secret=(\w+)/.exec(text)?.[1] ?? "" };
}

async function enroll(user: Ask, code?: string): Promise<{ secret: string; codes: string[] }> {
  const { json } = await user("POST /api/me/second-factor", { body: { password, code } });
  const body = { challenge: json.challenge, code: totpCode(json.secret) };
  const { recoveryCodes } = (await user("PUT /api/me/second-factor", { body })).json;
  return { secret: json.secret, codes: recoveryCodes };
}

Deno.test("every interface refuses common passwords, and stored ones keep working", () =>
  withAnna(async ({ admin, anna, stranger, logIn, browserOf, ports }) => {
    const old = "1234567890";
    const hash = await hashPassword(old);
    await editUser(ports.own, { name: "anna", edit: (user) => ({ ...user, password: hash }) });
    const browser = browserOf(await logIn({ password: old }));
    const { url } = (await admin("POST /api/users/anna/invitation")).json;
    const weak = [old, "Password123!", "ｐａｓｓｗｏｒｄ１２３", "zwicklhuber1985", "skyring2024"];
    for (const word of [...weak, "a".repeat(200)]) {
      const fields = form({ old, password: word, again: word });
      assert.match((await stranger(`POST ${url}`, fields)).text, /too common/, word);
      assert.equal(
        (await postForm(browser, "/ui/forms/account/password", {
          old,
          password: word,
          again: word,
        })).status,
        422,
        word,
      );
      const body = { password: word };
      assert.match((await admin("PATCH /api/users/anna", { body })).text, /too common/, word);
      const own = await anna("PUT /api/me/password", { body: { ...body, old } });
      assert.match(own.text, /too common/, word);
    }
    const body = { name: "ben", password: old };
    assert.match((await admin("POST /api/users", { body })).text, /too common/);
    assert.equal((await stranger(`POST ${url}`, form({ password, again: password }))).status, 303);
    assert.match((await stranger("GET /login")).text, /Forgot your password\?/);
  }));

Deno.test("no route accepts the password alone for an account with a second factor", () =>
  withAnna(async ({ anna, admin, stranger, logIn, browserOf }) => {
    const earlier = browserOf(await logIn());
    const { secret, codes: [code = ""] } = await enroll(anna);
    assert.deepEqual([await works(earlier), await works(anna)], [false, true]);
    const first = await logIn();
    assert.deepEqual([first.status, first.json.reason], [401, "code_required"]);
    assert.ok(!first.headers.has("set-cookie") && !first.text.includes(secret));
    const login = { name: "anna", password, client: "192.0.2.1" };
    assert.equal((await admin("POST /api/callers", { body: { login } })).status, 401);
    const headers = { authorization: `Basic ${btoa(`anna:${password}`)}` };
    const drive = await stranger("PROPFIND /dav/anna/", { headers });
    assert.equal(drive.status, 401);
    assert.match(drive.text, /needs a key, not your login password/);
    const change = await anna("PUT /api/me/password", { body: { old: password, password } });
    assert.equal(change.json.reason, "code_required");
    for (const path of ["", "/disable", "/recovery-codes"]) {
      const { json } = await anna(`POST /api/me/second-factor${path}`, { body: { password } });
      assert.equal(json.reason, "code_required", path);
    }
    const forged = first.json.challenge.replace("~code~", "~setup~");
    assert.equal((await logIn({ challenge: forged })).json.reason, "expired");
    assert.equal((await logIn({ password: "wrong", code })).json.reason, "wrong_password");

    const { url } = (await admin("POST /api/users/anna/invitation")).json;
    const reset = await stranger(`POST ${url}`, form({ password, again: password }));
    assert.ok(!reset.headers.has("set-cookie"));
    assert.equal((await logIn({ challenge: first.json.challenge, code })).json.reason, "expired");
    const second = await stranger("POST /login", form({ ...challengeIn(reset), code }));
    assert.ok(await works(browserOf(second)));
    for (const path of ["/api/users", "/api/audit", "/api/records", "/ui/person?name=anna"]) {
      assert.ok(!(await admin(`GET ${path}`)).text.includes(secret), path);
    }
  }));

Deno.test("codes work once, expire, and cannot be guessed without limit", () =>
  withAnna(async ({ anna, logIn, pass }) => {
    const { secret, codes: [first = "", second, third] } = await enroll(anna);
    const { challenge } = (await logIn()).json;
    const send = async (code?: string) => (await logIn({ challenge, code })).status;
    pass(5 * minuteMs);
    assert.equal(await send(totpCode(secret, Date.now() - 2 * minuteMs)), 401);
    const code = totpCode(secret);
    assert.deepEqual([await send(code.replace(/.../, " $& ")), await send(code)], [303, 401]);
    for (let guess = 1; guess < 10; guess++) assert.equal(await send("12345é"), 401);
    pass(minuteMs);
    assert.equal((await logIn({ code: totpCode(secret) })).json.reason, "locked");
    assert.deepEqual([await send(first.toUpperCase()), await send(first)], [303, 429]);
    pass(15 * minuteMs);
    assert.equal((await logIn({ challenge, code: second })).json.reason, "expired");
    assert.equal((await logIn({ code: totpCode(secret) })).status, 303);

    const body = { password, code: second };
    const renewed = (await anna("POST /api/me/second-factor/recovery-codes", { body })).json;
    assert.equal((await logIn({ code: third })).status, 401);
    const moved = await enroll(anna, renewed.recoveryCodes[0]);
    pass(minuteMs);
    assert.equal((await logIn({ code: totpCode(secret) })).status, 401);
    const fields = { body: stamped({ old: password, code: totpCode(moved.secret) }) };
    assert.equal((await anna("POST /ui/forms/second-factor/disable", fields)).status, 303);
    assert.equal((await logIn()).status, 303);
  }));

Deno.test("revoking all sessions with a key does not allow more guesses at codes", () =>
  withAnna(async ({ anna, admin, logIn }) => {
    await enroll(anna);
    const { challenge } = (await logIn()).json;
    for (let guess = 0; guess < 10; guess++) await logIn({ challenge, code: "1" });
    assert.equal((await anna("DELETE /api/users/anna/logins")).status, 204);
    assert.equal((await logIn({ code: "1" })).json.reason, "locked");
    await admin("PATCH /api/users/anna", { body: { password } });
    assert.equal((await logIn({ code: "1" })).json.reason, "wrong_code");
  }));

Deno.test("a required second factor is set up at the next login, and an admin can reset it", () =>
  withAnna(async ({ anna, admin, stranger, logIn, browserOf }) => {
    const earlier = browserOf(await logIn());
    await admin("PATCH /api/login-policy", { body: { secondFactor: "admins" } });
    assert.ok(await works(earlier));
    await postForm(admin, "/ui/forms/users/require-factor", { name: "anna", required: "yes" });
    assert.deepEqual([await works(earlier), await works(anna)], [false, true]);
    const setup = challengeIn(await stranger("POST /login", form({ name: "anna", password })));
    const retry = await stranger("POST /login", form({ ...setup, code: "1" }));
    assert.deepEqual([retry.status, challengeIn(retry)], [401, setup]);
    const code = totpCode(setup.secret);
    const done = await stranger("POST /login", form({ ...setup, code }));
    const codes = done.text.match(recoveryCodePattern) ?? [];
    assert.equal(new Set(codes).size, 10);
    assert.ok(await works(browserOf(done)));
    assert.equal((await logIn({ code })).json.reason, "wrong_code", "the setup has used this code");
    const reload = async (ask: Ask) => (await ask("POST /login", form({ ...setup, code }))).text;
    assert.match(await reload(browserOf(done)), /still logged in.*New recovery codes/);
    assert.match(await reload(stranger), /This login has expired/);
    const body = { password, code: codes[0] };
    assert.match((await anna("POST /api/me/second-factor/disable", { body })).text, /requires it/);
    assert.equal((await anna("DELETE /api/users/anna/second-factor")).status, 403);
    assert.equal((await admin("DELETE /api/users/anna/second-factor")).status, 204);
    assert.ok(!await works(browserOf(done)));
    await admin("PATCH /api/users/anna", { body: { requiresSecondFactor: false, role: "admin" } });
    assert.match((await logIn()).json.uri, /^otpauth:\/\/totp\/Skyring%20office-3fa9c1:anna\?/);
  }));

Deno.test("a repeat of an invitation or a login uses up nothing, and new codes survive a reload", () =>
  withAnna(async ({ admin, stranger, browserOf }) => {
    await admin("PATCH /api/login-policy", { body: { secondFactor: "all" } });
    const { url } = (await admin("POST /api/users/anna/invitation")).json;
    const filled = ({ text }: Reply, fields: Record<string, string>) =>
      form({ ...Object.fromEntries(formsIn(text)[0].fields), ...fields });
    const twice = (path: string, fields: Parameters<Ask>[1]) =>
      Promise.all([stranger(`POST ${path}`, fields), stranger(`POST ${path}`, fields)]);
    const accepted = filled(await stranger(`GET ${url}`), { password, again: password });
    const pages = [...await twice(url, accepted), await stranger(`POST ${url}`, accepted)];
    const [{ secret }, ...others] = pages.map(challengeIn);
    assert.deepEqual(others.map((other) => other.secret), [secret, secret]);
    const guess = filled(pages[0], { _once: "a", password, again: password });
    assert.match((await stranger(`POST ${url}`, guess)).text, /already been used/);

    const [, done] = await twice("/login", filled(pages[0], { code: totpCode(secret) }));
    const codesAt = async (ask: Ask) =>
      (await ask(`GET ${done.headers.get("location")}`)).text.match(recoveryCodePattern) ?? [];
    const codes = await codesAt(browserOf(done));
    assert.equal(new Set(codes).size, 10);
    assert.deepEqual([await codesAt(browserOf(done)), await codesAt(stranger)], [codes, []]);

    const login = await stranger("GET /login");
    const wrong = await stranger("POST /login", filled(login, { name: "anna", password: "no" }));
    const prompt = await stranger("POST /login", filled(wrong, { password }));
    for (const reply of await twice("/login", filled(prompt, { code: codes[0] }))) {
      assert.ok(await works(browserOf(reply)), "a double click spent the recovery code");
    }
  }));

Deno.test("a reloaded setup page keeps its secret, but only in that browser and until it expires", () =>
  withAnna(async ({ anna, admin, stranger, pass }) => {
    await admin("PATCH /api/login-policy", { body: { secondFactor: "all" } });
    for (const ask of [stranger, anna]) {
      const load = (cookie = "", word = password) => {
        const browser: Ask = (request, asked) =>
          ask(request, { ...asked, headers: { ...asked?.headers, cookie } });
        return ask === anna
          ? postForm(browser, "/ui/forms/second-factor/setup", { old: word })
          : browser("POST /login", form({ name: "anna", password: word }));
      };
      const first = await load();
      const [cookie] = first.headers.get("set-cookie").split(";");
      const { secret, challenge } = challengeIn(first);
      pass(5 * minuteMs);
      assert.equal(challengeIn(await load(cookie)).secret, secret);
      assert.notEqual(challengeIn(await load()).secret, secret);
      assert.ok(!(await load(cookie, "wrong")).text.includes(secret));
      const retry = await stranger("POST /login", form({ challenge, code: "1" }));
      assert.match(retry.text, /Scan it again/);
      const extended = challengeIn(await load(cookie.replace("=", "=9")));
      assert.ok(Number(extended.challenge.split("~")[2]) <= Date.now() + 15 * minuteMs);
      pass(11 * minuteMs);
      assert.notEqual(challengeIn(await load(cookie)).secret, secret);
    }
  }));

Deno.test("recovery codes are shown even if no session can start after the setup", () =>
  withAnna(async ({ accounts, admin, endpoint, stranger, logIn }) => {
    await admin("PATCH /api/login-policy", { body: { secondFactor: "all" } });
    const node = { base: endpoint, deadline: { allowanceMs: 600_000 } };
    const atGateway = loginThrough({ candidates: () => [node], token: testToken }, unreadLog);
    const ways = [
      async (proof) => (await stranger("POST /login", form(proof))).text.match(recoveryCodePattern),
      (proof) =>
        atGateway({ ...proof, name: "", password: "", client: "192.0.2.1" })
          .catch(({ data }) => data.recoveryCodes),
    ];
    for (const finishSetup of ways) {
      const { challenge, secret } = (await logIn()).json;
      const { begin } = accounts.logins;
      accounts.logins.begin = () => Promise.reject(new SkyringError("no_quorum", "Cannot write"));
      const [code] = await finishSetup({ challenge, code: totpCode(secret) });
      accounts.logins.begin = begin;
      assert.equal((await logIn({ code })).status, 303);
      await admin("DELETE /api/users/anna/second-factor");
    }
  }));

Deno.test("a suspension stops sessions, keys and links, and reinstating restores keys and links", () =>
  withAnna(async ({ anna, admin, add, stranger, clientOf, endpoint, logIn, browserOf }) => {
    await admin("PATCH /api/users/anna", { body: { role: "admin" } });
    const [bob, browser] = [await add("bob"), browserOf(await logIn())];
    await anna("PUT /api/files/team/old/a", { body: "a" });
    const create = async (path: string, body: object) =>
      (await anna(`POST /api/${path}`, { body })).json;
    const expires = Date.now() + 60 * minuteMs;
    const link = await create("links", { kind: "folder", names: ["team/old/"], expires });
    const { secret } = await create("users/bob/keys", { label: "from anna" });
    const keys = [anna.key, await create("access", { bucket: "team" })];
    const reach = () =>
      Promise.all([
        works(anna),
        works(asking(endpoint, { authorization: `Bearer ${secret}` })),
        stranger(`GET ${link.url}a`).then(({ text }) => text === "a"),
        ...keys.map(async (key) =>
          await codeOf(clientOf(key).send(new sdk.ListBucketsCommand())) === "none"
        ),
      ]);
    const { url } = (await admin("POST /api/users/anna/invitation")).json;
    assert.equal((await anna("PATCH /api/users/anna", { body: { suspended: true } })).status, 409);
    await admin("PATCH /api/users/anna", { body: { suspended: true } });
    assert.deepEqual(await reach(), Array(5).fill(false));
    assert.equal((await logIn()).json.reason, "suspended");
    assert.equal((await logIn({ password: "wrong" })).json.reason, "wrong_password");
    assert.equal((await stranger(`POST ${url}`, form({ password, again: password }))).status, 403);
    for (const path of ["links", "access"]) {
      assert.equal((await admin(`GET /api/${path}`)).json.items.length, 1, path);
    }
    // A suspended user's keys and links must survive two events: the pruning of revoked keys that
    // creating a key triggers, and a rename of the linked folder.
    assert.equal((await bob("POST /api/users/bob/keys", { body: { label: "b" } })).status, 201);
    const destination = `${endpoint}/dav/team/new/`;
    assert.equal((await admin("MOVE /dav/team/old/", { headers: { destination } })).status, 201);
    await postForm(admin, "/ui/forms/users/reinstate", { name: "anna" });
    assert.deepEqual(await reach(), Array(5).fill(true));
    assert.deepEqual([await works(browser), (await logIn()).status], [false, 303]);
  }));

Deno.test("a password reset revokes sessions and keys only if asked to", () =>
  withAnna(async ({ anna, admin, keyOf, stranger, logIn, browserOf }) => {
    const browser = browserOf(await logIn());
    const state = async () => [await works(browser), await works(anna), (await logIn()).status];
    await admin("POST /api/users/anna/password-reset", { body: {} });
    assert.deepEqual(await state(), [true, true, 303]);
    await postForm(admin, "/ui/forms/users/invite", { name: "anna", revokeSessions: true });
    assert.deepEqual(await state(), [false, true, 401]);
    await admin("PATCH /api/users/anna", { body: { role: "admin" } });
    const body = { revokeKeys: true };
    const { url } = (await anna("POST /api/users/anna/password-reset", { body })).json;
    assert.ok(!await works(anna));
    const again = browserOf(await stranger(`POST ${url}`, form({ password, again: password })));
    const key = await keyOf("anna");
    const fields = stamped({ old: password, password, again: password, revokeKeys: true });
    const changed = await again("POST /ui/forms/account/password", { body: fields });
    const last = browserOf(changed);
    assert.match((await last(`GET ${changed.headers.get("location")}`)).text, /keys were revoked/);
    assert.deepEqual([await works(key), await works(last)], [false, true]);
    await admin("DELETE /api/logins?all=1");
    assert.ok(!await works(last));
  }));

Deno.test("an idle session expires, even while its page keeps polling", () =>
  withAnna(async ({ admin, anna, accounts, logIn, browserOf, pass }) => {
    const [active, polling] = [browserOf(await logIn()), browserOf(await logIn())];
    const ofToken = browserOf(await logIn({ name: "", token: testToken }));
    pass(120 * minuteMs);
    await postForm(admin, "/ui/forms/logins/policy", { idleMinutes: "60" });
    pass(40 * minuteMs);
    assert.ok(await works(active));
    assert.equal((await polling("GET /ui/part/recent")).status, 200);
    const background = { headers: { "skyring-background": "1" } };
    assert.equal((await polling("GET /api/changes", background)).status, 200);
    pass(40 * minuteMs);
    const { id } = (await anna("GET /api/users/anna/logins")).json.items.at(-1);
    const session = { owner: (await anna("GET /api/me")).json.id, id, isActivity: false };
    const otherNode = new IdleSessions(accounts.options);
    await until("the activity to be stored", async () => !await otherNode.check(session));
    const state = () => Promise.all([active, polling, ofToken].map(works));
    assert.deepEqual(await state(), [true, false, false]);
    await admin("PATCH /api/login-policy", { body: { idleMinutes: null } });
    assert.deepEqual(await state(), [true, false, false]);
  }));

Deno.test("an account allows 100 consecutive wrong passwords, even in parallel and over restarts", () =>
  withAnna(async ({ accounts, admin, logIn, pass }) => {
    const user = (await accounts.directory()).users.get("anna") ?? assert.fail();
    const guess = { user, factor: "password", source: "unknown" } as const;
    let checked = 0;
    const verify = () => Promise.resolve(++checked < 0);
    for (let round = 0; round < 75; round++) {
      const node = new GuessLimits(accounts.options);
      await Promise.allSettled(Array.from({ length: 40 }, () => node.check(guess, verify)));
      assert.equal(checked, Math.min(100, 30 + round));
      const isStored = async () => (await node.stored(guess)).count === checked;
      await until("the failures to be stored", isStored, { everyMs: 1 });
      pass(15 * minuteMs);
    }
    assert.match((await logIn()).json.detail, /Ask an admin to reset your password/);
    await admin("PATCH /api/users/anna", { body: { password } });
    assert.equal((await logIn()).status, 303);
  }));

Deno.test("a failure counts once while its write waits for other nodes", () =>
  withAnna(async ({ accounts }) => {
    const { own } = accounts.options;
    const user = (await accounts.directory()).users.get("anna") ?? assert.fail();
    const [visible, change] = [Promise.withResolvers<void>(), own.change.bind(own)];
    const slow = {
      peek: own.peek.bind(own),
      change: (...args: Parameters<typeof change>) =>
        change(...args).then(visible.resolve).then(() => new Promise(() => {})),
    };
    const node = new GuessLimits({ ...accounts.options, own: slow as unknown as typeof own });
    const guess = () =>
      node.check({ user, factor: "code", source: "unknown" }, () => Promise.resolve(false));
    for (let count = 0; count < 10; count++) await guess().then(() => visible.promise);
    await assert.rejects(guess(), /too many failed attempts/);
  }));

Deno.test("a restricted key learns no other folder names, and cannot manage devices or logins", () =>
  withAnna(async ({ anna, add, admin, keyOf }) => {
    await add("hidden");
    await admin("DELETE /api/users/hidden?folder=keep&heir=anna");
    const body = { id: "a", computer: "pc", folder: "anna/hidden", isContinuous: true, failed: 0 };
    await anna("POST /api/syncs", { body });
    const camera = await keyOf("anna", { folder: "anna/camera" });
    for (const path of ["/api/me", "/ui/devices", "/ui/account", "/ui/shared", "/api/users/anna"]) {
      assert.doesNotMatch((await camera(`GET ${path}`)).text, /anna\/hidden|hidden\//, path);
    }
    const forms = {
      "computers/remove": { name: "a" },
      "logins/end-all": { name: "anna" },
      "second-factor/setup": { old: password },
    };
    for (const [path, fields] of Object.entries(forms)) {
      assert.equal((await postForm(camera, `/ui/forms/${path}`, fields)).status, 403, path);
    }
    assert.match((await anna("GET /ui/devices")).text, /anna\/hidden/);
  }));
