// Journeys in the list of files: selections over several pages, and uploads that are interrupted.

import assert from "node:assert/strict";
import type { Browser, Page } from "../packages/playwright.ts";
import { fetchWithToken as fetch } from "../http/token_fetch.ts";
import { isChromium } from "./browsers.ts";
import { shoot, withPage } from "./chromium.ts";
import { dropFiles } from "./in_page.ts";
import { follow, put, seen } from "./journey.ts";

const fileCount = 105;

async function namesIn(base: string, prefix: string): Promise<string[]> {
  const { items } = await (await fetch(`${base}/api/files?prefix=${prefix}&limit=1000`)).json();
  return items.map(({ name }) => name.slice(prefix.length));
}

/** Fills the folder many/ for selectAcrossPages(). */
export async function interruptUploads(browser: Browser, base: string): Promise<void> {
  await withPage(browser, {}, async ({ page }) => {
    await page.goto(`${base}/ui/files?prefix=many%2F`);
    // The node stores the first batch, but its response is lost. Then nothing gets through.
    const sent = /\/api\/(uploads|files\/many)/;
    let requests = 0;
    await page.route(sent, async (route) => {
      // Firefox does not give the driver a request's body, so there the first batch is lost too.
      if (requests++ === 0 && isChromium(browser)) await route.fetch();
      await route.abort("connectionreset");
    });
    const files = Array.from({ length: fileCount }, (_, at) => ({ name: `n${at}.log`, text: "s" }));
    await page.evaluate(`(${dropFiles})(${JSON.stringify(files)})`);
    await seen(page, "the outage", "#uploads", /no response, retrying/);
    await page.unrouteAll({ behavior: "wait" });
    await seen(page, "the end", "#uploads", /^105 of 105 files stored\s+all stored\s+Close$/);
    assert.equal((await namesIn(base, "many/")).length, fileCount);

    await page.goto(`${base}/ui/files?prefix=tree%2F`);
    await page.evaluate(dropTree, { top: { empty: {}, full: { "a.txt": null } } });
    await seen(page, "the tree", "#uploads", /stored with/);
    await page.getByRole("button", { name: "Close" }).waitFor();
    assert.deepEqual(await namesIn(base, "tree/top/"), ["empty/", "full/a.txt"]);
    await page.evaluate(`(${dropFiles})([{ name: "top", text: "s" }])`);
    await seen(page, "the refusal", "#uploads", /not stored: .*a folder with that name/);
    assert.ok((await page.locator(".up > .clip").boundingBox()).width > 30, "the name is shown");
    await shoot(page, "journey-upload-refused");
  });
}

/** Runs in the page. A script cannot put folders into a DataTransfer, so this imitates one. */
function dropTree(tree) {
  const entriesOf = (folder, path) =>
    Object.entries(folder).map(([name, inside]) => ({
      isFile: inside === null,
      fullPath: `${path}/${name}`,
      file: (give) => give(new File([name], name)),
      createReader() {
        const left = entriesOf(inside, `${path}/${name}`);
        return { readEntries: (give) => give(left.splice(0)) };
      },
    }));
  const items = entriesOf(tree, "").map((entry) => ({ webkitGetAsEntry: () => entry }));
  dispatchEvent(Object.assign(new Event("drop"), { dataTransfer: { types: ["Files"], items } }));
}

export async function selectAcrossPages(browser: Browser, base: string): Promise<void> {
  await withPage(browser, {}, async ({ page, errors }) => {
    const box = (number: number) => page.getByLabel(`Select many/n${number}.log`);
    await page.goto(`${base}/ui/files?prefix=many%2F`);
    await box(2).click();
    await box(5).click({ modifiers: ["Shift"] });
    await counts(page, /^4 selected/);
    await follow(page.getByRole("link", { name: "Next page" }));
    await box(101).click();
    await counts(page, /^5 selected, 4 on other pages/);
    await page.getByRole("button", { name: "Copy…" }).click();
    await seen(page, "the ticks of both pages", "h1", /^Copy 5 items/);

    await page.goto(`${base}/ui/files?prefix=tree%2Ftop%2F`);
    await page.getByLabel("Select all").click();
    await put(base, "tree/top/late.txt", new Uint8Array(1));
    await page.getByLabel("Select tree/top/late.txt").waitFor();
    await counts(page, /^2 selected/);
    await page.getByRole("button", { name: "Delete", exact: true }).click();
    await seen(page, "the result", ".form-result", /deleted/);
    assert.deepEqual((await namesIn(base, "tree/top/")).filter(Boolean), ["late.txt"]);

    await page.goto(`${base}/ui/files?prefix=many%2F`);
    await page.getByLabel("Select all").click();
    await box(1).click();
    await counts(page, /^104 selected/);
    await shoot(page, "journey-select-except");
    await page.getByRole("button", { name: "Copy…" }).click();
    await seen(page, "the picker", "h1", /^Copy 104 items/);

    await page.goto(`${base}/ui/files?prefix=many%2F&q=log`);
    await page.getByLabel("Select all").click();
    await box(0).click();
    await counts(page, /^All results except 1 selected/);
    await page.getByRole("button", { name: "Delete", exact: true }).click();
    await seen(page, "the result", ".form-result", /104 files were deleted/);
    assert.deepEqual(await namesIn(base, "many/"), ["n0.log"]);
    assert.deepEqual(errors, []);
  });
}

function counts(page: Page, words: RegExp): Promise<string> {
  return seen(page, "the count", "[data-picked]", words);
}
