// The client library in Chromium: the same tests as in Deno and Node.js, as a node serves it.

import assert from "node:assert/strict";
import type { Page } from "../packages/playwright.ts";
import { needing } from "../gate/needs.ts";
import { withClientCases } from "../client/client_package.ts";
import { withClientServer } from "../client/client_server.ts";
import { withTeam } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { identity, recipient } from "../client/encryption_cases.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { shoot, withBrowser, withPage } from "./chromium.ts";

Deno.test({
  ...needing(["chromium"], "the served client works in a browser"),
  fn: () =>
    withClientCases((folder) =>
      withClientServer(async (url) => {
        await withBrowser(async (browser) => {
          const page = await browser.newPage();
          await page.goto(`${url}/package/`);
          const results: [string, string][] = await page.evaluate(`(async () => {
            const lib = await import("/api/client/skyring.js");
            const { runCases } = await import("/package/cases.js");
            return await runCases({ lib, url: ${JSON.stringify(url)}, token: "${testToken}" });
          })()`);
          assert.ok(results.length > 5);
          assert.deepEqual(results.filter(([, failure]) => failure !== ""), []);
        });
      }, folder)
    ),
});

/** Runs in the page. It returns the text of each response, or "blocked". */
async function attempts({ url, token, open, locked }) {
  const read = (path, init) => fetch(url + path, init).then((got) => got.text(), () => "blocked");
  const show = (path) =>
    Object.assign(new Image(), { src: url + path }).decode().then(() => "shown", () => "blocked");
  const [headers, credentials] = [{ authorization: `Bearer ${token}` }, "include"];
  await read("/api/files/new", { method: "PUT", headers, body: "sent" });
  return {
    token: await read("/api/files/new", { headers: { ...headers, range: "bytes=1-" } }),
    error: JSON.parse(await read("/api/files/new")).code,
    link: await show(open),
    session: await read("/api/files/new", { credentials }),
    sessionWrite: await read("/api/files/forged", { method: "PUT", credentials, body: "x" }),
    sessionImage: await show("/api/files/a.svg"),
    password: await read(locked, { credentials }),
    passwordImage: await show(locked),
    address: await read("/health", { headers: { "x-forwarded-for": "192.0.2.1" } }),
  };
}

Deno.test({
  ...needing(["chromium"], "a page of another origin uses a token and a link, but no login"),
  fn: () =>
    withTeam(async ({ endpoint: url, admin }) => {
      const body = '<svg xmlns="http://www.w3.org/2000/svg" width="1" height="1"/>';
      await admin("PUT /api/files/a.svg?type=image/svg%2Bxml", { body });
      const [open, locked] = await Promise.all(
        [{}, { password: "a password" }].map(async (more) => {
          const wish = { name: "a.svg", expires: Date.now() + 600_000, ...more };
          return (await admin("POST /api/links", { body: wish })).json.url;
        }),
      );
      // Browsers send cookies to other ports of the same host.
      await using other = Deno.serve(
        { hostname: "127.0.0.1", port: 0, onListen() {} },
        () => new Response("<!doctype html>", { headers: { "content-type": "text/html" } }),
      );
      await withBrowser(async (browser) => {
        const page = await (await browser.newContext()).newPage();
        await page.request.post(`${url}/login`, { form: { token: testToken }, maxRedirects: 0 });
        await page.request.post(url + locked, { form: { password: "a password" } });
        await page.goto(`${url}/health`);
        for (const path of ["/api/files/a.svg", locked]) {
          assert.equal(await page.evaluate(async (path) => (await fetch(path)).text(), path), body);
        }
        await page.goto(`http://127.0.0.1:${other.addr.port}/`);
        const { token, error, link, ...ambient } = await page.evaluate(attempts, {
          url,
          token: testToken,
          open,
          locked,
        });
        assert.deepEqual([token, error, link], ["ent", "unauthorized", "shown"]);
        for (const [name, result] of Object.entries(ambient)) assert.equal(result, "blocked", name);
        assert.equal((await admin("GET /api/files/forged")).status, 404);
      });
    }),
});

Deno.test({
  ...needing(["chromium"], "a file's page decrypts the file, and sends the key nowhere"),
  fn: () =>
    withClientServer(async (url) => {
      const { files } = new SkyringClient(url, { token: testToken });
      const text = "only for me ".repeat(20_000);
      await files.put("notes/will.txt.age", text, { encrypt: { recipients: [recipient] } });
      await withBrowser(async (browser) => {
        await withPage(browser, {}, async ({ page, errors }) => {
          const sent: string[] = [];
          page.on("request", (asked) => sent.push(asked.url() + (asked.postData() ?? "")));
          await page.goto(`${url}/ui/file?name=notes%2Fwill.txt.age`);
          const secret = page.getByLabel("Passphrase or secret key");
          await secret.fill("AGE-SECRET-KEY-1WRONG");
          await page.getByRole("button", { name: "Decrypt and save" }).click();
          await page.getByText(/^Cannot decrypt: /).waitFor();
          await secret.fill("a passphrase");
          await page.getByRole("button", { name: "Decrypt and save" }).click();
          await page.getByText("Cannot decrypt: wrong passphrase or key").waitFor();
          await secret.fill(identity);
          const saving = page.waitForEvent("download");
          await page.getByRole("button", { name: "Decrypt and save" }).click();
          const saved = await saving;
          assert.equal(saved.suggestedFilename(), "will.txt");
          assert.equal(await Deno.readTextFile(await saved.path()), text);
          await shoot(page, "decrypt");
          await decryptsWithSpaces(page, files);
          assert.ok(sent.length > 2 && !sent.some((text) => text.includes("SECRET")));
          // A slow machine may miss a poll of the page, which says nothing about this script.
          assert.deepEqual(errors.filter((text) => !/Failed to (load|fetch)/.test(text)), []);
        });
      });
    }),
});

async function decryptsWithSpaces(page: Page, files: SkyringClient["files"]): Promise<void> {
  const passphrase = "ends in a space ";
  await files.put("notes/will.txt.age", "spaced", { encrypt: { passphrase } });
  await page.getByLabel("Passphrase or secret key").fill(passphrase);
  // Both clicks happen in one task, so the worker cannot finish between them.
  await page.locator("[data-decrypt] button").evaluateAll((all) => all.map((one) => one.click()));
  await page.getByText("Cancelled. Nothing was saved.").waitFor();
  const saving = page.waitForEvent("download");
  await page.getByRole("button", { name: "Decrypt and save" }).click();
  assert.equal(await Deno.readTextFile(await (await saving).path()), "spaced");
}
