// Transparent pictures are visible everywhere, and video tiles are kept for exactly one login.

import assert from "node:assert/strict";
import { join } from "node:path";
import { Encrypter, generateIdentity, identityToRecipient } from "age-encryption";
import type { Locator, Page } from "../packages/playwright.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { mediaSample } from "../http/pictures.ts";
import { teamAt } from "../http/team.ts";
import { fetchWithToken } from "../http/token_fetch.ts";
import { shoot } from "./chromium.ts";
import { follow } from "./journey.ts";
import { logInAs, password, startChromium } from "./offline_pool.ts";

/** Four columns: black, transparent, transparent and white. */
const drawing = `<svg xmlns="http://www.w3.org/2000/svg" width="400" height="400">
  <path d="M0 0h100v400H0z"/><path d="M300 0h100v400H300z" fill="#fff"/></svg>`;

/** The page may delete the database at any moment, and this probe must not create it again. */
const keptCids = `new Promise((resolve) => {
  const opening = indexedDB.open("skyring-frames");
  opening.onupgradeneeded = () => opening.transaction.abort();
  opening.onerror = () => resolve([]);
  opening.onsuccess = () => {
    const listing = opening.result.transaction("frames").objectStore("frames").getAllKeys();
    listing.onsuccess = () => resolve(listing.result);
    opening.result.close();
  };
})`;

Deno.test(
  needing(["chromium"], "transparent pictures are visible, and video tiles last for one login"),
  (t) =>
    NodePool.with({ nodes: 1, flags: ["--allow-host=plain.test"] }, async (pool) => {
      const { url, options: { folder } } = pool.node(0);
      const team = teamAt(url);
      await team.add("anna", { password });
      const put = async (name: string, body: BodyInit): Promise<string> => {
        const stored = await fetchWithToken(`${url}/api/files/anna/${name}`, {
          method: "PUT",
          body,
        });
        return (await stored.json()).cid;
      };
      const encrypter = new Encrypter();
      encrypter.addRecipient(await identityToRecipient(await generateIdentity()));
      await put("a encrypted.webm", await encrypter.encrypt(mediaSample("clip.webm")));
      const cid = await put("clip.webm", mediaSample("clip.webm"));
      await put("plan.svg", drawing);
      await put("plan.md", "![plan](plan.svg)");
      await using context = await startChromium(join(folder, "profile"), 390);
      const page = await context.newPage();
      const base = url.replace("127.0.0.1", "plain.test");
      await logInAs(page, base);
      const queries: string[] = [];
      page.on("request", (request) => {
        const { pathname, search } = new URL(request.url());
        if (pathname.endsWith("/clip.webm")) queries.push(search);
      });

      await t.step("black and white lines both stand out", () => checkContrast(page));
      await t.step("a second visit downloads no video", async () => {
        await showTiles(page);
        assert.deepEqual(await page.evaluate(keptCids), [cid], "none of the encrypted video");
        const fetched = new Set(queries.splice(0));
        assert.deepEqual([...fetched], [`?version=${cid}`], "a frame is of the listed version");
        await showTiles(page);
        assert.deepEqual(queries, []);
      });
      await t.step("the least recently used frames make room", () => checkBound(page, cid));
      const revoke = async () =>
        void await (await fetchWithToken(`${url}/api/users/anna/logins`, { method: "DELETE" }))
          .text();
      const endings: Record<string, () => Promise<unknown>> = {
        "a logout": () => follow(page.getByRole("button", { name: "Log out" })),
        "a revocation while the page is open": async () => {
          await revoke();
          await page.evaluate(`document.getElementById("live")
            .dispatchEvent(new CustomEvent("pool-changed"))`);
        },
        "an expiry while no page is open": async () => {
          await page.goto(`${base}/health`);
          await context.clearCookies();
          await page.goto(base);
        },
        "another login": async () => {
          await page.goto(`${base}/health`);
          await page.evaluate(
            (body) => fetch("/login", { method: "POST", body: new URLSearchParams(body) }),
            { name: "anna", password },
          );
          await visit(page, "/ui/recent");
        },
      };
      for (const [ending, end] of Object.entries(endings)) {
        await t.step(`${ending} deletes the frames`, async () => {
          await showTiles(page);
          assert.ok((await page.evaluate(keptCids)).includes(cid));
          await end();
          await until("no frame is left", async () => !(await page.evaluate(keptCids)).length);
          await context.clearCookies();
          await logInAs(page, base);
        });
      }
    }),
);

