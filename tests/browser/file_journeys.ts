// Journeys of files: dropped, taken names, previewed as text, renamed, shared, deleted, undeleted,
// searched.

import assert from "node:assert/strict";
import type { Browser, Page } from "../packages/playwright.ts";
import { until } from "../e2e/until.ts";
import { fetchWithToken as fetch } from "../http/token_fetch.ts";
import { pictureOf } from "../http/pictures.ts";
import { isChromium } from "./browsers.ts";
import { shoot, withPage } from "./chromium.ts";
import { dropFiles, holdTimers, watchBar } from "./in_page.ts";
import { faults, put, seen } from "./journey.ts";

const bigBytes = 100_000_000;
/** A name that would be markup, if anything let it. */
export const hostileName = `evil/<img src=x onerror="document.title='owned'">.txt`;

export async function upload(browser: Browser, base: string): Promise<void> {
  await withPage(browser, {}, async ({ page, errors }) => {
    await page.goto(`${base}/ui/files`);
    const files = [{ name: "big <file>.bin", bytes: bigBytes }, { name: "small.txt", text: "s" }];
    await page.evaluate(`(${watchBar})("big <file>.bin")`);
    await page.evaluate(`(${dropFiles})(${JSON.stringify(files)})`);
    const row = page.locator(".up", { has: page.locator('progress[aria-label="big <file>.bin"]') });
    await row.waitFor();
    await shoot(page, "journey-upload");
    await until("the file stored", async () => {
      const says = await row.innerText();
      assert.ok(!says.includes("not stored"), says);
      return /stored with \d cop/.test(says);
    });
    const shown: number[] = await page.evaluate("barValues");
    const values = new Set(shown.filter((value) => value > 0 && value < 100));
    assert.ok(values.size >= 3, `the bar moved: ${[...values].join()}`);
    await seen(page, "the total", ".up >> nth=0", /all stored/);
    const link = page.locator(".up").getByRole("link", { name: "small.txt" });
    assert.equal(await link.getAttribute("href"), "/ui/file?name=small.txt");
    await seen(page, "the list", ".table", /big <file>\.bin/);
    const info = await (await fetch(`${base}/api/files/big%20%3Cfile%3E.bin?view=info`)).json();
    assert.equal(info.size, bigBytes);
    assert.equal(info.blocks, Math.ceil(bigBytes / 1_048_576));
    await visitMeanwhile(page);
    assert.deepEqual(errors, []);
  });
}

/** An upload goes on while one looks at other pages. */
async function visitMeanwhile(page: Page): Promise<void> {
  const { promise: seenAll, resolve: goOn } = Promise.withResolvers<void>();
  await page.route("**/api/files/late.txt*", async (route) => {
    await seenAll;
    await route.continue();
  });
  await page.evaluate(`(${dropFiles})(${JSON.stringify([{ name: "late.txt", text: "late" }])})`);
  await page.getByRole("link", { name: "Nodes", exact: true }).click();
  await seen(page, "another page", "h1", /^All 3 nodes are (up to date|online)/);
  assert.equal(new URL(page.url()).pathname, "/ui/nodes");
  assert.deepEqual(await faults(page), [], "with an upload");
  await shoot(page, "journey-upload-elsewhere");
  await page.getByRole("button", { name: "Dark", exact: true }).click();
  await page.locator("html[data-theme=dark]").waitFor();
  await page.goBack();
  await seen(page, "the files", ".sum", /^\d+ files, /);
  const upload = page.locator(".up", { has: page.getByLabel("late.txt", { exact: true }) });
  assert.doesNotMatch(await upload.innerText(), /stored/);
  goOn();
  await until("the file stored", async () => /stored with /.test(await upload.innerText()));
  const uploads = page.locator("#uploads");
  await uploads.getByRole("button", { name: "Close" }).click();
  await page.route("**/api/files/stopped.txt*", () => undefined);
  await page.evaluate(`(${dropFiles})(${JSON.stringify([{ name: "stopped.txt", text: "s" }])})`);
  await uploads.getByRole("button", { name: "Cancel" }).click();
  await uploads.waitFor({ state: "hidden" });
}

