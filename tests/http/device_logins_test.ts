// The approval of a computer in the browser, and the command that asks for it.

import assert from "node:assert/strict";
import {
  loginPath,
  packageKeyPath,
  readLogin,
  writeLogin,
} from "../../server/command/login_file.ts";
import {
  decideDeviceLogin,
  pollDeviceLogin,
  startDeviceLogin,
} from "../../server/engine/access/people/device_logins.ts";
import { deviceLoginFolder } from "../../shared/names/own_names.ts";
import { type Forge, withVerbs } from "../unit/server/apps/cli/verb_bench.ts";
import { withProvider } from "./fake_provider.ts";
import { type Office, withOffice } from "./office.ts";
import type { Ask } from "./team.ts";
import { sendForm, stamped } from "./html_forms.ts";

type Started = Readonly<Record<"url" | "userCode" | "deviceCode", string>>;

async function start({ stranger }: Office): Promise<Started> {
  return (await stranger("POST /api/device-logins", { body: { computer: "desk" } })).json;
}

async function poll({ stranger }: Office, { deviceCode }: Pick<Started, "deviceCode">) {
  return (await stranger("POST /api/device-logins/poll", { body: { deviceCode } })).json;
}

async function decide(
  ask: Ask,
  { url, userCode }: Started,
  changes = {},
  verb = "approve",
): Promise<number> {
  const link = Object.fromEntries(new URL(url, "http://pool").searchParams);
  const body = stamped({ ...link, code: userCode, ...changes });
  return (await ask(`POST /ui/forms/connect/${verb}`, { body })).status;
}

async function countRecords({ ports }: Office): Promise<number> {
  return (await ports.own.files.entries({ prefix: deviceLoginFolder, limit: 99 })).items.length;
}

Deno.test("an approval creates one audited key, which the computer can fetch until it uses it", () =>
  withOffice(async (office) => {
    const { anna, bob, stranger, order } = office;
    const started = await start(office);
    assert.deepEqual(await poll(office, started), { state: "pending" });
    const { text } = await anna(`GET ${started.url}`);
    assert.match(text, /desk<\/b> \(127\.0\.0\.1\).*Never enter a code/s);
    assert.ok(!text.includes(started.userCode));
    assert.equal(await countRecords(office), 0);
    const code = started.userCode.toLowerCase().replace("-", " ") + ".";
    const clicks = [decide(anna, started), decide(anna, started, { code })];
    assert.deepEqual(await Promise.all(clicks), [303, 303]);
    assert.equal(await decide(bob, started), 409);
    const used = (await anna(`GET ${started.url}`)).text;
    assert.match(used, /already been used: the request was approved/);
    assert.doesNotMatch(used, /name="code"/);
    assert.equal((await order("GET /api/users/anna/keys")).items.length, 2);
    assert.match(JSON.stringify(await order("GET /api/audit")), /key\.create[^}]*desk/);
    const { secret } = await poll(office, started);
    assert.deepEqual(await poll(office, started), { state: "approved", secret });
    const headers = { authorization: `Bearer ${secret}` };
    assert.equal((await stranger("GET /api/me", { headers })).json.name, "anna");
    assert.deepEqual(await poll(office, started), { state: "expired" });
  }));

Deno.test("an approval link gives no key without its code, a login and the computer's secret", () =>
  withOffice(async (office) => {
    const { anna, bob, admin, stranger, keyOf } = office;
    const started = await start(office);
    assert.equal(await decide(stranger, started), 401);
    assert.equal(await decide(admin, started), 400);
    assert.equal(await decide(await keyOf("anna", { folder: "anna" }), started), 403);
    assert.equal(await decide(anna, started, { computer: "another" }), 400);
    for (let at = 0; at < 5; at++) {
      assert.equal(await decide(bob, started, { code: "BBBB-BBBB" }), 400);
    }
    assert.equal(await decide(bob, started), 429);
    assert.equal(await countRecords(office), 0);
    assert.equal(await decide(anna, started), 303);
    const deviceCode = started.url.split("id=")[1] ?? "";
    assert.deepEqual(await poll(office, { deviceCode }), { state: "pending" });
  }));

Deno.test("single sign-on returns to the approval page", () =>
  withOffice((office) =>
    withProvider(office, async ({ logIn }) => {
      const started = await start(office);
      const login = await office.stranger(`GET ${started.url}`, {
        headers: { accept: "text/html" },
      });
      const link = /href="(\/login\/sso[^"]*)"/.exec(login.text)?.[1];
      const person = { sub: "1", preferred_username: "dora", groups: ["office"] };
      const { text, ask } = await logIn({ person }, office.stranger(`GET ${link}`));
      assert.equal(/; url=([^"]*)"/.exec(text)?.[1].replaceAll("&amp;", "&"), started.url);
      assert.equal(await decide(ask, started), 303);
      assert.equal((await poll(office, started)).state, "approved");
    })
  ));

