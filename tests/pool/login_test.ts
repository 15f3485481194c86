// Logins on three real nodes behind a gateway: single-use codes, shared limits, the log, and a lost
// quorum.

import assert from "node:assert/strict";
import { join } from "node:path";
import { startGateway } from "../../server/apps/gateway/gateway.ts";
import { createLog } from "../../server/platform/work/log.ts";
import { loginRefused, withLoginLog } from "../../server/engine/access/auth/login_log.ts";
import { freePort } from "../e2e/free_port.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { totpCode } from "../http/authenticator.ts";
import { asking, teamAt } from "../http/team.ts";
import { logInto } from "../http/test_logs.ts";
import { testToken } from "../http/token_fetch.ts";
import { assertBoundsStrangers } from "./large_bodies.ts";
import { inProcess, LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";
import { postForm, sendForm } from "../http/html_forms.ts";

const password = "correct horse battery";
const keyForm = "/ui/forms/user-keys/device";

interface Site {
  readonly pool: LocalPool;
  readonly gateway: string;
  readonly gatewayLog: string[];
  /** Anna's unused recovery codes. */
  readonly codes: string[];
}

function logIn(url: string, body: object, headers: Record<string, string> = {}) {
  return asking(url, headers)("POST /login", { body });
}

async function cli({ pool }: Site, line: string): Promise<string> {
  const at = { url: pool.node(0).url, token: testToken, folder: pool.folder };
  const { code, text } = await runVerb(line.split(" "), at);
  assert.equal(code, 0, text);
  return text;
}

Deno.test({
  ...inProcess,
  name: "second factors and limits on guesses apply across nodes and gateways",
  async fn(test) {
    await using pool = await LocalPool.start({ nodes: 3 });
    const gatewayLog: string[] = [];
    const gateway = await startGateway({
      host: "127.0.0.1",
      port: freePort(),
      lineHost: "127.0.0.1",
      linePort: freePort(),
      lineAuth: true,
      isPublic: false,
      trustNodes: true,
      token: testToken,
      allowHosts: [],
      s3Domains: [],
      siteDomains: [],
      log: logInto(gatewayLog),
      nodes: pool.nodes.map(({ url }) => url),
    });
    try {
      await until("the gateway", () => gateway.allAreReady());
      const site = { pool, gateway: gateway.http, gatewayLog, codes: [] };
      await Deno.writeTextFile(join(pool.folder, "word"), password);
      for (const name of ["anna", "ben"]) await cli(site, `user add ${name} --password-file=word`);
      await test.step("no route reads or returns much without a credential", async () => {
        for (const url of [pool.node(0).url, gateway.http]) await assertBoundsStrangers(url);
      });
      const steps = [
        limitGuesses,
        useCodesOnce,
        logAddresses,
        useUrlsOnce,
        approve,
        repeatForms,
        loseQuorum,
      ];
      for (const step of steps) {
        await test.step(step.name, () => step(site));
      }
      await test.step("--control self refuses other nodes' login URLs", () => refuseUrls(site));
    } finally {
      await gateway.stop();
    }
  },
});

async function limitGuesses(site: Site): Promise<void> {
  const { pool, gateway } = site;
  const ben = { name: "ben", password };
  const [, cookie = ""] = (await logIn(gateway, ben)).headers.getSetCookie();
  for (let guess = 1; guess <= 30; guess++) {
    const from = { "x-forwarded-for": `192.0.2.${guess}` };
    const { status } = await logIn(pool.node(guess % 3).url, { ...ben, password: "wrong" }, from);
    assert.equal(status, 401);
    await until("all nodes to count the guess", async () => {
      const users = await Promise.all(pool.nodes.map((node) => node.json("/api/users/ben")));
      return users.every(({ failedLogins }) => failedLogins === guess);
    }, { everyMs: 10 });
  }
  for (const url of [gateway, ...pool.nodes.map(({ url }) => url)]) {
    assert.equal((await logIn(url, ben)).json.reason, "locked");
  }
  assert.match(await cli(site, "user show ben"), /30 failed logins/);
  assert.equal((await logIn(gateway, ben, { cookie })).status, 303, "a known browser");
  assert.equal((await logIn(gateway, ben)).status, 303, "which unlocks the account");
}

/** Each step of `skyring connect` reaches a different node. */
async function approve({ pool, gateway }: Site): Promise<void> {
  const post = async (url: string, path: string, body: object) =>
    (await asking(url, {})(`POST /api/device-logins${path}`, { body })).json;
  const { userCode, deviceCode } = await post(pool.node(0).url, "", { computer: "desk" });
  const poll = (at: string) => post(at, "/poll", { deviceCode });
  for (const at of [gateway, pool.node(2).url]) assert.equal((await poll(at)).state, "pending");
  const { headers } = await logIn(pool.node(1).url, { name: "ben", password });
  const cookie = headers.getSetCookie().map((line) => line.split(";")[0]).join("; ");
  const browser = asking(pool.node(1).url, { cookie, "sec-fetch-site": "same-origin" });
  const search = { page: "/ui/connect", action: "/ui/forms/connect/find" };
  const { text: page } = await sendForm(browser, { ...search, edits: { code: userCode } });
  assert.match(page, /The computer <b>desk/);
  const approved = await sendForm(browser, { page, action: "/ui/forms/connect/approve" });
  assert.match(approved.text, /Approved/);
  const secret = await until("the key", async () => (await poll(pool.node(2).url)).secret);
  const computer = asking(pool.node(2).url, { authorization: `Bearer ${secret}` });
  assert.equal((await computer("GET /api/me")).json.name, "ben");
}

/** Copies of one form reach every node at once. */
async function repeatForms({ pool, gateway }: Site): Promise<void> {
  const { headers } = await logIn(gateway, { name: "ben", password });
  const cookie = headers.getSetCookie().map((line) => line.split(";")[0]).join("; ");
  const browsers = [gateway, ...pool.nodes.map(({ url }) => url)]
    .map((url) => asking(url, { cookie, "sec-fetch-site": "same-origin" }));
  const form = { page: (await browsers[0]("GET /ui/devices")).text, action: keyForm };
  const pages = await Promise.all(
    browsers.map((ask) => sendForm(ask, { ...form, edits: { label: "nas" } })),
  );
  const secrets = pages.map(({ text }) => /sky_\w{36}/.exec(text)?.[0] ?? assert.fail(text));
  assert.equal(new Set(secrets).size, 1);
  const { items } = await pool.node(0).json("/api/users/ben/keys");
  assert.equal(items.filter(({ label }) => label === "nas").length, 1);
}

async function useCodesOnce(site: Site): Promise<void> {
  const { pool, gateway, codes } = site;
  await cli(site, "user policy --second-factor=optional");
  await cli(site, "user set anna --second-factor=required");
  const { secret, ...setup } = (await logIn(gateway, { name: "anna", password })).json;
  assert.match(setup.uri, /totp\/Skyring%20[\w.-]+-[0-9a-f]{6}:anna\?/);
  const page = await logIn(gateway, { challenge: setup.challenge, code: totpCode(secret) });
  codes.push(...page.json.recoveryCodes);
  const { challenge } = await until("a challenge that every node accepts", async () => {
    const { challenge } = (await logIn(gateway, { name: "anna", password })).json;
    const replies = await Promise.all(pool.nodes.map(({ url }) => logIn(url, { challenge })));
    const asksForCode = replies.every(({ json }) =>
      json.reason === "code_required" && !json.secret
    );
    return asksForCode && { challenge };
  });
  const urls = [gateway, ...pool.nodes.map(({ url }) => url)];
  for (const code of [totpCode(secret, Date.now() + 30_000), codes.pop()]) {
    const replies = await Promise.all(urls.map((url) => logIn(url, { challenge, code })));
    const outcomes = replies.map(({ status, json }) =>
      `${status} ${json?.reason ?? json?.detail ?? ""}`
    );
    assert.deepEqual(outcomes.sort(), ["303 ", ...Array(3).fill("401 wrong_code")]);
  }
}

async function logAddresses({ pool, gateway, gatewayLog }: Site): Promise<void> {
  const from = { "x-forwarded-for": "[2001:db8::7]:4711" };
  await logIn(gateway, { name: "my-secret-password", password }, from);
  await logIn(gateway, { token: "wrong" }, from);
  await logIn(gateway, { name: "ben", password }, from);
  const linesOf = (log: string[]) =>
    log.filter((line) => line.includes("db8")).map((line) => line.replace(/^\S+ \S+ +/, "")).sort();
  assert.deepEqual(linesOf(gatewayLog), [
    "login_failed address=2001:db8::7 method=password reason=wrong_password",
    "login_failed address=2001:db8::7 method=token reason=wrong_token",
    "login_succeeded address=2001:db8::7 method=password",
  ]);
  assert.deepEqual(linesOf(pool.nodes.flatMap(({ log }) => log)), [
    "login_failed address=2001:db8::7 method=password reason=wrong_password",
    "login_succeeded address=2001:db8::7 method=password user=ben",
  ]);
}

async function createLoginPath(url: string): Promise<string> {
  return (await asking(url, { authorization: `Bearer ${testToken}` })("POST /api/logins")).json.url;
}

async function visit(url: string, path: string): Promise<number> {
  return (await asking(url, {})(`GET ${path}`)).status;
}

async function useUrlsOnce({ pool, gateway }: Site): Promise<void> {
  const urls = [gateway, ...pool.nodes.map(({ url }) => url)];
  for (const issuer of urls.slice(0, 2)) {
    for (const url of urls) {
      const path = await createLoginPath(issuer);
      assert.deepEqual([await visit(url, path), await visit(issuer, path)], [303, 401]);
    }
    const path = await createLoginPath(issuer);
    const statuses = await Promise.all(urls.map((url) => visit(url, path)));
    assert.deepEqual(statuses.sort(), [303, 401, 401, 401]);
  }
}

async function refuseUrls({ pool }: Site): Promise<void> {
  const [other, node] = [pool.node(0), pool.node(2)];
  await node.stop();
  await node.start(["--control=self"]);
  await pool.settled();
  assert.equal(await visit(node.url, await createLoginPath(other.url)), 401);
  assert.equal(await visit(node.url, await createLoginPath(node.url)), 303);
}

async function loseQuorum({ pool, gateway, codes }: Site): Promise<void> {
  const [{ url }, others] = [pool.node(0), pool.nodes.slice(1)];
  const anna = { name: "anna", password, code: codes.pop() };
  const [earlier, orphaned] = [await createLoginPath(url), await createLoginPath(pool.node(1).url)];
  await Promise.all(others.map((node) => node.stop()));
  assert.equal(await visit(url, orphaned), 401, "only its issuer knows whether it was used");
  assert.equal(await visit(url, earlier), 303);
  for (const at of [url, gateway]) assert.equal(await visit(at, await createLoginPath(at)), 303);
  assert.equal((await logIn(url, { name: "ben", password })).status, 303);
  assert.equal((await logIn(url, { ...anna, code: "wrong" })).status, 503);
  const page = await logIn(gateway, anna, { accept: "text/html" });
  assert.match(`${page.status} ${page.text}`, /^503 .*cannot check this login right now/s);
  const link = { _page: "/ui/links", name: "ben/", kind: "upload", days: 1, password: "kept" };
  const refused = await postForm(teamAt(url).admin, "/ui/forms/links/create", { ...link, size: 9 });
  assert.match(`${refused.status} ${refused.text}`, /^503 .*value="kept"/s);
  await Promise.all(others.map((node) => node.start()));
  await pool.settled({ membersOnly: true });
  assert.equal((await logIn(url, anna)).status, 303, "the refused attempt used up no code");
}

Deno.test({
  ...needing(["fail2ban-regex"], "the manual's fail2ban filter matches exactly the failed logins"),
  async fn() {
    const lines: string[] = [];
    for (const format of ["text", "json"] as const) {
      for (const prefix of ["", "Jan  5 10:00:00 attic skyring[12]: "]) {
        const write = (line: string) => lines.push(prefix + line);
        const log = createLog({ format, level: "info", write, now: Date.now });
        const attempt = (address: string, reason: Parameters<typeof loginRefused>[0]) =>
          assert.rejects(withLoginLog({ log, address, method: "password" }, () => {
            throw loginRefused(reason);
          }));
        await attempt("192.0.2.1", "wrong_password");
        await attempt("2001:db8::7", "wrong_code");
        await attempt("192.0.2.2", "code_required");
        for (const line of lines.slice(-3)) log.info("audit", { subject: ` ${line}` });
      }
    }
    const manual = await Deno.readTextFile(new URL("../../docs/keys.md", import.meta.url));
    const folder = await Deno.makeTempDir();
    const [logFile, filter] = [join(folder, "log"), join(folder, "skyring.conf")];
    await Deno.writeTextFile(logFile, `${lines.join("\n")}\n`);
    await Deno.writeTextFile(filter, /\[Definition\][^`]+/.exec(manual)?.[0] ?? "");
    const args = ["--usedns=no", "--out=ip", logFile, filter];
    const { stdout } = await new Deno.Command("fail2ban-regex", { args }).output();
    await Deno.remove(folder, { recursive: true });
    assert.equal(new TextDecoder().decode(stdout), "192.0.2.1\n2001:db8::7\n".repeat(4));
  },
});
