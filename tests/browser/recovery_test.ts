// A member recovers from ransomware on her laptop, using only a phone's browser.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import type { Page } from "../packages/playwright.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { names, put, share } from "../http/past_steps.ts";
import { teamAt } from "../http/team.ts";
import { inProcess, LocalPool } from "../pool/local_pool.ts";
import { runVerb } from "../pool/local_verbs.ts";
import {
  damaged,
  documentOf,
  extensions,
  layouts,
} from "../unit/shared/jobs/undo/damaged_files.ts";
import { shoot, withBrowser, withPage } from "./chromium.ts";
import { faults, follow } from "./journey.ts";

const folders = ["anna", "team", "bob/project"];
const password = "a long phrase for this test";
const files = folders.flatMap((folder) =>
  Array.from({ length: 40 }, (_, at) => `${folder}/${at}.${extensions[at % extensions.length]}`)
);

/** Syncs the files, damages them as STOP/Djvu does, and syncs again. */
async function attack(pool: LocalPool, token: string): Promise<void> {
  const layout = layouts["STOP/Djvu"] ?? assert.fail();
  const root = join(pool.folder, "laptop");
  const sync = async () => {
    for (const folder of folders) {
      const words = ["sync", "--once", "--force", folder, folder];
      const { code, text } = await runVerb(words, { url: pool.node(0).url, token, folder: root });
      assert.equal(code, 0, text);
    }
  };
  for (const folder of folders) Deno.mkdirSync(join(root, folder), { recursive: true });
  for (const name of files) Deno.writeFileSync(join(root, name), documentOf(name));
  await sync();
  for (const name of files) {
    Deno.writeFileSync(join(root, name), damaged(documentOf(name), layout));
    Deno.renameSync(join(root, name), join(root, name + layout.extension));
  }
  for (const folder of folders) Deno.writeTextFileSync(join(root, folder, "_readme.txt"), "a note");
  await sync();
}

/** Waits for a text, and checks the page's layout on a desktop and on a phone. */
async function inspect(page: Page, name: string, text: RegExp): Promise<void> {
  await page.getByText(text).waitFor();
  await page.waitForLoadState("load");
  for (const width of [1_280, 390]) {
    await page.setViewportSize({ width, height: 800 });
    await shoot(page, `recovery-${name}-${width}`);
    assert.ok(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"), name);
  }
}

async function recover(page: Page, url: string): Promise<void> {
  const press = (name: string) => follow(page.getByRole("button", { name }));
  await page.context().clearCookies();
  await page.goto(`${url}/login`);
  await page.locator("[name=name]").fill("anna");
  await page.locator("[name=password]").fill(password);
  await page.keyboard.press("Enter");
  await inspect(page, "alarm", /Also affected/);
  await follow(page.getByRole("link", { name: "Recover…" }));
  await inspect(page, "plan", /Restore 120 files/);
  assert.deepEqual(await faults(page), []);
  await press("Revoke this key");
  await page.getByText("no longer works").waitFor();
  await press("Restore 120 files");
  await inspect(page, "result", /no damaged files and nothing left behind/);
  await press("Release the hold");
  await page.waitForURL("**/ui/files*");
  assert.equal(await page.getByText("Recover…").count(), 0);
}

Deno.test({
  ...needing(["chromium"], "an attack on a home and two shares is undone in the browser"),
  ...inProcess,
  async fn() {
    await using pool = await LocalPool.start({ nodes: 1 });
    const node = pool.node(0);
    const { add, admin, keyOf } = teamAt(node.url);
    const phone = await add("anna", { password, grants: [{ folder: "team", access: "write" }] });
    const [bob, laptop] = [await add("bob"), await keyOf("anna", { label: "laptop" })];
    await put(bob, { "bob/project/plan": "plan" });
    await share(bob, "bob/project/", "anna");
    await attack(pool, laptop.key.secret);
    const work = ["bob/project/plan", "anna/new"] as const;
    await put(bob, { [work[0]]: documentOf(work[0]).toString() });
    await put(phone, { [work[1]]: documentOf(work[1]).toString() });
    await until("three holds", async () => (await node.json("/api/holds")).items?.length === 3);
    await withBrowser((browser) => withPage(browser, {}, ({ page }) => recover(page, node.url)));
    assert.deepEqual(await names(admin, "files?limit=1000"), [...files, ...work].sort());
    for (const name of [...files, ...work]) {
      const bytes = await (await node.fetch(`/api/files/${name}`)).arrayBuffer();
      assert.ok(documentOf(name).equals(Buffer.from(bytes)), name);
    }
    assert.equal((await laptop("GET /api/me")).status, 401);
  },
});