Deno.test("a request for approval expires, and a later decision deletes its record", () =>
  withOffice(async (office) => {
    const { services, anna } = office;
    const caller = await services.accounts.identify({ key: anna.key.secret });
    assert.ok(caller);
    let now = Date.now();
    const ports = { ...services, caller, now: () => now };
    ports.own.clock.trusted = ports.now;
    const begin = () => startDeviceLogin(ports, { computer: "desk", from: "" });
    const [first, late] = [begin(), begin()];
    await decideDeviceLogin(ports, { ...first.request, code: first.userCode });
    now += first.expiresInMs;
    await assert.rejects(
      decideDeviceLogin(ports, { ...late.request, code: late.userCode }),
      /expired/,
    );
    assert.equal((await pollDeviceLogin(ports, first.deviceCode)).state, "approved");
    now += 2 * first.expiresInMs;
    assert.deepEqual(await pollDeviceLogin(ports, first.deviceCode), { state: "expired" });
    await decideDeviceLogin(ports, { ...begin().request, code: undefined });
    assert.equal(await countRecords(office), 1);
  }));

Deno.test("connect handles an old node, a denial, a lost response and a saved login", () =>
  withOffice(async (office) => {
    let mode: "old" | "deny" | "expire" | "lose" | "approve" = "old";
    let publicKey = "a".repeat(64);
    const forge: Forge = async (request) => {
      const { pathname } = new URL(request.url);
      if (mode === "old") return Response.json({}, { headers: { "skyring-version": "0.7.0" } });
      if (pathname === "/api/device-logins") {
        const started = await start(office);
        if (mode === "expire") return Response.json({ ...started, deviceCode: "1.a" });
        await decide(office.anna, started, {}, mode === "deny" ? "deny" : "approve");
        return Response.json(started);
      }
      if (pathname === "/api/package") return Response.json({ version: "1.0.0", publicKey });
      const response = await office.app.fetch(request);
      if (mode !== "lose") return response;
      mode = "approve";
      return new Response(null, { status: 502 });
    };
    const home = Deno.env.get("SKYRING_HOME");
    await withVerbs(async ({ run, url, folder }) => {
      Deno.env.set("SKYRING_HOME", folder);
      const connect = (...flags: string[]) =>
        run("connect", url, "--no-sync", "--no-browser", ...flags);
      await assert.rejects(connect(), /runs 0\.7\.0; upgrade all nodes/);
      await assert.rejects(connect("--ca=12"), /64 hex digits/);
      await assert.rejects(run("connect", url, "--folder=~anna/Work"), /only ~\/ is expanded/);
      mode = "expire";
      await assert.rejects(connect(), /has expired/);
      mode = "deny";
      await writeLogin(folder, { urls: ["http://127.0.0.1:1"], tokens: {} });
      await assert.rejects(connect(), /confirm with --force/);
      await assert.rejects(connect("--force"), { exitCode: 5 });
      assert.deepEqual(readLogin(folder)?.urls, ["http://127.0.0.1:1"]);
      mode = "lose";
      assert.equal((await connect("--force")).said, "logged in as anna");
      assert.equal((await connect()).said, "already logged in as anna");
      const keptKey = () => Deno.readTextFileSync(packageKeyPath(folder))[0];
      publicKey = "b".repeat(64);
      assert.match(
        (await connect()).complaints,
        /new signing key, which this login does not trust/,
      );
      const received = new Set<string | null>();
      await using other = Deno.serve(
        { hostname: "127.0.0.1", port: 0, onListen() {} },
        (request) => {
          received.add(request.headers.get("authorization"));
          return fetch(url + new URL(request.url).pathname, { headers: request.headers });
        },
      );
      await run("connect", `127.0.0.1:${other.addr.port}`, url, "--no-sync");
      received.delete(null);
      assert.equal(received.size, 0, "an address that was not saved must not get the key");
      const { items } = await office.order("GET /api/users/anna/keys");
      assert.equal(items.length, 2);
      await office.order(`DELETE /api/users/anna/keys/${items[1].id}`);
      assert.equal((await connect()).said, "logged in as anna");
      assert.equal(keptKey(), "a");
      const [, previous] = (await office.order("GET /api/users/anna/keys")).items;
      assert.match((await connect("--force")).complaints, RegExp(`key revoke ${previous.id}`));
      assert.equal(keptKey(), "b");
      await Deno.writeTextFile(loginPath(folder), "damaged");
      assert.doesNotMatch((await connect("--force")).complaints, /previous key/);
    }, forge).finally(() =>
      home ? Deno.env.set("SKYRING_HOME", home) : Deno.env.delete("SKYRING_HOME")
    );
  }));

Deno.test("the short link finds a request by its code, and still asks for approval", () =>
  withOffice(async (office) => {
    const started = await start(office);
    const { shortUrl, userCode, url } = started;
    const find = (code) =>
      sendForm(office.anna, { page: shortUrl, action: "/ui/forms/connect/find", edits: { code } });
    assert.match((await office.anna(`GET ${shortUrl}`)).text, /Code from your terminal/);
    assert.equal((await find("AAAA-AAAA")).status, 404);
    assert.match((await find(userCode)).text, RegExp(`desk</b>.*value="${userCode}"`, "s"));
    assert.deepEqual(await poll(office, started), { state: "pending" });
    const linked = await office.anna(`GET ${url}&code=${userCode}`);
    assert.ok(!linked.text.includes(`value="${userCode}"`));
  }));
