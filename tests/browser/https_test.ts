// With --https-lan, Chromium stays on HTTP until it trusts the pool, and then moves with its login
// and offline files.

import assert from "node:assert/strict";
import { httpFilesCookie, sessionLeftHeader } from "../../shared/access/people/session_rules.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { teamAt } from "../http/team.ts";
import { inProcess, LocalPool } from "../pool/local_pool.ts";
import { logIn, shoot } from "./chromium.ts";
import { overflow } from "./in_page.ts";
import { faults, follow, put, seen } from "./journey.ts";
import { keepRow, logInAs, password, startChromium } from "./offline_pool.ts";

const resolving = "--host-resolver-rules=MAP pool.lan 127.0.0.1";
const isLabelled =
  `getComputedStyle(document.querySelector("td.name"), "::before").content === '"Kept"'`;

Deno.test({
  ...needing(["chromium"], "a browser moves to HTTPS once it trusts the pool CA"),
  ...inProcess,
  async fn() {
    await using pool = await LocalPool.start({
      nodes: 1,
      flags: ["--https-lan", "--allow-host=pool.lan"],
    });
    const { url, folder } = pool.node(0);
    const { add, admin } = teamAt(url);
    const plain = url.replace("127.0.0.1", "pool.lan");
    await add("anna", { password });
    await put(url, "anna/trip/a.txt", new Uint8Array(5));
    await until("the certificate", async () => (await admin("GET /skyring-ca.crt")).status === 200);
    {
      await using browser = await startChromium(`${folder}-browser`, 390, [resolving]);
      const page = await browser.newPage();
      await keepOverHttp(page, plain);
      await logIn(browser);
      await readSteps(page, url);
    }
    const trusting = [resolving, "--ignore-certificate-errors"];
    await using browser = await startChromium(`${folder}-browser`, 1_280, trusting);
    const page = await browser.newPage();
    await keepManyNames(page, plain);
    const invitation = await admin("POST /api/users/anna/invitation", { body: {} });
    await page.goto(plain + invitation.json.url, { waitUntil: "commit" });
    await page.locator("[name=password]").waitFor();
    assert.match(page.url(), /^https:/);
    assert.ok(await countStoredRows(page, plain) > 1, "an invitation leaves offline files alone");
    await moveByLink(page, plain);
    await admin("PATCH /api/login-policy", { body: { idleMinutes: 120 } });
    await page.getByRole("button", { name: "Check now" }).click();
    await seen(page, "the idle timeout", ".offline", /expires after 2 hours without/);
    await renewSession(page);
    assert.equal(await countStoredRows(page, plain), 0);
    await followForeignLink(page, plain.replace("http", "https"));
    await offerToMove(page, plain);

    await openPlainPage(page, plain);
    const status = await page.evaluate(async (password) => {
      const before = await fetch("/api/me", { referrerPolicy: "origin" });
      const body = new URLSearchParams({ name: "anna", password });
      await fetch("/login", { method: "POST", body, referrerPolicy: "origin" });
      return [before.status, (await fetch("/api/me", { referrerPolicy: "origin" })).status];
    }, password);
    assert.deepEqual(status, [401, 200], "a login over HTTP works beside the Secure cookie");

    await browser.clearCookies({ name: "skyring-https" });
    await page.goto(`${plain}/ui/files?prefix=anna/trip/`, { waitUntil: "commit" });
    await page.locator("body[data-https=''] td.name", { hasText: "a.txt" }).waitFor();
  },
});

/** Opens a page of the HTTP origin that has no script, and is never redirected. */
async function openPlainPage(page, plain) {
  await page.goto(`${plain}/health?Signature=`);
  assert.match(page.url(), /^http:/);
}

/** Evaluates `request`, an expression on the HTTP origin's object store `values`. */
async function queryStore(page, plain, request) {
  await openPlainPage(page, plain);
  return await page.evaluate(`new Promise((resolve) => {
    indexedDB.open("skyring-offline").onsuccess = ({ target: { result } }) => {
      const values = result.transaction("values", "readwrite").objectStore("values");
      const request = ${request};
      values.transaction.oncomplete = () => resolve(request.result);
    };
  })`);
}

function countStoredRows(page, plain) {
  return queryStore(page, plain, "values.count()");
}

/** Extends the selection beyond what a cookie could carry. */
async function keepManyNames(page, plain) {
  const state = await queryStore(page, plain, 'values.get("state")');
  for (const letter of "abcde") {
    state.marks.push({ name: `anna/${`${letter.repeat(220)}/`.repeat(4)}` });
  }
  await queryStore(page, plain, `values.put(${JSON.stringify(state)}, "state")`);
}

