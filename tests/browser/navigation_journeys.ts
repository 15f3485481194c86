// Navigation within one document, the drafts of forms, and the memory that pages leave behind.

import assert from "node:assert/strict";
import type { Browser, Page } from "../packages/playwright.ts";
import { until } from "../e2e/until.ts";
import { pictureOf } from "../http/pictures.ts";
import { teamAt } from "../http/team.ts";
import { fetchWithToken as fetch } from "../http/token_fetch.ts";
import { shoot, withPage } from "./chromium.ts";
import { arrived, faults, follow, put, seen } from "./journey.ts";

const password = "a long password for drafts";
const storages = "JSON.stringify([{ ...sessionStorage }, { ...localStorage }])";
const bytesOf = (text: string) => new TextEncoder().encode(text);
const menu = (page: Page, name: string) =>
  page.getByRole("navigation", { name: "Pages", exact: true }).getByRole("link", { name });
const focused = (page: Page) => page.evaluate("document.activeElement.textContent.trim()");

/** Back, Forward, focus, scroll position, fragments and titles work as with native navigation. */
export async function navigation(browser: Browser, base: string): Promise<void> {
  await Promise.all(
    Array.from({ length: 20 }, (_, n) => put(base, `long/${n}.txt`, bytesOf("\n\nx"))),
  );
  await withPage(browser, { height: 400 }, async ({ page, errors }) => {
    await page.goto(`${base}/ui/files?prefix=long%2F`);
    await page.evaluate("spoken = []; document.ariaNotify = (text) => spoken.push(text); 0");
    const last = page.getByRole("link", { name: "19.txt", exact: true });
    await page.getByLabel("Select long/19.txt").check();
    await last.evaluate((link) => link.scrollIntoView({ block: "center" }));
    const top = Number(await page.evaluate("scrollY"));
    assert.ok(top > 200, `${top}`);
    await follow(last);
    assert.match(await page.title(), /19\.txt · Skyring$/);
    assert.deepEqual(await page.evaluate("[scrollY, spoken]"), [0, [await page.title()]]);
    await page.keyboard.press("Tab");
    assert.equal(await focused(page), "Skip to content");
    await page.goBack();
    await seen(page, "the list", ".sum", /^20 files/);
    assert.deepEqual([await page.evaluate("scrollY"), await focused(page)], [top, "19.txt"]);
    assert.equal(await page.locator(".is-picked .name").innerText(), "19.txt");
    await page.getByLabel("Select long/19.txt").uncheck();
    await page.evaluate("scrollTo(0, 150)");
    await page.goForward();
    await seen(page, "the file", "h1", /19\.txt/);
    await follow(page.getByRole("link", { name: "Edit" }));
    assert.equal(await page.getByLabel("Text", { exact: true }).inputValue(), "\n\nx");
    await follow(page.getByRole("link", { name: "Help", exact: true }));
    const target = await page.evaluate("document.querySelector(':target')?.id");
    assert.equal(`#${target}`, new URL(page.url()).hash);
    assert.equal(await page.evaluate("spoken.length"), 5, "all in one document");
    await page.evaluate("history.go(-3)");
    await seen(page, "the list", ".sum", /^20 files/);
    await page.reload();
    await until("the place after a reload", async () => await page.evaluate("scrollY") === 150);
    assert.deepEqual(errors, []);
  });
  await viewer(browser, base);
}

async function viewer(browser: Browser, base: string): Promise<void> {
  const picture = await pictureOf();
  for (const name of ["views/a.jpg", "views/b.jpg"]) await put(base, name, picture);
  await withPage(browser, { width: 390 }, async ({ page, errors }) => {
    await page.goto(`${base}/ui/files`);
    await follow(page.getByRole("link", { name: "views", exact: true }));
    await page.getByRole("link", { name: "a.jpg" }).click();
    await page.keyboard.press("ArrowRight");
    await follow(page.getByRole("link", { name: "Details" }));
    await seen(page, "the file", "h1", /b\.jpg/);
    await page.goBack();
    await seen(page, "the viewer again", ".viewer[open] p", /b\.jpg/);
    await page.goBack();
    await until("the tile", async () => await focused(page) === "b.jpg");
    assert.match(page.url(), /prefix=views/);
    await page.getByRole("link", { name: "a.jpg" }).click();
    await page.getByRole("button", { name: "Close" }).click();
    await until("the end of its entry", () => page.evaluate("history.state.photo === undefined"));
    await page.goBack();
    await page.waitForURL(`${base}/ui/files`);
    assert.deepEqual(errors, []);
  });
}