export async function taken(browser: Browser, base: string): Promise<void> {
  await withPage(browser, {}, async ({ page }) => {
    await page.goto(`${base}/ui/files`);
    const files = [{ name: "arrived later.txt", text: "other" }];
    await page.evaluate(`(${dropFiles})(${JSON.stringify(files)})`);
    await seen(page, "the question", ".up", /a file with this name exists/);
    const read = async () => await (await fetch(`${base}/api/files/arrived%20later.txt`)).text();
    assert.equal(await read(), "later");
    await page.getByRole("button", { name: "Replace it" }).click();
    await seen(page, "the answer", ".up", /stored with /);
    assert.equal(await read(), "other");

    const requests: string[] = [];
    page.on("request", (request) => requests.push(`${request.method()} ${request.url()}`));
    await page.goto(`${base}/ui/files?prefix=batch%2F`);
    await put(base, "batch/7.txt", new TextEncoder().encode("mine"));
    const many = Array.from({ length: 40 }, (_, index) => ({ name: `${index}.txt`, text: "s" }));
    await page.evaluate(`(${dropFiles})(${JSON.stringify(many)})`);
    await seen(page, "the batch", "#uploads", /39 of 40 files.*batch\/7\.txt\s+a file with this/s);
    assert.ok(requests.includes(`POST ${base}/api/uploads`), "small files share requests");
    assert.equal(await (await fetch(`${base}/api/files/batch/7.txt`)).text(), "mine");
  });
}

export async function previews(browser: Browser, base: string): Promise<void> {
  await withPage(browser, {}, async ({ page, errors }) => {
    await page.goto(`${base}/ui/file?name=notes%2Fhello.md`);
    await seen(page, "Markdown", ".prose", /^hello\s+<script>1<\/script>$/);
    const top = async (selector: string) => (await page.locator(selector).boundingBox())?.y ?? NaN;
    // Tab follows the document's order, so that must be the visible order too.
    assert.ok(await top(".prose") < await top(".prose >> xpath=following::*[@id='blocks']"));
    await page.goto(`${base}/ui/file?name=${encodeURIComponent(hostileName)}`);
    assert.equal(await page.frameLocator("iframe").locator("body").innerText(), "text");
    await page.goto(`${base}/ui/files?prefix=evil%2F`);
    await seen(page, "the name as text", ".table", /<img src=x onerror=/);
    assert.notEqual(await page.title(), "owned");
    assert.deepEqual(errors, []);
  });
}

