// Journeys through the dashboard in a real browser, against a pool of three real nodes.

import assert from "node:assert/strict";
import type { Browser, Page } from "../packages/playwright.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { fetchWithToken as fetch } from "../http/token_fetch.ts";
import { sampleOf } from "../repetitions.ts";
import { isChromium, testInBrowsers } from "./browsers.ts";
import { logIn, shoot, withPage } from "./chromium.ts";
import {
  hostileName,
  hurriedSearch,
  photos,
  previews,
  search,
  selection,
  sheets,
  taken,
  upload,
} from "./file_journeys.ts";
import { cutOff, hide, menuWraps, overflow, show } from "./in_page.ts";
import { proveMember } from "./set_journey.ts";
import { faults, follow, put, seen } from "./journey.ts";
import { interruptUploads, selectAcrossPages } from "./list_journeys.ts";
import { film, pdf, seek, soundBytes, wave } from "./media_journeys.ts";
import {
  assertFlat,
  drafts,
  heldAfterPages,
  namesInOldBrowsers,
  navigation,
} from "./navigation_journeys.ts";
import { leave, orders, stopAndForget } from "./order_journeys.ts";

/** Long enough to show where a page does not keep to its width. */
const longName = `pictures/${"a picture with a name that goes on ".repeat(4)}.svg`;

const pages = [
  ["overview", "/"],
  ["nodes", "/ui/nodes"],
  ["node", "/ui/nodes/n1"],
  ["files", "/ui/files"],
  ["file", "/ui/file?name=notes%2Fhello.md"],
  ["file-image", `/ui/file?name=${encodeURIComponent(longName)}`],
  ["folder", "/ui/files?prefix=notes%2F"],
  ["search", "/ui/files?q=no+such+name"],
  ["space", "/ui/space"],
  ["sharing", "/ui/sharing?name=notes%2F"],
  ["trash", "/ui/trash"],
  ["sets", "/ui/sets"],
  ["set", "/ui/set?id=trip&index=1"],
  ["set-filling", "/ui/set?id=scans"],
  ["keys", "/ui/keys"],
  ["links", "/ui/links"],
  ["people", "/ui/people"],
  ["buckets", "/ui/buckets"],
  ["policies", "/ui/policies"],
  ["ring", "/ui/ring?key=notes%2Fhello.md"],
  ["backup", "/ui/backup"],
  ["wanted", "/ui/wanted"],
  ["peers", "/ui/peers"],
  ["activity", "/ui/jobs"],
  ["help", "/ui/help/docs/dashboard.md"],
  ["bucket", "/ui/buckets?name=notes"],
  ["settings", "/ui/settings"],
  ["edge", "/ui/edge"],
  ["maintenance", "/ui/maintenance"],
] as const;

/** The gate audits every page's accessibility in one view, and only these in the other too. */
const sampledPages = sampleOf(pages, 7);

