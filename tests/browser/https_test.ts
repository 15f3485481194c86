// With --https-lan, Chromium stays on HTTP until it trusts the pool, and then moves with its login
// and offline files.

import assert from "node:assert/strict";
import { sessionLeftHeader } from "../../shared/access/people/session_rules.ts";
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
    await page.goto(plain, { waitUntil: "commit" });
    await until(
      "the dashboard over HTTPS",
      async () =>
        page.url().startsWith("https:") && await page.evaluate(isLabelled).catch(() => false),
      { detail: () => page.url() },
    );
    await page.locator("main").getByText("Offline files").click();
    await seen(page, "the kept folder", ".offline", /Up to date.*1 of 1 file/s);
    await renewSession(page);

    await browser.clearCookies();
    await page.goto(`${plain}/health`);
    assert.equal(await page.evaluate("localStorage.getItem('skyring-offline')"), null);
    const invitation = await admin("POST /api/users/anna/invitation", { body: {} });
    await page.goto(plain + invitation.json.url, { waitUntil: "commit" });
    await page.locator("[name=password]").waitFor();
    assert.match(page.url(), /^https:/);
  },
});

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
  await follow(page.getByRole("link", { name: "Set up network access" }));
  await follow(page.getByRole("button", { name: "Show the steps" }));
  await seen(
    page,
    "the node's state",
    "main",
    /--host=0\.0\.0\.0 --https-lan.*only from its own machine/s,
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