export async function sheets(browser: Browser, base: string): Promise<void> {
  await withPage(browser, {}, async ({ page, errors }) => {
    await put(base, "moved/to rename.txt", new TextEncoder().encode("mine"));
    await page.goto(`${base}/ui/file?name=moved/to%20rename.txt`);
    await page.getByRole("link", { name: "Rename…" }).click();
    await page.getByLabel("New name").fill("renamed.txt");
    assert.deepEqual(await faults(page), [], "a sheet");
    await shoot(page, "journey-rename");
    await page.getByRole("button", { name: "Rename", exact: true }).click();
    await seen(page, "the new name", "h1", /^renamed\.txt/);
    await page.getByRole("button", { name: "Create link" }).click();
    await seen(page, "a green link", ".share .line", /Ready on this machine: 3 of 3 copies/);
    const url = await page.getByLabel("Share link").inputValue();
    assert.equal(await (await fetch(url)).text(), "mine");
    await shoot(page, "journey-share");
    await page.getByRole("link", { name: "Delete…" }).click();
    await page.getByRole("link", { name: "Cancel" }).last().click();
    assert.equal(await page.locator("dialog[open]").count(), 0);
    // A click that comes before the script shows the sheet by its address.
    const sheet = await page.getByRole("link", { name: "Delete…" }).getAttribute("href") ?? "";
    await page.goto(page.url().replace(/#.*/, "") + sheet);
    await page.getByRole("link", { name: "Cancel" }).last().click();
    await page.locator(sheet).waitFor({ state: "hidden" });
    await page.getByRole("link", { name: "Delete…" }).click();
    await page.getByRole("button", { name: "Delete", exact: true }).click();
    await seen(page, "the offer", "main .notice", /^renamed\.txt was deleted/);
    assert.equal((await fetch(`${base}/api/files/moved/renamed.txt`)).status, 404);
    await shoot(page, "journey-deleted");
    await page.getByRole("link", { name: "Trash" }).click();
    await seen(page, "the deleted", "h1", /2 deleted files can be restored/);
    assert.deepEqual(await faults(page), [], "what was deleted");
    await page.getByRole("button", { name: "Restore moved/renamed.txt" }).click();
    await seen(page, "the file again", "main .notice", /^Restored 1 file/);
    assert.equal(await (await fetch(`${base}/api/files/moved/renamed.txt`)).text(), "mine");
    assert.deepEqual(errors, []);
  });
}

/** Words anywhere in names find files, whatever their capitals. */
export async function search(browser: Browser, base: string): Promise<void> {
  await withPage(browser, {}, async ({ page, errors }) => {
    await page.goto(`${base}/ui/files`);
    await page.getByLabel("Words in the name").fill("HELLO note");
    await page.keyboard.press("Enter");
    await seen(page, "what was found", ".sum", /^1 result for “HELLO note”/);
    await seen(page, "the name", ".table", /hello\.md/);
    await page.goto(`${base}/ui/files`);
    await page.keyboard.press("Control+k");
    await page.keyboard.type("hello md");
    await seen(page, "the file", "#found", /notes\/hello\.md/);
    await page.keyboard.press("Escape");
    await page.locator("#find").waitFor({ state: "hidden" });
    await page.getByRole("link", { name: "notes", exact: true }).click();
    await seen(page, "the folder", "main", /notes\n.*1 file, /s);
    assert.deepEqual(errors, []);
  });
}

/** Ctrl-K follows the last words, however early they come and however late the answers. */
export async function hurriedSearch(browser: Browser, base: string): Promise<void> {
  await withPage(browser, {}, async ({ page, errors }) => {
    await page.addInitScript(holdTimers);
    const asked: string[] = [];
    await page.route("**/ui/part/find*", async (route) => {
      const words = new URL(route.request().url()).searchParams.get("q") ?? "";
      asked.push(words);
      if (words === "refused") await route.fulfill({ status: 503 });
      else if (words !== "hello") await route.continue();
    });
    await page.goto(`${base}/ui/files`);
    await page.keyboard.press("Control+k");
    await page.keyboard.insertText("workers");
    await seen(page, "the page", "#found", /^Peers and workers$/);
    await page.keyboard.press("Control+k");
    const refusal = page.waitForResponse((response) => response.status() === 503);
    await page.keyboard.insertText("refused");
    await page.keyboard.press("Enter");
    await refusal;
    // Only Chromium logs a response's status.
    if (isChromium(browser)) {
      await until("the refusal", () => errors.length > 0);
      assert.match(errors.splice(0).join(), /^Failed to load resource: [^,]*503[^,]*$/);
    }
    await page.keyboard.press("Control+k");
    await page.keyboard.insertText("hello");
    await until("the question that gets no answer", () => asked.includes("hello"));
    await page.keyboard.insertText(" md");
    await page.keyboard.press("Enter");
    await page.waitForURL((url) => url.pathname !== "/ui/files");
    assert.equal(page.url(), `${base}/ui/file?name=notes%2Fhello.md`);
    assert.deepEqual(asked, ["workers", "refused", "hello", "hello md"]);
    assert.deepEqual(errors, []);
  });
}

/** Keys select and move files, and several go at once. */
export async function selection(browser: Browser, base: string): Promise<void> {
  for (const name of ["many/10.txt", "many/9.txt", "many/in/one.txt"]) {
    await put(base, name, new TextEncoder().encode(name));
  }
  await withPage(browser, {}, async ({ page, errors }) => {
    await page.goto(`${base}/ui/files?prefix=many%2F`);
    const names = page.locator(".table-files .name");
    assert.deepEqual(await names.allInnerTexts(), ["in", "9.txt", "10.txt"]);
    await page.keyboard.press("ArrowDown");
    await page.keyboard.press("ArrowDown");
    await page.keyboard.press("Space");
    await seen(page, "the selection", "[data-picked]", /^1 selected/);
    await put(base, "many/1.txt", new Uint8Array(1));
    await seen(page, "the new file", ".table-files", /1\.txt/);
    assert.equal(await page.locator(".is-picked .name").innerText(), "9.txt", "not its place");
    await shoot(page, "journey-selection");
    await page.keyboard.press("F2");
    await page.getByLabel("New name").waitFor();
    await page.keyboard.type("nine\n");
    await seen(page, "the new name", ".table-files", /nine\.txt/);
    await moveByMenu(page);
    await moveByDragging(browser, page, base);
    await page.getByText("New…").click();
    await page.getByRole("link", { name: "Folder", exact: true }).click();
    await page.getByLabel("Name of the folder").fill("still empty");
    await page.getByRole("button", { name: "Create", exact: true }).click();
    await seen(page, "the new folder", "main", /still empty\n.*This folder is empty/s);
    await page.goto(`${base}/ui/files`);
    await page.getByLabel("Select many/").check();
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      page.getByRole("button", { name: "Download as ZIP" }).click(),
    ]);
    assert.equal(download.suggestedFilename(), "many.zip");
    await page.getByRole("button", { name: "Delete", exact: true }).click();
    await seen(page, "what was deleted", "main .notice", /^4 files were deleted/);
    assert.equal((await fetch(`${base}/api/files/many/10.txt`)).status, 404);
    assert.deepEqual(errors, []);
  });
}

