// A member keeps a folder in Chromium, and uses it while every node is off.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import type { Page } from "../packages/playwright.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { teamAt } from "../http/team.ts";
import { inProcess, LocalPool } from "../pool/local_pool.ts";
import { shoot } from "./chromium.ts";
import { overflow } from "./in_page.ts";
import { faults, follow, put, seen } from "./journey.ts";
import {
  assertSaves,
  fillFolder,
  folder,
  keepRow,
  logInAs,
  password,
  startChromium,
} from "./offline_pool.ts";

const countWorkers = "navigator.serviceWorker.getRegistrations().then((all) => all.length)";
const countRecords = `new Promise((resolve) => {
  indexedDB.open("skyring-offline").onsuccess = ({ target: { result: database } }) => {
    database.transaction("values").objectStore("values").count().onsuccess = ({ target }) =>
      resolve(target.result);
  };
})`;
const lists = (page: Page, text: RegExp) => seen(page, String(text), ".offline", text);
const hasRecords = (page: Page, count: number) =>
  until(`${count} records`, async () => await page.evaluate(countRecords) === count);

Deno.test({
  ...needing(["chromium"], "a member's offline files open while every node is off"),
  ...inProcess,
  async fn() {
    await using pool = await LocalPool.start({ nodes: 3, flags: ["--allow-host=plain.test"] });
    const { url } = pool.node(0);
    const [nodes, profile] = [pool.running, `${pool.node(0).folder}-browser`];
    const files = await fillFolder(url);
    {
      await using browser = await startChromium(profile, 1_280);
      await keepAndFollow(await browser.newPage(), { url, files });
      const plain = await browser.newPage();
      await logInAs(plain, url.replace("127.0.0.1", "plain.test"));
      await keepRow(plain, "trip");
      await lists(plain, /Up to date.*require HTTPS.*7 of 7 files/s);
      await plain.keyboard.press("Escape");
      await Promise.all(nodes.map((node) => node.stop()));
      await plain.getByRole("link", { name: /^trip/ }).click();
      await plain.locator(".offline").getByRole("button", { name: "Close" }).click();
      await plain.locator("#cut").getByText("Offline files").click();
      await assertSaves(plain, [...files].slice(0, 2));
    }
    await using browser = await startChromium(profile, 390);
    const page = await browser.newPage();
    await page.goto(url);
    await useOffline(page, files);
    await Promise.all(nodes.map((node) => node.start()));
    await pool.settled({ membersOnly: true });
    await endSessions(page, url);
  },
});

async function keepAndFollow(
  first: Page,
  { url, files }: { url: string; files: Map<string, Uint8Array> },
): Promise<void> {
  await logInAs(first, url);
  assert.equal(await first.locator("script[src*=offline]").count(), 0);
  assert.equal(await first.evaluate(countWorkers), 0);
  const devtools = await first.context().newCDPSession(first);
  await devtools.send("Storage.overrideQuotaForOrigin", { origin: url, quotaSize: 1_500_000 });
  await keepRow(first, "trip");
  await lists(first, /storage is full.*5 of 6 files.*coded\.bin\s+does not fit/s);
  await shoot(first, "offline-full");
  await devtools.send("Storage.overrideQuotaForOrigin", { origin: url });
  await first.getByRole("button", { name: "Check now" }).click();
  await lists(first, /Up to date.*6 of 6 files/s);

  const second = await first.context().newPage();
  await second.goto(url);
  await second.locator("main").getByText("Offline files").click();
  await lists(second, /Up to date/);
  await second.goto(`${url}/ui/file?name=${encodeURIComponent(folder)}coded.bin`);
  await second.getByRole("heading", { name: "coded.bin" }).waitFor();
  await second.goto("about:blank");
  const added = new Uint8Array(randomBytes(1_000));
  await put(url, `${folder}added.bin`, added);
  files.set("added.bin", added);
  await lists(first, /Up to date.*7 of 7 files/s);
  await first.close();
}

async function useOffline(page: Page, files: Map<string, Uint8Array>): Promise<void> {
  await lists(page, /not reachable.*7 of 7 files/s);
  await shoot(page, "offline-phone");
  assert.ok(!await page.evaluate(overflow));
  assert.deepEqual(await faults(page), []);
  await assertSaves(page, files);
  const request = async (name: string, range: string) => {
    const href = await page.getByRole("link", { name, exact: true }).getAttribute("href");
    return await page.evaluate(async ([href, range]) => {
      const response = await fetch(String(href), { headers: { range: `bytes=${range}` } });
      return { headers: Object.fromEntries(response.headers), body: [...await response.bytes()] };
    }, [href, range]);
  };
  const { body } = await request("coded.bin", "1048570-1048579");
  assert.deepEqual(new Uint8Array(body), files.get("coded.bin")?.slice(1_048_570, 1_048_580));
  for (const name of ["page.html", "logo.svg"]) {
    const { headers } = await request(name, "0-");
    assert.match(headers["content-security-policy"], /^sandbox; default-src 'none'/);
    assert.match(headers["content-disposition"], /^attachment/);
  }
  assert.deepEqual(await page.evaluate("caches.keys()"), []);
  const list = page.url();
  await page.goto(new URL(`/ui/file?name=${encodeURIComponent(folder)}coded.bin`, list).href);
  await page.getByRole("link", { name: "page.html" }).waitFor({ state: "detached" });
  await page.getByRole("link", { name: "coded.bin", exact: true }).waitFor();
  await page.goto(list);
}

async function endSessions(page: Page, url: string): Promise<void> {
  const { admin, add } = teamAt(url);
  await add("ben", { password });
  await put(url, "ben/own.txt", new Uint8Array(5));
  await follow(page.getByRole("link", { name: "Open the dashboard" }));
  await page.getByRole("button", { name: "Log out" }).waitFor();
  const checked = page.waitForResponse(/plain\.test.*\/api\/me$/);
  await page.goto(`${url.replace("127.0.0.1", "plain.test")}/login`);
  assert.equal((await checked).status(), 200);
  assert.ok(Number(await page.evaluate(countRecords)) > 7, "a valid session keeps its files");
  await admin("DELETE /api/logins?all=1");
  await page.reload();
  await hasRecords(page, 1); // This origin has no service worker.
  await page.goto(url);
  await hasRecords(page, 1); // Only the user's selection outlasts a revoked session.
  await logInAs(page, url);
  await page.locator("main").getByText("Offline files").click();
  await lists(page, /Up to date.*7 of 7 files/s);
  await shoot(page, "offline-phone-dialog");

  await logInAs(page, url, "ben");
  await hasRecords(page, 0);
  await keepRow(page, "own.txt");
  await lists(page, /1 of 1 file/);
  await page.keyboard.press("Escape");
  await shoot(page, "offline-phone-list");
  await follow(page.getByRole("button", { name: "Log out" }));
  await page.locator("[name=password]").waitFor();
  assert.deepEqual([await page.evaluate(countRecords), await page.evaluate(countWorkers)], [0, 0]);
}
