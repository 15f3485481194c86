// A file set in the browser: what it lacks while it fills, and a proof that the browser checks.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import type { Browser } from "../packages/playwright.ts";
import { fetchWithToken as fetch } from "../http/token_fetch.ts";
import { withPage } from "./chromium.ts";
import { follow, seen } from "./journey.ts";

/** Leaves a complete set `trip` and a filling one, `scans`, for the pages that are looked at. */
export async function proveMember(browser: Browser, base: string): Promise<void> {
  const add = async (id: string, count: number, indexes: readonly number[]) => {
    const form = new FormData();
    for (const index of indexes) form.set(String(index), `member ${index}`);
    const sent = await fetch(`${base}/api/sets/${id}?count=${count}`, {
      method: "POST",
      body: form,
    });
    assert.equal(sent.status, 200, await sent.text());
  };
  await add("scans", 40, [0, 1, 5]);
  await withPage(browser, {}, async ({ page, errors }) => {
    await page.goto(`${base}/ui/sets`);
    const choose = (...indexes: number[]) =>
      page.locator("input[type=file]").setInputFiles(indexes.map((index) => (
        { name: `${index}.txt`, mimeType: "text/plain", buffer: Buffer.from(`member ${index}`) }
      )));
    await page.getByLabel("Name", { exact: true }).fill("trip");
    await page.getByLabel("Number of members").fill("5");
    await choose(0);
    await follow(page.getByRole("button", { name: "Create set" }));
    await choose(1);
    await follow(page.getByRole("button", { name: "Add members" }));
    await add("trip", 5, [4]);
    await seen(page, "what is missing", "#live", /2 to 3\./);
    await add("trip", 5, [2, 3]);
    await seen(page, "the root", "main", /trip is complete: 5 members.*Checked in this browser/s);
    await page.getByRole("spinbutton", { name: "Member" }).fill("4");
    await follow(page.getByRole("button", { name: "Show" }));
    await seen(page, "the check", "#checked", /Checked in this browser: the member belongs/);
    assert.equal(await page.locator(".proof .proof-given").count(), 1);
    const own = { name: "mine.txt", mimeType: "text/plain", buffer: Buffer.from("member 4") };
    await page.getByLabel("Check your own file").setInputFiles(own);
    await seen(page, "the user's file", "#checked.is-held", /mine\.txt belongs/);
    await page.getByLabel("Check against a root").fill(`0x${"0".repeat(64)}`);
    await page.keyboard.press("Tab");
    await seen(page, "another root", "#checked.is-risk", /do not match that Merkle root/);
    await page.getByLabel("Check against a root").fill("");
    await page.getByLabel("Check your own file").setInputFiles([]);
    // A member that the node swapped does not pass.
    await page.route("**/files/4", (route) => route.fulfill({ body: "member 5" }));
    await page.reload();
    await seen(page, "the fault", "#checked.is-risk", /do not match the set's Merkle root/);
    assert.deepEqual(errors, []);
  });
}