/** Navigates from within the page: over plain HTTP, a typed address needs confirmation. */
async function visit(page: Page, path: string): Promise<void> {
  const loaded = page.waitForEvent("load");
  await page.evaluate(`setTimeout(() => location.assign("${path}"))`);
  await loaded;
}

async function showTiles(page: Page): Promise<void> {
  await visit(page, "/ui/files?prefix=anna/&look=grid");
  await page.locator("[title='clip.webm'] img").waitFor();
}

async function checkBound(page: Page, cid: string): Promise<void> {
  const source = `${import.meta.dirname}/../../web/dashboard/photos/kept_frames.ts`;
  const built = await new Deno.Command(Deno.execPath(), { args: ["bundle", "-q", source] })
    .output();
  await page.evaluate(`(async () => {
    ${new TextDecoder().decode(built.stdout).replace(/^export \{[^}]*\};/m, "")}
    const keep = (cid, src) => keptFrame(cid, () => Promise.resolve(src));
    await keep("oldest", "x");
    await keep("too large", "x".repeat(100_001));
    await new Promise((resolve) => {
      indexedDB.open("skyring-frames").onsuccess = ({ target: { result: database } }) => {
        const frames = database.transaction("frames", "readwrite").objectStore("frames");
        for (let at = 0; at < 498; at++) frames.put({ usedAt: Date.now() + 1 }, "other " + at);
        frames.transaction.oncomplete = () => resolve(database.close());
      };
    });
    await keep("${cid}");
    await keep("newest", "x");
  })()`);
  const kept: string[] = await page.evaluate(keptCids);
  assert.equal(kept.length, 500);
  assert.deepEqual(kept.filter((one) => !one.startsWith("other")), [cid, "newest"]);
}

async function checkContrast(page: Page): Promise<void> {
  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme });
    for (const name of ["plan.svg", "plan.md"]) {
      await visit(page, `/ui/file?name=anna/${name}`);
      await assertVisible(page.locator("main img"));
    }
    await showTiles(page);
    await shoot(page, `transparent-tile-${colorScheme}`);
    await assertVisible(page.locator("[title='plan.svg'] img"));
  }
  await page.click("[title='plan.svg']");
  const shown = page.locator(".viewer-stage img.is-loaded:only-child");
  await assertVisible(shown);
  const { width, height } = await shown.boundingBox();
  assert.deepEqual([width, height], [390, 390], "the backdrop covers only the picture");
  await shoot(page, "transparent-viewer");
  await page.setViewportSize({ width: 1_280, height: 800 });
  const wide = await shown.boundingBox();
  assert.ok(wide.width === wide.height && wide.height > 600 && wide.height < 800);
  await shoot(page, "transparent-viewer-wide");
}

/** Asserts WCAG's 3:1 for graphics, between the drawing's lines and each pixel of its backdrop. */
async function assertVisible(picture: Locator): Promise<void> {
  await picture.evaluate((image) => image.decode());
  const bitmap = await createImageBitmap(new Blob([await picture.screenshot()]));
  const { width, height } = bitmap;
  const data: Uint8Array = Reflect.get(bitmap, Symbol.for("Deno_bitmapData")).call(bitmap);
  const luminanceAt = (share: number): number => {
    const pixel = Math.floor(height / 2) * width + Math.floor(width * share);
    const green = data[pixel * data.length / (width * height) + 1] / 255;
    return ((green + 0.055) / 1.055) ** 2.4 + 0.05;
  };
  for (let share = 0.3; share < 0.7; share += 0.01) {
    const [black, backdrop, white] = [0.1, share, 0.9].map(luminanceAt);
    assert.ok(backdrop / black >= 3 && white / backdrop >= 3, `${picture}: ${backdrop}`);
  }
}