async function moveByMenu(page: Page): Promise<void> {
  await page.getByRole("link", { name: "Actions for nine.txt" }).click();
  await page.locator("#row-menu").waitFor();
  assert.deepEqual(await faults(page), [], "the menu");
  await page.locator("#row-menu").getByRole("button", { name: "Move…" }).click();
  await seen(page, "the picker", "#picker h2", /^many$/);
  await page.getByRole("button", { name: "in", exact: true }).click();
  await seen(page, "a folder", "#picker h2", /^in$/);
  await page.getByLabel("Name of a new folder").fill("deep");
  await page.keyboard.press("Enter");
  await seen(page, "the new folder", "#picker h2", /^deep$/);
  assert.deepEqual(await faults(page), [], "moving");
  await page.getByRole("button", { name: "Move here" }).click();
  await seen(page, "the file elsewhere", "main", /1 file was moved\..*Open the folder/s);
  await page.locator(".form-result:focus").waitFor();
  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  await seen(page, "the file back", "main", /1 file was moved back.*nine\.txt/s);
  await page.locator(".form-result:focus").waitFor();
  assert.deepEqual(await faults(page), [], "the result");
  await page.keyboard.press("ArrowDown");
  assert.equal(await page.locator(":focus").innerText(), "nine.txt");
  const reloaded = await page.reload();
  assert.equal(reloaded?.request().method(), "GET", "a reload does not repeat the undo");
}

async function moveByDragging(browser: Browser, page: Page, base: string): Promise<void> {
  const link = (name: string) => page.getByRole("link", { name, exact: true });
  if (isChromium(browser)) await link("1.txt").dragTo(link("in"));
  else {
    // In Firefox, the driver's pointer starts a drag, but releasing it never ends one.
    const dataTransfer = await page.evaluateHandle("new DataTransfer()");
    await link("1.txt").dispatchEvent("dragstart", { dataTransfer });
    for (const type of ["dragover", "drop"]) await link("in").dispatchEvent(type, { dataTransfer });
  }
  await seen(page, "the dragged file elsewhere", "main", /1 file was moved\./);
  assert.equal((await (await fetch(`${base}/api/files/many/in/1.txt`)).bytes()).length, 1);
  assert.equal(await link("1.txt").count(), 0);
}

/** A folder of pictures shows them, small and then large. */
export async function photos(browser: Browser, base: string): Promise<void> {
  const picture = await pictureOf();
  for (const name of ["album/9.jpg", "album/10.jpg"]) await put(base, name, picture);
  await withPage(browser, { width: 390 }, async ({ page, errors }) => {
    await page.goto(`${base}/ui/files?prefix=album%2F`);
    await page.locator(".tile img.is-shown").nth(1).waitFor();
    assert.deepEqual(await faults(page), [], "the grid");
    await page.getByRole("link", { name: "9.jpg" }).click();
    await page.keyboard.press("ArrowRight");
    await seen(page, "the next one", ".viewer p", /10\.jpg\s+2 of 2/);
    await page.mouse.move(120, 300);
    await page.mouse.down();
    await page.mouse.move(280, 300);
    await page.mouse.up();
    await seen(page, "a swipe back", ".viewer p", /9\.jpg\s+1 of 2/);
    assert.deepEqual(errors, []);
  });
}