testInBrowsers({
  name: "the dashboard shows a pool and acts on it",
  async fn(test, withBrowser) {
    await NodePool.with({ nodes: 3 }, async (pool) => {
      const base = pool.node(0).url;
      await put(base, "notes/hello.md", new TextEncoder().encode("# hello\n<script>1</script>\n"));
      await put(base, hostileName, new TextEncoder().encode("text"));
      const picture =
        '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 9 6"><circle r="3"/></svg>';
      await put(base, longName, new TextEncoder().encode(picture));
      await put(base, "sound/long.wav", wave(soundBytes));
      await put(base, "deleted/before.txt", new TextEncoder().encode("gone"));
      await fetch(`${base}/api/files/deleted/before.txt`, { method: "DELETE" });
      await withBrowser(async (browser) => {
        const steps: Record<string, (browser: Browser, base: string) => Promise<void>> = {
          "the overview says how the pool is and follows it": overview,
          "a dropped file of 100 MB is stored, with a moving bar": upload,
          "a name that is taken is not overwritten unasked": taken,
          "the ring page finds where a file lives": lookup,
          "sound is played from the pool, and seeking fetches another range": seek,
          "a film is shown, and seeking reads on from there": film,
          "a PDF is shown by the browser's reader": pdf,
          "text is shown in a sandbox, and names run nothing": previews,
          "a file is renamed, shared, deleted and brought back": sheets,
          "files are selected, moved, packed and deleted together": selection,
          "uploads outlast a lost connection, and keep empty folders": interruptUploads,
          "a selection covers all pages, except the unticked rows": selectAcrossPages,
          "a folder of pictures has thumbnails and a viewer": photos,
          "words find names, and folders lead to files": search,
          "Ctrl-K keeps up with fast typing, a busy page and a slow node": hurriedSearch,
          "a set shows what it lacks, and then a proof that the browser checks": proveMember,
          "Back, focus, titles and the viewer work within one document": navigation,
          "a name stays text in a browser that does not escape attributes": namesInOldBrowsers,
          "typed text is kept until it is saved, discarded or logged out": drafts,
          "pages leave no memory behind": leavesNoMemory,
          "the page goes on by polls when the stream of events is cut": cut,
          "a hidden page closes its stream, and opens it again": hidden,
          "a tenth page of one browser loads while nine are open": tenPages,
          "all can be read without script": withoutScript,
          "no page has an error or a fault that axe finds, wide or narrow, light or dark": inspect,
        };
        for (const [name, step] of Object.entries(steps)) {
          // Only the DevTools protocol measures the heap.
          if (step === leavesNoMemory && !isChromium(browser)) continue;
          await test.step(name, () => step(browser, base));
        }
        await test.step("a resize shows what moves, runs as a job, and a leave is shown before it is done", () =>
          orders(browser, base));
        await test.step("a node is sent away, and its job is followed to the end", () =>
          leave(browser, base));
        await test.step("a node is stopped and forgotten from the page, after previews", () =>
          stopAndForget(browser, base));
        await test.step("a node that does not answer is told on the page", async () => {
          await withPage(browser, {}, async ({ page }) => {
            await page.goto(`${base}/ui/nodes`);
            const top = async () => (await page.locator("main").boundingBox())?.y;
            const before = await top();
            await pool.node(0).end();
            await seen(page, "the notice", "#cut:not([hidden])", /is not responding\./);
            assert.equal(await top(), before, "the notice moves nothing");
            assert.equal(await page.locator(".card").count(), 1, "the last picture stays");
            await shoot(page, "journey-cut-off");
          });
        });
      });
    });
  },
});

async function overview(browser: Browser, base: string): Promise<void> {
  await withPage(browser, {}, async ({ page, errors }) => {
    await page.goto(base);
    await seen(page, "the step", ".next-steps", /Add a second machine.*Open to my network/s);
    await follow(page.getByRole("button", { name: "Accept this warning" }));
    await seen(page, "a healthy pool", ".health .sign", /Healthy/);
    await seen(page, "the count of blocks", "h1", /^Every block has 3 copies/);
    assert.equal(await page.locator(".ring .stars a").count(), 3);
    // What happens elsewhere appears without a click.
    await put(base, "arrived later.txt", new TextEncoder().encode("later"));
    await seen(page, "the event", ".events", /arrived later\.txt was stored/);
    await page.goto(`${base}/ui/files`);
    const hint = page.locator("#drop-hint");
    await hint.evaluate((line) => line.textContent = "outdated");
    await put(base, "arrived last.txt", new TextEncoder().encode("last"));
    await seen(page, "the free space", "#drop-hint", /is free/);
    assert.deepEqual(errors, []);
  });
}

async function lookup(browser: Browser, base: string): Promise<void> {
  await withPage(browser, {}, async ({ page, errors }) => {
    await page.goto(`${base}/ui/ring`);
    await page.getByLabel("Find a file or block").fill("notes/hello.md");
    await page.getByRole("button", { name: "Look up" }).click();
    const words = await seen(page, "the answer", ".kv", /Stored on/);
    assert.match(words, /slot [\d,]+, which belongs to n\d, n\d and n\d/);
    assert.equal(await page.locator(".ring .pin").count(), 1);
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      page.getByRole("link", { name: "SVG" }).click(),
    ]);
    const svg = await Deno.readTextFile(await download.path());
    assert.match(svg, /^<svg xmlns=/);
    assert.deepEqual(errors, []);
  });
}

async function leavesNoMemory(browser: Browser, base: string): Promise<void> {
  assertFlat(await heldAfterPages(browser, { base, warmUp: 5, count: 20 }));
}