/** Before Safari 26, Chrome 138 and Firefox 140, serializers left `<` and `>` in attributes. */
const oldSerializer = `for (const name of ["outerHTML", "innerHTML"]) {
  const native = Object.getOwnPropertyDescriptor(Element.prototype, name);
  const unescape = (value) => value.replaceAll("&lt;", "<").replaceAll("&gt;", ">");
  const get = function () { return native.get.call(this).replace(/="[^"]*"/g, unescape); };
  Object.defineProperty(Element.prototype, name, { ...native, get });
}`;

/** htmx rewrites its own tags and the head in any text that it is given. */
export async function namesInOldBrowsers(browser: Browser, base: string): Promise<void> {
  const names = [
    "tags/<head> <hx-partial> notes.txt",
    "tags/<hx-a hx-get=from-a-name hx-trigger=load b.txt",
  ];
  for (const name of names) await put(base, name, bytesOf("text"));
  await withPage(browser, {}, async ({ page, errors }) => {
    await page.addInitScript(oldSerializer);
    await page.goto(`${base}/ui/files`);
    await follow(page.getByRole("link", { name: "tags", exact: true }));
    assert.equal(await page.locator("html[data-visited]").count(), 1, "a script showed the page");
    const boxes = page.locator("[name=pick]");
    assert.match(await boxes.last().evaluate((box) => box.outerHTML), /value="tags\/<hx-a /);
    assert.deepEqual(await boxes.evaluateAll((all) => all.map((box) => box.value)), names);
    assert.equal(await page.locator("[hx-get=from-a-name]").count(), 0);
    assert.deepEqual(errors, []);
  });
}

/** Typed text outlasts links, reloads and logins, but never a logout or a change of user. */
export async function drafts(browser: Browser, base: string): Promise<void> {
  for (const name of ["writer", "other"]) await teamAt(base).add(name, { password, role: "admin" });
  await put(base, "drafts/a.txt", bytesOf("first"));
  await withPage(browser, { width: 390 }, async ({ page, context }) => {
    const editor = `${base}/ui/edit?name=drafts/a.txt`;
    const text = page.getByLabel("Text", { exact: true });
    const save = () => follow(page.locator("main .btn-main"));
    const read = async () => await (await fetch(`${base}/api/files/drafts/a.txt`)).text();
    const logInAs = async (name: string) => {
      await context.clearCookies();
      await page.goto(editor);
      await page.getByLabel("Name", { exact: true }).fill(name);
      await page.getByLabel("Password", { exact: true }).fill(password);
      await page.keyboard.press("Enter");
      await text.waitFor();
      await arrived(page);
    };
    await logInAs("writer");
    await text.fill("mine");
    await follow(menu(page, "Overview"));
    await page.goBack();
    await seen(page, "the notice", ".draft-notice", /text was restored/);
    assert.deepEqual(await faults(page), []);
    await shoot(page, "draft-editor");
    const asked: string[] = [];
    page.on("dialog", (dialog) => (asked.push(dialog.type()), dialog.accept()));
    await page.reload();
    assert.deepEqual([await text.inputValue(), asked], ["mine", ["beforeunload"]]);
    await fetch(`${base}/api/files/drafts/a.txt`, { method: "PUT", body: "theirs" });
    await logInAs("writer");
    await save();
    assert.deepEqual([await text.inputValue(), await read()], ["mine", "theirs"], "a conflict");
    await save();
    assert.equal(await read(), "mine");
    assert.doesNotMatch(await page.evaluate(storages), /mine/);

    await keepsNoSetting(page, base);
    await followsRename(page, base);
    await page.goto(editor);
    await text.fill("private");
    await logInAs("other");
    assert.equal(await text.inputValue(), "mine");
    assert.doesNotMatch(await page.evaluate(storages), /private/);
    await text.fill("private");
    const second = await context.newPage();
    await second.goto(base);
    await until("the draft", async () => /private/.test(await page.evaluate(storages)));
    await second.getByRole("button", { name: "Log out" }).click();
    await until("its end", async () => !/private/.test(await page.evaluate(storages)));
    await logInAs("other");
    assert.equal(await text.inputValue(), "mine");
  });
}

async function followsRename(page: Page, base: string): Promise<void> {
  await put(base, "drafts/old.txt", bytesOf("first"));
  await page.goto(`${base}/ui/edit?name=drafts/old.txt`);
  const text = page.getByLabel("Text", { exact: true });
  await text.fill("edited");
  const headers = { destination: `${base}/dav/drafts/new.txt` };
  assert.ok((await fetch(`${base}/dav/drafts/old.txt`, { method: "MOVE", headers })).ok);
  await page.reload();
  await seen(page, "the new name", "h1", /new\.txt/);
  assert.equal(await text.inputValue(), "edited");
  await follow(page.locator("main .btn-main"));
  assert.equal(await (await fetch(`${base}/api/files/drafts/new.txt`)).text(), "edited");
  // What a form reported may no longer be true after Back.
  const notice = page.locator("[data-form-notice]");
  assert.equal(await notice.count(), 1);
  await follow(menu(page, "Overview"));
  await page.goBack();
  await seen(page, "the file", "h1", /new\.txt/);
  assert.equal(await notice.count(), 0);
}

async function keepsNoSetting(page: Page, base: string): Promise<void> {
  await page.goto(`${base}/ui/links`);
  const field = (name: string) => page.locator(`.new-link [name=${name}]`);
  const values = () =>
    Promise.all(["name", "days", "password"].map((it) => field(it).inputValue()));
  const blank = await values();
  await field("name").fill("missing.txt");
  await field("days").selectOption("1");
  await field("password").fill("hidden words");
  await follow(page.getByRole("button", { name: "Create link" }));
  assert.deepEqual(await values(), ["missing.txt", "1", "hidden words"], "a refusal");
  assert.ok(await page.evaluate("document.activeElement.matches('[aria-invalid], [role=alert]')"));
  await page.reload();
  assert.deepEqual(await values(), blank);
  assert.doesNotMatch(await page.evaluate(storages), /missing|hidden words/);
}

/** What a document holds after a garbage collection. */
export interface Held {
  readonly nodes: number;
  readonly jsEventListeners: number;
  readonly heapBytes: number;
}

/** Visits `warmUp` pages and then `count` more. @returns what is held after each of the two */
export async function heldAfterPages(
  browser: Browser,
  { base, warmUp, count }: { base: string; warmUp: number; count: number },
): Promise<Held[]> {
  await put(base, `round-${count}/a.jpg`, await pictureOf());
  const folder = `/ui/files?prefix=round-${count}/`;
  const paths = ["/", folder, `/ui/file?name=round-${count}/a.jpg`, "/ui/tab", "/ui/links"];
  const held: Held[] = [];
  await withPage(browser, {}, async ({ page, context, errors }) => {
    const devtools = await context.newCDPSession(page);
    await page.goto(base);
    for (const pages of [warmUp, count]) {
      // A locator would keep the elements that it has seen.
      await page.evaluate(async ([paths, pages]) => {
        for (let index = 0; index < pages; index++) {
          const link = Object.assign(document.createElement("a"), { href: paths[index % 5] });
          document.body.appendChild(link).click();
          do await new Promise((resolve) => setTimeout(resolve, 10)); while (
            document.documentElement.hasAttribute("aria-busy")
          );
        }
      }, [paths, pages] as const);
      for (let pass = 0; pass < 3; pass++) await devtools.send("HeapProfiler.collectGarbage");
      const { usedSize: heapBytes } = await devtools.send("Runtime.getHeapUsage");
      held.push({ ...await devtools.send("Memory.getDOMCounters"), heapBytes });
    }
    assert.deepEqual(errors, []);
  });
  return held;
}

/** Fails if pages leave elements or listeners behind. One page may await a response or a timer. */
export function assertFlat([before, after]: readonly Held[]): void {
  const figures = JSON.stringify({ before, after });
  assert.ok(after.nodes < before.nodes + 1_500, figures);
  assert.ok(after.jsEventListeners < before.jsEventListeners + 15, figures);
  assert.ok(after.heapBytes < before.heapBytes + 1_000_000, figures);
}