/** The user installs the CA while the page is open, and then follows its link. */
async function moveByLink(page, plain) {
  await page.route("**/skyring-ca.crt", (route) => route.abort(), { times: 1 });
  const probe = page.waitForEvent("requestfailed", (one) => one.url().endsWith(".crt"));
  await page.goto(`${plain}/ui/devices`);
  await probe;
  await page.getByText("Trust this pool's certificate", { exact: true }).click();
  await page.locator("[data-continue]").click();
  await page.locator(".offline[open]").waitFor();
  await seen(page, "the kept folder", ".offline", /Up to date.*1 of 1 file/s);
  assert.match(page.url(), /^https:.*\/ui\/devices$/);
  assert.equal(await page.locator(".offline [data-remove]").count(), 6);
  const cookies = await page.context().cookies(page.url());
  const sessions = cookies.filter(({ name }) => /^skyring-\d+$/.test(name));
  assert.deepEqual(sessions.map(({ secure }) => secure), [true]);
}

/** Another site can neither choose offline files nor open a file's page. */
async function followForeignLink(page, secure) {
  await page.goto(`${secure.replace("pool.lan", "127.0.0.1")}/health`);
  const target = `${secure}/ui/files?prefix=anna/trip/`;
  await page.evaluate((url) => location.assign(url), `${target}#from-http?wasOpen=1&name=anna/`);
  const link = page.getByRole("link", { name: "Continue" });
  await link.waitFor();
  assert.equal(await page.evaluate("localStorage.getItem('skyring-offline-moved')"), null);
  await shoot(page, "https-continue");
  await follow(link);
  await until("the label", () => page.evaluate(isLabelled));
}

/** The user has typed the HTTPS address, and left files behind. */
async function offerToMove(page, plain) {
  await queryStore(page, plain, 'values.put("content", "block")');
  await page.evaluate(`localStorage.setItem("skyring-offline", "yes");
    document.cookie = "${httpFilesCookie}=${plain}; Path=/"`);
  await page.evaluate(`new Promise((resolve) => {
    indexedDB.open("skyring-frames").onsuccess = ({ target }) => resolve(target.result.close());
  })`);
  await page.goto(plain.replace("http", "https"));
  await shoot(page, "https-offer");
  await page.getByRole("link", { name: "Move them here" }).click();
  await page.locator("body[data-https='']:not(:has(.offline-hint)) main").waitFor();
  assert.equal(await countStoredRows(page, plain), 0);
  const databases = await page.evaluate("indexedDB.databases()");
  assert.ok(!databases.some(({ name }) => name === "skyring-frames"), "video frames are deleted");
}

async function keepOverHttp(page, url) {
  await page.goto(url);
  assert.ok(await page.locator("[name=password]").isHidden());
  await page.getByText("Continue without encryption").click();
  await shoot(page, "https-login");
  await page.fill("[name=name]", "anna");
  await page.fill("[name=password]", password);
  await follow(page.locator("form:has([name=password]) button"));
  await keepRow(page, "trip");
  await seen(page, "the kept folder", ".offline", /Up to date.*1 of 1 file/s);
  await page.keyboard.press("Escape");
  await shoot(page, "https-kept");
  assert.match(page.url(), /^http:/);
}

async function readSteps(page, url) {
  await page.goto(url);
  for (const more of await page.locator("#more-steps summary").all()) await more.click();
  await follow(page.getByRole("link", { name: "Open to my network" }));
  await seen(
    page,
    "the node's state",
    "main",
    /--host is set by the command line.*--host=0\.0\.0\.0 --https-lan/s,
  );
  await shoot(page, "https-lan");
  await page.getByLabel("through a tunnel").check();
  await page.getByLabel("Your public DNS name").fill("files.example.org");
  await follow(page.getByRole("button", { name: "Show the steps" }));
  await seen(page, "the node's command", "main", /node .*--https=files\.example\.org/);
  assert.ok(!await page.evaluate(overflow));
  assert.deepEqual(await faults(page), []);
  await page.setViewportSize({ width: 1_280, height: 800 });
  await shoot(page, "https-tunnel");
}

async function renewSession(page) {
  const { left, body } = await page.evaluate(async (header) => {
    const response = await fetch("/api/me");
    return { left: response.headers.get(header), body: await response.text() };
  }, sessionLeftHeader);
  assert.equal(Math.round(left / 86_400_000), 7);
  // The page's next check finds that only an hour is left.
  await page.evaluate(([body, headers]) => {
    const real = fetch;
    globalThis.fetch = (url, init) =>
      url === "/api/me" ? Promise.resolve(new Response(body, { headers })) : real(url, init);
  }, [body, { [sessionLeftHeader]: "3600000", "skyring-version": "1" }]);
  await page.getByRole("button", { name: "Check now" }).click();
  await page.keyboard.press("Escape");
  await seen(page, "the offer", ".session-ending", /within 1 hour.*Log in again/s);
  await shoot(page, "https-session");
  const requested = [];
  page.on("request", (request) => requested.push(request.url()));
  await logInAs(page, new URL(page.url()).origin);
  await page.locator("main").getByText("Offline files").click();
  await seen(page, "the kept folder", ".offline", /Up to date.*1 of 1 file/s);
  assert.deepEqual(requested.filter((url) => /a\.txt|\/blocks\/|\/ipfs\//.test(url)), []);
}