async function cut(browser: Browser, base: string): Promise<void> {
  await withPage(browser, {}, async ({ page }) => {
    await page.route("**/ui/events", (route) => route.abort());
    await page.goto(base);
    await put(base, "without stream.txt", new TextEncoder().encode("x"));
    await seen(page, "the event by a poll", ".events", /without stream\.txt/);
  });
}

async function hidden(browser: Browser, base: string): Promise<void> {
  await withPage(browser, {}, async ({ page }) => {
    const open = streamsOf(page);
    await page.goto(base);
    await until("the stream", () => open() === 1);
    await page.evaluate(hide);
    await until("the stream closed", () => open() === 0);
    await page.evaluate(show);
    await until("the stream again", () => open() === 1);
  });
  // Hidden after it asked and before the answer, it keeps no stream either.
  await withPage(browser, {}, async ({ page }) => {
    const open = streamsOf(page);
    let asked = 0;
    await page.route("**/ui/events", async (route) => {
      if (asked++ === 0) await page.evaluate(hide);
      await route.continue();
    });
    await page.goto(base);
    await until("the question", () => asked === 1);
    await until("no stream", () => open() === 0);
    await page.evaluate(show);
    await until("the stream", () => open() === 1);
  });
}

/** How many streams of events the page has open. */
function streamsOf(page: Page): () => number {
  let open = 0;
  const count = (by: number) => (request: { url(): string }) => {
    if (request.url().endsWith("/ui/events")) open += by;
  };
  page.on("request", count(1));
  page.on("requestfinished", count(-1));
  page.on("requestfailed", count(-1));
  return () => open;
}

async function tenPages(browser: Browser, base: string): Promise<void> {
  const context = await browser.newContext();
  await logIn(context);
  try {
    for (let index = 0; index < 10; index++) {
      const page = await context.newPage();
      await page.goto(base);
      await page.locator("h1").waitFor();
    }
  } finally {
    await context.close();
  }
}

async function withoutScript(browser: Browser, base: string): Promise<void> {
  await withPage(browser, { javaScript: false }, async ({ page }) => {
    for (const [name, path] of pages) {
      await page.goto(base + path);
      assert.ok((await page.locator("h1").innerText()).length > 3, name);
    }
    await page.goto(`${base}/ui/file?name=notes%2Fhello.md`);
    await page.getByRole("link", { name: "Change the copies…" }).click();
    await page.getByLabel("Copies or erasure code").fill("2");
    await page.getByRole("button", { name: "Change" }).click();
    const info = await (await fetch(`${base}/api/files/notes/hello.md?view=info`)).json();
    assert.equal(info.replicas.wanted, 2);
  });
}

async function inspect(browser: Browser, base: string): Promise<void> {
  // Colours do not depend on the width, nor widths on the colours: two views show all of both.
  const views = [["wide", 1_440, "light"], ["phone", 390, "dark"]] as const;
  await withPage(browser, {}, async ({ page, errors }) => {
    for (const [name, path] of pages) {
      await page.goto(base + path);
      assert.ok((await page.locator("h1").innerText()).length > 3, name);
      const isSampled = sampledPages.some(([sampled]) => sampled === name);
      if (name === "policies") {
        await page.setViewportSize({ width: 360, height: 900 });
        assert.equal(await page.evaluate(menuWraps), false, "the longest menu wraps at 360 px");
      }
      for (const [size, width, scheme] of views) {
        await page.setViewportSize({ width, height: 900 });
        await page.emulateMedia({ colorScheme: scheme });
        const beyond = Number(await page.evaluate(overflow));
        assert.ok(beyond <= 0, `${name} at ${width} px is ${beyond} px too wide`);
        if (size === "phone") assert.deepEqual(await page.evaluate(cutOff), [], name);
        assert.equal(await page.evaluate(menuWraps), false, `the menu of ${name} wraps`);
        if (isSampled || size === "phone") {
          assert.deepEqual(await faults(page), [], `${name}, ${size}, ${scheme}`);
        }
        await shoot(page, `${name}-${size}-${scheme}`);
      }
    }
    assert.deepEqual(errors, []);
  });
}
